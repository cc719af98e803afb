// Runs the workflow that `init` wrote, as a hosted runner would for a pull request.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { runInNewContext } from 'node:vm';
import { execa } from 'execa';
import { expect } from 'vitest';
import { parse } from 'yaml';
import type { Review } from '../../../src/review/index.js';
import { CHECKOUT } from '../package/project.js';
import { GitHubStandIn } from './github.js';

/** The job has no root, and its network has nothing but GitHub's API on port 8080. */
const RUNNER = `ip link set lo up
socat TCP-LISTEN:8080,bind=127.0.0.1,fork UNIX-CONNECT:"$0" >/dev/null 2>&1 &
trap "kill $!" EXIT
unshare --user --map-user=65534 --map-group=65534 bash -e -c "$1"`;

/** The value of an expression after a push to a pull request. Its operators are those of JavaScript. */
export function inPullRequest(expression: string): string {
  const github = { token: 'a-token', event_name: 'pull_request', event: { merge_group: {}, changes: {} } };
  return runInNewContext(expression.slice('${{'.length, -'}}'.length), { github }) ?? '';
}

export function gitIn(cwd: string, ...args: string[]): string {
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
  return execFileSync('git', [...author, ...args], { cwd, stdio: 'pipe', encoding: 'utf8' }).trim();
}

/**
 * Locks the packages of a directory, as links that `npm ci` installs without a registry in any directory of the same depth.
 *
 * @param workspaces names of its directories below `packages`
 */
export function lockPackages(dir: string, quorate: string, workspaces: readonly string[] = []): void {
  const manifestOf = (path: string) => JSON.parse(readFileSync(join(dir, path, 'package.json'), 'utf8'));
  const outside = [quorate, ...['cdktf', 'constructs', 'tsx'].map((name) => join(CHECKOUT, 'node_modules', name))];
  const links = outside.map((path) => relative(dir, path));
  const devDependencies = Object.fromEntries(links.map((path) => [manifestOf(path).name, `file:${path}`]));
  const manifest = { ...manifestOf('.'), devDependencies };
  const packages = [...links, ...workspaces.map((name) => `packages/${name}`)].flatMap((resolved) => {
    const { name, version, bin } = manifestOf(resolved);
    return [
      [`node_modules/${name}`, { resolved, link: true }],
      [resolved, { name, version, ...(name === 'quorate' && { bin }) }],
    ];
  });
  writeFileSync(join(dir, 'package.json'), JSON.stringify(manifest));
  const lock = { lockfileVersion: 3, packages: { '': manifest, ...Object.fromEntries(packages) } };
  writeFileSync(join(dir, 'package-lock.json'), JSON.stringify(lock));
}

/** A copy of a repository on an emulated GitHub. */
export class PullRequests {
  readonly #root = mkdtempSync(join(tmpdir(), 'forge-'));
  readonly #origin = join(this.#root, 'origin');
  readonly #socket = join(this.#root, 'api.sock');
  readonly #relay = createServer((job) => {
    const api = connect(Number(new URL(this.github.url).port), '127.0.0.1');
    for (const socket of [job, api]) socket.on('error', () => undefined);
    job.pipe(api).pipe(job);
  });
  #runs = 0;

  private constructor(readonly github: GitHubStandIn) {}

  /** @param repository has Quorate in its node_modules */
  static async of(repository: string): Promise<PullRequests> {
    const forge = new PullRequests(await GitHubStandIn.start());
    await once(forge.#relay.listen(forge.#socket), 'listening');
    gitIn(forge.#root, 'clone', repository, forge.#origin);
    gitIn(forge.#origin, 'switch', '--force-create', 'target');
    lockPackages(forge.#origin, join(repository, 'node_modules/quorate'));
    forge.#commit();
    return forge;
  }

  /**
   * Pushes one edit of the target branch to the pull request, and runs the workflow on its trial merge.
   *
   * @param added further files, by name
   */
  async review(name: string, from: string | RegExp, to: string, added: Readonly<Record<string, string>> = {}) {
    gitIn(this.#origin, 'switch', '--force-create', 'edit', 'target');
    const text = readFileSync(join(this.#origin, name), 'utf8');
    expect(text).toMatch(from);
    writeFileSync(join(this.#origin, name), text.replace(from, to));
    for (const [file, content] of Object.entries(added)) writeFileSync(join(this.#origin, file), content);
    this.#commit();
    gitIn(this.#origin, 'switch', '--force-create', 'merge', 'target');
    gitIn(this.#origin, 'merge', '--no-ff', '--no-edit', 'edit');

    this.#runs += 1;
    const [clone, home] = [join(this.#root, `run-${this.#runs}`), join(this.#root, `home-${this.#runs}`)];
    const { steps } = parse(readFileSync(join(this.#origin, '.github/workflows/quorate.yml'), 'utf8')).jobs.review;
    gitIn(
      this.#root,
      'clone',
      `--depth=${inPullRequest(steps[0].with['fetch-depth'])}`,
      `file://${this.#origin}`,
      clone,
    );
    gitIn(clone, 'remote', 'remove', 'origin');
    mkdirSync(home);
    writeFileSync(join(home, 'event.json'), JSON.stringify({ pull_request: { number: 7 } }));
    const variables = {
      PATH: process.env['PATH'] ?? '',
      HOME: home,
      CI: 'true',
      npm_config_offline: 'true',
      GITHUB_API_URL: 'http://127.0.0.1:8080',
      GITHUB_REPOSITORY: 'owner/name',
      GITHUB_RUN_ID: `${this.#runs}`,
      GITHUB_OUTPUT: join(home, 'output'),
      GITHUB_EVENT_PATH: join(home, 'event.json'),
    };
    const results = [];
    for (const { run, env = {} } of steps.filter((step: object) => 'run' in step)) {
      const filled = Object.entries<string>(env).map(([key, value]) => [key, inPullRequest(value)]);
      const options = {
        cwd: clone,
        env: { ...variables, ...Object.fromEntries(filled) } as Record<string, string>,
        extendEnv: false,
        reject: false,
        all: true,
      } as const;
      results.push(await execa('unshare', ['--net', 'sh', '-ec', RUNNER, this.#socket, run], options));
    }
    const log = results.map(({ all }) => all).join('\n');
    expect(log).toMatch(/pull request 7: comment (created|updated)/);
    expect(this.github.comments).toHaveLength(1);
    const file = join(clone, 'review.json');
    const review: Review = JSON.parse(readFileSync(file, 'utf8'));
    const hasFailed = results.some(({ failed }) => failed);
    return {
      file,
      review,
      hasFailed,
      report: results.at(-1)?.stdout.replace(/\n::error::.*/, '') ?? '',
      comment: this.github.comments[0]?.body ?? '',
    };
  }

  async stop(): Promise<void> {
    this.#relay.close();
    await this.github.stop();
    rmSync(this.#root, { recursive: true });
  }

  #commit(): void {
    gitIn(this.#origin, 'add', '--all');
    gitIn(this.#origin, 'commit', '--message', 'Edit');
  }
}

/** The lines of a comment that a reader sees before opening any section. */
export function visibleLines(comment: string): string[] {
  let depth = 0;
  return comment.split(/\n|<br>/).filter((line) => {
    const isShown = depth === 0 && line !== '';
    depth += line.split('<details').length - line.split('</details>').length;
    return isShown;
  });
}
