import * as z from 'zod';
import { arm, armList, armPath } from '../../cloud-clients/azure/index.js';
import { nullOn } from '../../lib/index.js';
import { type AzureSite, azureSite } from '../../schema/index.js';
import { findingsOf, roomIn, wantedOf } from '../machines/cloud.js';
import type { AccountFinding, PreflightRequest } from '../platform.js';
import { COMPUTE } from './virtual-machines.js';

/** Objects whose names are unique in the world. */
export const NAMED = {
  key: { provider: 'Microsoft.KeyVault', type: 'vaults', version: 'api-version=2023-07-01' },
  storage: { provider: 'Microsoft.Storage', type: 'storageAccounts', version: 'api-version=2023-05-01' },
} as const;

const ALWAYS = ['Microsoft.Compute', 'Microsoft.ManagedIdentity', 'Microsoft.Network'];
const PROCESSORS: Readonly<Record<string, string>> = { amd64: 'x64', arm64: 'Arm64' };

const texts = z.array(z.string()).default([]);
const machine = z.object({
  tags: z.record(z.string(), z.string()).nullish(),
  properties: z.object({ hardwareProfile: z.object({ vmSize: z.string() }) }),
});
const sku = z.object({
  name: z.string(),
  family: z.string().optional(),
  capabilities: z.array(z.object({ name: z.string(), value: z.string() })).default([]),
  locationInfo: z.array(z.object({ zones: texts })).default([]),
  restrictions: z
    .array(z.object({ type: z.string(), restrictionInfo: z.object({ zones: texts }).optional() }))
    .default([]),
});
const usage = z.object({
  name: z.object({ value: z.string() }),
  currentValue: z.coerce.number(),
  limit: z.coerce.number(),
});

/** Finds what the subscription would not let a deploy do, before anything is created. */
export async function preflight(request: PreflightRequest): Promise<readonly AccountFinding[]> {
  const site = azureSite.parse({ ...request.site });
  const named = Object.entries(NAMED).flatMap(([what, kind]) => {
    const name = request.names?.[what];
    return name === undefined ? [] : [{ ...kind, name }];
  });
  const providers = [...ALWAYS, ...named.map(({ provider }) => provider)];
  // A provider that is not registered refuses all other questions.
  const first = await findingsOf({ 'the resource providers': () => unregistered(site, providers) });
  if (first.some(({ severity }) => severity === 'error')) return first;
  const names = named.map((one) => [`the name ${one.name}`, () => taken(site, one)] as const);
  return [
    ...first,
    ...(await findingsOf({ 'the quota for machines': () => room(site, request), ...Object.fromEntries(names) })),
  ];
}

async function unregistered({ subscription }: AzureSite, providers: readonly string[]): Promise<AccountFinding[]> {
  const lacks = async (name: string) => {
    const { found } = await arm('GET', `/subscriptions/${subscription}/providers/${name}?api-version=2022-09-01`);
    return z.object({ registrationState: z.string() }).parse(found).registrationState === 'Registered' ? [] : [name];
  };
  const lacking = (await Promise.all(providers.map(lacks))).flat();
  if (lacking.length === 0) return [];
  const commands = lacking.map(
    (name) => `az provider register --wait --subscription ${subscription} --namespace ${name}`,
  );
  const message = `the subscription is not registered to use ${lacking.join(', ')}`;
  return [
    { severity: 'error', code: 'QRT-SERVICE-OFF', message, fix: `As its contributor, once: ${commands.join('; ')}` },
  ];
}

