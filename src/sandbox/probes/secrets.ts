import { type EngineClient, EngineError, enginePath, type Mount } from '../../engine/index.js';
import { hexSha256 } from '../../lib/index.js';
import { Failure, type Fields, fields, must, NAME, requestFailure, spread, type Trial, withoutPath } from './check.js';
import type { Survey } from './survey.js';

/** Limits for one mount. */
const MOST_SECRETS = 200;
const MOST_DIRECTORIES = 200;

/** One key-value mount. No failure names a secret. */
class Store {
  constructor(
    private readonly survey: Survey,
    readonly mount: string,
    readonly isVersioned: boolean,
  ) {}

  list(engine: EngineClient, directory: string): Promise<readonly string[]> {
    return engine.list(`${this.mount}${this.isVersioned ? 'metadata/' : ''}${directory}`);
  }

  /** @returns null if it is deleted; empty where secrets stay in the sandbox */
  async read(engine: EngineClient, name: string): Promise<Fields | null> {
    try {
      const { data } = await this.survey.secret(engine, this.#path(name));
      return fields(this.isVersioned ? data?.['data'] : data);
    } catch (error) {
      if (error instanceof EngineError && error.status === 404) return null;
      throw requestFailure('a secret cannot be read:', error, name);
    }
  }

  /** Writes to a path that only the copy has. */
  async write(engine: EngineClient, name: string, data: Fields): Promise<void> {
    const version = async () => (await engine.kv2(this.mount).metadata(name))?.current_version ?? 0;
    await engine.write(this.#path(name), this.isVersioned ? { data, options: { cas: await version() } } : data);
  }

  #path(name: string): string {
    return `${this.mount}${this.isVersioned ? 'data/' : ''}${name}`;
  }
}

/** Secrets keep their values, and the most demanding ones can be written again. */
export function probeSecrets(survey: Survey, mount: string, { options, uuid = '' }: Mount): void {
  const store = new Store(survey, mount, options?.['version'] === '2');
  survey.identities.stores.push(mount);
  survey.add('secret', mount, async (first): Promise<Trial | null> => {
    const { names, isComplete } = await walk(store, first);
    if (names.length === 0) return null;
    const chosen = spread(names, Math.min(MOST_SECRETS, survey.scope.most));
    const digests = new Map<string, string>();
    const extremes = new Extremes();
    for (const name of chosen) {
      const data = await store.read(first, name);
      // A version that is deleted by age may go during the run.
      if (data !== null) digests.set(name, digestOf(data));
      if (data !== null) extremes.offer(data);
    }
    if (chosen.length < names.length || !isComplete) {
      const largest = await largestIn(first, survey.scope.largest?.(uuid) ?? [], store.isVersioned);
      for (const data of largest) extremes.offer(data);
      const also = largest.length > 0 ? `, and the ${largest.length} largest entries` : '; the largest are not known';
      survey.sampled(mount, `${chosen.length} of ${isComplete ? '' : 'more than '}${names.length} secrets${also}`);
    }
    const written = survey.scope.readsSecrets ? extremes.all : [{ [NAME]: NAME }];
    const top = await store.list(first, '');
    return async (engine) => {
      const listed = new Set(await store.list(engine, ''));
      must(
        top.every((name) => listed.has(name)),
        'its list is missing entries',
      );
      let changed = 0;
      for (const [name, digest] of digests) if (digestOf(await store.read(engine, name)) !== digest) changed += 1;
      must(changed === 0, `${changed} of ${digests.size} secrets are gone, or have another value`);
      for (const [index, data] of written.entries()) {
        await store.write(engine, `${NAME}/${index}`, data).catch((error: unknown) => unwritable(mount, data, error));
        const isKept =
          !survey.scope.readsSecrets || digestOf(await store.read(engine, `${NAME}/${index}`)) === digestOf(data);
        must(isKept, 'a secret that is written again reads differently');
      }
    };
  });
}

function unwritable(mount: string, data: Fields, error: unknown): never {
  const { values, longest, bytes } = shapeOf(data);
  // The client masks long values of a request in the engine's message, and a secret may be short.
  const reason = withoutPath(
    error,
    ...Object.values(data)
      .map(String)
      .filter((value) => value.length > 3),
  );
  throw new Failure(
    `one with ${values} fields, ${bytes} bytes and values of up to ${longest} characters cannot be written back: ${reason}`,
    `Raise the limit that the error mentions in the \`listener\` stanza (\`max_request_json_*\` for OpenBao, \`max_json_*\` for Vault), and rehearse with that \`--config\`. Or split such secrets: \`CLI kv list ${mount}\`.`,
    [],
    error,
  );
}

function digestOf(data: Fields | null): string {
  return hexSha256(JSON.stringify(data));
}

/** Lists directories, those of one level evenly, until the limit. */
async function walk(store: Store, engine: EngineClient): Promise<{ names: string[]; isComplete: boolean }> {
  const names: string[] = [];
  let [level, left, isComplete] = [[''], MOST_DIRECTORIES, true];
  while (level.length > 0) {
    const chosen = spread(level, Math.ceil(left / 2));
    isComplete &&= chosen.length === level.length;
    left -= chosen.length;
    level = [];
    for (const directory of chosen) {
      const listed = await store.list(engine, directory).catch((error: unknown) => {
        throw requestFailure('a directory cannot be listed:', error, directory || '\0');
      });
      // No client can address an empty or relative segment.
      for (const name of listed.filter((one) => !/^\.{0,2}\/?$/.test(one))) {
        (name.endsWith('/') ? level : names).push(`${directory}${name}`);
      }
    }
  }
  return { names, isComplete };
}

/** Reads entries from storage, because version 2 hashes the paths of its secrets there. */
async function largestIn(engine: EngineClient, keys: readonly string[], isVersioned: boolean): Promise<Fields[]> {
  const found: Fields[] = [];
  for (const key of keys.filter((one) => !isVersioned || one.includes('/versions/'))) {
    try {
      const { data } = await engine.call({
        method: 'GET',
        path: enginePath('sys/raw', key),
        query: { encoding: 'base64' },
      });
      const bytes = Buffer.from(String(data?.['value']), 'base64');
      found.push(fields(JSON.parse((isVersioned ? firstField(bytes) : bytes).toString())));
    } catch {
      // A destroyed version has no data, and a token may not be allowed to read the storage.
    }
  }
  return found;
}

/** A stored version is a protobuf message that begins with the secret as JSON: a tag, a length, and the bytes. */
function firstField(message: Buffer): Buffer {
  const end = message.findIndex((byte, at) => at > 0 && byte < 0x80) + 1;
  const length = [...message.subarray(1, end)].reduceRight((sum, byte) => sum * 0x80 + (byte & 0x7f), 0);
  return message.subarray(end, end + length);
}

/** The measures by which engines limit requests. */
function shapeOf(data: Fields) {
  const shape = { values: 0, longest: 0, depth: 0, widest: 0, bytes: Buffer.byteLength(JSON.stringify(data)) };
  const visit = (value: unknown, depth: number): void => {
    shape.depth = Math.max(shape.depth, depth);
    if (typeof value === 'string') shape.longest = Math.max(shape.longest, value.length);
    const children = Object.values(fields(value));
    shape.values += children.length;
    shape.widest = Math.max(shape.widest, children.length);
    for (const child of children) visit(child, depth + 1);
  };
  visit(data, 0);
  return shape;
}

/** Keeps the secret that is the greatest by each measure. */
class Extremes {
  readonly #best = new Map<string, readonly [number, Fields]>();

  offer(data: Fields): void {
    for (const [measure, size] of Object.entries(shapeOf(data))) {
      if (size > (this.#best.get(measure)?.[0] ?? 2)) this.#best.set(measure, [size, data]);
    }
  }

  get all(): Fields[] {
    return [...new Set([...this.#best.values()].map(([, data]) => data))];
  }
}
