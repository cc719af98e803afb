// The Terraform provider of a rig. `terraform_data` would not do: Terraform runs no provisioner when it deletes an
// object that `create_before_destroy` has replaced.
import { randomUUID } from 'node:crypto';
import * as z from 'zod';
import { defineProvider, resourceDefiner } from '../../../src/provider/framework/index.js';
import { serveProvider } from '../../../src/provider/protocol/index.js';
import { computed, optional, required, resourceSchema } from '../../../src/schema/resources/attributes.js';
import { askingAt, type Listed } from './ask.js';

const ask = askingAt(process.env['RIG_FOLDER'] ?? '');

/** Credentials of another account: it has none of the servers, and no quota for any. */
const isOtherAccount = process.env['RIG_ACCOUNT'] === 'other';

const rigServer = resourceSchema('rig_server', 'A stock machine.', {
  name: required(z.string()),
  zone: required(z.string()),
  user_data: required(z.string()),
  image: optional(z.string(), { default: 'debian-12' }),
  in_place: optional(z.boolean(), { default: false }),
  id: computed(z.string()),
  address: computed(z.string()),
});

const server = resourceDefiner<null>()(rigServer).handledBy({
  plan: ({ prior, config, replace }) => {
    if (prior === null || config.in_place === true) return;
    for (const name of ['name', 'zone', 'user_data', 'image'] as const) replace(name);
  },
  create: async ({ config: { name, image, user_data } }) => {
    if (isOtherAccount) throw new Error('this account has no quota for a server');
    const id = randomUUID();
    return { id, address: await ask('create', { id, name, image }, user_data) };
  },
  read: async ({ prior }) =>
    !isOtherAccount && (JSON.parse(await ask('list')) as Listed[]).some(({ id }) => id === prior.id) ? {} : null,
  // As OpenStack rebuilds a server: id and address stay, the disk does not.
  update: async ({ prior: { id, address }, config: { name, image, user_data } }) => {
    await ask('destroy', { name: id });
    await ask('create', { id, address, name, image }, user_data);
    return {};
  },
  delete: async ({ prior }) => void (await ask('destroy', { name: prior.id })),
});

void serveProvider(defineProvider({ name: 'rig', attributes: {}, configure: async () => null, resources: [server] }));
