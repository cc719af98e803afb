import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { Command } from 'commander';
import { OpStateStore } from '../cluster/index.js';
import { EngineClient } from '../engine/index.js';
import { environmentOf } from '../environment/index.js';
import { type CommandIO, counted, processIO, textOf } from '../lib/index.js';
import { archivedShares } from '../operations/adopt/archived-keys.js';
import { wayToRoot } from '../operations/adopt/compatibility.js';
import { type Adopted, adoptJob } from '../operations/adopt/from-snapshot.js';
import { type HandedOver, handOverJob } from '../operations/adopt/hand-over.js';
import { type ForeignCluster, inspectExternal } from '../operations/adopt/inspect.js';
import { joinOutsideJob, type MixedReport } from '../operations/adopt/join.js';
import { leaveOutsideJob } from '../operations/adopt/leave.js';
import { MixedCluster } from '../operations/adopt/mixed-cluster.js';
import { QuorateError, reasonOf, seconds } from '../schema/index.js';
import { adoptInPlace, firstAnswering, type InPlaceOptions, leaveInPlace, readStack } from './adopt/in-place.js';
import { giveShare } from './adopt/secrets.js';
import { type DayTwoCommand, dayTwoOptions, deployed, runDayTwo } from './day-two.js';
import { rootRevocationRecipe } from './keys/recipes.js';
import { foreignAddress } from './server-address.js';
import { inputForSnapshot, takesShares } from './unseal/own-shares.js';
import { ownInput, readShares, type ShareInput } from './unseal/read-share.js';
import { readSnapshotShares } from './unseal/snapshot-shares.js';
import { writeShares } from './unseal/write-shares.js';

interface Options extends InPlaceOptions {
  readonly inPlace: boolean;
  readonly share?: string;
  readonly snapshot?: string;
  readonly exportShares?: string;
  readonly from?: string;
  readonly join?: string;
  readonly takeOver: boolean;
  readonly leave: boolean;
  readonly caFile?: string;
  readonly allowHttp?: string;
}

/**
 * `quorate adopt ENV --in-place` takes a running cluster over on its own servers;
 * `quorate adopt --plan --from URL` inspects a cluster that Quorate did not make;
 * `quorate adopt ENV --snapshot FILE` restores a snapshot file into the waiting machines of ENV;
 * `quorate adopt ENV --join URL`, then `--take-over`, has the machines join it while it serves.
 */
export function adoptCommand(io: CommandIO = processIO, input: ShareInput = ownInput): Command {
  const command = new Command('adopt')
    .description(
      'take over a running cluster on its own servers, or import one into standby machines: from a snapshot file (also after the store was lost or the cluster destroyed), or by joining it while it runs',
    )
    .argument('[environment]', "environment; except with --in-place, its stack has standbyOf: 'outside'")
    .option('--in-place', "take over the cluster that runs on the stack's servers, without downtime", false)
    .option('--yes', 'with --in-place: do not ask for confirmation', false)
    .option('--allow-stop <ids...>', 'with --in-place: accept that these items of the plan stop working', [])
    .option(
      '--lost <servers...>',
      'with --in-place and --leave: continue without these servers, which are dead and stay off',
      [],
    )
    .option('--holders', 'with --in-place and --leave: wait for holders to send their shares with --share', false)
    .option('--share <code>', 'send your share to the command that printed this code')
    .option('--snapshot <file>', 'snapshot that Quorate took, or that `vault operator raft snapshot save` wrote')
    .option(
      '--export-shares <directory>',
      "with --snapshot: only write the destroyed cluster's archived shares to files, encrypted to their holders",
    )
    .option('--join <url>', 'join the machines to this running cluster, using the root token in VAULT_TOKEN')
    .option(
      '--take-over',
      'after --join, once clients use the new machines: remove the other members, and move leadership once',
      false,
    )
    .option('--leave', 'undo --join or --in-place: return the cluster to its old members, with the current data', false)
    .option(
      '--from <url>',
      'with --plan: inspect this cluster with the token in VAULT_TOKEN, and list what adopting it requires',
    )
    .option(
      '--ca-file <file>',
      'with --from and --join: PEM file of the CA that issued its certificate (default: VAULT_CACERT)',
    )
    .option(
      '--allow-http <host>',
      'with --from: send the token to this host without TLS; loopback needs no such option',
    )
    .addHelpText(
      'after',
      '\nThe unseal keys are asked for one by one and not shown, or read from a pipe, one per line.' +
        '\nA snapshot of the peer seal needs seal shares and recovery shares; a pipe may have them in any order.' +
        '\nWith --snapshot the original is neither contacted nor changed: stop it before clients use the new one.',
    );
  const source = takesShares(io, command, input);
  return dayTwoOptions(command).action(async (name: string | undefined, options: Options) => {
    const { snapshot, exportShares, from, join, takeOver, leave, inPlace, share } = options;
    if (from !== undefined && options.plan) return await inspect(io, from, options);
    const ways = [snapshot !== undefined, join !== undefined, takeOver, leave, inPlace, share !== undefined].filter(
      Boolean,
    ).length;
    if (name === undefined || ways !== 1 || (exportShares !== undefined && snapshot === undefined)) throw incomplete();
    if (
      (options.lost.length > 0 && !inPlace && !leave && share === undefined) ||
      (options.allowStop.length > 0 && !inPlace)
    )
      throw onlyForServers();
    if (snapshot === undefined && source.named().kit) command.error('error: --kit needs --snapshot');
    if (inPlace) return await adoptInPlace(io, input, name, options);
    if (share !== undefined)
      return await giveShare(io, input, firstAnswering(await readStack(io, name), options.lost), share);
    if (snapshot === undefined) return await live(io, input, name, options);
    const file = resolve(io.cwd, snapshot);
    if (exportShares !== undefined) return await exportArchived(io, name, file, exportShares, options);
    let hasPeerSeal = false;
    return await runDayTwo(io, name, options, {
      kind: 'adopt',
      prepare: (_, { seal }) => {
        hasPeerSeal = seal.type === 'peers';
        return adoptJob(file, async (wanted) => readSnapshotShares(await inputForSnapshot(source, file), wanted));
      },
      render: (result) => renderRestored(name, result, hasPeerSeal),
    });
  });
}

