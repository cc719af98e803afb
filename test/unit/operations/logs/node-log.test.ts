import { randomBytes } from 'node:crypto';
import { appendFileSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { agentCommands } from '../../../../src/agent/http/commands.js';
import { dispatch } from '../../../../src/agent/http/router.js';
import { agentLog } from '../../../../src/agent/log.js';
import { unixChannel } from '../../../../src/channel/index.js';
import { merged } from '../../../../src/operations/logs/lines.js';
import { NodeLog } from '../../../../src/operations/logs/node-log.js';
import { fakeNode } from '../../../support/agent/fake-node.js';
import { serve } from '../../../support/agent/socket-server.js';

const ID = 'a-00000001';

describe.each([
  ['the engine’s log', 'engine'],
  ['only a console', 'console'],
] as const)('a node whose platform has %s', (_, source) => {
  it('has every line shown once while its agent stops and returns', async () => {
    const { node } = fakeNode({}, { log: agentLog(ID, () => undefined) });
    const routes = agentCommands(node);
    let isUp = true;
    const socket = await serve((request, response) => (isUp ? dispatch(routes, request, response) : request.destroy()));
    const file = node.home.engineLog;
    const logs = async () => [{ source, text: source === 'engine' ? readFileSync(file, 'utf8') : 'login:' }];
    const log = new NodeLog({ channel: async () => unixChannel(socket), logs }, ID, { lines: 1 });
    const shown: string[] = [];
    const readAfter = async (text: string) => {
      appendFileSync(file, text);
      const { lines, from } = await log.read();
      shown.push(...lines.filter((line) => line.source === 'engine').map((line) => line.text));
      return from;
    };
    expect(await readAfter('too old\none\n')).toBe('agent');
    expect(await readAfter('crash\n')).toBe('agent');
    isUp = false;
    expect(await readAfter('crash\ntwo\n')).toBe('platform');
    expect(await readAfter('crash\n')).toBe('platform');
    isUp = true;
    expect(await readAfter('three\n')).toBe('agent');
    await readAfter('four\n');
    expect(shown).toEqual(['one', 'crash', 'crash', 'two', 'crash', 'three', 'four']);
  });
});

it('says why a node has no logs at all', async () => {
  const client = {
    channel: () => Promise.reject(new Error('no route')),
    logs: () => Promise.reject(new Error('denied')),
  };
  expect(await new NodeLog(client, ID, { lines: 1 }).read()).toEqual({
    lines: [],
    from: null,
    notice: expect.stringMatching(/no route.*denied/),
  });
});

describe('lines', () => {
  const texts = (...lines: string[]) => merged(ID, [{ source: 'engine', lines }]).map(({ text }) => text);

  it('are merged by time, in one format, and a stack trace stays behind its line', () => {
    const agent = '{"level":"warn","time":"2030-01-01T10:00:02.000Z","machine":"a","code":1,"msg":"engine ended"}';
    const engine = [
      '2030-01-01T11:00:01.000+0100 [ERROR] panic',
      'goroutine 1',
      '{"@timestamp":"2030-01-01T10:00:03Z"}',
    ];
    const lines = merged(ID, [
      { source: 'agent', lines: [agent] },
      { source: 'engine', lines: engine },
    ]);
    expect(lines.map(({ time, text }) => [time, text])).toEqual([
      ['2030-01-01T10:00:01.000Z', engine[0]],
      [null, engine[1]],
      ['2030-01-01T10:00:02.000Z', '2030-01-01T10:00:02.000Z [WARN]  engine ended: code=1'],
      ['2030-01-01T10:00:03.000Z', engine[2]],
    ]);
  });

  it('have no control characters, not even colors', () => {
    expect(texts('\x1b[31mone\x1b[2J \x07two\u202e\rthree')).toEqual(['one \\u{7}two\\u{202e}\\u{d}three']);
  });

  it('have no tokens, shares, keys, passwords or audit entries', () => {
    const share = Buffer.concat([Buffer.from('aB3a', 'base64'), randomBytes(30)]);
    expect(
      texts(
        `got hvs.${'a1'.repeat(12)}`,
        `got ${share.toString('hex')} and ${share.toString('base64')}`,
        'type=token password="hunter2"',
        ...['-----BEGIN PRIVATE KEY-----', 'c2hvcnQ=', '-----END PRIVATE KEY-----'],
        '{"auth":{"display_name":"root"},"type":"request"}',
      ),
    ).toEqual(['got (masked)', 'got (masked) and (masked)', 'type=token password=(masked)', '(masked)']);
  });

  it('keep checksums, paths and ids', () => {
    const kept = [
      'mounted: type=token version="v2"',
      `image sha256:${'ab12'.repeat(16)}`,
      `/var/lib/quorate/${'data/'.repeat(9)}`,
      `Version Sha: ${'1f'.repeat(20)}`,
    ];
    expect(texts(...kept)).toEqual(kept);
  });
});
