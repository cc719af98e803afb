import { isWithin } from '../../../../src/schema/index.js';
import { LEASES } from '../../stock/network.js';
import type { Call, Json } from '../front.js';
import { LINK, PROJECT, REGION, refuse, type World, ZONES } from './world.js';

const [TYPE, CPUS] = ['n2-standard-2', 2];
const IMAGE = 'projects/debian-cloud/global/images/debian-12-bookworm-v20261201';
/** What a request needs beside its own permission, by the collection of an object that it refers to. */
const USES: Readonly<Record<string, string>> = {
  subnetworks: 'subnetworks.use',
  instanceGroups: 'instanceGroups.use',
  healthChecks: 'regionHealthChecks.useReadOnly',
  backendServices: 'regionBackendServices.use',
  instances: 'instances.use',
};
const REGIONAL: Readonly<Record<string, string>> = {
  healthChecks: 'regionHealthChecks',
  backendServices: 'regionBackendServices',
};
const VERBS: Readonly<Record<string, string>> = {
  serialPort: 'getSerialPortOutput',
  listInstances: 'list',
  addInstances: 'update',
  removeInstances: 'update',
};

/** Compute Engine: permissions, references between objects, and operations that have ended when they are returned. */
export async function compute(world: World, call: Call): Promise<Json> {
  const path = call.path.replace(/^\/compute\/(v1|beta)\//, '');
  if (path.startsWith('projects/debian-cloud/'))
    return { name: IMAGE.split('/').at(-1), selfLink: `${LINK}${IMAGE}`, diskSizeGb: '10' };
  if (path === `projects/${PROJECT}`) {
    world.allow(call, 'compute.projects.get');
    return { name: PROJECT, quotas: quotasOf(world).filter(({ metric }) => metric === 'CPUS_ALL_REGIONS') };
  }
  if (!path.startsWith(`projects/${PROJECT}/`))
    refuse(404, 'NOT_FOUND', `The resource '${path.split('/', 2).join('/')}' was not found`);
  const [, scope = '', collection, own, verb] =
    /^(projects\/[^/]+\/(?:global|(?:zones|regions)\/[^/]+))(?:\/([^/]+))?(?:\/([^/]+))?(?:\/([^/]+))?$/.exec(path) ??
    [];
  const [, , kind, location = ''] = scope.split('/');
  if (kind !== 'global' && ![REGION, ...ZONES].includes(location))
    refuse(400, 'INVALID_ARGUMENT', `Invalid value for field 'zone': '${location}'. Unknown zone.`);
  const usual = { GET: own || !collection ? 'get' : 'list', POST: 'create', DELETE: 'delete' }[call.method] ?? 'update';
  const what =
    collection === 'operations'
      ? `${kind?.replace(/s$/, '')}Operations`
      : (REGIONAL[collection ?? ''] ?? collection ?? kind);
  world.allow(
    call,
    `compute.${what}.${verb && verb !== 'wait' ? (VERBS[verb] ?? verb) : collection === 'operations' ? 'get' : usual}`,
  );
  const name = `${scope}/${collection}/${own ?? call.json.name}`;
  const done = {
    kind: 'compute#operation',
    id: '1',
    name: 'operation-1',
    status: 'DONE',
    targetLink: `${LINK}${name}`,
    selfLink: `${LINK}${scope}/operations/operation-1`,
    ...placed(scope),
  };
  if (!collection)
    return {
      name: location,
      selfLink: `${LINK}${scope}`,
      region: `${LINK}projects/${PROJECT}/regions/${REGION}`,
      quotas: quotasOf(world).filter(({ metric }) => metric !== 'CPUS_ALL_REGIONS'),
    };
  if (collection === 'operations') return done;
  if (collection === 'machineTypes')
    return own === TYPE ? { name: own, guestCpus: CPUS, architecture: 'X86_64' } : world.found(name);
  if (call.method === 'GET' && !own)
    return { items: world.all(collection).filter(({ selfLink }) => selfLink.startsWith(`${LINK}${scope}/`)) };
  if (verb) return (await act(world, call, world.found(name), verb)) ?? done;
  if (call.method === 'GET') return await shown(world, world.found(name));
  if (call.method === 'DELETE') await remove(world, name);
  else if (call.method === 'PATCH' && collection === 'firewalls') Object.assign(world.found(name), call.json);
  else if (own) throw new Error(`no deploy should change ${name}`);
  else await create(world, call, scope, name);
  return done;
}

/** @param added GB of the disk of one more instance */
function quotasOf(world: World, added?: number) {
  const cpus = (world.all('instances').length + (added === undefined ? 0 : 1)) * CPUS;
  const gb = world.all('disks').reduce((sum, { sizeGb }) => sum + Number(sizeGb), added ?? 0);
  return [
    { metric: 'N2_CPUS', limit: world.quota, usage: cpus },
    { metric: 'CPUS_ALL_REGIONS', limit: world.limits.CPUS_ALL_REGIONS, usage: cpus },
    { metric: 'SSD_TOTAL_GB', limit: world.limits.SSD_TOTAL_GB, usage: gb },
  ];
}

function placed(scope: string): Json {
  const [, , kind] = scope.split('/');
  return kind === 'global' ? {} : { [kind === 'zones' ? 'zone' : 'region']: `${LINK}${scope}` };
}

/** The request with whole links, each to something that exists. */
function linked(world: World, call: Call): Json {
  return JSON.parse(String(call.body), (key, value) => {
    const name = typeof value === 'string' && /^(?:https:.*?\/)?(projects\/.*)/.exec(value)?.[1];
    if (!name || ['zone', 'region'].includes(key)) return value;
    const collection = name.split('/').at(-2) ?? '';
    if (!['machineTypes', 'diskTypes', 'images', 'family'].includes(collection)) world.found(name);
    if (USES[collection]) world.allow(call, `compute.${USES[collection]}`);
    return `${LINK}${name}`;
  });
}

async function create(world: World, call: Call, scope: string, name: string): Promise<void> {
  if (world.objects.has(name)) refuse(409, 'ALREADY_EXISTS', `The resource '${name}' already exists`);
  const id = String(4_000_000_000_000 + ++world.serial);
  const made = {
    ...linked(world, call),
    ...placed(scope),
    id,
    selfLink: `${LINK}${name}`,
    creationTimestamp: new Date().toISOString(),
    fingerprint: 'ZmluZw==',
    labelFingerprint: 'bGFiZWw=',
  };
  if (!/^[a-z]([-a-z0-9]{0,61}[a-z0-9])?$/.test(made.name))
    refuse(400, 'INVALID_ARGUMENT', `Invalid value for field 'resource.name': '${made.name}'.`);
  const collection = name.split('/').at(-2);
  if (collection === 'networks') made.routingConfig = { routingMode: 'REGIONAL' };
  if (collection === 'addresses') made.address = world.rig?.freeAddress();
  if (collection === 'instanceGroups') made.members = [];
  if (collection === 'backendServices' && made.backends.some(({ group }: Json) => !world.found(group).network)) {
    refuse(400, 'INVALID_ARGUMENT', 'Instance group must have a network to be attached to a backend service.');
  }
  if (collection === 'instances') await boot(world, call, scope, made);
  world.objects.set(name, made);
  if (collection === 'instances')
    await world.rig?.create({
      name: made.name,
      userData: '',
      image: 'google-debian-12',
      address: made.networkInterfaces[0].networkIP,
    });
}

async function boot(world: World, call: Call, scope: string, made: Json): Promise<void> {
  for (const permission of [
    'iam.serviceAccounts.actAs',
    'compute.disks.create',
    ...['Labels', 'Metadata', 'ServiceAccount'].map((what) => `compute.instances.set${what}`),
  ]) {
    world.allow(call, permission);
  }
  const [[card], [disk]] = [made.networkInterfaces, made.disks];
  const exceeded = quotasOf(world, Number(disk.initializeParams.diskSizeGb)).find(({ usage, limit }) => usage > limit);
  if (exceeded) refuse(403, 'QUOTA_EXCEEDED', `Quota '${exceeded.metric}' exceeded.`);
  const { network, ipCidrRange } = world.found(card.subnetwork);
  Object.assign(card, {
    name: 'nic0',
    network,
    stackType: 'IPV4_ONLY',
    networkIP: world.rig?.gateway.replace(/\d+$/, String(LEASES.first + world.cards++)),
  });
  if (!isWithin(card.networkIP, [ipCidrRange]))
    throw new Error(`the subnetwork has to be the rig's, received ${ipCidrRange}`);
  const { diskSizeGb: sizeGb, diskType: type } = disk.initializeParams;
  const source = `${scope}/disks/${made.name}`;
  world.objects.set(source, {
    name: made.name,
    selfLink: `${LINK}${source}`,
    sizeGb,
    type,
    sourceImage: `${LINK}${IMAGE}`,
  });
  made.disks = [
    {
      ...disk,
      initializeParams: undefined,
      source: `${LINK}${source}`,
      deviceName: 'persistent-disk-0',
      mode: 'READ_WRITE',
    },
  ];
  made.scheduling = { automaticRestart: true, onHostMaintenance: 'MIGRATE', provisioningModel: 'STANDARD' };
  made.metadata.fingerprint = 'bWV0YQ==';
  made.tags = { fingerprint: 'dGFncw==' };
}

async function shown(world: World, object: Json): Promise<Json> {
  if (!object.machineType) return object;
  return { ...object, status: (await world.rig?.state(object.name)) === 'off' ? 'TERMINATED' : 'RUNNING' };
}

async function act(world: World, call: Call, object: Json, verb: string): Promise<Json> {
  const given = call.body.length > 0 ? linked(world, call) : {};
  const named = (given.instances ?? []).map(({ instance }: Json) => instance);
  if (verb === 'serialPort') {
    // A container has no serial port. Google's images send this log there.
    return { contents: await world.rig?.run(object.name, 'journalctl --unit google-startup-scripts').catch(() => '') };
  }
  if (verb === 'listInstances')
    return { items: object.members.map((instance: string) => ({ instance, status: 'RUNNING' })) };
  if (verb === 'addInstances') object.members.push(...named);
  else if (verb === 'removeInstances') object.members = object.members.filter((one: string) => !named.includes(one));
  else if (verb === 'setLabels') object.labels = given.labels;
  else if (verb === 'addPeering')
    object.peerings = [...(object.peerings ?? []), { ...given.networkPeering, state: 'ACTIVE' }];
  else if (verb === 'removePeering') object.peerings = object.peerings.filter(({ name }: Json) => name !== given.name);
  // Also to stop an instance, or to give it another type.
  else throw new Error(`no deploy should ${verb} ${object.name}`);
}

export async function remove(world: World, name: string): Promise<void> {
  const { selfLink, machineType, disks, name: own } = world.found(name);
  if (machineType) {
    await world.rig?.destroy(own);
    world.objects.delete(disks[0].source.replace(LINK, ''));
    for (const group of world.all('instanceGroups'))
      group.members = group.members.filter((one: string) => one !== selfLink);
  }
  const user = [...world.objects.values()].find(
    (other) => other.selfLink !== selfLink && JSON.stringify({ ...other, peerings: null }).includes(`"${selfLink}"`),
  );
  if (user)
    refuse(
      400,
      'RESOURCE_IN_USE_BY_ANOTHER_RESOURCE',
      `The resource '${name}' is already being used by '${user.selfLink}'`,
    );
  world.objects.delete(name);
}
