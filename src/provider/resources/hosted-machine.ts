import { existsSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { OpStateStore, readSpec } from '../../cluster/index.js';
import { drain, type Environment, noteImage, staleNode } from '../../environment/index.js';
import { imageDir } from '../../image/index.js';
import { assertMayCertify } from '../../operations/certificates/rollover.js';
import { concludeDissolution } from '../../operations/destroy/dissolve.js';
import { recordFailedWipe } from '../../operations/destroy/failed-wipe.js';
import type { Hosting } from '../../platforms/index.js';
import { hasCode, hasPortBlock, QuorateError, runOptions, USUAL_ARCHITECTURE } from '../../schema/index.js';
import { type ConfigOf, quorateHostedMachine } from '../../schema/resources/index.js';
import { bootable } from '../bootable.js';
import { type Deployment, defineResource } from '../deployment.js';
import { noteEndpoint } from '../first-deploy.js';
import type { PlanOf } from '../framework/index.js';
import { refuseMovedQuorum, retireMoved } from '../moved-server.js';
import { changedNetworks, needsNewMachine } from '../networks.js';
import { isKnownAs } from '../protocol/index.js';
import { assertRenamed, isSameServer } from '../renamed-host.js';
import { needsRepair, repairServer, staleNodesIn } from '../stale-nodes.js';
import { assertMayStop } from '../stop-guard.js';
import { tellMonitoring } from '../tell-monitoring.js';
import { declarationOf, replacedTooEarly, seed, seedOf, unsavedMachine } from '../unsaved-machine.js';
import { bakeOnDemand } from './image.js';

type Config = ConfigOf<(typeof quorateHostedMachine)['attributes']>;
type Position = Pick<Config, 'environment' | 'host' | 'slot' | 'node_addresses'>;
type Server = Pick<Config, 'host' | 'login' | 'node_addresses'>;
type Served = Pick<Config, 'environment' | 'host' | 'login' | 'node_addresses' | 'listener' | 'client_tls'>;

/** A machine in a server that exists. One that is off is started; one whose host does not answer is kept (law 9). */
export const hostedMachine = defineResource(quorateHostedMachine).handledBy({
  plan: async (ctx) => {
    const { prior, provider, config, signal, set, keep, replace, warn } = ctx;
    noteEndpoint(provider, config.environment, config.seed);
    const { host, login, node_addresses, listener, client_tls } = config;
    const served = { environment: config.environment, host, login, node_addresses, listener, client_tls };
    if (isKnownAs<Served>(served) && !provider.run.hasApplied && !isDeepStrictEqual(prior?.client_tls, client_tls))
      await checkCertificate(provider.environment(served.environment), served, signal);
    if (prior === null) {
      if (isKnownAs<Config>(config) && !provider.run.hasApplied)
        await checkHost(provider.environment(config.environment), config, signal);
      const { environment, slot } = config;
      if (typeof environment === 'string') await assertMayCertify(provider.environment(environment).store, environment);
      const unsaved =
        isKnownAs<Config>(config) && (await unsavedMachine(provider.environment(config.environment), config));
      if (unsaved) {
        if (provider.run.stored.has(unsaved.id)) throw replacedTooEarly(unsaved.id);
        set('id', unsaved.id);
        set('address', unsaved.address);
        return set('status', 'running');
      }
      const position = { environment, host, slot, node_addresses };
      if (isKnownAs<Position>(position) && !provider.run.hasApplied) {
        await assertAddressLeft(provider.environment(position.environment), position);
        for (const { code, message } of await staleNodesIn(provider.environment(position.environment), position.slot))
          warn(`${code}: ${message}`, 'The deploy deletes it if the cluster has a leader, and otherwise stops.');
      }
      if (isKnownAs<Config>(config) && !provider.run.hasApplied) {
        await checkServer(provider, config, signal);
        provider.run.hostedMachines.push(config);
      }
      return set('status', 'running');
    }
    const server = planServerChange(ctx);
    if (server && prior.status !== 'stopped' && (server.host !== prior.host || config.zone !== prior.zone)) {
      const hosting = await hostingOf(provider.environment(prior.environment));
      // If a plan cannot log in, the update checks that.
      await assertRenamed(hosting, prior, { ...server.login, address: server.host }, signal).catch((error: unknown) => {
        if (hasCode(error, 'QRT-HOST-RENAMED')) throw error;
      });
      // The default zone is the server's name. A machine keeps the zone that it has booted with.
      const { createdOn } = (await hosting.holders()).find(({ id }) => id === prior.id) ?? {};
      if (config.zone === server.host && prior.zone === createdOn) keep('zone');
    }
    if (prior.status === 'running') return;
    const { movedTo } = await new OpStateStore(provider.environment(prior.environment).store).read();
    if (movedTo !== null) {
      return warn(
        `${prior.id} stays as it is`,
        `Its cluster was taken over by ${movedTo}, and must not run at the same time.`,
      );
    }
    if (prior.status === 'unknown') {
      const client = await provider.environment(prior.environment).platformClient();
      // The refresh may have been another process's.
      const [state, cause] = [await client.state(prior.id), client.refusal?.(prior.id)];
      if (cause) return warn(`${cause.code}: ${cause.message}`, cause.fix);
      if (state !== 'unknown') return;
      return warn(
        `neither ${prior.id} nor its host ${prior.host} answers`,
        `It may still run, so it stays a member. If the host is dead, declare it lost first: quorate node remove ${prior.environment} ${prior.id} --lost`,
      );
    }
    set('status', 'running');
    if (prior.status === 'stopped') replace('status');
  },
  create: async (ctx) => {
    const { provider, config, signal, progress } = ctx;
    const environment = await provider.usable(config.environment);
    const hosting = await hostingOf(environment);
    const host = { ...config.login, address: config.host };
    const unsaved = await unsavedMachine(environment, config);
    if (unsaved) {
      await hosting.logIn(unsaved.id, host);
      provider.run.created.add(unsaved.id);
      progress(`machine ${unsaved.id} in ${config.host} is kept from an earlier deploy`);
      return unsaved;
    }
    if (config.bake !== null && !existsSync(imageDir(environment.paths.images, config.image))) {
      await bakeOnDemand(ctx, config.bake);
    }
    const { imagePath } = await bootable(environment.paths.images, config.image);
    // Terraform does not tell the machine that is replaced of a new name, login or host key.
    for (const old of await (await environment.platformClient()).machines()) {
      const isHere =
        old.host === config.host ||
        (config.node_addresses.includes(old.address) && (await hosting.isOn(old.id, host, signal)));
      if (isHere) await hosting.logIn(old.id, host);
    }
    const examine = () => hosting.examine(host, { signal, patient: true });
    const findings = await examine();
    await retireMoved(environment, hosting, findings, ctx);
    const [kept] = await repairServer(
      environment,
      hosting,
      findings.moved.length > 0 ? await examine() : findings,
      ctx,
    );
    if (kept && kept.kind !== 'unrecorded') throw staleNode(environment.name, kept, true);
    const { address, waits } = await addressFor(environment, config, progress);
    const id = await hosting.create({
      ...config,
      host,
      declaration: declarationOf(config),
      addresses: addressesOf(config),
      architecture: config.architecture ?? USUAL_ARCHITECTURE,
      seed: seedOf(config, await environment.operatorKey()),
      ...{ imagePath, address, waits, signal, progress },
    });
    await noteImage(environment.paths, config.image);
    progress(`machine ${id} in ${config.host} ${waits ? 'waits for' : 'answers on'} ${address}`);
    return { id, address };
  },
  update: async ({ provider, prior, config, planned, signal, progress }) => {
    const environment = provider.environment(prior.environment);
    const hosting = await hostingOf(environment);
    const host = { ...config.login, address: config.host };
    await assertRenamed(hosting, prior, host, signal);
    await hosting.logIn(prior.id, host);
    if (prior.status === 'halted' && planned.status === 'running') {
      await repairServer(environment, hosting, await hosting.examine(host, { signal, patient: true }), {
        signal,
        progress,
      });
      await hosting.start(prior.id, signal);
    }
    const networks = changedNetworks(prior.seed, config.seed);
    if (networks && hasPortBlock(prior.address)) await hosting.admitNetworks(prior.id, networks, signal);
    else if (networks) await (await environment.agent(prior.id)).admit(networks);
    return {};
  },
  read: async ({ provider, prior }) => {
    const environment = provider.environment(prior.environment);
    const client = await environment.platformClient();
    // `recover quorum --moved` changes the address.
    const { waits, address = prior.address } = (await client.machine(prior.id)) ?? {};
    // The convergence starts it when it is its turn.
    if (waits) return { status: 'running' };
    const state = await client.state(prior.id);
    if (state === 'gone') return null;
    // The cluster has gone on without it: also when its host is back, it must never count again with its old data.
    if ((await new OpStateStore(environment.store).read()).declaredLost.includes(prior.id))
      return { status: 'stopped' };
    const needsStart = state === 'stopped' || (state === 'running' && (await client.hosting?.lacksMembers(prior.id)));
    return { address, status: needsStart || (await needsRepair(environment, prior.id)) ? 'halted' : state };
  },
  delete: async ({ provider, prior, signal, progress, warn }) => {
    // Its replacement has reused it, after a plan that could not foresee that.
    if (provider.run.created.has(prior.id)) return;
    const environment = provider.environment(prior.environment);
    const [client, hosting] = [await environment.platformClient(), await hostingOf(environment)];
    // `quorate_member` has released it, unless it was never enrolled.
    if ((await client.machine(prior.id)) !== null) {
      await assertMayStop(environment, prior.id);
      await drain(environment, prior.id);
      await client.release(prior.id);
      await concludeDissolution(environment, signal);
    }
    const left = (await hosting.tidy(signal)).find(({ id }) => id === prior.id);
    await tellMonitoring(environment, warn);
    if (left === undefined) return progress(`machine ${prior.id} is gone`);
    if (await recordFailedWipe(environment, prior.id, signal))
      warn(`${prior.id} may still have the key of the seal`, 'The next deploy rotates the key.');
    warn(
      `${prior.id} is no longer a member, and its data is still on ${prior.host}`,
      `${left.reason}. Once the host answers, the next deploy that creates a machine on it or removes any machine wipes that data.`,
    );
  },
});

/** Replaces a machine whose address or server has left the stack. Returns its server if that stays, under any name. */
export function planServerChange({ prior, config, replace }: PlanOf<typeof quorateHostedMachine>): Server | undefined {
  if (prior === null) return undefined;
  const { host, login, node_addresses: addresses } = config;
  if (needsNewMachine(prior.seed, config.seed)) replace('seed');
  if (isKnownAs<string[]>(addresses) && !addresses.includes(prior.address)) replace('node_addresses');
  const server = { host, login, node_addresses: addresses };
  if (isKnownAs<Server>(server) && isSameServer(prior, server)) return server;
  if (host !== prior.host) replace('host');
  return undefined;
}

function addressesOf({ node_addresses: nodes, seed: json }: Config) {
  return { nodes, virtual: seed.parse(JSON.parse(json)).virtual_ip?.address };
}

const OTHER_NODE = ['QRT-STORE-MISSING', 'QRT-STORE-OUTDATED', 'QRT-ADDRESS-IN-USE', 'QRT-ADOPT'];

/** Looks for other nodes and engines on the host of a first deploy. If a plan cannot log in to it, the create does that. */
async function checkHost(environment: Environment, config: Config, signal: AbortSignal): Promise<void> {
  if (await readSpec(environment.store)) return;
  const { hosting } = await environment.clientAt({ type: 'hosts' });
  const host = { ...config.login, address: config.host };
  const { services } = seed.parse(JSON.parse(config.seed));
  try {
    await hosting?.assertFree(host, addressesOf(config), signal);
    if (services && !runOptions(process.env).inPlace) await hosting?.assertNotServed(host, services.port, signal);
  } catch (error) {
    if (error instanceof QuorateError && OTHER_NODE.includes(error.code)) throw error;
  }
}

/** Refuses a deploy before it begins if a server cannot take its new node. If a plan cannot log in, the create checks that. */
async function checkServer(provider: Deployment, config: Config, signal: AbortSignal): Promise<void> {
  const { deploying, destroying } = runOptions(process.env);
  if (destroying) return;
  const [host, addresses] = [{ ...config.login, address: config.host }, config.node_addresses];
  await refuseMovedQuorum(provider, config.environment, { host, addresses }, signal);
  if (!deploying) return;
  const { hosting } = await provider.environment(config.environment).clientAt({ type: 'hosts' });
  await hosting?.assertDiskReady(host, addresses, signal).catch((error: unknown) => {
    if (hasCode(error, 'QRT-HOST-UNFIT')) throw error;
  });
}

/** Refuses a plan after which clients would reject the server. If a plan cannot log in to it, the create does that. */
async function checkCertificate(environment: Environment, config: Served, signal: AbortSignal): Promise<void> {
  const { listener, client_tls: expected } = config;
  if (!listener?.tls_cert_file) return;
  const { hosting } = await environment.clientAt({ type: 'hosts' });
  const server = { address: config.node_addresses[0] ?? '', listener, expected };
  await hosting
    ?.assertCertificate({ ...config.login, address: config.host }, server, signal)
    .catch((error: unknown) => {
      if (hasCode(error, 'QRT-SERVER-CERTIFICATE')) throw error;
    });
}

async function hostingOf({ name, platformClient }: Environment): Promise<Hosting> {
  const { hosting } = await platformClient();
  if (hosting) return hosting;
  throw new Error(`${name} is not on hosts: expected a quorate_operator with the site { type = "hosts" } before it`);
}

/**
 * An address for a new machine: a free one, else that of a machine that is no member, which is wiped. On a host with
 * one address the new machine waits for that of the member that it replaces.
 *
 * @throws QuorateError `QRT-NO-ADDRESS`
 */
async function addressFor(
  environment: Environment,
  position: Position,
  progress: (line: string) => void,
): Promise<{ readonly address: string; readonly waits: boolean }> {
  const { slot, node_addresses: addresses } = position;
  const [client, hosting] = [await environment.platformClient(), await hostingOf(environment)];
  const { lastServers } = await new OpStateStore(environment.store).read();
  let holders = (await hosting.holders()).filter(({ address }) => addresses.includes(address));
  const free = () => addresses.find((one) => holders.every(({ address }) => address !== one));
  const spare = holders.filter((one) => one.slot === slot && lastServers.every(({ id }) => id !== one.id));
  for (const { id } of spare) {
    if (free() !== undefined) break;
    await assertMayStop(environment, id);
    await drain(environment, id);
    await client.sweep(id);
    progress(`machine ${id} is no member, and is wiped to free its address`);
    holders = holders.filter((one) => one.id !== id);
  }
  const address = free();
  if (address !== undefined) return { address, waits: false };
  const [only] = holders;
  if (only?.slot === slot && holders.length === 1) return { address: only.address, waits: true };
  throw noAddress(position, holders);
}

/** Refuses the plan of a machine whose addresses all belong to members. @throws QuorateError `QRT-NO-ADDRESS` */
async function assertAddressLeft({ store, platformClient }: Environment, position: Position): Promise<void> {
  const { lastServers } = await new OpStateStore(store).read();
  const { node_addresses: addresses } = position;
  if (addresses.length < 2 || lastServers.length === 0) return;
  const members = ((await (await platformClient()).hosting?.holders()) ?? []).filter(
    ({ id, address }) => addresses.includes(address) && lastServers.some((server) => server.id === id),
  );
  if (addresses.every((one) => members.some(({ address }) => address === one))) throw noAddress(position, members);
}

function noAddress(
  { environment, host, slot, node_addresses: addresses }: Position,
  holders: Awaited<ReturnType<Hosting['holders']>>,
): QuorateError {
  return new QuorateError(
    'QRT-NO-ADDRESS',
    `${host} has no address for a new node of slot ${slot}: ${holders.map((one) => `${one.id} has ${one.address}`).join(', ')}`,
    addresses.some(hasPortBlock)
      ? `Both are members: an upgrade is unfinished. Deploy the stack that began it, or run \`quorate rollback ${environment}\`.`
      : 'Give it one more in `nodeAddresses`.',
  );
}
