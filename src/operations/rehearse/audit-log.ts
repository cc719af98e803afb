import { createReadStream } from 'node:fs';
import { PassThrough, pipeline, type Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { fields, isDefault, type Operation, type Route, strings } from '../../sandbox/index.js';
import { reasonOf } from '../../schema/index.js';
import { refusal } from './input-files.js';

/** These limits keep the memory constant, whatever the size of the log. */
const LONGEST_LINE_BYTES = 8 * 2 ** 20;
const LONGEST_PATH = 1_024;
const MOST_CALLERS = 5_000;
const MOST_GROUPS = 50_000;
const MOST_PATHS_OF_GROUP = 200;
const MOST_PATH_BYTES = 16 * 2 ** 20;
const MOST_NAMES = 20;

const OPERATIONS: Readonly<Record<string, Operation>> = {
  read: 'read',
  list: 'list',
  create: 'update',
  update: 'update',
  patch: 'patch',
  delete: 'delete',
};

/** Tokens with the same policies and entity, which have the same rights. */
export interface Caller {
  /** Path of the namespace of the requests. */
  readonly namespace: string;
  /** Null for requests without a token, such as logins. */
  readonly policies: readonly string[] | null;
  readonly entity: string;
  /** Display names of its tokens. */
  readonly names: Set<string>;
  readonly groups: Map<string, RequestGroup>;
}

/** The requests of one caller to one endpoint. */
export interface RequestGroup {
  readonly operation: Operation;
  readonly route: Route;
  count: number;
  /** How often each path was requested. They may be those of secrets, and stay out of reports. */
  readonly paths: Map<string, number>;
  /** How often each of the endpoint's parameters was sent, unless with its default. Only strings are hashed. */
  readonly parameters: Map<string, number>;
}

/** The requests that succeeded, according to audit logs. */
export class Traffic {
  readonly callers = new Map<string, Caller>();
  requests = 0;
  /** Requests to endpoints that the snapshot does not have. */
  unrouted = 0;
  /** Requests whose path or caller was beyond the limits. */
  unsampled = 0;
  /** Lines that are no JSON, or too long. */
  unreadable = 0;
  #groups = 0;
  #pathBytes = 0;

  /** @param routeOf the endpoint of a request with the current release */
  constructor(private readonly routeOf: (namespace: string, operation: Operation, path: string) => Route | undefined) {}

  /** Streams a log in the JSON format, gzipped if its name ends in `.gz`. @throws QuorateError `QRT-REHEARSE` */
  async read(file: string, signal: AbortSignal): Promise<void> {
    const plain = file.endsWith('.gz') ? createGunzip() : new PassThrough();
    pipeline(createReadStream(file, { signal }), plain, () => undefined);
    try {
      for await (const line of linesOf(plain)) {
        const gap = this.#take(line);
        if (gap) this[gap] += 1;
      }
    } catch (cause) {
      signal.throwIfAborted();
      throw refusal(
        `${file} cannot be read: ${reasonOf(cause)}`,
        'Give --audit-log the file of an audit device.',
        cause,
      );
    }
  }

  /** @param line null if it was too long @returns why it is left out, if it should count */
  #take(line: Buffer | null): 'unreadable' | 'unrouted' | 'unsampled' | undefined {
    // Every request has two entries, and only the second one tells whether it succeeded.
    if (line?.length === 0 || (line?.includes('"type":"request"') && !line.includes('"type":"response"')))
      return undefined;
    const entry = line && entryIn(line);
    if (!entry) return 'unreadable';
    const [request, auth] = [fields(entry['request']), fields(entry['auth'])];
    const operation = OPERATIONS[String(request['operation'])];
    const hasFailed = entry['error'] || fields(fields(entry['response'])['data'])['error'];
    if (entry['type'] !== 'response' || hasFailed || operation === undefined) return undefined;
    this.requests += 1;
    const [namespace, path] = [String(fields(request['namespace'])['path'] ?? ''), String(request['path'])];
    const route = this.routeOf(namespace, operation, path);
    if (route === undefined) return 'unrouted';
    // The entry of a login has the token that it returned.
    const policies =
      request['client_token'] && !route.isPublic ? strings(auth['token_policies'] ?? auth['policies']).sort() : null;
    const caller = this.#caller(namespace, policies, policies ? String(auth['entity_id'] ?? '') : '');
    const group = caller && this.#group(caller, operation, route);
    if (!caller || !group) return 'unsampled';
    if (caller.names.size < MOST_NAMES) caller.names.add(String(auth['display_name'] ?? 'no token').slice(0, 100));
    group.count += 1;
    for (const [name, value] of Object.entries(fields(request['data']))) {
      if (!route.parameters.has(name) || isDefault(value, route.parameters.get(name))) continue;
      group.parameters.set(name, (group.parameters.get(name) ?? 0) + 1);
    }
    const count = group.paths.get(path);
    const isFull =
      group.paths.size >= MOST_PATHS_OF_GROUP || (this.#pathBytes > MOST_PATH_BYTES && group.paths.size > 0);
    if (count === undefined && (isFull || path.length > LONGEST_PATH)) return 'unsampled';
    // An entry of a map takes about as much as a long path.
    if (count === undefined) this.#pathBytes += path.length + 64;
    group.paths.set(path, (count ?? 0) + 1);
    return undefined;
  }

  #caller(namespace: string, policies: string[] | null, entity: string): Caller | undefined {
    const key = JSON.stringify([namespace, policies, entity]);
    if (!this.callers.has(key) && this.callers.size < MOST_CALLERS) {
      this.callers.set(key, { namespace, policies, entity, names: new Set(), groups: new Map() });
    }
    return this.callers.get(key);
  }

  #group({ groups }: Caller, operation: Operation, route: Route): RequestGroup | undefined {
    const key = `${operation} ${route.template}`;
    if (!groups.has(key) && this.#groups < MOST_GROUPS) {
      this.#groups += 1;
      groups.set(key, { operation, route, count: 0, paths: new Map(), parameters: new Map() });
    }
    return groups.get(key);
  }
}

/** Devices with a `prefix`, and syslog, write text before the entry. */
function entryIn(line: Buffer) {
  try {
    return fields(JSON.parse(line.toString('utf8', Math.max(0, line.indexOf('{"')))));
  } catch {
    return undefined;
  }
}

/** Unlike `readline`, this does not collect a line without end. @returns null for a line that is too long */
async function* linesOf(stream: Readable): AsyncGenerator<Buffer | null> {
  let [parts, bytes]: [Buffer[], number] = [[], 0];
  const line = () =>
    bytes > LONGEST_LINE_BYTES ? null : parts.length === 1 ? (parts[0] ?? null) : Buffer.concat(parts);
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    for (let from = 0; from < chunk.length; ) {
      const end = chunk.indexOf(0x0a, from);
      const part = chunk.subarray(from, end < 0 ? chunk.length : end);
      bytes += part.length;
      if (bytes <= LONGEST_LINE_BYTES) parts.push(part);
      if (end < 0) break;
      yield line();
      [parts, bytes, from] = [[], 0, end + 1];
    }
  }
  yield line();
}
