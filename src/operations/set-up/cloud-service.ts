// The service on a machine that its cloud replaces. Nobody can log in there, so its records in the store are the proof.
import { readPause, readSpec } from '../../cluster/index.js';
import { hexSha256, waitUntil } from '../../lib/index.js';
import {
  type CloudPlacement,
  type Service,
  type ServiceFile,
  type SetUpContext,
  setUpOfResources,
} from '../../platforms/index.js';
import { QuorateError } from '../../schema/index.js';
import { privateDir } from '../../terraform/private-directory.js';
import { lastDrill } from '../drills/restore-record.js';
import { isDeploying } from '../heal/busy.js';
import { isOverdue, readLastCheck, SUBSCRIBE } from '../health/last-check.js';
import { RoutineMemory } from '../routine/memory.js';
import { packageFiles, programsDigest, tofuFile } from './programs.js';
import { providerFiles, providersIn } from './providers.js';
import { networkFile, projectFile, recordUrls, watchArguments } from './service.js';

/** An Auto Scaling group needs some minutes to notice a terminated instance. */
const START_MS = 15 * 60_000;
const DRILL_MS = 30 * 60_000;
const POLL_MS = 3_000;
/** Instances do not restart by themselves, as servers do, and a replacement takes minutes. */
const PATIENCE_MINUTES = 1;

export type InCloud = Service & { readonly ec2: CloudPlacement };

export const isInCloud = <S extends Service>(service: S): service is S & InCloud => service.ec2 != null;

async function partsOf(context: SetUpContext, { ec2 }: InCloud) {
  const { cloudService, alerts } = await setUpOfResources(ec2);
  if (!cloudService || !alerts) throw new Error('the platform has no machine for the service');
  return { machine: cloudService(context, ec2), alerts: await alerts(context.environment.name, ec2.topic_arn) };
}

/** @param dir in which Terraform runs */
function describe(context: SetUpContext, service: InCloud, quorate: readonly ServiceFile[], dir: string) {
  const { name } = context.environment;
  const { webhook_id, webhook_format, heartbeat_id, ec2 } = service;
  const recipients = [webhook_id, webhook_format, heartbeat_id, ec2.topic_arn, networkFile(service)];
  const args = [
    ...watchArguments(service),
    '--patience',
    `${PATIENCE_MINUTES}`,
    '--topic',
    service.ec2.topic_arn,
    '--drill-now',
    '--test-recipients',
    hexSha256(JSON.stringify(recipients)).slice(0, 16),
  ];
  const settings = {
    ...networkFile(service),
    'cdktf.json': projectFile(context, { stores: { [name]: JSON.parse(service.ec2.store ?? 'null') } }),
  };
  const parts = [programsDigest(quorate), providersIn(dir), service.ec2, args, settings];
  return { args, settings, digest: hexSha256(JSON.stringify(parts)) };
}

/** For a store that is a directory. */
export function storeNotShared(name: string): QuorateError {
  const fix = `Run \`npx quorate store move ${name}\`, commit cdktf.json, and deploy again.`;
  return new QuorateError('QRT-SET-UP', `the service needs the store of ${name} in a bucket`, fix);
}

/** Whether it has this deploy's programs, and checks the cluster. Changes nothing. */
export async function hasCloudService(context: SetUpContext, service: InCloud, dir: string): Promise<boolean> {
  const { machine, alerts } = await partsOf(context, service);
  if (!(await alerts.reachesSomebody()))
    context.warn(`QRT-NOTIFY: the alarms of ${service.environment} reach nobody`, SUBSCRIBE);
  const { digest } = describe(context, service, await packageFiles(context), dir);
  if ((await machine.publishedDigest()) !== digest) return false;
  const last = await readLastCheck(context.environment.store);
  return (await isStandby(context)) || (last !== null && !last.tested?.failure && !isOverdue(last, Date.now()));
}

/**
 * Gives the service its programs, and waits until it has checked the cluster and, once, tested its notifications and
 * restored a copy of a snapshot. Can be repeated.
 *
 * @throws QuorateError `QRT-SET-UP`
 */
export async function installCloudService(context: SetUpContext, service: InCloud, dir: string): Promise<void> {
  const { environment, signal, progress } = context;
  const { store } = environment;
  const { machine } = await partsOf(context, service);
  const { architecture } = service.ec2;
  await recordUrls(context, service);
  const scratch = privateDir('providers');
  try {
    const [tofu, quorate] = [await tofuFile(context, architecture), await packageFiles(context)];
    const files = [tofu, ...quorate, ...(await providerFiles(dir, architecture, scratch.path))];
    await machine.publish({ ...describe(context, service, quorate, dir), files });
  } finally {
    scratch.remove();
  }
  if (await isStandby(context)) return;

  const lastCheck = await readLastCheck(store);
  progress("waiting for the service's first check");
  const hasChecked = async () => (await readLastCheck(store))?.when !== lastCheck?.when || undefined;
  if (!(await waitUntil(hasChecked, { deadlineMs: START_MS, intervalMs: POLL_MS, signal })))
    throw await failure(context, service, `has not checked the cluster within ${START_MS / 60_000} minutes`);
  const refusal = (await readLastCheck(store))?.tested?.failure;
  if (refusal) throw await failure(context, service, `cannot notify people: ${refusal}`);
  // The service does no duty while a deploy has the work lock. That deploy waits after it has released the lock.
  if (!(await isDeploying(store))) await awaitFirstDrill(context, service);
}

/** Waits until the service has restored a copy of a snapshot, unless one was restored before. @throws QuorateError `QRT-SET-UP` */
export async function awaitFirstDrill(context: SetUpContext, service: InCloud): Promise<void> {
  const { environment, signal, progress } = context;
  const { store } = environment;
  if (service.copies === null || service.drill_days === 0 || (await lastDrill(store))) return;
  if ((await isStandby(context)) || (await readPause(store))) return;
  const lastFailure = await drillFailure(context);
  progress('the service restores a copy of a snapshot in the sandbox');
  const drilled = async () => {
    if (await lastDrill(store)) return true;
    const failed = await drillFailure(context);
    if (!failed || failed.at === lastFailure?.at) return undefined;
    throw await failure(context, service, `could not restore a copy: ${failed.message}`);
  };
  if (!(await waitUntil(drilled, { deadlineMs: DRILL_MS, intervalMs: POLL_MS, signal })))
    throw await failure(context, service, `has not restored a copy within ${DRILL_MS / 60_000} minutes`);
  progress('the copy was restored');
}

async function failure(context: SetUpContext, { ec2 }: InCloud, what: string): Promise<QuorateError> {
  const log = (await (await setUpOfResources(ec2)).cloudService?.(context, ec2).log()) ?? '';
  return new QuorateError('QRT-SET-UP', `the service ${what}\n${log}`, 'Correct that, and deploy again.');
}

/** Its machines are empty. */
async function isStandby({ environment }: SetUpContext): Promise<boolean> {
  return (await readSpec(environment.store))?.standby_of !== null;
}

async function drillFailure({ environment, progress }: SetUpContext) {
  const memory = new RoutineMemory(environment.store, progress);
  await memory.load();
  return memory.failed.find(({ code }) => code === 'QRT-DRILL-FAILED');
}
