import { Command } from 'commander';
import * as z from 'zod';
import { originalName, ownPrefix, placesOf, projectFolder, validName } from '../environment/index.js';
import { interruptible, processShell, type Shell } from '../lib/index.js';
import { moveStore } from '../operations/store/move-store.js';
import { cloudBucketAt, QuorateError, type StorePlace, storePlace } from '../schema/index.js';
import { configurationOf, hasStacks } from '../terraform/synthesis.js';
import { EXIT, ending, withExitCodes } from './exit.js';

interface MoveOptions {
  readonly bucket?: string;
  readonly region?: string;
  readonly prefix?: string;
  readonly secretsPrefix?: string;
  readonly kmsKey?: string;
  readonly endpoint?: string;
  readonly credentialsFile?: string;
  readonly json: boolean;
}

/** The S3 backend of a synthesized stack, if it has one. */
const synthesised = z.looseObject({
  terraform: z.looseObject({
    backend: z.looseObject({ s3: z.looseObject({ bucket: z.string(), region: z.string() }).optional() }).optional(),
  }),
});

/** `quorate store move ENV` */
export function storeCommand(shell: Shell = processShell): Command {
  return new Command('store').addCommand(moveCommand(shell));
}

function moveCommand(shell: Shell): Command {
  const command = new Command('move')
    .description(
      'move the store to a bucket, on AWS its keys to Secrets Manager, and record the location in cdktf.json. An interrupted move can be repeated',
    )
    .summary('move the store to a bucket that all operators share')
    .argument('<environment>', 'environment, for example prod')
    .option(
      '--bucket <name>',
      'an existing bucket: its name on S3, gs://BUCKET, or https://ACCOUNT.blob.core.windows.net/CONTAINER (default: that of the Terraform state, if it is in S3)',
    )
    .option('--region <region>', 'region of the bucket and of Secrets Manager (default: that of the Terraform state)')
    .option('--prefix <prefix>', "prefix of every object's key (default: quorate/ENVIRONMENT/)")
    .option('--secrets-prefix <prefix>', "prefix of every secret's name (default: quorate/ENVIRONMENT/)")
    .option('--kms-key <id>', 'KMS key that encrypts objects and secrets (default: those of the services)')
    .option('--endpoint <url>', 'URL of S3-compatible object storage (default: S3)')
    .option('--credentials-file <path>', 'credentials for the bucket (default: where the AWS tools find them)')
    .option('--json', 'print the old and the new location as JSON', false)
    .action((given: string, options: MoveOptions) =>
      ending(shell, EXIT.failed, async () => {
        const projectDir = projectFolder(shell.cwd);
        const name = originalName(projectDir, validName(given));
        const to = await placeOf(projectDir, name, options, shell.note);
        const progress = options.json ? () => undefined : shell.note;
        const moved = await interruptible((signal) => moveStore({ projectDir, name, to, signal, progress }));
        shell.print(options.json ? JSON.stringify(moved, null, 2) : sentence(name, moved));
        return EXIT.done;
      }),
    );
  return withExitCodes(command, { 0: 'moved, or already there', 1: 'refused or failed; run it again' });
}

function sentence(name: string, { to, changed }: { readonly to: string; readonly changed: boolean }): string {
  if (!changed) return `the store of ${name} is already in ${to}`;
  return `the store of ${name} is in ${to}; commit cdktf.json, so that every checkout finds it`;
}

/**
 * The place to move the store to: from the options, else from `cdktf.json`, else beside the Terraform state. Keys that
 * are in a bucket always move to Secrets Manager, unless the bucket is not at Amazon. Undefined when no bucket is
 * known: an interrupted move can still be continued.
 */
async function placeOf(
  projectDir: string,
  name: string,
  options: MoveOptions,
  note: Shell['note'],
): Promise<StorePlace | undefined> {
  const present = placesOf(projectDir).stores[name];
  const own = ownPrefix(name);
  const cloud = options.bucket === undefined ? present?.service && present : cloudBucketAt(options.bucket);
  if (cloud) {
    const { kmsKey: kms_key_id, credentialsFile: credentials_file, secretsPrefix: secrets_prefix } = options;
    const forAws = { kms_key_id, credentials_file, secrets_prefix, signing_keys: present?.signing_keys };
    return checked(name, {
      prefix: own,
      ...cloud,
      ...forAws,
      ...(options.prefix !== undefined && { prefix: options.prefix }),
    });
  }
  if (options.bucket?.includes('/')) {
    throw new QuorateError(
      'QRT-STORE-PLACE',
      '--bucket is the name of a bucket on S3, gs://BUCKET, or https://ACCOUNT.blob.core.windows.net/CONTAINER',
      'Specify a directory in it with --prefix. Nothing was moved.',
    );
  }
  const here = present?.service ? undefined : present;
  const isRemote = here === undefined || (options.bucket !== undefined && options.bucket !== here.bucket);
  const isNamed = options.bucket !== undefined && options.region !== undefined;
  const { bucket, region } = here ?? (isNamed ? undefined : await stateBucket(projectDir, name, note)) ?? {};
  if (bucket === undefined && options.bucket === undefined) return undefined;
  const endpoint = options.endpoint ?? here?.endpoint ?? null;
  return checked(name, {
    bucket: options.bucket ?? bucket,
    region: options.region ?? region,
    // An earlier entry without a prefix means the bucket's root; in another bucket there is no reason to keep to that.
    prefix: options.prefix ?? (isRemote ? own : here.prefix),
    secrets_prefix: options.secretsPrefix ?? here?.secrets_prefix ?? (endpoint === null ? own : null),
    signing_keys: here?.signing_keys ?? null,
    kms_key_id: options.kmsKey ?? here?.kms_key_id ?? null,
    endpoint,
    credentials_file: options.credentialsFile ?? here?.credentials_file ?? null,
  });
}

function checked(name: string, place: object): StorePlace {
  const asked = storePlace.safeParse(place);
  if (asked.success) return asked.data;
  throw new QuorateError(
    'QRT-STORE-PLACE',
    `the location of the store is invalid:\n${z.prettifyError(asked.error)}`,
    `For example: quorate store move ${name} --bucket acme-quorate --region eu-west-1. Nothing was moved.`,
  );
}

async function stateBucket(projectDir: string, name: string, note: Shell['note']) {
  if (!hasStacks(projectDir)) return undefined;
  return synthesised.safeParse(await configurationOf(projectDir, name, { note })).data?.terraform.backend?.s3;
}
