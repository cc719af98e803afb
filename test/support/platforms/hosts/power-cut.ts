// A server loses its power during a takeover or the way back, and stays off.
import { expect, onTestFinished } from 'vitest';
import type { ExistingOptions } from './existing-cluster.js';
import type { Server } from './servers.js';
import { Takeover } from './takeover.js';

export const OPENBAO = { engine: { name: 'openbao', version: '2.7.2' } } as const;

/** An installation with the stack of `init`, until the test ends. */
export async function initializedSite(options: ExistingOptions): Promise<Takeover> {
  const site = await Takeover.start(options);
  onTestFinished(() => site.stop());
  await site.init();
  return site;
}

/**
 * Runs a command, and cuts a server's power when the command prints this line for the given time. Expects that it fails.
 *
 * @param victim chooses the server by that line
 */
export async function cutPowerAt(
  site: Takeover,
  command: string,
  [pattern, time]: readonly [line: RegExp, time: number],
  victim: (line: string) => Server | undefined,
): Promise<Server> {
  let [seen, dead, cut]: [number, Server | undefined, Promise<void> | undefined] = [0, undefined, undefined];
  const onLine = (line: string) => {
    process.stdout.write(`${new Date().toISOString().slice(11, 19)} ${line}\n`);
    if (!pattern.test(line) || ++seen !== time) return;
    dead = victim(line);
    cut = site.rig.cutPower(dead?.name ?? '');
  };
  const { exitCode, text } = await site.type(command, { onLine });
  await cut;
  expect(exitCode, text).toBe(1);
  return dead ?? expect.fail(`no line matches ${pattern}`);
}

/** Expects that every write that a server acknowledges before and after this work, or during it, is kept. */
export async function keepingWrites<T>(site: Takeover, server: Server, work: () => Promise<T>): Promise<T> {
  const working = work();
  expect(await site.client(server).writing(working)).toMatchObject({ lost: [], refused: [] });
  return await working;
}

/** Puts a new server with a certificate into the stack, in place of the dead one. Returns the stack's servers. */
export async function replaceInStack(site: Takeover, dead: Server): Promise<Server[]> {
  const spare = await site.rent('spare');
  await site.old.issue(spare);
  site.edit(`'${dead.address}'`, `'${spare.address}'`);
  const [before = '', after = ''] = [dead, spare].map(({ hostKey }) => hostKey.split(' ')[1]);
  site.edit(before, after);
  return site.servers.map((server) => (server === dead ? spare : server));
}

/** Gives these servers a healthy cluster with an ordinary deploy, for which the holders unseal the new node. */
export async function deployOn(site: Takeover, servers: readonly Server[]): Promise<void> {
  for (let stops = 0; ; stops += 1) {
    const { exitCode, text } = await site.type('deploy prod --auto-approve');
    if (exitCode === 0) break;
    expect([text, stops]).toEqual([expect.stringContaining('QRT-UNSEAL-NEEDED'), expect.toBeOneOf([0, 1])]);
    await site.succeeds('unseal prod');
  }
  await site.healthy(servers, `${site.old.engine.name}@${site.old.engine.version}`);
}
