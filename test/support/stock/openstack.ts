import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, symlinkSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { execa } from 'execa';
import { CACHE } from '../drivers/nspawn/has-machines.js';
import type { Kind } from './hypervisor.js';
import type { Rig } from './rig.js';

const PROVIDER = { name: 'terraform-provider-openstack', version: '3.4.0' };

/** Puts the real provider of OpenStack into this directory of Terraform's plugins. Go builds it once, in some minutes. */
export async function offerOpenStack(plugins: string): Promise<void> {
  const { name, version } = PROVIDER;
  const built = join(CACHE, `${name}-${version}`, name);
  const install = ['install', `github.com/${name}/${name}/v3@v${version}`];
  if (!existsSync(built)) await execa('go', install, { env: { GOBIN: join(built, '..') } });
  const platform = `linux_${process.arch.replace('x64', 'amd64')}`;
  const mirror = join(plugins, 'registry.terraform.io', name, 'openstack', version, platform);
  mkdirSync(mirror, { recursive: true });
  symlinkSync(built, join(mirror, name));
}

const TOKEN = 'of-no-use-elsewhere';
const FLAVORS = ['m1.medium', 'm1.large'].map((name) => ({ id: `id-${name}`, name, swap: '' }));
const NETWORK = { id: randomUUID(), name: 'private', status: 'ACTIVE' };
/** Nova's limit, after base64. */
const MOST_USER_DATA = 65_535;

type Answer = readonly [status: number, body?: unknown];
type Asked = Record<'name' | 'imageRef' | 'flavorRef' | 'availability_zone' | 'user_data', string>;

/**
 * As much of Keystone, Nova, Glance and Neutron as the real provider asks for a server, with the machines of a rig behind
 * it. Every other request is refused and noted: also to rebuild, resize or stop a server.
 */
export async function startOpenStack(rig: Rig, kindIn: (zone: string) => Kind) {
  const servers = new Map<string, Asked & { readonly address: string }>();
  const unknown: string[] = [];

  async function create(asked: Asked): Promise<Answer> {
    if (asked.user_data.length > MOST_USER_DATA) return [400, { badRequest: { message: 'user_data is too long' } }];
    const userData = Buffer.from(asked.user_data, 'base64').toString();
    const id = randomUUID();
    const { address } = await rig.create({ name: asked.name, userData, kind: kindIn(asked.availability_zone) });
    servers.set(id, { ...asked, address });
    return [202, { server: { id } }];
  }

  async function show(id: string): Promise<Answer> {
    const server = servers.get(id);
    const state = server ? await rig.state(server.name) : 'gone';
    if (!server || state === 'gone') return [404, { itemNotFound: { message: `Instance ${id} could not be found.` } }];
    const shown = {
      id,
      name: server.name,
      status: state === 'running' ? 'ACTIVE' : 'SHUTOFF',
      image: { id: server.imageRef },
      flavor: { id: server.flavorRef },
      addresses: { [NETWORK.name]: [{ addr: server.address, version: 4, 'OS-EXT-IPS:type': 'fixed' }] },
      security_groups: [{ name: 'default' }],
      'OS-EXT-AZ:availability_zone': server.availability_zone,
    };
    return [200, { server: shown }];
  }

  async function answer(request: IncomingMessage): Promise<Answer> {
    const { pathname, searchParams } = new URL(request.url ?? '', origin);
    const asked = `${request.method} ${pathname}`;
    const id = pathname.split('/')[pathname.startsWith('/compute/') ? 4 : 3] ?? '';
    const image = (name: string) => ({ id: name, name, status: 'active' });
    if (asked === 'POST /v3/auth/tokens') return [201, { token: tokenOf(origin) }];
    if (request.headers['x-auth-token'] !== TOKEN) return [401];
    if (asked === 'GET /v2/images') return [200, { images: [image(searchParams.get('name') ?? '')] }];
    if (asked === `GET /v2/images/${id}`) return [200, image(id)];
    if (asked === 'GET /v2.0/networks') return [200, { networks: [NETWORK] }];
    if (asked === 'GET /compute/v2.1/flavors/detail') return [200, { flavors: FLAVORS }];
    if (asked === `GET /compute/v2.1/flavors/${id}`) return [200, { flavor: FLAVORS.find((one) => one.id === id) }];
    if (asked === 'POST /compute/v2.1/servers') return await create(JSON.parse(await text(request)).server);
    if (asked === `GET /compute/v2.1/servers/${id}`) return await show(id);
    if (asked === `GET /compute/v2.1/servers/${id}/tags`) return [200, { tags: [] }];
    if (asked === `DELETE /compute/v2.1/servers/${id}`) {
      await rig.destroy(servers.get(id)?.name ?? id);
      return [servers.delete(id) ? 204 : 404];
    }
    unknown.push(asked);
    return [400, { badRequest: { message: `this cloud does not know ${asked}` } }];
  }

  const server = createServer(async (request, response) => {
    const [status, body] = await answer(request).catch((error: Error): Answer => [500, { message: error.message }]);
    const headers = { 'content-type': 'application/json', 'x-subject-token': TOKEN };
    response.writeHead(status, headers).end(JSON.stringify(body));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    /** For the provider. */
    variables: {
      OS_AUTH_URL: `${origin}/v3`,
      OS_APPLICATION_CREDENTIAL_ID: 'tests',
      OS_APPLICATION_CREDENTIAL_SECRET: TOKEN,
    },
    /** The requests that were refused. */
    unknown,
    stop: () => server.close().closeAllConnections(),
  };
}

function tokenOf(origin: string) {
  const services = { compute: '/compute/v2.1', image: '/', network: '/' };
  const catalog = Object.entries(services).map(([type, path]) => ({
    type,
    endpoints: [{ interface: 'public', region: 'one', url: `${origin}${path}` }],
  }));
  return { expires_at: new Date(Date.now() + 86_400_000).toISOString(), catalog };
}
