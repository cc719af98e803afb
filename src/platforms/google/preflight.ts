import * as z from 'zod';
import { googleApi } from '../../cloud-clients/google/index.js';
import { isRefusal, nullOn } from '../../lib/index.js';
import { type GoogleSite, googleSite } from '../../schema/index.js';
import { findingsOf, type Present, type Quota, roomIn, wantedOf } from '../machines/cloud.js';
import type { AccountFinding, PreflightRequest } from '../platform.js';

/** Without `iamcredentials` Terraform would succeed, and no engine could unseal. */
const ALWAYS = ['compute', 'iam', 'iamcredentials'];
const SSD = 'SSD_TOTAL_GB';
const OTHER_NAME = 'Platform.google another `uniqueName`';

const page = z.object({
  items: z
    .array(z.object({ labels: z.record(z.string(), z.string()).default({}), machineType: z.string() }))
    .default([]),
  nextPageToken: z.string().optional(),
});
const machineType = z.object({ guestCpus: z.number(), architecture: z.string().optional() });
const quotas = z.object({ quotas: z.array(z.object({ metric: z.string(), limit: z.number(), usage: z.number() })) });

/** Finds what the project would not let a deploy do, before anything is created. */
export async function preflight(request: PreflightRequest): Promise<readonly AccountFinding[]> {
  const site = googleSite.parse({ ...request.site });
  const { key, storage } = request.names ?? {};
  const services = [...ALWAYS, ...(key ? ['cloudkms'] : []), ...(storage ? ['storage'] : [])];
  // An API that is not enabled refuses all other questions.
  const first = await findingsOf({ 'the APIs': () => notEnabled(site, services) });
  if (first.some(({ severity }) => severity === 'error')) return first;
  const others = await findingsOf({
    'the quota for machines': () => room(site, request),
    ...(key && { 'the key': () => keyLeft(key) }),
    ...(storage && { 'the name of the bucket': () => bucketTaken(storage) }),
  });
  return [...first, ...others];
}

async function notEnabled({ project }: GoogleSite, services: readonly string[]): Promise<AccountFinding[]> {
  const lacks = async (name: string) => {
    const found = await googleApi('serviceusage', `v1/projects/${project}/services/${name}`);
    return z.object({ state: z.string() }).parse(found).state === 'ENABLED' ? [] : [name];
  };
  const lacking = (await Promise.all(services.map((service) => lacks(`${service}.googleapis.com`)))).flat();
  if (lacking.length === 0) return [];
  const fix = `As its owner, once: gcloud services enable --project ${project} ${lacking.join(' ')}`;
  return [
    { severity: 'error', code: 'QRT-SERVICE-OFF', message: `the project has not enabled ${lacking.join(', ')}`, fix },
  ];
}

async function room({ project, region }: GoogleSite, request: PreflightRequest): Promise<AccountFinding[]> {
  const { zones, instance_type: name } = request;
  const compute = `compute/v1/projects/${project}`;
  // A zone that does not exist is refused as a wrong request.
  const types = await Promise.all(
    zones.map((zone) => googleApi('compute', `${compute}/zones/${zone}/machineTypes/${name}`).catch(nullOn(400, 404))),
  );
  const lacking = zones.filter((_, at) => types[at] === null);
  const type = lacking.length === 0 ? machineType.parse(types[0]) : undefined;
  if (!type || (type.architecture && (type.architecture === 'ARM64') !== (request.architecture === 'arm64'))) {
    const message = type
      ? `${name} has the architecture ${type.architecture}`
      : `there is no ${name} in ${lacking.join(', ')}`;
    const fix = `Specify another \`machineType\`, \`architecture\` or \`zones\` in Platform.google; gcloud compute machine-types list --filter name=${name} lists its zones.`;
    return [{ severity: 'error', code: 'QRT-NO-CAPACITY', message, fix }];
  }
  const wanted = wantedOf(
    request,
    (await Promise.all(zones.map((zone) => present(`${compute}/zones/${zone}/instances`)))).flat(),
  );
  if (wanted.missing === 0) return [];
  // E2 and N1 share one quota; the newest series have quotas that this interface does not list.
  const metric = /^(e2|n1)-/.test(name) ? 'CPUS' : `${name.split('-')[0]?.toUpperCase()}_CPUS`;
  const { disk } = request;
  const limits = async (path: string, metrics: Readonly<Record<string, Pick<Quota, 'each' | 'scope'>>>) =>
    quotas
      .parse(await googleApi('compute', path))
      .quotas.filter(({ metric: name }) => name in metrics)
      .map(({ metric: name, limit, usage: used }) => ({ name, limit, used, ...metrics[name] }));
  const fix = (quota: string, least: number) =>
    `Ask Google for at least ${least} of ${quota}: https://console.cloud.google.com/iam-admin/quotas?project=${project}${quota === SSD ? ' Or lower `diskSize` in Platform.google.' : ''}`;
  const fitting = async (...asked: Parameters<typeof limits>) =>
    roomIn(await limits(...asked), request, { ...wanted, cpus: type.guestCpus }, fix);
  return await findingsOf({
    "the region's quotas": () =>
      fitting(`${compute}/regions/${region}`, {
        [metric]: {},
        ...(disk && { [SSD]: { each: [disk.size, 'GB of SSD'] } }),
      }),
    "the project's quotas": () => fitting(compute, { CPUS_ALL_REGIONS: { scope: 'all regions' } }),
  });
}

async function present(path: string, pageToken = ''): Promise<Present[]> {
  const { items, nextPageToken } = page.parse(
    await googleApi('compute', `${path}?${new URLSearchParams(pageToken ? { pageToken } : {})}`),
  );
  const found = items.map(({ labels, machineType: url }) => ({ labels, type: url.slice(url.lastIndexOf('/') + 1) }));
  return nextPageToken ? [...found, ...(await present(path, nextPageToken))] : found;
}

/** State of the version with which a key encrypts; null without the key. */
export async function keyState(key: string): Promise<string | null> {
  const found = await googleApi('cloudkms', `v1/${key}`).catch(nullOn(404));
  return found === null
    ? null
    : (z.object({ primary: z.object({ state: z.string() }).optional() }).parse(found).primary?.state ?? 'DESTROYED');
}

/** Destroying a stack only destroys the versions of its key: ring and key stay, and Terraform could not create them. */
async function keyLeft(key: string): Promise<AccountFinding[]> {
  const state = await keyState(key);
  if (state === null || state === 'ENABLED') return [];
  return [
    {
      severity: 'error',
      code: 'QRT-NAME-TAKEN',
      message: `the key ${key} exists and cannot be used (${state}); a key ring stays forever`,
      fix: `For a new cluster give ${OTHER_NAME}. If a cluster or a snapshot needs this key, restart no node, and within 30 days run gcloud kms keys versions restore, then enable.`,
    },
  ];
}

async function bucketTaken(bucket: string): Promise<AccountFinding[]> {
  try {
    await googleApi('storage', `storage/v1/b/${bucket}`).catch(nullOn(404));
    return [];
  } catch (error) {
    if (!isRefusal(error, 403)) throw error;
    const message = `there is a bucket ${bucket}, and these credentials may not read it: names of buckets are globally unique`;
    return [
      {
        severity: 'error',
        code: 'QRT-NAME-TAKEN',
        message,
        fix: `Give ${OTHER_NAME}. If it is yours, get the role that \`quorate permissions\` prints.`,
      },
    ];
  }
}
