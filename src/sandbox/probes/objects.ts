import { isDeepStrictEqual } from 'node:util';
import { type EngineClient, enginePath } from '../../engine/index.js';
import type { Route } from './api.js';
import { type Fields, must, same, some, spread, type Trial, withoutPath } from './check.js';
import type { Survey } from './survey.js';

/** How many objects of one list are read and written back. */
const MOST_OBJECTS = 50;
/** A write may wait for a server that the sandbox cannot reach. */
const WRITE_MS = 30_000;
/** Settings that exist once. Other paths that can be read and written may be actions, such as a login callback. */
const SETTINGS = /(^|[/-])config(\/|$)/;
/** The part of `sys/` that describes the data, and not the server or its keys. */
const SYSTEM = /^sys\/(policies\/(acl|password)|quotas\/|config\/cors)/;
/** Other names for objects that are tried under their ID. */
const REPEATED = /^identity\/(alias|persona|(entity|group)\/name)\//;
/** Reading these returns a credential. */
const CREDENTIALS = /^identity\/oidc\/client\//;

/** Each object that the engine's description shows in a mount keeps its settings, and can be written back. */
export async function probeObjects(survey: Survey, mount: string): Promise<void> {
  const { api, engine, scope } = survey;
  for (const route of api.below(mount)) {
    const { template, operations } = route;
    const isLeftOut = REPEATED.test(template) || (mount === 'sys/' && !SYSTEM.test(template));
    if (!operations.has('read') || !operations.has('update') || isLeftOut) continue;
    if (!scope.readsSecrets && CREDENTIALS.test(template)) continue;
    if (!template.includes('{') && SETTINGS.test(template.slice(mount.length))) probeObject(survey, template, route);
    const [, parent] = /^([^{]+)\/\{(?!path\})\w+\}$/.exec(template) ?? [];
    const list = parent && [parent, `${parent}s`].find((path) => api.routes.get(path)?.operations.has('list'));
    if (!list) continue;
    const names = (await engine.list(list).catch(() => [])).filter((name) => !name.endsWith('/'));
    const chosen = spread(names, Math.min(MOST_OBJECTS, scope.most));
    if (chosen.length < names.length) survey.sampled(list, `${chosen.length} of ${names.length} read and written back`);
    // Engines maintain their own policies.
    const own = /^sys\/policies\/acl\/(root|default|default-ceiling)$/;
    for (const path of chosen.map((name) => `${parent}/${name}`)) if (!own.test(path)) probeObject(survey, path, route);
  }
}

export function probeObject(survey: Survey, path: string, route: Route | undefined): void {
  if (!route) return;
  const policies = /^sys\/policies\/acl\/(.+)/.exec(path)?.slice(1) ?? [];
  survey.add('object', path, (first) => roundTrip(first, path, route), { policies });
}

/** Only settings are compared, that is what a write accepts. The rest are timestamps, counters and derived values. */
async function roundTrip(first: EngineClient, path: string, { parameters }: Route): Promise<Trial | null> {
  const settingsIn = (data: Fields | null) =>
    Object.fromEntries(Object.entries(data ?? {}).filter(([name, value]) => parameters.has(name) && value !== null));
  const found = await first.read(path).catch(() => null);
  if (found === null) return null;
  const body = { ...settingsIn(found), ...(parameters.has('verify_connection') && { verify_connection: false }) };
  const write = (engine: EngineClient) => engine.write(path, body, { deadlineMs: WRITE_MS });
  // Some objects cannot be written as they are read, for example without their password. They are only compared.
  const isWritable = await write(first).then(
    () => true,
    () => false,
  );
  const before = settingsIn(await first.read(path));
  return async (engine) => {
    const now = await engine.read(path);
    must(now, 'it is gone');
    const changes = Object.entries(before).flatMap(([name, value]) => {
      const next = now?.[name];
      if (isDeepStrictEqual(comparable(value), comparable(next))) return [];
      if (next !== undefined) return [`${name} ${changeOf(name, value, next)}`];
      // A setting that was never changed from its default is not in use.
      return isDefault(value, parameters.get(name)) ? [] : [`its setting ${name} is gone`];
    });
    must(changes.length === 0, some(changes, '; '));
    if (!isWritable) return;
    await write(engine).catch((error: unknown) => {
      throw new Error(`it cannot be written back: ${withoutPath(error)}`);
    });
  };
}

/** Releases differ in how they write nothing, and in the order of sets. */
function comparable(value: unknown): unknown {
  if (Array.isArray(value)) return value.length > 0 ? value.map((item) => JSON.stringify(item)).toSorted() : undefined;
  return (typeof value === 'object' && Object.keys(value ?? {}).length === 0) || !value ? undefined : value;
}

const UNITS: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600 };

function isDefault(value: unknown, standard: unknown): boolean {
  const plain = (one: unknown) => {
    const parts = /^(\d+[smh])+$/.test(String(one)) ? [...String(one).matchAll(/(\d+)([smh])/g)] : undefined;
    return String(parts?.reduce((sum, [, count, unit = '']) => sum + Number(count) * (UNITS[unit] ?? 0), 0) ?? one);
  };
  return plain(value) === '0' || plain(value) === plain(standard);
}

/** Shows values only where they cannot be secret. */
function changeOf(name: string, before: unknown, now: unknown): string {
  const isPlain = [before, now].every((one) => typeof one === 'number' || typeof one === 'boolean');
  if (!isPlain && !/type|mode|format|algorithm|policies|usage/.test(name)) return 'has another value';
  return `is ${JSON.stringify(now)}, and was ${JSON.stringify(before)}`;
}

/** What a mount serves without a token, such as CA certificates, CRLs and discovery documents, is still served. */
export function probePublic(survey: Survey, mount: string): void {
  const paths = survey.api
    .below(mount)
    .filter(({ isPublic, operations, template }) => isPublic && operations.has('read') && !/\{|callback/.test(template))
    .map(({ template }) => template);
  if (paths.length === 0) return;
  const statusOf = async (engine: EngineClient, path: string) =>
    (await engine.withToken(() => undefined).answer({ method: 'GET', path: enginePath(path) })).status;
  survey.add('endpoint', mount, async (first) => {
    const served: string[] = [];
    for (const path of paths) if ((await statusOf(first, path)) === 200) served.push(path);
    if (served.length === 0) return null;
    return await same(first, async (engine) => {
      const found: Record<string, number> = {};
      for (const path of served) found[`the status of \`${path}\``] = await statusOf(engine, path);
      return found;
    });
  });
}
