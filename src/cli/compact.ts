import { Command } from 'commander';
import { type Environment, environmentOf, notDeployed } from '../environment/index.js';
import { processShell, type Shell, waitUntil } from '../lib/index.js';
import { type DataFile, gainOf, inOrder, isSmaller, isWorthIt, type Storage } from '../operations/compact/gain.js';
import { readFiles, readFree } from '../operations/compact/storage.js';
import { machineAddress } from '../operations/heal/only-replaces.js';
import { busyWith, type LastStack, lastStack, replaceMachines, unfit } from '../operations/heal/replace.js';
import { readStatus } from '../operations/status/status.js';
import { deployCommand, paintFor, QuorateError, type StatusReport } from '../schema/index.js';
import { planIn } from '../terraform/stack-plan.js';
import { dayTwoOptions } from './day-two.js';
import { EXIT, ending } from './exit.js';
import { table } from './render/table.js';

/** After a replacement the load balancer and the last vote may take a moment. */
const SETTLING_MS = 60_000;
const INTERVAL_MS = 1_000;

interface Options {
  readonly all: boolean;
  readonly plan: boolean;
  readonly json: boolean;
}

const HELP = `
The engine's data file keeps its size when data is deleted. A new node copies only what is there, so that each machine
is replaced by a new one, one after the other: followers first, the leader last, and each only while all nodes vote. The
new node votes before the old one leaves. Nothing else of the last deploy is changed.

Nodes with less than a tenth of their file to give back (or less than 16 MiB) are left as they are, except with --all.
After an interruption the command goes on with the nodes that are left.`;

/** `quorate compact ENV`: gives the room of deleted data back to the disks. */
export function compactCommand(shell: Shell = processShell): Command {
  const command = new Command('compact')
    .description('replace one node after the other, to free the disk space of deleted data')
    .argument('<environment>', 'environment, for example prod')
    .option('--all', 'also replace nodes that would free little or nothing', false);
  return dayTwoOptions(command)
    .addHelpText('after', HELP)
    .action((name: string, options: Options) =>
      ending(shell, EXIT.failed, async () => await compact(shell, environmentOf(shell.cwd, name), options)),
    );
}

async function compact(shell: Shell, environment: Environment, { all, plan, json }: Options): Promise<number> {
  const { name } = environment;
  const before = { ...(await filesOf(environment)), free: await readFree(environment) };
  const chosen = inOrder(before).filter((file) => all || isWorthIt(file, before));
  if (plan) {
    const steps = chosen.map((file) => ({ step: `replace ${file.node}`, reason: reasonFor(file, before) }));
    const text =
      steps.map(({ step, reason }, index) => `${index + 1}. ${step}: ${reason}`).join('\n') || whyNothing(before);
    shell.print(json ? JSON.stringify({ environment: name, kind: 'compact', steps }, null, 2) : text);
    return EXIT.done;
  }
  if (chosen.length > 0) await replaceAll(shell, environment, chosen, { all });
  const report = reportOf(name, before, chosen.length > 0 ? await filesOf(environment) : before);
  shell.print(json ? JSON.stringify(report, null, 2) : render(report, whyNothing(before), shell));
  return EXIT.done;
}

function whyNothing({ isLogWhole }: Storage): string {
  const reason = isLogWhole
    ? "the log still begins with the cluster's first entry, so that a new node's file would grow as large as the others"
    : 'less than a tenth of the data files is free';
  return `nothing to gain: ${reason}; --all replaces the nodes even so`;
}

/** Replaces these nodes, one after the other. Without `all` it stops when a new node has gained nothing. */
async function replaceAll(
  shell: Shell,
  environment: Environment,
  files: readonly DataFile[],
  { all }: Pick<Options, 'all'>,
): Promise<void> {
  const last = await lastStack(shell, environment);
  const addresses = await addressesOf(last, files);
  while (addresses.size > 0) {
    await assertFree(environment);
    await assertWhole(environment);
    // Leadership may have moved since the last one.
    const next = inOrder(await filesOf(environment)).find(({ slot }) => addresses.has(slot));
    if (next === undefined) throw changed(environment.name, 'slots have gone meanwhile');
    const { node, slot } = next;
    shell.note(`${environment.name}: replacing ${node}, ${addresses.size} of ${files.length} to go`);
    const ended = await replaceMachines(shell, last, [slot], [addresses.get(slot) ?? '']);
    if (ended !== 'done') throw notReplaced(environment.name, node);
    addresses.delete(slot);
    const now = (await filesOf(environment)).files.find((file) => file.slot === slot);
    if (!all && now !== undefined && !isSmaller(now, next)) throw repeated(now, next);
  }
}