async function exportArchived(
  io: CommandIO,
  name: string,
  file: string,
  to: string,
  { plan, json }: Options,
): Promise<void> {
  const { environment, spec } = await deployed(io.cwd, name);
  const shares = await archivedShares(environment, spec, file);
  io.note(`${shares.threshold} of these ${shares.shares} shares of cluster ${shares.cluster_id} are needed`);
  const files = plan ? [] : await writeShares(resolve(io.cwd, to), 'share', shares);
  const lines = files.map(({ holder, fingerprint, file }) => `${file} for ${holder} (${fingerprint})`);
  io.print(json ? JSON.stringify(files, null, 2) : lines.join('\n'));
}

function incomplete(): QuorateError {
  return new QuorateError(
    'QRT-ADOPT',
    'expected an environment and one of --in-place, --snapshot FILE, --join URL, --take-over and --leave; or --plan and --from URL',
    'See what a cluster needs first: VAULT_TOKEN=… quorate adopt --plan --from https://vault.example.com:8200.',
  );
}

/** Joins a running cluster, takes it over, or leaves it again. */
async function live(io: CommandIO, input: ShareInput, name: string, options: Options): Promise<void> {
  const { join, takeOver, leave } = options;
  // A store that cannot be read is reported below.
  const record = await inPlaceRecord(io, name).catch(() => undefined);
  if (record && leave) return await leaveInPlace(io, input, name, options, record);
  const cluster = new MixedCluster(io.env['VAULT_TOKEN'] || io.env['BAO_TOKEN'] || '');
  const run = <R>(prepare: DayTwoCommand<R>['prepare'], render: DayTwoCommand<R>['render']) =>
    runDayTwo(io, name, options, {
      kind: 'adopt',
      prepare: (environment, spec) => {
        if (record) throw onlyInPlace(name);
        if (options.lost.length > 0) throw onlyForServers();
        assertToken(cluster.token, `Give a root token of the cluster. ${wayToRoot(spec.engine)}`);
        return prepare(environment, spec);
      },
      render,
    });
  try {
    if (takeOver) return await run(() => handOverJob(cluster), renderHandedOver);
    if (join === undefined) return await run(() => leaveOutsideJob(cluster), renderLeft);
    return await run(
      () => {
        const from = { address: addressOf(join, '--join'), ca: authorityOf(io, options) };
        return joinOutsideJob(cluster, from, (threshold) => readShares(input, threshold));
      },
      (report) => renderJoined(name, report),
    );
  } finally {
    await cluster.close();
  }
}

async function inPlaceRecord({ cwd }: CommandIO, name: string) {
  return (await new OpStateStore(environmentOf(cwd, name).store).read()).inPlace;
}

function onlyInPlace(name: string): QuorateError {
  return new QuorateError(
    'QRT-ADOPT',
    `the nodes of ${name} share their servers with an old installation`,
    `Use \`quorate adopt ${name} --in-place\`. Nothing was changed.`,
  );
}

function onlyForServers(): QuorateError {
  return new QuorateError(
    'QRT-ADOPT',
    '--allow-stop is for --in-place, and --lost is for --in-place and its --leave',
    'Run the command without them. Nothing was changed.',
  );
}

function assertToken(token: string | undefined, fix: string): asserts token is string {
  if (!token) throw new QuorateError('QRT-ADOPT', 'VAULT_TOKEN is empty', fix);
}

