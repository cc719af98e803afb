import { type ClusterSpec, deployedWith, readSpec } from '../../cluster/index.js';
import { type Environment, lastRefusal, notDeployed } from '../../environment/index.js';
import { promptly } from '../../lib/index.js';
import { PLATFORMS, readPlatform } from '../../platforms/index.js';
import { reasonOf } from '../../schema/index.js';
import { listOperations, readEntries } from '../../state/index.js';
import { lineText, redacted } from '../logs/lines.js';
import { NodeLog } from '../logs/node-log.js';
import { readStatus } from '../status/status.js';

const OPERATIONS = 5;
const LOG_LINES = 2_000;
const PART_MS = 90_000;

/** The files of a support archive by name, and what could not be collected, each with its reason. */
export interface Collected {
  readonly files: ReadonlyMap<string, string>;
  readonly missing: readonly string[];
}

/**
 * Collects what a bug report needs. Only what is listed here is included: no directory or store is copied. A part that
 * fails is reported in `missing`, and does not affect the others. Changes nothing.
 *
 * @param versions of the programs on this host
 * @throws QuorateError `QRT-NOT-DEPLOYED` when no deploy of the environment was ever tried
 */
export async function collectSupport(environment: Environment, versions: object): Promise<Collected> {
  const { store } = environment;
  const files = new Map<string, string>();
  const missing: string[] = [];
  const attempt = <T>(name: string, read: () => Promise<T>) =>
    promptly(AbortSignal.timeout(PART_MS), read).catch((error: unknown) => {
      missing.push(redacted(`${name}: ${reasonOf(error)}`));
      return undefined;
    });
  const add = async (name: string, read: () => Promise<unknown>) => {
    const value = await attempt(name, read);
    if (value === undefined || value === null || (Array.isArray(value) && value.length === 0)) return;
    files.set(name, `${JSON.stringify(value, (_, each) => (typeof each === 'string' ? redacted(each) : each), 2)}\n`);
  };
  const addLog = async (name: string, id: string, platform: boolean) => {
    const log = new NodeLog(await environment.platformClient(), id, { lines: LOG_LINES, platform });
    const { lines, notice, from } = await log.read();
    if (notice !== null) missing.push(redacted(`${name}: ${notice}`));
    if (lines.length > 0) files.set(name, lines.map((line) => `${lineText(line)}\n`).join(''));
    return from;
  };
  const addLogs = async (id: string) => {
    // The platform may also have the console, and the log of an agent that crashed.
    if ((await addLog(`logs/${id}.log`, id, false)) === 'agent') await addLog(`logs/${id}.platform.log`, id, true);
  };
  const machines = machinesOf(environment);
  await Promise.all([
    add('status.json', () => readStatus(environment)),
    add('spec.json', () => readSpec(store).then((spec) => spec && publicSpec(spec))),
    add('journal.json', () => recentJournal(environment)),
    add('last-failure.json', () => lastRefusal(environment)),
    add('machines.json', () => machines),
    attempt('logs', async () => await Promise.all((await machines).map(({ id }) => addLogs(id)))),
  ]);
  if (files.size === 0 && missing.length === 0) throw notDeployed(environment);
  const platform = await attempt('the platform', async () => (await readPlatform(store, PLATFORMS)).platform.type);
  const tool = await attempt('the tool of the last deploy', () => deployedWith(store));
  await add('versions.json', async () => ({ ...versions, platform, deployed_with: tool }));
  missing.sort();
  if (missing.length > 0) files.set('missing.txt', `${missing.join('\n')}\n`);
  return { files: new Map([...files].sort(([a], [b]) => (a < b ? -1 : 1))), missing };
}

async function machinesOf(environment: Environment) {
  const machines = await (await environment.platformClient()).machines();
  return machines.map(({ id, role, slot, zone, image, address, host, claimed }) => {
    return { id, role, slot, zone, image, address, host, claimed };
  });
}

async function recentJournal({ store }: Environment) {
  const keys = (await listOperations(store)).slice(0, OPERATIONS).reverse().flat();
  return (await readEntries(store, keys)).map(({ entry }) => entry);
}

/** Attributes of the cluster without free text, commands or locations, into which a user could have put a credential. */
const PUBLIC_ATTRIBUTES = [
  'environment',
  'name',
  'engine',
  'members',
  'hosts',
  'balancer_address',
  'names',
  'port',
  'settings',
  'autopilot',
  'standby_reads',
  'follower_reads',
  'recovery_records',
  'max_entry_size',
  'standby_of',
  'allow_unknown_version_pair',
  'deletion_protection',
] as const satisfies readonly (keyof ClusterSpec)[];

/** Of all other attributes, it only shows that they are set. */
function publicSpec(spec: ClusterSpec): object {
  const { seal, former_seal, custody, snapshots, engine_options } = spec;
  const omitted = (value: object) =>
    Object.fromEntries(Object.entries(value).map(([name, each]) => [name, each === null ? null : '(omitted)']));
  return {
    ...omitted(spec),
    ...Object.fromEntries(PUBLIC_ATTRIBUTES.map((name) => [name, spec[name]])),
    seal: { type: seal.type },
    former_seal: former_seal && { type: former_seal.type },
    custody: { type: custody.type, shares: custody.shares, threshold: custody.threshold },
    snapshots: snapshots && { ...omitted(snapshots), every: snapshots.every, keep: snapshots.keep },
    engine_options: engine_options && omitted(engine_options),
  };
}