/** Terraform's address of each node's machine, by slot, if the last deploy is still what runs. */
async function addressesOf({ stack }: LastStack, files: readonly DataFile[]): Promise<Map<string, string>> {
  const plan = await planIn(stack);
  try {
    const reason = unfit(plan, []);
    if (reason !== null) throw changed(stack.name, reason);
    return new Map(
      files.map(({ slot, node }) => {
        const address = machineAddress(plan.json, node);
        if (address === undefined) throw changed(stack.name, `Terraform knows no machine of ${node}`);
        return [slot, address];
      }),
    );
  } finally {
    plan.dispose();
  }
}

/** The data files of all nodes, and who leads. */
type Files = Omit<Storage, 'free'>;

async function filesOf(environment: Environment): Promise<Files> {
  const files = await readFiles(environment);
  if (files) return files;
  throw notDeployed(environment);
}

async function assertFree(environment: Environment): Promise<void> {
  const busy = await busyWith(environment);
  if (busy === null) return;
  const cure = 'Wait until it ends, or `quorate resume` it, then run the command again.';
  throw new QuorateError('QRT-LOCKED', `${environment.name}: ${busy}`, cure);
}

/** Waits until every node votes and one of them may fail. @throws QuorateError `QRT-TOLERANCE` */
async function assertWhole(environment: Environment): Promise<void> {
  let seen: StatusReport | undefined;
  const isWhole = async () => {
    seen = await readStatus(environment);
    if (seen === undefined) throw notDeployed(environment);
    const { nodes, voters, quorum, failure_tolerance: tolerance } = seen;
    return (tolerance > 0 && tolerance === voters - quorum && nodes.length === voters) || undefined;
  };
  if (await waitUntil(isWhole, { deadlineMs: SETTLING_MS, intervalMs: INTERVAL_MS })) return;
  const { voters = 0, failure_tolerance: tolerance = 0 } = seen ?? {};
  throw new QuorateError(
    'QRT-TOLERANCE',
    `a node of ${environment.name} is replaced only while all nodes vote and one of them may fail; ${voters} vote, and ${tolerance} may fail`,
    `\`quorate status ${environment.name}\` says what is missing; \`${deployCommand(environment.name)}\` repairs it. A cluster of one node cannot be compacted.`,
  );
}

function changed(name: string, reason: string): QuorateError {
  return new QuorateError(
    'QRT-COMPACT-CHANGED',
    `the last deploy of ${name} cannot be repeated: ${reason}`,
    `Deploy from the project (\`${deployCommand(name)}\`), then run the command again.`,
  );
}

function repeated(now: DataFile, before: DataFile): QuorateError {
  return new QuorateError(
    'QRT-COMPACT-LOG',
    `${now.node} has ${size(now.bytes)}, and ${before.node} had ${size(before.bytes)}: it replayed the leader's log, which still begins with the cluster's first entry`,
    'The engine shortens its log every two minutes: run the command again in five. The remaining nodes are unchanged.',
  );
}

function notReplaced(name: string, node: string): QuorateError {
  return new QuorateError(
    'QRT-COMPACT-FAILED',
    `${node} was not replaced, for the reason above; the nodes after it were left as they are`,
    `Deploy (\`${deployCommand(name)}\`), then run the command again: it goes on with the nodes that are left.`,
  );
}

function reasonFor(file: DataFile, storage: Storage): string {
  const gain = gainOf(file, storage);
  return gain === null ? 'the free space in its file is unknown' : `${size(gain)} of ${size(file.bytes)} are free`;
}

/** What `quorate compact --json` prints: fields are added, never renamed. */
interface Report {
  readonly environment: string;
  readonly result: 'compacted' | 'nothing';
  /** Sizes in bytes; null where an agent does not tell. */
  readonly nodes: readonly {
    readonly slot: string;
    readonly node_before: string;
    readonly node: string;
    readonly bytes_before: number | null;
    readonly bytes: number | null;
  }[];
}

function reportOf(environment: string, before: Files, after: Files): Report {
  const nodes = before.files.map(({ slot, node, bytes }) => {
    const now = after.files.find((file) => file.slot === slot);
    return { slot, node_before: node, node: now?.node ?? node, bytes_before: bytes, bytes: now?.bytes ?? null };
  });
  const isDone = nodes.some((one) => one.node !== one.node_before);
  return { environment, result: isDone ? 'compacted' : 'nothing', nodes };
}

function render({ result, nodes }: Report, whyNot: string, { interactive, env }: Shell): string {
  const rows = nodes.map((one) => [one.slot, one.node, size(one.bytes_before), size(one.bytes)]);
  const sizes = table(['SLOT', 'NODE', 'BEFORE', 'NOW'], rows, paintFor(interactive, env)).join('\n');
  return result === 'nothing' ? `${sizes}\n\n${whyNot}` : sizes;
}

function size(bytes: number | null): string {
  return bytes === null ? 'unknown' : `${(bytes / 1024 ** 2).toFixed(0)} MiB`;
}
