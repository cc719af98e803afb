import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { GitHubContext } from '../../../src/review/deliver/github/context.js';

/** A comment as the stand-in keeps it. */
export interface Comment {
  readonly id: number;
  body: string;
  readonly user: { readonly login: string; readonly type: string };
}

/** Runs before a request is answered. It can change the stand-in, or return an error to answer with. */
export type Interference = (
  request: { method: string; path: string },
  github: GitHubStandIn,
) => void | { status: number; headers?: Record<string, string>; message?: string };

/** Head commit of the pull request. The job itself runs for a merge commit. */
export const HEAD = '5ca1ab1e'.padEnd(40, '0');

const BOT = { login: 'github-actions[bot]', type: 'Bot' };

/** A stand-in for the part of GitHub's REST API that posting uses, on the loopback interface. */
export class GitHubStandIn {
  comments: Comment[] = [];
  pulls: { number: number; head: { sha: string } }[] = [];
  /** Of pull request 7, as in https://docs.github.com/rest/pulls/reviews#list-reviews-for-a-pull-request. */
  readonly #reviews: object[] = [];
  /** As in https://docs.github.com/rest/collaborators/collaborators#get-repository-permissions-for-a-user. */
  permissions: Record<string, string> = {};
  readonly requests: string[] = [];
  interfere: Interference = () => undefined;
  #next = 1;
  readonly #server: Server;

  private constructor(server: Server) {
    this.#server = server;
  }

  static async start(): Promise<GitHubStandIn> {
    const server = createServer();
    const github = new GitHubStandIn(server);
    server.on('request', (request, response) => void github.#answer(request, response));
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return github;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Adds a comment, as somebody else would. */
  add(body: string, user: Comment['user'] = BOT): Comment {
    const comment = { id: this.#next++, body, user };
    this.comments.push(comment);
    return comment;
  }

  /** Submits a review of pull request 7. */
  review(login: string, state: string, commit = HEAD): void {
    this.#reviews.push({ user: { login, type: login.endsWith('[bot]') ? 'Bot' : 'User' }, state, commit_id: commit });
  }

  context(more: Partial<GitHubContext> = {}): GitHubContext {
    return {
      apiUrl: this.url,
      repository: 'owner/name',
      token: 'a-token',
      run: { id: 100, attempt: 1 },
      runUrl: 'https://reports.example/run/100',
      event: { pull_request: { number: 7, head: { sha: HEAD } } },
      sha: 'f'.repeat(40),
      summaryFile: null,
      outputFile: null,
      ...more,
    };
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = 'GET', url = '/' } = request;
    const path = url.split('?')[0] ?? '';
    this.requests.push(`${method} ${url}`);
    let text = '';
    for await (const chunk of request) text += String(chunk);
    const early = this.interfere({ method, path }, this);
    const send = (status: number, body: unknown, headers: Record<string, string> = {}) => {
      response.writeHead(status, { 'content-type': 'application/json', ...headers });
      response.end(body === undefined ? undefined : JSON.stringify(body));
    };
    if (early !== undefined)
      send(early.status, { message: early.message ?? `stand-in says ${early.status}` }, early.headers);
    else this.#route(method, path, new URL(url, this.url).searchParams, text, send);
  }

  #route(
    method: string,
    path: string,
    query: URLSearchParams,
    text: string,
    send: (status: number, body: unknown, headers?: Record<string, string>) => void,
  ): void {
    const page = Number(query.get('page') ?? 1);
    const one = /^\/repos\/owner\/name\/issues\/comments\/(\d+)$/.exec(path)?.[1];
    const found = this.comments.find(({ id }) => id === Number(one));
    const sendPage = (items: readonly unknown[]) => {
      const more = items.length > page * 100;
      send(200, items.slice((page - 1) * 100, page * 100), more ? { link: `<${this.url}>; rel="next"` } : {});
    };
    const login = /^\/repos\/owner\/name\/collaborators\/(.+)\/permission$/.exec(decodeURIComponent(path))?.[1];
    const pull = this.pulls.find(({ number }) => path === `/repos/owner/name/pulls/${number}`);
    if (path === '/user') send(403, { message: 'Resource not accessible by integration' });
    else if (path === '/repos/owner/name/pulls/7/reviews') sendPage(this.#reviews);
    else if (login !== undefined) send(200, { permission: this.permissions[login] ?? 'read' });
    else if (pull !== undefined) send(200, pull);
    else if (method === 'GET' && /^\/repos\/owner\/name\/issues\/\d+\/comments$/.test(path)) sendPage(this.comments);
    else if (method === 'POST') send(201, this.add((JSON.parse(text) as { body: string }).body));
    else if (one !== undefined && found === undefined) send(404, { message: 'Not Found' });
    else if (method === 'PATCH' && found !== undefined) {
      found.body = (JSON.parse(text) as { body: string }).body;
      send(200, found);
    } else if (method === 'DELETE' && found !== undefined) {
      this.comments = this.comments.filter((comment) => comment !== found);
      send(204, undefined);
    } else if (/\/pulls$/.test(path)) send(200, this.pulls);
    else send(404, { message: 'Not Found' });
  }
}
