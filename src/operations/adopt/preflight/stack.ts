import * as z from 'zod';
import { ClientAccess, type Firewall } from '../../../drivers/index.js';
import {
  architecture,
  cataloguePlugin,
  clientListener,
  clientTls,
  declaredPlugin,
  engineOptions,
  engineRelease,
  host,
  imageForm,
  ipOf,
  loopbackListener,
  QuorateError,
  sealConfiguration,
  USUAL_ARCHITECTURE,
} from '../../../schema/index.js';

/** A synthesized stack omits what is null. */
const orNull = <Schema extends z.ZodObject>(schema: Schema) =>
  z.preprocess(
    (given: object) => ({ ...Object.fromEntries(Object.keys(schema.shape).map((name) => [name, null])), ...given }),
    schema,
  );

const server = z
  .object({
    address: z.string(),
    node_addresses: z.array(z.string()),
    login: z.looseObject({}).optional(),
    listener: clientListener.optional(),
  })
  .transform(({ address, login, node_addresses: addresses, listener }) => ({
    host: orNull(host).parse({ ...login, address }),
    ip: ipOf(addresses[0] ?? ''),
    addresses,
    listener,
  }));

const seed = z.object({
  services: z.object({
    port: z.number(),
    named: z.boolean(),
    audit_files: z.array(z.string()).default([]),
    loopback_listener: loopbackListener.optional(),
  }),
  access: z.record(z.string(), z.array(z.string())),
});

const cluster = z.object({
  environment: z.string(),
  name: z.string(),
  engine: engineRelease,
  seal: z.preprocess(
    ({ type, options }: { type: string; options?: object }) => ({ type, ...options }),
    sealConfiguration,
  ),
  engine_options: engineOptions.default({}),
  image_plugins: z.array(orNull(cataloguePlugin)).default([]),
  client_tls: orNull(clientTls).optional(),
  proxy: z.unknown().optional(),
});

const image = z.object({
  form: imageForm,
  engine: orNull(
    engineRelease.extend({
      policy: z.enum(['lab', 'vendor', 'file']),
      file: z.string().nullable(),
      sha256: z.string().nullable(),
    }),
  ),
  architecture: architecture.default(USUAL_ARCHITECTURE),
  plugins: z.array(orNull(declaredPlugin)).default([]),
});

const synthesized = z
  .object({
    locals: z.object({ quorate_hosts: z.array(server) }),
    resource: z.object({
      quorate_cluster: z.object({ cluster }),
      quorate_image: z.object({ image }),
      quorate_hosted_machine: z.object({
        machines: z.object({ seed: z.preprocess((text: string) => JSON.parse(text), seed) }),
      }),
    }),
  })
  .transform(({ locals, resource }) => {
    const { services, access } = resource.quorate_hosted_machine.machines.seed;
    return {
      ...resource.quorate_cluster.cluster,
      ...resource.quorate_image,
      ...services,
      servers: locals.quorate_hosts,
      access,
      /** All networks that may connect to the clients' port. */
      admitted: Object.values(access).flat(),
    };
  });

/** What a takeover needs to know of a stack before anything is deployed. */
export type PlannedStack = z.infer<typeof synthesized>;

/** What a server's firewall does with the stack's clients. @param api the listener of its old installation, if it has one */
export function clientAccessOf(
  { port, named, servers }: PlannedStack,
  { ip, listener }: PlannedStack['servers'][number],
  firewall: Firewall,
  api?: { readonly host: string },
): ClientAccess {
  return new ClientAccess(firewall, {
    port,
    named,
    listener,
    ip,
    bound: api?.host,
    servers: servers.map((one) => one.ip),
  });
}

/** @throws QuorateError `QRT-ADOPT` unless its nodes run on the servers' own addresses */
export function plannedStack(configuration: unknown): PlannedStack {
  const { data, error } = synthesized.safeParse(configuration);
  if (data) return data;
  throw new QuorateError(
    'QRT-ADOPT',
    `the stack cannot take over an installation in place: ${error.issues.map(({ path }) => path.join('.')).join(', ')} is missing or invalid`,
    'It needs Platform.hosts without nodeAddresses, as `quorate init --hosts` writes it. Nothing was changed.',
  );
}
