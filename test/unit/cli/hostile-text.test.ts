import fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { AgentClient } from '../../../src/channel/index.js';
import { watchCommand } from '../../../src/cli/watch.js';
import { EngineError } from '../../../src/engine/index.js';
import { forTerminal, processIO, REDRAW } from '../../../src/lib/terminal.js';
import { failureDiagnostic } from '../../../src/provider/framework/failure.js';
import { Terminal } from '../../../src/provider/protocol/progress.js';
import { paintFor, QuorateError, reasonOf } from '../../../src/schema/index.js';
import { call } from '../../support/cli/called.js';
import { deployedProject } from '../../support/cli/project.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

/** Clears the screen, sets the window's title, reverses the direction of writing, and goes back to the line's start. */
const HOSTILE = 'one\x1b[2J\x1b]0;title\x07two\u202ethree\rfour\x9b1m';
// biome-ignore lint/suspicious/noControlCharactersInRegex: finding control characters is the purpose
const CONTROL = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u202e]/;

test('no part of an error from an agent can send control characters to the terminal', async () => {
  const answering = (body: unknown) => new AgentClient({ request: async () => ({ status: 409, body }) });
  const said = { code: 'QRT-NO', message: HOSTILE, cure: HOSTILE };
  const error = await answering(said)
    .restart()
    .catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: 'QRT-NO', message: expect.stringMatching(/^one.*two.*three/) });
  expect(String(error)).not.toMatch(CONTROL);
  await expect(answering({ ...said, code: 'QRT-\x1b[2J' }).restart()).rejects.toMatchObject({ code: 'QRT-AGENT' });
});

test('no error of an engine, and no other error, can send control characters', () => {
  expect(reasonOf(new EngineError('GET', 'sys/health', 500, [HOSTILE]))).not.toMatch(CONTROL);
  expect(new QuorateError('QRT-NO', HOSTILE, 'cure').toString()).not.toMatch(CONTROL);
  for (const error of [new Error(HOSTILE), new QuorateError('QRT-NO', HOSTILE, HOSTILE), HOSTILE]) {
    expect(Object.values(failureDiagnostic(error, 'trying')).join('')).not.toMatch(CONTROL);
  }
});

test('no journal entry can send control characters', async () => {
  const { dir, environment } = await deployedProject();
  const entry = {
    schema: 1,
    operation: 'deploy-1',
    kind: HOSTILE,
    who: HOSTILE,
    when: '2030-01-01T00:00:00Z',
    token: 1,
  };
  const entries = [
    { ...entry, step: 'operation', state: 'started' },
    { ...entry, step: HOSTILE, state: 'started', reason: HOSTILE },
    { ...entry, step: 'operation', state: 'failed', result: HOSTILE },
  ];
  for (const [index, one] of entries.entries()) {
    await environment.store.put(`journal/00000001/00000${index + 1}`, Buffer.from(JSON.stringify(one)));
  }
  const { stdout } = await call(watchCommand, dir, ['test']);
  expect(stdout).toContain('two');
  expect(stdout).not.toMatch(CONTROL);
});

test('each progress line reaches the terminal of Terraform as one visible line', async () => {
  const file = `${await temporaryDir()}/tty`;
  const { readFileSync, writeFileSync } = await import('node:fs');
  writeFileSync(file, '');
  const terminal = new Terminal(() => file);
  terminal.progress(HOSTILE);
  expect(readFileSync(file, 'utf8').replace(/\r\n$/, '')).not.toMatch(CONTROL);
});

test('commands print control characters visibly, keep their own colours, and do not change the meaning of JSON', () => {
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  processIO.print(HOSTILE);
  const printed = String(write.mock.calls[0]?.[0]);
  write.mockRestore();
  expect(printed.trimEnd()).not.toMatch(CONTROL);

  const colours = ['green', 'yellow', 'red', 'magenta', 'cyan', 'dim', 'bold'] as const;
  const painted = REDRAW + colours.map((c) => paintFor(true, {})(c, c)).join(' ');
  expect(forTerminal(painted)).toBe(painted);
  expect(forTerminal(`x${REDRAW}`)).not.toContain(REDRAW);
  fc.assert(
    fc.property(fc.jsonValue(), fc.string({ unit: 'binary' }), (value, text) => {
      const json = JSON.stringify([value, text, HOSTILE]);
      expect(JSON.parse(forTerminal(json))).toEqual(JSON.parse(json));
    }),
    { seed: 12, numRuns: 60 },
  );
});
