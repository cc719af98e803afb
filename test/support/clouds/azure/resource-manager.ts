import { randomUUID } from 'node:crypto';
import type { Answer, Call, Json } from '../front.js';
import { immutabilityPolicy } from './immutability.js';
import { CPUS, completed, FAMILY, removed, SIZE, serialLogOf } from './objects.js';
import { DEPLOYER, isBelow, REGION, ROLES, ROOT, refuse, roleId, TENANT, typeOf, type World } from './world.js';

/** What a request needs beside its own action, by the type of an object that it refers to. */
const LINKED: Readonly<Record<string, string>> = {
  subnets: 'join',
  networkInterfaces: 'join',
  networkSecurityGroups: 'join',
  backendAddressPools: 'join',
  userAssignedIdentities: 'assign',
  vaults: 'PrivateEndpointConnectionsApproval',
  storageAccounts: 'PrivateEndpointConnectionsApproval',
};
/** Objects of their own that their parent lists, too. */
const LISTED = ['subnets', 'virtualNetworkPeerings', 'backendAddressPools', 'securityRules'];
/** Types whose deletion is answered with 202. DNS records are deleted at once. */
const DELETED_LATER = /^Microsoft\.(Network|Compute)\/(?!.*\/A$)|\/resourceGroups$/;

/** Azure Resource Manager: roles, locks, references between objects, and operations that have ended when they are asked. */
export async function resourceManager(world: World, call: Call): Promise<Answer> {
  const { method, query, json } = call;
  const id = decodeURIComponent(call.path).replace(/\/resourcegroups\//i, '/resourceGroups/');
  if (
    world.principalOf(call, 'https://management.azure.com', 'https://management.core.windows.net') !== DEPLOYER.client
  ) {
    refuse(401, 'InvalidAuthenticationToken', 'The access token is invalid.');
  }
  if (!query.has('api-version'))
    refuse(400, 'MissingApiVersionParameter', 'The api-version query parameter is required.');
  if (!isBelow(id, ROOT)) refuse(404, 'SubscriptionNotFound', 'The subscription could not be found.');
  const type = typeOf(id);
  const isRead = method === 'GET' || /checkNameAvailability$/i.test(id);
  allow(world, `${type}/${isRead ? 'read' : ({ DELETE: 'delete', POST: 'action' }[method] ?? 'write')}`);
  const [provider = ''] = type.split('/');
  if (world.unregistered.has(provider))
    refuse(
      409,
      'MissingSubscriptionRegistration',
      `The subscription is not registered to use namespace '${provider}'.`,
    );
  const group = /^.*?\/resourceGroups\/[^/]+(?=\/)/.exec(id)?.[0];
  if (group && !world.get(group)) refuse(404, 'ResourceGroupNotFound', 'Resource group could not be found.');
  if (id.includes('/immutabilityPolicies/')) return immutabilityPolicy(world, id, call);
  if (method === 'GET') return [200, await read(world, id, query)];
  if (method === 'POST') return [200, act(world, id, json)];
  return method === 'DELETE'
    ? await remove(world, id)
    : await write(world, id, method === 'PATCH' ? { ...found(world, id), ...json } : json);
}

function allow(world: World, action: string): void {
  if (world.role?.Actions.some((one) => one.toLowerCase() === action.toLowerCase()) ?? true) return;
  // The provider asks for the keys of every storage account, and goes on without them.
  if (!action.endsWith('/listKeys/action')) world.complaints.push(`not allowed: ${action}`);
  refuse(403, 'AuthorizationFailed', `The client does not have authorization to perform action '${action}'.`);
}

function found(world: World, id: string): Json {
  const [, parent = '', list = '', name] = /(.*)\/([^/]+)\/([^/]+)$/.exec(id) ?? [];
  const document = world.get(id) ?? world.get(parent)?.properties[list]?.find((one: Json) => one.name === name);
  if (!document) refuse(404, 'ResourceNotFound', `The resource '${id}' was not found.`);
  const lists = LISTED.map((one) => [one, world.all(one, `${id}/`)] as const).filter(
    ([, children]) => children.length > 0,
  );
  return { ...document, properties: { ...document.properties, ...Object.fromEntries(lists) } };
}

async function read(world: World, id: string, query: URLSearchParams): Promise<Json> {
  const [before = '', last = ''] = id.split('/').slice(-2);
  const registration = (namespace: string) => ({
    namespace,
    registrationState: world.unregistered.has(namespace) ? 'NotRegistered' : 'Registered',
  });
  const roles = Object.keys(ROLES).map((roleName) => ({
    id: roleId(roleName),
    name: roleId(roleName).slice(-36),
    properties: { roleName },
  }));
  if (id === ROOT) return { id, tenantId: TENANT };
  if (id === `${ROOT}/providers`) return { value: ['Microsoft.Compute'].map(registration) };
  if (before === 'providers') return registration(last);
  if (/^(operations|operationresults|privateDnsOperationStatuses)$/.test(before)) {
    world.polled.add(typeOf(id));
    return { status: 'Succeeded' };
  }
  if (last === 'roleDefinitions')
    return { value: roles.filter(({ properties }) => query.get('$filter')?.includes(properties.roleName)) };
  if (before === 'roleDefinitions') return roles.find(({ name }) => name === last);
  if (before === 'deletedVaults')
    return world.deletedVaults.get(last) ?? refuse(404, 'ResourceNotFound', 'There is no such deleted vault.');
  if (last === 'skus') {
    const capabilities = Object.entries({ vCPUs: String(CPUS), PremiumIO: 'True', CpuArchitectureType: 'x64' }).map(
      ([name, value]) => ({ name, value }),
    );
    const size = {
      name: SIZE,
      family: FAMILY,
      capabilities,
      locationInfo: [{ zones: ['1', '2', '3'] }],
      restrictions: [],
    };
    return query.has('page')
      ? { value: [size] }
      : { value: [{ name: 'Premium_LRS' }], nextLink: `https://management.azure.com${id}?${query}&page=2` };
  }
  const used = world.all('virtualMachines').length * CPUS;
  if (last === 'usages')
    return {
      value: [
        ['cores', 100],
        [FAMILY, world.quota],
      ].map(([value, limit]) => ({ name: { value }, limit, currentValue: used })),
    };
  if (last === 'instanceView') {
    const state = await world.rig?.state(found(world, id.replace('/instanceView', '')).name);
    return {
      statuses: [
        { code: 'ProvisioningState/succeeded' },
        { code: `PowerState/${state === 'running' ? state : 'stopped'}` },
      ],
    };
  }
  if (last === 'resources')
    return {
      value: [...world.objects.values()].filter(
        (one) => one.type.split('/').length === 2 && one.id.startsWith(id.replace(/resources$/, '')),
      ),
    };
  return id.split('/').length % 2 === 0 ? { value: world.all(last, id) } : found(world, id);
}

function act(world: World, id: string, json: Json): Json {
  const [, object = '', verb = ''] = /(.*)\/([^/]+)$/.exec(id) ?? [];
  if (/^checkNameAvailability$/i.test(verb))
    return { nameAvailable: !world.taken.has(json.name) && !world.deletedVaults.has(json.name) };
  if (verb === 'validate') return { properties: { provisioningState: 'Succeeded' } };
  if (verb === 'exportTemplate') return { template: found(world, object).properties.template };
  if (verb === 'listKeys') return { keys: [{ keyName: 'key1', value: btoa('an account key') }] };
  if (verb === 'retrieveBootDiagnosticsData') return { serialConsoleLogBlobUri: serialLogOf(found(world, object)) };
  // Also to stop, start or resize a machine.
  throw new Error(`no deploy should ${verb} ${object}`);
}

async function write(world: World, id: string, document: Json): Promise<Answer> {
  for (const list of LISTED) delete document.properties?.[list];
  for (const [reference] of JSON.stringify(document).matchAll(/\/subscriptions\/[^"]+/g)) {
    const type = typeOf(reference);
    const kind = type.split('/').at(-1) ?? '';
    if (isBelow(reference, id) || /roleAssignments|disks/.test(`${id} ${kind}`)) continue;
    if (!world.get(reference))
      refuse(400, 'InvalidResourceReference', `Resource ${reference} referenced by ${id} was not found.`);
    const verb = kind === 'virtualNetworks' ? (id.includes('Peerings') ? 'peer' : 'join') : LINKED[kind];
    if (verb) allow(world, `${type}/${verb}/action`);
  }
  const made = world.add(id, await completed(world, id, { ...document, properties: document.properties ?? {} }));
  const isLong = /^Microsoft\.(Network|Compute|Storage)\//.test(made.type);
  return [made.type.endsWith('/roleAssignments') ? 201 : 200, found(world, id), isLong ? operationOn(id) : {}];
}

/** Headers with the place where a client polls a long operation. */
function operationOn(id: string): Record<string, string> {
  const at = (path: string) => `https://management.azure.com${ROOT}/${path}/${randomUUID()}?api-version=2024-03-01`;
  if (!id.includes('/providers/')) return { location: at('operationresults'), 'retry-after': '0' };
  const provider = id.includes('/Microsoft.Compute/') ? 'Compute' : 'Network';
  const operations = id.includes('/privateDnsZones/')
    ? 'privateDnsOperationStatuses'
    : `locations/${REGION}/operations`;
  return { 'azure-asyncoperation': at(`providers/Microsoft.${provider}/${operations}`), 'retry-after': '0' };
}

async function remove(world: World, id: string): Promise<Answer> {
  const document = world.get(id);
  if (!document) return [204];
  const scopes = document.type.endsWith('/locks')
    ? []
    : world.all('locks').map((lock) => lock.id.replace(/\/providers\/Microsoft.Authorization\/locks\/.*/, ''));
  if (scopes.some((scope) => isBelow(id, scope) || isBelow(scope, id)))
    refuse(409, 'ScopeLocked', `The scope '${id}' cannot perform delete operation.`);
  const user = [...world.objects.values()].find(
    (other) => !isBelow(other.id, id) && JSON.stringify(other).toLowerCase().includes(`"${id.toLowerCase()}"`),
  );
  if (user && /\/(subnets|networkInterfaces|networkSecurityGroups|backendAddressPools|disks)$/.test(document.type)) {
    refuse(400, 'InUse', `${id} is in use by ${user.id} and cannot be deleted.`);
  }
  await removed(world, document);
  for (const key of world.objects.keys()) if (isBelow(key, id)) world.objects.delete(key);
  return DELETED_LATER.test(document.type) ? [202, undefined, operationOn(id)] : [200];
}
