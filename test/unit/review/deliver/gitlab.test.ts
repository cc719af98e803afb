import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { gitlabContext } from '../../../../src/review/deliver/github/context.js';
import { postReview } from '../../../../src/review/deliver/github/post.js';
import { renderCodeQuality } from '../../../../src/review/render/sarif/render.js';
import { awsPlan } from '../../../support/review/aws.js';
import { reviewSynthetic, update } from '../../../support/review/review.js';

interface Note {
  id: number;
  body: string;
  author: { username: string };
}

const NOTES = '/projects/42/merge_requests/7/notes';

let server: Server;
let notes: Note[];
let requests: string[];

/** A server with the part of GitLab's API for notes that posting uses. */
beforeEach(async () => {
  notes = [{ id: 1, body: 'looks good', author: { username: 'ann' } }];
  requests = [];
  server = createServer(async (request, response) => {
    let text = '';
    for await (const chunk of request) text += String(chunk);
    const { method = '', url = '', headers } = request;
    requests.push(`${method} ${url.split('?')[0]}`);
    const send = (status: number, body: unknown) => response.writeHead(status).end(JSON.stringify(body));
    const written = () => (JSON.parse(text) as { body: string }).body;
    const note = notes.find(({ id }) => url === `${NOTES}/${id}`);
    if (headers.authorization !== 'Bearer a-token' || 'private-token' in headers)
      send(401, { message: '401 Unauthorized' });
    else if (url === '/user') send(200, { username: 'review-bot' });
    else if (method === 'GET' && url.startsWith(`${NOTES}?`)) send(200, notes);
    else if (method === 'POST' && url === NOTES) {
      notes.push({ id: notes.length + 1, body: written(), author: { username: 'review-bot' } });
      send(201, notes.at(-1));
    } else if (method === 'PUT' && note !== undefined) {
      note.body = written();
      send(200, note);
    } else send(404, { message: '404 Not found' });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
afterEach(() => new Promise((resolve) => server.close(resolve)));

const context = (more: NodeJS.ProcessEnv = {}) =>
  gitlabContext({
    CI_API_V4_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    CI_PROJECT_ID: '42',
    CI_MERGE_REQUEST_IID: '7',
    CI_PIPELINE_ID: '100',
    GITLAB_TOKEN: 'a-token',
    ...more,
  });

const review = (value: string) =>
  reviewSynthetic([update('a.b', { text: 'x' }, { text: value })], { environment: 'prod' });

describe('a merge request on GitLab', () => {
  it('has one note of ours, which later pipelines update', async () => {
    expect(await postReview(review('one'), context())).toMatchObject({ comment: 'created', pullRequest: 7 });
    const later = await postReview(review('two'), context({ CI_PIPELINE_ID: '101' }));
    expect(later.comment).toBe('updated');
    expect(notes).toHaveLength(2);
    expect(notes[1]?.body).toContain('"two"');
    expect(notes[0]?.body).toBe('looks good');
    expect(requests).toContain(`PUT ${NOTES}/2`);
  });

  it.each([
    ['a/b!7', 7],
    ['upstream/b!7', null],
    ['a/b!7,a/b!8', null],
  ])('is found by a branch pipeline with the open requests %s: %s', async (open, pullRequest) => {
    const env = { CI_MERGE_REQUEST_IID: '', CI_PROJECT_PATH: 'a/b', CI_OPEN_MERGE_REQUESTS: open };
    expect(await postReview(review('one'), context(env))).toMatchObject({ pullRequest });
  });

  it('executes no commands from the text of a plan', async () => {
    await postReview(review('a\n/close\n/merge\nb\nc'), context());
    expect(notes[1]?.body).not.toMatch(/^\/[a-z]/m);
  });

  it.each([
    ['the token may not write', { GITLAB_TOKEN: 'other' }, 'read-only'],
    ['there is no token', { GITLAB_TOKEN: '' }, 'read-only'],
    ['the pipeline belongs to a branch', { CI_MERGE_REQUEST_IID: '' }, 'no-pull-request'],
  ])('gets no note when %s, and the job goes on', async (_name, env, comment) => {
    expect((await postReview(review('one'), context(env))).comment).toBe(comment);
  });
});

describe('a Code Quality report', () => {
  it('contains what GitLab requires of each finding, with a different fingerprint for each environment', () => {
    const found = reviewSynthetic(awsPlan(), { environment: 'prod' });
    const issues = JSON.parse(renderCodeQuality(found)) as { fingerprint: string; severity: string }[];
    expect(issues).toHaveLength(found.findings.length);
    expect(issues[0]).toEqual({
      description: expect.stringContaining('aws_kms_key.seal'),
      check_name: 'QRV-SEAL-DESTROYED',
      fingerprint: expect.stringMatching(/^[0-9a-f]{32}$/),
      severity: 'blocker',
      location: { path: 'plan.json', lines: { begin: 1 } },
    });
    const staging = JSON.parse(renderCodeQuality({ ...found, environment: null })) as { fingerprint: string }[];
    expect(staging[0]?.fingerprint).not.toBe(issues[0]?.fingerprint);
  });
});
