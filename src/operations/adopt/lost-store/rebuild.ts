// Rebuilds the store of a running cluster. Every step can be repeated, so an interrupted run starts from the beginning.
import { createPrivateKey } from 'node:crypto';
import { dirname } from 'node:path';
import * as z from 'zod';
import {
  addressOf,
  type ClusterSpec,
  converge,
  localSnapshot,
  preparePeerSeal,
  readSpec,
  writeSpec,
} from '../../../cluster/index.js';
import {
  bundle,
  ensureStaticSealKey,
  FileSigner,
  findMasterKey,
  keepMasterKey,
  keepNamesCertificate,
  keepSealCredentials,
} from '../../../custody/index.js';
import { HostShell } from '../../../drivers/index.js';
import { assertNoOldAgentsAmong, type Environment } from '../../../environment/index.js';
import { tryParseJson } from '../../../lib/index.js';
import { hasRecordOf, MachineRegistry } from '../../../platforms/index.js';
import { certificatesIn, credentialsIdOf, type Host, ipOf, QuorateError, sealKey } from '../../../schema/index.js';
import { ensureIdentity } from '../../../state/index.js';
import { endRollover, isRebuilding, noteRollover, readRollover } from '../../certificates/rollover.js';
import { takeOver } from '../../failover/take-over.js';
import type { JobStep } from '../../job/job.js';
import { archivedKeysOf } from '../archived-keys.js';
import type { GivenShares, WantedShares } from '../from-snapshot.js';
import { keepKeys, messagesOf } from '../keys.js';
import type { RunContext } from '../members.js';
import {
  areKeysOf,
  commonAuthorities,
  digestOfIdentity,
  type FoundNode,
  findNodes,
  newestConfigured,
  readNodeFile,
} from './nodes.js';

type Ask = (wanted: WantedShares) => Promise<GivenShares>;

const logIn = <T>({ paths }: Environment, host: Host, work: (shell: HostShell) => Promise<T>) =>
  HostShell.on(host, { project: dirname(paths.root), patient: true }, work);

/** The environment's nodes on these servers if its store is lost or half rebuilt; else none. Changes nothing. */
export async function nodesWithoutStore(environment: Environment, hosts: readonly Host[]): Promise<FoundNode[]> {
  const { store, name } = environment;
  const resumes = isRebuilding(await readRollover(store));
  if (!resumes && (await readSpec(store))) return [];
  const nodes = (
    await Promise.all(hosts.map((host) => logIn(environment, host, (shell) => findNodes(shell, name))))
  ).flat();
  const recorded = await Promise.all(nodes.map(({ identity }) => hasRecordOf(store, identity.machine_id)));
  return resumes || recorded.includes(false) ? nodes : [];
}

/** @throws QuorateError `QRT-FIXED-AUTHORITIES` */
export function rebuildSteps(environment: Environment, nodes: readonly FoundNode[], ask: Ask): JobStep[] {
  const { name, signer, store } = environment;
  if (!(signer instanceof FileSigner)) {
    throw new QuorateError(
      'QRT-FIXED-AUTHORITIES',
      `a rebuilt store rotates its CAs, and those of ${name} have their keys in KMS`,
      'Remove `signing_keys` from cdktf.json. Nothing was changed.',
    );
  }
  const ids = nodes.map(({ identity }) => identity.machine_id);
  const trusted = commonAuthorities(nodes);
  return [
    {
      step: { type: 'record-nodes', nodes: ids },
      reason: `they run on the stack's servers, and their store is not in ${store.location}`,
      run: async ({ spec }) => {
        await noteRollover(store, 'trusting', { keys_lost: true });
        await recordNodes(environment, spec, nodes);
        await copyCredentials(environment, spec, nodes);
      },
    },
    {
      step: { type: 'make-authorities' },
      reason: 'in place of those whose keys are lost; the nodes keep their certificates, so clients notice nothing',
      run: async () => {
        if (!(await hasKeysOf(signer, trusted))) await signer.succeed(trusted);
      },
    },
    {
      step: { type: 'set-up-logins', environment: name },
      reason: 'the shares generate a root token, which is revoked at once; any copy of the old store loses its logins',
      run: async (ctx) => {
        await assertNoOldAgentsAmong(environment, ids);
        await regainAccess(ctx, ask);
      },
    },
    {
      step: { type: 'check-as-deploy', environment: name },
      reason: 'the nodes trust both CAs, an interrupted deploy is completed, and a peer seal rotates its key',
      run: async (ctx) => {
        await trustBoth(ctx, nodes);
        await preparePeerSeal(ctx);
        await writeSpec(store, ctx.spec);
        await converge(ctx);
        if (await hasKeysOf(signer, trusted)) await endRollover(store);
        else await noteRollover(store, 'trusted', { keys_lost: true });
      },
    },
  ];
}

