import { randomBytes, randomInt } from 'node:crypto';
import { SshSession } from '../../channel/index.js';
import { imageDir, inspectImage, runOn } from '../../image/index.js';
import {
  type Architecture,
  type IdentityDocument,
  identityDocument,
  nodeIdOf,
  OWN_DIGITS,
  QuorateError,
  reasonOf,
} from '../../schema/index.js';
import type { ConfigOf, quorateGeneration, quorateStockMachine } from '../../schema/resources/index.js';
import type { PlatformClient } from '../client.js';
import type { ClientOwner } from '../platform.js';
import { StockClient } from './client.js';
import { AFTER_CLOUD_INIT, type HostKeyCheck, onceBooted, userData, verifiedHostKey } from './host-key-verification.js';
import { SET_UP_USER } from './recipe.js';
import { type Generation, Generations } from './records.js';
import { assertAddress, assertFit, inspectServer } from './requirements.js';
import { asRoot, installMissing, setUp, upgradePackages } from './set-up.js';

/** What the life of a machine needs of its environment. */
interface Owner extends Pick<ClientOwner, 'name' | 'store' | 'paths'> {
  platformClient(): Promise<PlatformClient>;
  /** The public key. */
  operatorKey(): Promise<string>;
}

type DeclaredGeneration = ConfigOf<(typeof quorateGeneration)['attributes']>;
type DeclaredMachine = ConfigOf<(typeof quorateStockMachine)['attributes']>;

/** Records a new generation of a slot, and returns what its server is made with. */
export async function issue(owner: Owner, { slot, zone, image }: DeclaredGeneration) {
  const { provider } = await clientOf(owner);
  const id = nodeIdOf(slot, Array.from({ length: OWN_DIGITS }, () => randomInt(36).toString(36)).join(''));
  const name = `${owner.name}-${id}`;
  const word = provider.console === undefined ? randomBytes(32).toString('hex') : null;
  const unused = { server: null, host_key: null, twinned: false, deleted: false, claimed: false, released: false };
  await new Generations(owner.store).add({ id, name, slot, zone, image, word, set_up: 'no', ...unused });
  const key = (await owner.operatorKey()).trim();
  return { id, name, user_data: userData(key, word), ssh_key: key };
}

/** Forgets a generation whose server Terraform has destroyed. */
export async function forget({ store }: Owner, id: string): Promise<void> {
  await new Generations(store).remove(id);
}

/** Whether it is news, and credible, that the server's own provider did not find it. */
export async function isNewlyDeleted(owner: Owner, id: string): Promise<boolean> {
  const record = await new Generations(owner.store).get(id);
  // Terraform may mean a second server of this generation.
  if (record === undefined || record.deleted || record.twinned) return false;
  return (await (await clientOf(owner)).state(id)) !== 'running';
}

/** Records that the server's own provider did not find it. */
export async function noteDeleted({ store }: Owner, id: string): Promise<void> {
  await new Generations(store).change(id, { deleted: true });
}

/**
 * What has become of a generation. `failure` says why its provider could not tell.
 *
 * One whose server no deploy has seen is `unused`: only its replacement makes Terraform replace the server of the
 * generation before it, which a failed apply may have left.
 */
export async function conditionOf(owner: Owner, id: string) {
  const record = await new Generations(owner.store).get(id);
  if (record === undefined) throw noRecord(owner, id);
  // Its provider may have been asked with the wrong credentials.
  if (record.deleted && (await (await clientOf(owner)).state(id)) !== 'running') return { state: 'gone' } as const;
  if (record.server === null) return { state: 'unused' } as const;
  if (record.twinned || record.released || record.set_up === 'begun') return { state: 'spoiled' } as const;
  return record.set_up === 'no' ? ({ state: 'running' } as const) : await (await clientOf(owner)).explainedState(id);
}

/** What setting a server up works with. */
interface SetupContext {
  /** The private key. */
  readonly sshKey: string;
  readonly architecture: Architecture;
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
}

/**
 * Turns a new server into a machine: learns its host key, checks it, sets it up. Can be repeated until the first step of
 * the bake, and does nothing after the last.
 *
 * @throws QuorateError `QRT-SERVER-TWIN`, `QRT-SERVER-UNFIT`, `QRT-NOT-VOUCHED`, `QRT-MACHINE-START`
 */
