import * as z from 'zod';
import {
  architecture,
  declaredPlugin,
  engineRelease,
  environmentName,
  imageDigest,
  imageForm,
} from '../../protocol/index.js';
import { bakeLocation, debianRelease, ownBase, provisioningStep } from '../image.js';
import { computed, optional, required, resourceSchema } from './attributes.js';

/** Placeholder for the digest of the provider's own inputs, which a configuration written manually cannot know. */
export const OWN_INPUTS = `sha256:${'f'.repeat(64)}`;

/** An image in the project's image store. A new digest is baked beside the old one, so it changes in place. */
export const quorateImage = resourceSchema('quorate_image', 'A machine image, identified by its declared inputs.', {
  digest: optional(imageDigest, {
    default: OWN_INPUTS,
    description: 'Digest of the declared inputs, known before the image is baked; it need not be written manually.',
    fix: 'Leave the digest out: the provider knows it.',
  }),
  form: required(imageForm, {
    description: 'A directory for processes, a bootable machine, a machine of EC2, or the files for a stock system.',
  }),
  engine: required(
    engineRelease.extend({
      /** `lab` accepts an engine built from source, `vendor` only a verified release, `file` the file below. */
      policy: z.enum(['lab', 'vendor', 'file']),
      /** The file of the policy `file`, relative to the project. */
      file: z.string().nullable(),
      sha256: z.string().nullable(),
    }),
    { description: 'The engine release in the image, and which artifacts of it are accepted.' },
  ),
  architecture: optional(architecture, { description: 'Processor architecture of the machines; without it, amd64.' }),
  base: optional(ownBase, { description: 'Root file system that a machine image is made from, instead of Debian.' }),
  base_image_id: optional(z.string(), {
    description: "AMI that the builder of an image on EC2 starts from, instead of Debian's own.",
  }),
  debian: optional(debianRelease, { description: 'Release of Debian: 12, the default, or 13.' }),
  updated: optional(z.string().regex(/^\d{4}-\d\d-\d\d$/), {
    description: 'A day, as YYYY-MM-DD. A later one replaces the machines by ones with current packages.',
  }),
  packages: optional(z.array(z.string().regex(/^[a-z0-9][a-z0-9+.-]+$/)), {
    description: 'Debian packages that the platform needs in its machines, in addition to those of every machine.',
  }),
  provision: optional(z.array(provisioningStep), {
    default: [],
    anyLineEnds: true,
    description: "Provisioning steps that run on the builder after Quorate's own.",
  }),
  plugins: optional(z.array(declaredPlugin), {
    description: 'Plugins of the engine: for auth methods, secrets engines, databases and key services.',
  }),
  signers: optional(z.array(z.string()), {
    default: [],
    anyLineEnds: true,
    description: 'Ed25519 public keys (PEM), of which one must have signed the image; none: it need not be signed.',
  }),
  environment: optional(environmentName, {
    description:
      'Environment whose machines boot it. On this host they are all processes, or all nspawn machines; on EC2 the bucket of its store passes large files on to the builder.',
  }),
  ec2: optional(bakeLocation, { description: 'Where an image of the form ami is baked, and what regions get a copy.' }),
  on_demand: optional(z.boolean(), {
    description: 'Whether a workstation without the image leaves it to the first machine that needs it to bake it.',
  }),
  ami: computed(z.string().nullable(), { description: 'Id of the AMI; null for other forms.' }),
  id: computed(z.string(), { description: 'The digest of the image that was baked.' }),
});