/** Whether recovery kits have brought the keys of these server CAs back. */
async function hasKeysOf(signer: FileSigner, trusted: readonly string[]): Promise<boolean> {
  await signer.prepare();
  return areKeysOf(await signer.serverAuthorities(), trusted);
}

async function recordNodes(environment: Environment, spec: ClusterSpec, nodes: readonly FoundNode[]): Promise<void> {
  // With the same ID, a Terraform state that has survived still belongs to the store.
  await ensureIdentity(environment, nodes.find(({ mark }) => mark !== null)?.mark ?? undefined);
  const members = [...new Set(nodes.map(({ identity }) => ipOf(identity.address)))].sort();
  for (const { host, identity, created } of nodes) {
    const { machine_id: id, slot, zone, image, address } = identity;
    await new MachineRegistry(environment.store).add({
      ...{ id, slot, zone, image, address, host, members, instance: host.address, host_key: '' },
      pinned_at: new Date(created * 1000).toISOString(),
      claimed: spec.members[slot]?.machine_id === id,
      released: false,
      phase: 'started',
      // A deploy whose state is lost too keeps the node, if its stack declares exactly that one.
      unsaved: digestOfIdentity(identity),
    });
  }
  await environment.moveSite({ type: 'hosts', services: true });
}

/** Changes nothing in the cluster until the engine has accepted the shares. */
async function regainAccess(ctx: RunContext, ask: Ask): Promise<void> {
  const { access } = ctx;
  if ((await access.sealed.read())?.state === 'confirmed') return;
  const { id, peerSeal } = await leaderOf(ctx);
  const { t: threshold, n: shares } = await (
    await access.logins.connect('operator', await addressOf(ctx, id))
  ).sealStatus();
  const fingerprint = peerSeal?.fingerprint;
  const peers = fingerprint ? { fingerprint, isInStore: !!(await findMasterKey(access.working, fingerprint)) } : null;
  const given = await ask({ threshold, peers });
  if (given.master) await keepMasterKey(access.working, given.master);
  // Holders may have taken a while.
  const { id: leader } = await leaderOf(ctx);
  await takeOver(ctx, leader, given.shares, 'adopt');
  // Only the storage records which rekey made these shares.
  const manifest = await localSnapshot(ctx, 'manual', 'when its store was rebuilt');
  const [messages, archived] = [await messagesOf(ctx, given.shares), await archivedKeysOf(access, { manifest })];
  await keepKeys(ctx, leader, { shares, threshold, generation: manifest.shares ?? null, messages, archived });
}

async function leaderOf({ access: { platform }, spec }: RunContext) {
  for (const { id } of await platform.machines()) {
    const { engine, peer_seal } = await (await platform.agent(id)).status();
    if (engine.is_leader) return { id, peerSeal: peer_seal?.state };
  }
  throw new QuorateError(
    'QRT-NO-LEADER',
    `${spec.environment} has no leader, and its store can be rebuilt only while it serves`,
    'Run the command again after the election. If the cluster is down, see "Recover a lost store or state" in the manual.',
  );
}

async function trustBoth({ access: { platform, signer } }: RunContext, nodes: readonly FoundNode[]): Promise<void> {
  const { server, client } = await signer.authorities();
  for (const { identity, certificate } of nodes.filter((node) => node.certificate !== '')) {
    const agent = await platform.agent(identity.machine_id);
    await agent.enrol({ certificate, server_ca: bundle(server), client_ca: bundle(client) });
  }
}

const staticKeys = z.object({ keys: z.array(sealKey) });

/** Takes back what deploys have delivered from the store. A server's own key is not among that. */
async function copyCredentials(
  environment: Environment,
  spec: ClusterSpec,
  nodes: readonly FoundNode[],
): Promise<void> {
  const { working } = environment;
  const node = newestConfigured(nodes);
  if (!node) return;
  const read = (name: string) => logIn(environment, node.host, (shell) => readNodeFile(shell, node.identity, name));
  const { seal, former_seal: former, snapshots } = node.configuration;
  if ([seal.type, former?.type].includes('static')) {
    const { keys } = staticKeys.parse(tryParseJson(await read('config/seal-keys.json')));
    for (const { id, key } of keys.toReversed()) await ensureStaticSealKey(working, id, key);
  }
  const [ofSeal, ofStorage] = [credentialsIdOf(node.configuration), snapshots?.storage?.credentials_id];
  if (ofSeal) await keepSealCredentials(working, ofSeal, await read('engine/seal-credentials'));
  if (ofStorage) await keepSealCredentials(working, ofStorage, await read('config/storage-credentials'));
  if (spec.names_certificate === null) return;
  const text = await read('engine/names.pem');
  const chain = certificatesIn(text);
  await keepNamesCertificate(working, {
    key: createPrivateKey(text).export({ type: 'pkcs8', format: 'pem' }).toString(),
    certificate: (text.includes('TRUSTED CERTIFICATE') ? chain.slice(0, -1) : chain).join(''),
    anchor: String(chain.at(-1)),
  });
}
