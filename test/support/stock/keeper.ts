// The process that owns a rig. It serves the test and Terraform, and removes everything when its input ends: also when
// the test is killed.
import { once } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { namespaceOf } from '../../../src/drivers/nspawn/fabric.js';
import { Hypervisor, type Kind } from './hypervisor.js';
import { RigNetwork } from './network.js';

const [kind, dir] = process.argv.slice(2) as [Kind, string];
const socket = join(dir, 'api');
const ended = Promise.race([once(process.stdin.resume(), 'close'), once(process, 'SIGTERM')]);
// Nobody reads any more when the test is dead.
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);

const COMMAND = `#!/bin/sh
# rig create NAME [IMAGE] <USER-DATA | rig run NAME <SCRIPT | rig destroy|cut-power|power-on|state|console NAME | rig list
case $1 in create | run) body=@- ;; *) body= ;; esac
exec curl --silent --show-error --fail-with-body --noproxy '*' --unix-socket '${socket}' --data-binary "$body" \\
  --header "name: $2" --header "image: $3" "http://localhost/$1"
`;

const network = await RigNetwork.open(dir);
const hypervisor = new Hypervisor(kind, dir, network);

type Given = Partial<Record<'name' | 'image' | 'id' | 'address' | 'kind', string>>;

async function answer(verb: string | undefined, given: Given, body: string): Promise<unknown> {
  const { name = '', image, id, address, kind } = given;
  const verbs: Record<string, () => unknown> = {
    '/create': () => hypervisor.create({ name, image, id, address, kind, userData: body }),
    '/destroy': () => hypervisor.destroy(name),
    '/cut-power': () => hypervisor.cutPower(name),
    '/power-on': () => hypervisor.powerOn(name),
    '/state': () => hypervisor.state(name),
    '/console': () => hypervisor.machine(name).guest.console(),
    '/run': () => hypervisor.machine(name).guest.run(body),
    '/list': () => JSON.stringify(hypervisor.list()),
  };
  const known = verbs[verb ?? ''];
  if (!known) throw new Error(`expected one of ${Object.keys(verbs).join(', ')}, received ${verb}`);
  return await known();
}

const server = createServer(async (request, response) => {
  try {
    response.end(`${(await answer(request.url, request.headers as Given, await text(request))) ?? ''}\n`);
  } catch (error) {
    response.writeHead(422).end(`${(error as Error).message}\n`);
  }
});

try {
  await once(server.listen(socket), 'listening');
  await writeFile(join(dir, 'rig'), COMMAND, { mode: 0o700 });
  const { cidr, operator, fabric } = network;
  console.log(JSON.stringify({ network: cidr, gateway: network.address(1), operator, namespace: namespaceOf(fabric) }));
  await ended;
} finally {
  server.close().closeAllConnections();
  await hypervisor.destroyAll();
  await network.close();
  await rm(dir, { recursive: true, force: true });
}
process.exit();
