// Looks for what is left of an environment. Two clusters with the same data revoke each other's leases.
import { createReadStream } from 'node:fs';
import { pipeline, Readable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { createGunzip } from 'node:zlib';
import { extract } from 'tar-stream';
import * as z from 'zod';
import { readSpec } from '../../cluster/index.js';
import { HostShell } from '../../drivers/index.js';
import { openEnvironment, readinessOf } from '../../environment/index.js';
import { quotedWord } from '../../lib/index.js';
import { deployCommand, type Host, PORTS, QuorateError, reasonOf } from '../../schema/index.js';
import { findNodes } from '../adopt/lost-store/nodes.js';
import { layoutOf } from '../set-up/service-layout.js';

const ANSWER_S = 3;
const metadata = z.object({ Configuration: z.object({ Servers: z.array(z.object({ Address: z.string() })) }) });

export interface Search {
  readonly project: string;
  readonly name: string;
  /** The stack's servers, which have to be empty. */
  readonly servers: readonly Host[];
  readonly operations: Host | undefined;
  /** The addresses of the old nodes. */
  readonly members: readonly string[];
}

export interface Survivors {
  /** `QRT-STILL-EXISTS`; null if nothing has answered. */
  readonly refusal: QuorateError | null;
  /** What was asked in vain, for the person who confirms the loss. */
  readonly silent: readonly string[];
}

/** The hosts of the Raft members in a verified snapshot. */
export async function membersIn(archive: string): Promise<readonly string[]> {
  const entries = extract();
  pipeline(createReadStream(archive), createGunzip(), entries as unknown as NodeJS.WritableStream, () => undefined);
  for await (const entry of entries) {
    if (entry.header.name !== 'meta.json') {
      entry.resume();
      continue;
    }
    const { Servers } = metadata.parse(await json(Readable.from(entry))).Configuration;
    return [...new Set(Servers.map(({ Address }) => Address.replace(/:\d+$/, '')))];
  }
  return [];
}

/** Changes nothing. @throws QuorateError of a login to one of the stack's servers */
export async function findSurvivors(search: Search): Promise<Survivors> {
  const { name, members } = search;
  const refuse = (what: string, fix: string) => ({
    refusal: new QuorateError('QRT-STILL-EXISTS', `${name} is not lost: ${what}`, `Nothing was changed. ${fix}`),
    silent: [],
  });
  const store = await askStore(search);
  if (store.exists) {
    return refuse(
      `its store is in ${store.text}`,
      `See \`npx quorate status ${name}\`. With the store, no kit is needed: \`${deployCommand(name)}\` replaces lost machines, and \`npx quorate restore ${name} --snapshot latest\` restores.`,
    );
  }
  const nodes = await survivingNodes(search);
  if (nodes.length > 0) {
    return refuse(
      `there is a node on ${nodes.join(', ')}, whose data may be newer than any backup`,
      `If the cluster has a leader, rebuild its store without downtime: \`npx quorate adopt ${name} --in-place\`. Otherwise switch these servers off, and keep their disks until the restore has succeeded. If an address now belongs to something else, add --lost ADDRESS.`,
    );
  }
  return { refusal: null, silent: [`old store: ${store.text}`, `old nodes: no answer from ${members.join(', ')}`] };
}

async function askStore({ project, name, operations }: Search): Promise<{ exists: boolean; text: string }> {
  const read = async () => {
    const { store } = openEnvironment(project, name);
    const exists = (await readSpec(store)) !== undefined;
    return { exists, text: exists ? store.location : `${store.location} is empty` };
  };
  const found = await read().catch((error: unknown) => ({ exists: false, text: reasonOf(error) }));
  if (found.exists || operations === undefined) return found;
  // Root also sees a store whose group the operator is not in.
  const dir = `${layoutOf(name).shared}/store`;
  const script = `[ ! -e ${dir}/cluster/spec ] || echo found`;
  const said = await HostShell.on(operations, { project }, (shell) => shell.run('look for the store', script));
  return said === '' ? found : { exists: true, text: `${operations.address}:${dir}` };
}

/** A firewall may hide a node from this workstation, from the new servers, or from SSH, so all three ask. */
async function survivingNodes({ project, name, servers, members }: Search): Promise<readonly string[]> {
  const connect = `timeout ${ANSWER_S} bash -c 'exec 3<> "/dev/tcp/$0/${PORTS.probe}" && echo "$0"'`;
  const script = `${members.map((one) => `${connect} ${quotedWord(one)} 2> /dev/null &`).join('\n')}\nwait`;
  const ask = (host: Host) =>
    HostShell.on(host, { project }, async (shell) => [
      ...(await findNodes(shell, name)).map(() => host.address),
      ...(await shell.run('look for old nodes', script)).split('\n').filter(Boolean),
    ]);
  const [like] = servers;
  const found = await Promise.all([
    ...servers.map(ask),
    ...(like ? members.map((address) => ask({ ...like, address, host_key: null }).catch(() => [])) : []),
    // An agent answers even if its engine is sealed or stopped.
    ...members.map(async (host) => ((await readinessOf(host, ANSWER_S * 1_000)) ? [host] : [])),
  ]);
  return [...new Set(found.flat())].sort();
}
