import { isDeepStrictEqual } from 'node:util';
import { type EngineClient, EngineError, enginePath } from '../../engine/index.js';
import { parseDuration } from '../../schema/index.js';
import { handlerOf, type Route } from './api.js';
import { Failure, type Fields, must, requestFailure, same, some, spread, type Trial } from './check.js';
import type { Survey } from './survey.js';

/** How many objects of one list are written back. */
const MOST_WRITTEN = 50;
/** How many objects of one list of a mount are compared, as a multiple of the scope's sample. Reading is cheap. */
const COMPARED = 10;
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
  const { api, scope } = survey;
  for (const route of api.below(mount)) {
    const { template, operations } = route;
    const isLeftOut = REPEATED.test(template) || (mount === 'sys/' && !SYSTEM.test(template));
    if (!operations.has('read') || !operations.has('update') || isLeftOut) continue;
    if (!scope.readsSecrets && CREDENTIALS.test(template)) continue;
    if (!template.includes('{') && SETTINGS.test(template.slice(mount.length))) probeObject(survey, template, route);
    const [, parent] = /^([^{]+)\/\{(?!path\})\w+\}$/.exec(template) ?? [];
    const list = parent && [parent, `${parent}s`].find((path) => api.routes.get(path)?.operations.has('list'));
    if (!list) continue;
    const names = await survey.objectsIn(list);
    const chosen = spread(
      names,
      /^(identity\/(entity|group)|sys\/policies)/.test(list) ? MOST_WRITTEN : COMPARED * scope.most,
    );
    const written = new Set(spread(chosen, MOST_WRITTEN));
    if (written.size < names.length) {
      survey.sampled(list, `${chosen.length} of ${names.length} compared, and ${written.size} written back`);
    }
    // Engines maintain their own policies.
    const own = /^sys\/policies\/acl\/(root|default|default-ceiling)$/;
    for (const name of chosen) {
      if (!own.test(`${parent}/${name}`)) probeObject(survey, `${parent}/${name}`, route, written.has(name));
    }
  }
}

export function probeObject(survey: Survey, path: string, route: Route | undefined, writes = true): void {
  if (!route) return;
  const { template } = route;
  const policies = /^sys\/policies\/acl\/(.+)/.exec(path)?.slice(1) ?? [];
  const prepare = async (first: EngineClient) => {
    const original = await first.read(path).catch((error: unknown) => {
      // Plugins answer with any error for a configuration that was never written.
      const isUnset = !template.includes('{') && error instanceof EngineError && error.status !== 403;
      return isUnset ? null : Promise.reject(error);
    });
    if (original === null) return null;
    const handler = await survey.once(`handler ${template}`, () => handlerOf(first, path));
    const parameters = handler?.parameters.size ? handler.parameters : route.parameters;
    // Some settings of a transit key are read with it, and written at a path below it.
    const defaults = new Map([...(survey.api.routes.get(`${template}/config`)?.parameters ?? []), ...parameters]);
    // This is an option of the write, which only some releases return.
    defaults.delete('verify_connection');
    const unverified = parameters.has('verify_connection') && { verify_connection: false };
    const body = writes ? { ...settingsIn(original, parameters), ...unverified } : undefined;
    return await keepsSettings(first, path, { original: settingsIn(original, defaults), defaults, body });
  };
  survey.add('object', path, prepare, { policies });
}

/** Settings are what a write accepts. The rest are timestamps, counters and derived values. */
function settingsIn(data: Fields | null, parameters: Route['parameters']): Fields {
  return Object.fromEntries(
    Object.entries(data ?? {}).filter(([name, value]) => parameters.has(name) && value !== null),
  );
}

/** An object under the current release. */
interface Settings {
  /** Before it was written back. */
  readonly original: Fields;
  readonly defaults: Route['parameters'];
  /** What is written back, if anything. */
  readonly body: Fields | undefined;
}

async function keepsSettings(
  first: EngineClient,
  path: string,
  { original, defaults, body }: Settings,
): Promise<Trial> {
  /** @returns the parameters that the engine ignored */
  const write = async (engine: EngineClient) => {
    const { warnings } = await engine.write(path, body ?? {}, { deadlineMs: WRITE_MS });
    return /unrecognized parameters: \[(.*?)\]/.exec(String(warnings))?.[1]?.split(' ') ?? [];
  };
  // Some objects cannot be written as they are read, for example without their password. They are only compared.
  const ignoredBefore = body && (await write(first).catch(() => undefined));
  const before = body ? settingsIn(await first.read(path), defaults) : original;
  const inUse = Object.keys(original).filter((name) => !isDefault(original[name], defaults.get(name)));
  return async (engine) => {
    const now = await engine.read(path);
    if (now === null) throw new Error('it is gone');
    const changes = Object.entries(before)
      .filter(([name, value]) => name in now && !isDeepStrictEqual(comparable(value), comparable(now[name])))
      .map(([name, value]) => `${name} ${changeOf(name, value, now[name])}`);
    const dropped = inUse.filter((name) => name in before && !(name in now));
    if (dropped.length > 0) {
      const fallbacks = Object.keys(now)
        .filter((name) => defaults.has(name) && !(name in before) && typeof now[name] === 'number')
        .map((name) => fallbackOf(name, now[name]));
      throw unsupported(dropped, 'drops', [...fallbacks, ...changes]);
    }
    must(changes.length === 0, some(changes, '; '));
    if (!ignoredBefore) return;
    const ignoredNow = await write(engine).catch((error: unknown) => {
      throw requestFailure('it cannot be written back:', error);
    });
    const ignored = inUse.filter((name) => ignoredNow.includes(name) && !ignoredBefore.includes(name));
    if (ignored.length > 0) throw unsupported(ignored, 'ignores', []);
  };
}

function fallbackOf(name: string, value: unknown): string {
  const effect = name === 'rotation_period' && value === 0 ? ', so the credential is always due for rotation' : '';
  return `it runs with ${name} = ${value} instead${effect}`;
}

function unsupported(settings: readonly string[], verb: string, effects: readonly string[]): Failure {
  const names = settings.join(', ');
  return new Failure(
    some([`the release ${verb} its ${settings.length === 1 ? 'setting' : 'settings'} ${names}`, ...effects], '; '),
    `Do not upgrade yet: from its first start, the release acts as if ${names} had never been set. Switch to settings that both releases have, with \`CLI write\`, and rehearse again.`,
  );
}

/** Releases differ in how they write nothing, and in the order of sets. */
function comparable(value: unknown): unknown {
  if (Array.isArray(value)) return value.length > 0 ? value.map((item) => JSON.stringify(item)).toSorted() : undefined;
  return (typeof value === 'object' && Object.keys(value ?? {}).length === 0) || !value ? undefined : value;
}

/** Whether a value is the default of its setting, or empty: objects that are older than a setting have no value for it. */
export function isDefault(value: unknown, standard: unknown): boolean {
  if (comparable(value) === undefined) return !(value === false && standard === true);
  const plain = (one: unknown) => {
    const seconds = parseDuration(String(one));
    return String(Number.isNaN(seconds) ? one : seconds);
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