async function room(site: AzureSite, request: PreflightRequest): Promise<AccountFinding[]> {
  const { subscription, region } = site;
  const present = await armList(`${armPath(site, 'Microsoft.Compute/virtualMachines')}?${COMPUTE}`, machine).catch(
    nullOn(404),
  );
  const wanted = wantedOf(
    request,
    (present ?? []).map(({ tags, properties }) => ({ labels: tags ?? {}, type: properties.hardwareProfile.vmSize })),
  );
  if (wanted.missing === 0) return [];
  const compute = `/subscriptions/${subscription}/providers/Microsoft.Compute`;
  const filter = encodeURIComponent(`location eq '${region}'`);
  const size = (await armList(`${compute}/skus?api-version=2021-07-01&$filter=${filter}`, sku)).find(
    ({ name }) => name === request.instance_type,
  );
  const capability = (wished: string) => size?.capabilities.find(({ name }) => name === wished)?.value;
  const message = size ? unfit(size, capability, request) : `${region} has no size ${request.instance_type}`;
  if (message) {
    const fix = `Specify another \`size\`, \`architecture\` or \`zones\` in Platform.azure; az vm list-skus --location ${region} --zone lists what there is.`;
    return [{ severity: 'error', code: 'QRT-NO-CAPACITY', message, fix }];
  }
  const usages = await armList(`${compute}/locations/${region}/usages?${COMPUTE}`, usage);
  const quotas = usages
    .filter(({ name }) => ['cores', size?.family?.toLowerCase()].includes(name.value.toLowerCase()))
    .map(({ name, currentValue: used, limit }) => ({ name: name.value, used, limit }));
  const fix = (name: string, least: number) =>
    `Ask Microsoft for at least ${least} (machines that are off count): az quota update --resource-name ${name} --scope ${compute}/locations/${region} --limit-object value=${least}`;
  return roomIn(quotas, request, { ...wanted, cpus: Number(capability('vCPUs')) }, fix);
}

function unfit(
  { name, locationInfo, restrictions }: z.infer<typeof sku>,
  capability: (name: string) => string | undefined,
  request: PreflightRequest,
): string | null {
  const processor = capability('CpuArchitectureType');
  if (processor && processor !== PROCESSORS[request.architecture ?? 'amd64'])
    return `${name} has the architecture ${processor}`;
  if (capability('PremiumIO') === 'False') return `${name} does not support Premium SSD`;
  const isBarred = (zone: string) =>
    restrictions.some(({ type, restrictionInfo }) => type === 'Location' || restrictionInfo?.zones.includes(zone));
  const lacking = request.zones.filter(
    (zone) => isBarred(zone) || !locationInfo.some(({ zones }) => zones.includes(zone)),
  );
  return lacking.length === 0
    ? null
    : `${name} is not offered to this subscription in zone ${lacking.join(', ')} of ${request.region}`;
}

async function taken(
  site: AzureSite,
  { provider, type, version, name }: Readonly<Record<'provider' | 'type' | 'version' | 'name', string>>,
): Promise<AccountFinding[]> {
  const own = armPath(site, `${provider}/${type}/${name}`);
  if (await arm('GET', `${own}?${version}`).catch(nullOn(404))) return [];
  const all = `/subscriptions/${site.subscription}/providers/${provider}`;
  const { found } = await arm('POST', `${all}/checkNameAvailability?${version}`, { name, type: `${provider}/${type}` });
  if (z.object({ nameAvailable: z.boolean() }).parse(found).nameAvailable) return [];
  const deleted =
    type === NAMED.key.type &&
    (await arm('GET', `${all}/locations/${site.region}/deletedVaults/${name}?${version}`).catch(nullOn(404)));
  const was = deleted
    ? z.object({ properties: z.object({ vaultId: z.string() }) }).parse(deleted.found).properties.vaultId
    : undefined;
  const other = 'Give Platform.azure another `uniqueName`';
  if (was?.toLowerCase() === own.toLowerCase()) {
    const message = `the key vault ${name} was deleted, and cannot be purged for 90 days: the deploy recovers it, with its key`;
    return [
      {
        severity: 'warning',
        code: 'QRT-NAME-TAKEN',
        message,
        fix: `Continue, and earlier snapshots can be opened. ${other} for a new key.`,
      },
    ];
  }
  const message = `the name ${name} is taken${was ? ` by the deleted key vault ${was}` : ''}: names of ${type} are globally unique`;
  return [{ severity: 'error', code: 'QRT-NAME-TAKEN', message, fix: `${other}.` }];
}
