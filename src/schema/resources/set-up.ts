import * as z from 'zod';
import { caCertificates, imageDigest, outwardProxy, sealSecretId, snapshotSchedule } from '../../protocol/index.js';
import { host, sshHostKey } from '../host.js';
import { computed, fixedEnvironment, optional, required, resourceSchema } from './attributes.js';

const server = host.extend({ host_key: sshHostKey });

const shared = {
  environment: fixedEnvironment,
  id: computed(z.string(), { description: 'The name of its account.' }),
  converged: computed(z.boolean(), { description: 'False if a refresh has found something to install again.' }),
};

/** Deleting it leaves the copies. */
export const quorateBackupServer = resourceSchema(
  'quorate_backup_server',
  'An SFTP account for the copies of snapshots, which can only add and read files, and a timer that deletes expired ones.',
  {
    ...shared,
    host: required(server, { description: 'The server, and how deploys log in to it.' }),
    credentials_id: required(sealSecretId, {
      description: 'Name of its private key in the store. The key is generated if it is missing.',
    }),
    every: optional(snapshotSchedule.shape.every, { description: 'Seconds between snapshots; by default 3600.' }),
    keep: optional(snapshotSchedule.shape.keep, { description: 'Which copies are kept; by default as for snapshots.' }),
  },
);

/** Two times of the day in UTC. */
export const timeWindow = z
  .string()
  .regex(/^([01]\d|2[0-3]):[0-5]\d-([01]\d|2[0-3]):[0-5]\d$/, "expected two times in UTC, for example '02:00-05:00'");

export const serviceOnEc2 = z.object({
  region: z.string(),
  architecture: z.enum(['amd64', 'arm64']),
  /** From which the machine installs the service. */
  bucket: z.string(),
  /** The location of the store as JSON; null while it is a directory. */
  store: z.string().nullable(),
  topic_arn: z.string(),
  /** A change replaces the machine. */
  launch_template: z.string(),
});

/** On a server, it starts once `quorate deploy` has moved the store to its host. Deleting it leaves the store. */
export const quorateService = resourceSchema(
  'quorate_service',
  'The service that watches and repairs a cluster, on a server or on EC2.',
  {
    ...shared,
    host: optional(server, { description: 'The server, and how deploys log in to it. Required without `ec2`.' }),
    ec2: optional(serviceOnEc2, { description: 'Its machine in an Auto Scaling group, in place of `host`.' }),
    source_address: optional(z.ipv4(), {
      description: 'The only address from which the servers accept its key; by default that of its route to each.',
    }),
    servers: optional(z.array(host.extend({ ip: z.ipv4() })), {
      description: "The cluster's servers, each with the address at which the service reaches it.",
    }),
    image: required(imageDigest, { description: 'Digest of the image for repairs and restore drills.' }),
    bake: optional(z.string(), {
      description: 'Its `quorate_image` as JSON. That image is baked if this workstation does not have it.',
    }),
    copies: optional(z.string(), {
      description: 'Where snapshots are copied to. A change makes the deploy restore one copy in the sandbox.',
    }),
    webhook_id: optional(sealSecretId, { description: 'Name of the webhook URL in the store.' }),
    webhook_format: optional(z.enum(['json', 'slack']), { description: "By default json, or slack for Slack's URLs." }),
    heartbeat_id: optional(sealSecretId, { description: 'Name of the heartbeat URL in the store.' }),
    proxy: optional(outwardProxy, { description: 'Proxy for its outbound HTTPS connections.' }),
    ca_certificates: optional(caCertificates, {
      anyLineEnds: true,
      description: 'CAs (PEM) that it trusts in addition to the public and system CAs.',
    }),
    reboot_window: optional(timeWindow, { description: 'When it reboots servers that need it (UTC).' }),
    drill_days: optional(z.number().min(0).max(366), {
      default: 7,
      description: 'Days between restore drills; 0 for none.',
    }),
    unseal: optional(z.boolean(), {
      default: false,
      description: 'Whether it gives the key of a peer seal to the nodes after all have lost power.',
    }),
  },
);
