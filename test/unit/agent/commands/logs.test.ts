import { appendFileSync, linkSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { rotateLog } from '../../../../src/agent/engine/log-file.js';
import { agentCommands } from '../../../../src/agent/http/commands.js';
import { dispatch } from '../../../../src/agent/http/router.js';
import { agentLog } from '../../../../src/agent/log.js';
import { noteFault } from '../../../../src/agent/watch/faults.js';
import { AgentClient, unixChannel } from '../../../../src/channel/index.js';
import { readLogFile } from '../../../../src/lib/log-file.js';
import type { LogsRequest } from '../../../../src/schema/index.js';
import { fakeNode } from '../../../support/agent/fake-node.js';
import { ask, serve } from '../../../support/agent/socket-server.js';

vi.mock('../../../../src/lib/log-file.js', { spy: true });

async function running() {
  const { node } = fakeNode({}, { log: agentLog('a-00000001', () => undefined) });
  const routes = agentCommands(node);
  const socket = await serve((request, response) => void dispatch(routes, request, response));
  const logs = async (request: Partial<LogsRequest> = {}) => {
    const reply = await new AgentClient(unixChannel(socket)).logs({ lines: 10, ...request });
    if (reply === null) throw new Error('the agent does not know the verb');
    return reply;
  };
  let engine: string | undefined;
  /** The engine's lines since the last call, read page by page. */
  const news = async (): Promise<string[]> => {
    const page = (await logs({ engine })).engine;
    if (page?.cursor === engine) return page?.lines ?? [];
    engine = page?.cursor;
    return [...(page?.lines ?? []), ...(await news())];
  };
  return { node, socket, logs, news, file: node.home.engineLog };
}

const numbered = (from: number, count: number, width = 0) =>
  Array.from({ length: count }, (_, at) => `line ${from + at}`.padEnd(width, '.'));
const text = (lines: readonly string[]) => `${lines.join('\n')}\n`;

describe('the engine’s log', () => {
  it('is sent from its end, then line by line as each is completed', async () => {
    const { news, file } = await running();
    writeFileSync(file, `${text(numbered(0, 30))}half`);
    expect(await news()).toEqual(numbered(20, 10));
    appendFileSync(file, ' and half\n');
    expect(await news()).toEqual(['half and half']);
    expect(await news()).toEqual([]);
  });

  it('is followed from before it exists', async () => {
    const { news, file } = await running();
    expect(await news()).toEqual([]);
    writeFileSync(file, text(numbered(0, 30)));
    expect(await news()).toEqual(numbered(0, 30));
  });

  it('loses and repeats no line in a rotation, even if the new log is longer than the cursor', async () => {
    const { news, logs, file } = await running();
    writeFileSync(file, text(numbered(0, 3)));
    await news();
    const large = numbered(3, 170, 100_000);
    appendFileSync(file, text(large));
    rotateLog(file);
    appendFileSync(file, text(numbered(173, 5)));
    const short = (lines: readonly string[] = []) => lines.map((line) => line.slice(0, 12));
    expect(short(await news())).toEqual(short([...large, ...numbered(173, 5)]));
    expect(short((await logs({ lines: 6 })).engine?.lines)).toEqual(short([...large.slice(-1), ...numbered(173, 5)]));
  });

  it('has no audit entries, and no pieces of one that is longer than a reply', async () => {
    const { news, file } = await running();
    const entry = (size: number) => JSON.stringify({ auth: {}, request: { data: 'x'.repeat(size) }, type: 'request' });
    writeFileSync(file, text(['one', entry(1)]));
    expect(await news()).toEqual(['one']);
    appendFileSync(file, text([entry(1), 'two', entry(1_200_000), 'three']));
    expect(await news()).toEqual(['two', 'three']);
  });

  it.each([symlinkSync, linkSync])('is not read through a link that the engine has put there (%#)', async (link) => {
    const { node, news, file } = await running();
    writeFileSync(join(node.home.root, 'private'), 'private\n');
    link(join(node.home.root, 'private'), file);
    expect(await news()).toEqual([]);
  });

  it('is left out while the disk is known to hang', async () => {
    const { node, logs } = await running();
    noteFault(node, 'disk', 'writes to it do not finish');
    const { agent, engine } = await logs();
    expect(engine).toBeNull();
    expect(agent.lines.join()).toContain('writes to it do not finish');
  });

  it('is left out when a read hangs, and no second read is begun until that one ends', async () => {
    const { logs, file } = await running();
    writeFileSync(file, 'one\n');
    let answer: (part: null) => void = () => undefined;
    const hanging = new Promise<null>((resolve) => {
      answer = resolve;
    });
    vi.mocked(readLogFile).mockClear().mockReturnValueOnce(hanging);
    expect((await logs()).engine).toBeNull();
    expect((await logs()).engine).toBeNull();
    expect(readLogFile).toHaveBeenCalledOnce();
    answer(null);
    await expect.poll(async () => (await logs()).engine?.lines).toEqual(['one']);
  });
});

describe('the agent’s log', () => {
  const messages = (lines: readonly string[]) => lines.map((line) => JSON.parse(line).msg);

  it('continues at a cursor, and is sent completely after a restart', async () => {
    const [before, after] = [await running(), await running()];
    for (const { node } of [before, after]) for (const line of numbered(0, 3)) node.log.info({}, line);
    const { agent } = await before.logs({ lines: 2 });
    expect(messages(agent.lines)).toEqual(numbered(1, 2));
    before.node.log.info({}, 'next');
    expect(messages((await before.logs({ agent: agent.cursor })).agent.lines)).toEqual(['next']);
    expect(messages((await after.logs({ agent: agent.cursor })).agent.lines)).toEqual(numbered(0, 3));
  });

  it('takes a bounded amount of memory', async () => {
    const { node, logs } = await running();
    for (const line of numbered(0, 5_000)) node.log.info({}, line);
    const { lines, cursor } = (await logs({ lines: 5_000 })).agent;
    expect(lines.join('').length).toBeLessThanOrEqual(128 * 1024);
    expect(messages(lines).at(-1)).toBe('line 4999');
    node.log.info({}, 'next');
    expect(messages((await logs({ agent: cursor })).agent.lines)).toEqual(['next']);
  });
});

it.each(['', 'lines=0', 'lines=5001', 'lines=1&engine=-1-ab'])('the query "%s" is rejected', async (query) => {
  expect((await ask((await running()).socket, 'GET', `/v1/logs?${query}`)).status).toBe(400);
});
