import { existsSync, readFileSync } from 'node:fs';
import { realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { textOf, writeFileAtomically } from '../lib/index.js';
import { caLocation, environmentName, QuorateError, reasonOf } from '../schema/index.js';
import { isOnServer, objectsAt, type StoreLocation, storeLocation } from '../state/index.js';

const PROJECT_FILE = 'cdktf.json';
const BYTE_ORDER_MARK = '\uFEFF';

const EXAMPLE = {
  bucket: 'acme-quorate',
  region: 'eu-west-1',
  prefix: ownPrefix('prod'),
  secrets_prefix: ownPrefix('prod'),
};

const project = z.looseObject({
  context: z
    .looseObject({
      quorate: z
        .strictObject({
          stores: z.record(z.string(), storeLocation).default({}),
          /** Terraform states that Quorate serves in place of a local backend. */
          states: z.record(z.string(), storeLocation).default({}),
          authorities: z.record(z.string(), caLocation).default({}),
          /** By the id of a stack: the name that its environment was created with. */
          renamed: z.record(environmentName, environmentName).default({}),
        })
        .optional(),
    })
    .optional(),
});

type ProjectLocations = NonNullable<NonNullable<z.infer<typeof project>['context']>['quorate']>;

const NOTHING: ProjectLocations = { stores: {}, states: {}, authorities: {}, renamed: {} };

/**
 * The locations of the stores and CAs of a project's environments, from `context.quorate` of its `cdktf.json`.
 * That file is committed, so that every checkout uses the same locations.
 *
 * @throws QuorateError `QRT-STORE-PLACE` when this part of the file is invalid.
 */
export function locationsOf(projectDir: string): ProjectLocations {
  const file = join(projectDir, PROJECT_FILE);
  if (!existsSync(file)) return NOTHING;
  const found = understood(file, () => project.parse(JSON.parse(textOf(readFileSync(file))))).context?.quorate;
  return found ?? NOTHING;
}

/**
 * Refuses two environments whose entries name the same location: they would share lock and keys, and the end of one would
 * delete those of the other.
 *
 * @throws QuorateError `QRT-STORE-PLACE` naming both
 */
export function assertOwnLocation(
  stores: ProjectLocations['stores'],
  name: string,
  what: 'store' | 'state' = 'store',
): void {
  const own = stores[name];
  if (own === undefined) return;
  const [other] =
    Object.entries(stores).find(([each, location]) => each !== name && isSameLocation(location, own)) ?? [];
  if (other === undefined) return;
  throw new QuorateError(
    'QRT-STORE-PLACE',
    `${name} and ${other} have the same ${what} location in ${PROJECT_FILE}: they would share lock and ${what === 'store' ? 'keys' : 'resources'}`,
    isOnServer(own)
      ? 'Nothing was changed. Give each environment its own directory.'
      : `Nothing was changed. Give the one that was not deployed yet its own \`prefix\` and \`secrets_prefix\`, for example "${ownPrefix(name)}".`,
  );
}

/** Where the store of an environment is in a location that others use as well. */
export function ownPrefix(name: string): string {
  return `quorate/${name}/`;
}

function isSameLocation(one: StoreLocation, other: StoreLocation): boolean {
  if (objectsAt(one) === objectsAt(other)) return true;
  if (isOnServer(one) || isOnServer(other) || one.secrets_prefix === null) return false;
  return one.region === other.region && one.secrets_prefix === other.secrets_prefix;
}

/** Writes the location of an environment's store to `cdktf.json`. */
export async function writeStoreLocation(projectDir: string, name: string, location: StoreLocation): Promise<void> {
  await change(projectDir, ({ stores }) => ({ stores: { ...(stores as Members), [name]: withoutDefaults(location) } }));
}

/** Writes the location of an environment's Terraform state to `cdktf.json`. */
export async function writeStateLocation(projectDir: string, name: string, location: StoreLocation): Promise<void> {
  await change(projectDir, ({ states }) => ({ states: { ...(states as Members), [name]: withoutDefaults(location) } }));
}

/** Removes the locations of these stores and states from `cdktf.json`. */
export async function forgetLocations(
  projectDir: string,
  lost: Readonly<Record<'stores' | 'states', readonly string[]>>,
): Promise<void> {
  const { stores, states } = locationsOf(projectDir);
  if (!lost.stores.some((name) => name in stores) && !lost.states.some((name) => name in states)) return;
  const without = (all: unknown, names: readonly string[]) =>
    Object.fromEntries(Object.entries(all ?? {}).filter(([name]) => !names.includes(name)));
  await change(projectDir, (quorate) => ({
    stores: without(quorate['stores'], lost.stores),
    states: without(quorate['states'], lost.states),
  }));
}

/** Writes to `cdktf.json` which stacks operate an environment that was created under another name. */
export async function writeRenamed(projectDir: string, renamed: ProjectLocations['renamed']): Promise<void> {
  await change(projectDir, () => ({ renamed: Object.keys(renamed).length > 0 ? renamed : undefined }));
}

/** Changes members of `context.quorate`, and keeps the file's indentation, line ends and UTF-8 byte-order mark. */
async function change(projectDir: string, changed: (quorate: Members) => Members): Promise<void> {
  locationsOf(projectDir);
  const named = join(projectDir, PROJECT_FILE);
  const file = existsSync(named) ? await realpath(named) : named;
  const bytes = existsSync(file) ? readFileSync(file) : Buffer.from('{}\n');
  const body = textOf(bytes, file);
  const mark = bytes.indexOf(BYTE_ORDER_MARK) === 0 ? BYTE_ORDER_MARK : '';
  const content = JSON.parse(body) as Members;
  const context = (content['context'] ?? {}) as Members;
  const quorate = (context['quorate'] ?? {}) as Members;
  const next = { ...content, context: { ...context, quorate: { ...quorate, ...changed(quorate) } } };
  const indentation = /\n([ \t]+)"/.exec(body)?.[1] ?? '  ';
  const text = `${JSON.stringify(next, null, indentation)}${body.endsWith('\n') ? '\n' : ''}`;
  const permissions = existsSync(file) ? (await stat(file)).mode & 0o777 : 0o644;
  const lines = body.includes('\r\n') ? text.replaceAll('\n', '\r\n') : text;
  await writeFileAtomically(file, `${mark}${lines}`, { mode: permissions });
}

type Members = Readonly<Record<string, unknown>>;

function withoutDefaults(location: StoreLocation): Members {
  return Object.fromEntries(Object.entries(location).filter(([, value]) => value !== null && value !== ''));
}

function understood<T>(file: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new QuorateError(
      'QRT-STORE-PLACE',
      `${file} has invalid settings for stores or CAs: ${error instanceof z.ZodError ? z.prettifyError(error) : reasonOf(error)}`,
      `Expected for example ${JSON.stringify({ context: { quorate: { stores: { prod: EXAMPLE } } } })}, in UTF-8.`,
      { cause: error },
    );
  }
}
