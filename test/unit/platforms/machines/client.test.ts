import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer as createTlsServer } from 'node:https';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { selfSigned } from '../../../../src/custody/x509/authority.js';
import { type Environment, openEnvironment } from '../../../../src/environment/index.js';
import {
  conditionOf,
  isNewlyDeleted,
  issue,
  noteDeleted,
  takeOn,
} from '../../../../src/platforms/machines/lifecycle.js';
import { machines } from '../../../../src/platforms/machines/platform.js';
import { Generations } from '../../../../src/platforms/machines/records.js';
import { PORTS } from '../../../../src/schema/index.js';
import { platformContract } from '../../../support/platforms/contract.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const image = `sha256:${'a'.repeat(64)}`;
const declared = { environment: 'lab', zone: 'rack-1', image, settings: '', resources: null };

/** An address on which something hangs up that is no agent. */
async function silentAddress(): Promise<string> {
  const address = `127.${randomInt(200, 250)}.${randomInt(256)}.${randomInt(2, 255)}`;
  const server = createServer((socket) => socket.destroy()).listen(PORTS.probe, address);
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return address;
}

/** The record of a machine that was set up, and whose agent is silent. */
async function setUp(environment: Environment, slot: string): Promise<string> {
  const { id } = await issue(environment, { ...declared, slot });
  const server = { id: `server-${id}`, address: await silentAddress(), since: new Date().toISOString() };
  await new Generations(environment.store).change(id, { server, host_key: 'ssh-ed25519 A', set_up: 'done' });
  return id;
}

platformContract('of any provider', async () => {
  const project = await temporaryDir();
  const tell = (id: string, state: string) => writeFileSync(join(project, `server-${id}`), state);
  return {
    platform: machines,
    project,
    site: { type: 'machines', state_command: 'cat "$QUORATE_MACHINE_ID"' },
    create: async (environment, slot) => {
      const id = await setUp(environment, slot);
      tell(id, 'running\n');
      return id;
    },
    stop: async (id) => tell(id, 'stopped\n'),
    lose: async (id) => tell(id, 'gone\n'),
  };
});

async function environmentWith(commands: object = {}): Promise<Environment> {
  const environment = openEnvironment(await temporaryDir(), 'lab');
  await environment.moveSite({ type: 'machines', ...commands });
  return environment;
}

describe('the logs of a server', () => {
  async function logsWith(console_command?: string) {
    const environment = await environmentWith({ console_command });
    const id = await setUp(environment, 'a');
    await new Generations(environment.store).change(id, { set_up: 'begun' });
    return await (await environment.platformClient()).logs?.(id, 2);
  }

  it('are the end of its console, also when its setup has failed', async () => {
    expect(await logsWith('echo one; echo two; echo three')).toEqual([{ source: 'console', text: 'two\nthree' }]);
  });

  it('fail with the reason when the console cannot be read', async () => {
    await expect(logsWith()).rejects.toThrow('no consoleCommand');
    await expect(logsWith('echo denied >&2; exit 1')).rejects.toThrow('exited with 1: denied');
  });
});

describe('a machine that does not answer (law 9)', () => {
  it.each([
    ['no command', undefined, undefined],
    [
      'a command that fails after it has printed gone',
      'echo gone; echo no token >&2; exit 1',
      /exited with 1: no token/,
    ],
    ['a command that prints nothing', 'true', /expected running, stopped, gone or unknown, received ""/],
    ['a command that prints more than one word', 'echo not gone', /received "not gone"/],
  ])('is unknown with %s', async (_, state_command, failure) => {
    const environment = await environmentWith({ state_command });
    expect(await conditionOf(environment, await setUp(environment, 'a'))).toEqual({
      state: 'unknown',
      ...(failure && { failure: expect.stringMatching(failure) }),
    });
  });

  it('is gone once its provider has told Terraform so', async () => {
    const environment = await environmentWith();
    const id = await setUp(environment, 'a');
    expect(await isNewlyDeleted(environment, id)).toBe(true);
    expect(await (await environment.platformClient()).state(id)).toBe('unknown');
    await noteDeleted(environment, id);
    expect(await isNewlyDeleted(environment, id)).toBe(false);
    expect(await (await environment.platformClient()).state(id)).toBe('gone');
  });
});

describe('a server that was reported as deleted', () => {
  it.each([
    ['its own', 'running'],
    ["another machine's", 'gone'],
  ])('and whose address answers with %s certificate is %s', async (whose, state) => {
    const environment = await environmentWith();
    const id = await setUp(environment, 'a');
    const address = `127.${randomInt(200, 250)}.${randomInt(256)}.${randomInt(2, 255)}`;
    const { certificate: cert, key } = await selfSigned(whose === 'its own' ? id : 'a-00000000', address, 60_000);
    const agent = createTlsServer({ cert, key }, (_, response) => response.end()).listen(PORTS.probe, address);
    onTestFinished(() => void agent.close());
    await once(agent, 'listening');
    await new Generations(environment.store).change(id, { server: { id: 'server', address, since: '' } });
    await noteDeleted(environment, id);
    expect(await conditionOf(environment, id)).toEqual({ state });
  });
});

describe('a generation', () => {
  it('has a name and a word of its own, and no word where a console shows the host key', async () => {
    const [plain, shown] = [await environmentWith(), await environmentWith({ console_command: 'true' })];
    const made = [await issue(plain, { ...declared, slot: 'a' }), await issue(plain, { ...declared, slot: 'a' })];
    expect(new Set(made.map(({ name }) => /^lab-a-[0-9a-z]{8}$/.exec(name)?.[0])).size).toBe(2);
    expect(new Set(made.map(({ user_data }) => /"content":"([0-9a-f]{64})"/.exec(user_data)?.[1])).size).toBe(2);
    expect((await issue(shown, { ...declared, slot: 'a' })).user_data).not.toContain('write_files');
  });

  it('is no machine, and is replaced, while no server was seen or one is half set up', async () => {
    const environment = await environmentWith();
    const { id } = await issue(environment, { ...declared, slot: 'a' });
    expect(await conditionOf(environment, id)).toEqual({ state: 'unused' });
    const half = await setUp(environment, 'b');
    await new Generations(environment.store).change(half, { set_up: 'begun' });
    expect(await conditionOf(environment, half)).toEqual({ state: 'spoiled' });
    expect(await (await environment.platformClient()).machines()).toEqual([]);
  });

  it('is good for one server: a second one is refused, and the first stays a machine', async () => {
    const environment = await environmentWith();
    const id = await setUp(environment, 'a');
    const before = await (await environment.platformClient()).machine(id);
    const second = { generation: id, server_id: 'another', address: await silentAddress() };
    await expect(takeOn(environment, second as never, {} as never)).rejects.toMatchObject({ code: 'QRT-SERVER-TWIN' });
    expect(await conditionOf(environment, id)).toEqual({ state: 'spoiled' });
    expect(await isNewlyDeleted(environment, id)).toBe(false);
    expect(await (await environment.platformClient()).machine(id)).toEqual(before);
  });
});