/** The address of a server, without a slash at its end. */
function addressOf(url: string, option: string): string {
  if (/^https:\/\/[^/]+\/?$/.test(url)) return url.replace(/\/$/, '');
  throw new QuorateError(
    'QRT-ADOPT',
    `${option} takes the address of a server with TLS, received ${url}`,
    'No token is sent without TLS. A snapshot needs no connection: quorate adopt ENV --snapshot FILE.',
  );
}

/** The CA of a foreign cluster, which our machines have to know as well. */
function authorityOf(io: CommandIO, { caFile = io.env['VAULT_CACERT'] }: Options): string {
  try {
    if (caFile) return textOf(readFileSync(resolve(io.cwd, caFile)), caFile);
  } catch (cause) {
    throw noAuthority(reasonOf(cause));
  }
  throw noAuthority('no CA certificate was given');
}

function noAuthority(what: string): QuorateError {
  return new QuorateError(
    'QRT-ADOPT',
    `${what}: the machines need the CA that issued the cluster's certificate`,
    'Specify its PEM file with --ca-file, or in VAULT_CACERT. Nothing was changed.',
  );
}

async function inspect(
  io: CommandIO,
  from: string,
  { caFile = io.env['VAULT_CACERT'], json, allowHttp }: Options,
): Promise<void> {
  const token = io.env['VAULT_TOKEN'] || io.env['BAO_TOKEN'];
  assertToken(token, 'Give a token that may read sys/mounts, sys/auth, sys/audit and policies.');
  const isPlain = from.startsWith('http://') && URL.canParse(from);
  const address = isPlain ? foreignAddress(new URL(from).origin, allowHttp, 'QRT-ADOPT') : addressOf(from, '--from');
  const tls = caFile ? { ca: textOf(readFileSync(resolve(io.cwd, caFile)), caFile) } : {};
  const engine = new EngineClient({ address, tls, token: () => token, allowHttp: true });
  try {
    const observed = await inspectExternal(engine);
    io.print(json ? JSON.stringify(observed, null, 2) : renderInspection(from, observed));
  } finally {
    await engine.close();
  }
}

/** The report of `adopt --plan`: what the cluster has, what to do before the move, and how to move it. */
export function renderInspection(from: string, observed: ForeignCluster): string {
  const { version, seal, storage, nodes, secrets_engines, auth_methods, policies, obstacles, unseen } = observed;
  const listed = (title: string, when: 'before' | 'image') => {
    const found = obstacles.filter((one) => one.when === when);
    return found.length === 0 ? [] : ['', title, ...found.map(({ what }) => `  - ${what}`)];
  };
  return [
    `${from}: version ${version}, sealed by ${seal.type}${seal.shares > 0 ? ` (${seal.threshold} of ${seal.shares} keys)` : ''}, storage ${storage}${nodes === null ? '' : `, ${counted(nodes, 'node')}`}`,
    `secrets engines: ${secrets_engines.join(', ')}`,
    `auth methods: ${auth_methods.join(', ')}; ${policies} policies`,
    ...listed('Before you take the snapshot:', 'before'),
    ...listed('The image of the new machines needs:', 'image'),
    ...(unseen.length === 0 ? [] : ['', `Not checked, because the token may not read it: ${unseen.join(', ')}`]),
    '',
    'To import it, stop its clients and run:',
    '  vault operator raft snapshot save vault.snap',
    '  quorate adopt ENV --snapshot vault.snap',
    'Writes after the snapshot are not copied.',
  ].join('\n');
}

function render({ cluster_id, leader, voters, took_ms }: Adopted): string {
  return `cluster ${cluster_id} was imported in ${seconds(took_ms)}: ${leader ?? 'nobody'} is the leader of ${counted(voters.length, 'voter')}`;
}

function renderRestored(name: string, result: Adopted, hasPeerSeal: boolean): string {
  const shares = hasPeerSeal ? ` Then give the holders their seal shares: quorate keys export ${name} --to shares` : '';
  return `${render(result)}\nNext: remove standbyOf from the stack, deploy, and take a snapshot.${shares}`;
}

function renderJoined(name: string, { cluster_id, leader, votes }: MixedReport): string {
  return [
    `the machines of ${name} are in cluster ${cluster_id}, whose leader is ${leader}: ${votes}`,
    `Now move its clients: \`quorate env ${name}\` prints the new address and CA.`,
    `Then: quorate adopt ${name} --take-over. To undo: quorate adopt ${name} --leave.`,
  ].join('\n');
}

function renderLeft({ cluster_id, leader, votes }: MixedReport): string {
  return `these machines have left cluster ${cluster_id}, and ${leader} is its leader: ${votes}`;
}

function renderHandedOver(result: HandedOver): string {
  const machines = result.stop.map(({ id, address }) => `  ${id} (${address})`);
  return [
    render(result),
    ...(machines.length === 0 ? [] : ['These nodes were removed from it and can be stopped:', ...machines]),
    rootRevocationRecipe(),
  ].join('\n');
}