export async function takeOn(owner: Owner, declared: DeclaredMachine, ctx: SetupContext): Promise<void> {
  const { generation: id, address } = declared;
  const records = new Generations(owner.store);
  const generation = await withServer(owner, declared);
  if (generation.set_up === 'done') return;
  const { name } = generation;
  const { sshKey: privateKey, architecture, signal } = ctx;
  const progress = (line: string) => ctx.progress(`${name}: ${line}`);
  const identity = identityOf(declared, await owner.operatorKey());
  const { members = [], operators = [] } = identity.access ?? {};
  assertAddress(name, address, members);
  const dir = imageDir(owner.paths.images, generation.image);
  const image = await inspectImage(dir, { thorough: false });
  if (image.condition !== 'intact') throw new Error(`the image ${generation.image} is ${image.condition}`);

  progress(`wait for it on ${address}`);
  const { console, isClosed } = (await clientOf(owner)).provider;
  const meeting: HostKeyCheck = { generation, address, privateKey, console, signal, progress };
  const hostKey = generation.host_key ?? (await verifiedHostKey(meeting));
  await records.change(id, { host_key: hostKey, word: null });

  const target = { host: address, user: SET_UP_USER, privateKey, hostKey };
  const login = await onceBooted(meeting, () => SshSession.connect(target, signal));
  try {
    await runOn(login, 'finish its boot', AFTER_CLOUD_INIT, signal);
    const found = await inspectServer(login, signal);
    assertFit(found, { name, address, architecture, operators });
    const root = asRoot(login);
    const carried = isClosed && found.system.startsWith('debian ') ? architecture : undefined;
    // A closed network reaches no mirror. Its cloud has started the server from the newest stock image.
    if (image.manifest.updated && !isClosed) await upgradePackages(root, { signal, progress });
    await installMissing(root, declared.packages, { signal, progress, carried });
    await records.change(id, { set_up: 'begun' });
    const request = { dir, manifest: image.manifest, architecture, steps: declared.provision, identity };
    await setUp(root, { ...request, caller: found.caller, signal, progress });
    await records.change(id, { set_up: 'done' });
  } finally {
    login.close();
  }
}

/** Binds the generation to its one server. */
async function withServer(owner: Owner, { generation: id, server_id, address }: DeclaredMachine): Promise<Generation> {
  const records = new Generations(owner.store);
  const known = await records.get(id);
  if (known === undefined) throw noRecord(owner, id);
  const isOther = known.server !== null && known.server.id !== server_id;
  if (isOther || known.twinned || known.deleted || known.set_up === 'begun') {
    await records.change(id, { twinned: true });
    throw new QuorateError(
      'QRT-SERVER-TWIN',
      `the server ${server_id} has the name and the user data of ${known.name}, which another server has used`,
      `Nothing was sent to it. Deploy again: the slot gets a server with a new name. If the first one does not exist any more, declare it lost first: quorate node remove ${owner.name} ${id} --lost.`,
    );
  }
  if (known.set_up === 'done') return known;
  const server = { id: server_id, address, since: new Date().toISOString() };
  await records.change(id, { server });
  return { ...known, server };
}

function identityOf(declared: DeclaredMachine, operatorKey: string): IdentityDocument {
  const { environment, generation, slot, zone, image, address } = declared;
  try {
    const { access, ...rest } = JSON.parse(declared.identity);
    const own = { environment, role: 'member', machine_id: generation, slot, zone, image, address };
    return identityDocument.parse({ ...rest, ...own, access: { ...access, operator_key: operatorKey } });
  } catch (error) {
    throw new QuorateError(
      'QRT-SERVER-UNFIT',
      `the identity of ${generation} is not valid: ${reasonOf(error)}`,
      'Write it as jsonencode({ access = { operators = […], members = […], balancers = […] } }), with networks like 10.0.0.0/24.',
    );
  }
}

async function clientOf(owner: Owner): Promise<StockClient> {
  const client = await owner.platformClient();
  if (client instanceof StockClient) return client;
  throw new QuorateError(
    'QRT-MACHINE-KIND',
    `${owner.name} is not recorded as an environment on machines of another provider`,
    'Give its quorate_operator site = { type = "machines" }, and let every quorate_generation depend on it.',
  );
}

function noRecord({ name, store }: Owner, id: string): QuorateError {
  return new QuorateError(
    'QRT-NO-MACHINE',
    `Terraform's state has the machine ${id}, and the store of ${name} (${store.location}) does not`,
    'Work from the project whose store holds this environment, or bring the store back.',
  );
}
