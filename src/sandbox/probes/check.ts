import { isDeepStrictEqual } from 'node:util';
import { type EngineClient, EngineError, type EngineTls } from '../../engine/index.js';
import { endOfOutput } from '../../lib/index.js';
import { reasonOf } from '../../schema/index.js';

export type CheckKind =
  | 'mount'
  | 'policy'
  | 'login'
  | 'secret'
  | 'ciphertext'
  | 'certificate'
  | 'database'
  | 'identity'
  | 'audit'
  | 'role'
  | 'key'
  | 'access'
  | 'object'
  | 'endpoint'
  | 'limit'
  | 'client'
  | 'request';

/** Something that works with the current release, and has to work with every later one. */
export interface Check {
  readonly kind: CheckKind;
  /** Path or name, after that of its namespace. */
  readonly subject: string;
  /** The plugin that it needs. @default none in particular */
  readonly plugin?: string;
  /** The policies that it needs, after their namespace. If one of them is rejected, that explains its failure. */
  readonly policies?: readonly string[];
  /** Nothing in the copy shows that a client relies on it, so its failure alone is no break. @default false */
  readonly isAdvisory?: boolean;
  /** It runs whatever the budget, and no verdict is possible without it. @default false */
  readonly isEssential?: boolean;
  /** Why its subject counts as not tried even if it passes: it uses a substitute. @default it uses the subject itself */
  readonly caveat?: string | undefined;
  /**
   * Creates what it needs in the copy under the current release, and returns the trial for all releases. Both throw when
   * it does not work. No trial asks for a dynamic credential.
   *
   * @returns null if it turns out that there is nothing to try
   */
  prepare(engine: EngineClient): Trial | null | Promise<Trial | null>;
}
export type Trial = (engine: EngineClient) => Promise<unknown>;

/** How far the checks may go, and what they can use in addition to the engine's API. */
export interface Scope {
  /** Whether secrets, private keys and clients' tokens may reach this process. If not, those responses are wrapped. */
  readonly readsSecrets: boolean;
  /** Milliseconds after which no optional check is started with the current release. */
  readonly budgetMs: number;
  /** How many roles, keys, entities or objects of one list are tried. Longer lists are sampled. */
  readonly most: number;
  /** The user's own credentials, which must keep working, by login path in lower case. @default none */
  readonly ownLogins?: ReadonlyMap<string, Fields>;
  /** Opens a client with a certificate and without a token. @default certificate logins are not tried */
  connect?(tls: EngineTls): EngineClient;
  /** Bytes that an audit device has written; undefined if that cannot be seen. @default it is only checked to be loaded */
  recorded?(type: string, options: Readonly<Record<string, string>>): Promise<number | undefined>;
  /** Storage keys of the largest entries of the mount with this UUID. `sys/raw` must be enabled. @default unknown */
  largest?(uuid: string): readonly string[];
}

/** Name of roles, users and aliases that exist only in the copy. */
export const NAME = 'quorate-rehearsal';

/** A failed trial that knows its remedy or its cause. */
export class Failure extends Error {
  constructor(
    message: string,
    /** `CLI` in it stands for `vault` or `bao`. */
    readonly remedy: string | undefined,
    /** Checks whose failure would explain this one, as `KIND SUBJECT`. */
    readonly explainedBy: readonly string[] = [],
    cause?: unknown,
  ) {
    super(message, { cause });
  }
}

/** Whether the engine has answered with an internal error, in this failure or its cause. */
export function isInternalError(error: unknown): boolean {
  if (error instanceof EngineError) return error.status === 500;
  return error instanceof Error && isInternalError(error.cause);
}

/** The reason of a failure, fit for a report. */
export function reasonForReport(error: unknown): string {
  return endOfOutput(reasonOf(error).replace(/\d+ errors? occurred: (\* )?/g, ''), 3);
}

/** A failed request, as this text followed by {@link withoutPath}. */
export function requestFailure(text: string, cause: unknown, ...hidden: readonly string[]): Error {
  return new Error(`${text} ${withoutPath(cause, ...hidden)}`, { cause });
}

/** The engine's response without the path of the request, which may be that of a secret. */
export function withoutPath(error: unknown, ...hidden: readonly string[]): string {
  if (!(error instanceof EngineError)) return 'no response';
  const said = error.errors.join('; ').replace(/\s+/g, ' ').trim();
  const text = hidden.reduce((rest, path) => rest.replaceAll(path, '…'), said);
  return `${error.status}${text === '' ? '' : ` (${text.replace(/\d+ errors? occurred: (\* )?/g, '')})`}`;
}

export function must(holds: unknown, otherwise: string): void {
  if (!holds) throw new Error(otherwise);
}

/** Properties of a response that hold no secret, by their name in a report. */
export type Fields = Readonly<Record<string, unknown>>;

/** Asks the current release a question, and returns the trial that later ones give the same answer. */
export async function same(first: EngineClient, ask: (engine: EngineClient) => Promise<Fields>): Promise<Trial> {
  const before = await ask(first);
  return async (engine) => assertSame(before, await ask(engine));
}

export function assertSame(before: Fields, now: Fields): void {
  const shown = (value: unknown) => (typeof value === 'string' && value ? value : (JSON.stringify(value) ?? 'nothing'));
  const changes = Object.keys(before)
    .filter((name) => !isDeepStrictEqual(before[name], now[name]))
    .map((name) => `${name}: ${shown(now[name])}, and was ${shown(before[name])}`);
  must(changes.length === 0, some(changes, '; ', 3));
}

/** The first items of a list, and how many more there are. */
export function some(items: readonly string[], separator = ', ', most = 5): string {
  const more = items.length > most ? ` and ${items.length - most} more` : '';
  return items.slice(0, most).join(separator) + more;
}

/** At most this many items, evenly spread over the list. */
export function spread<T>(items: readonly T[], most: number): readonly T[] {
  if (items.length <= most) return items;
  return Array.from({ length: most }, (_, index) => items[Math.floor((index * items.length) / most)] as T);
}

/** A field that engines return as a list, or as text with commas. */
export function strings(value: unknown): string[] {
  const items = typeof value === 'string' ? value.split(',') : Array.isArray(value) ? value : [];
  return items.map((item) => String(item).trim()).filter(Boolean);
}

/** A field that holds an object; empty if it holds something else. */
export function fields(value: unknown): Fields {
  return typeof value === 'object' && value !== null ? (value as Fields) : {};
}

/**
 * Adds a remedy to a failure, if an object has switches that the current release did not have. Vendors add one when
 * they forbid something that used to work.
 *
 * @param objects what the current release returned for each path
 */
export async function withNewSwitches(
  error: unknown,
  engine: EngineClient,
  objects: ReadonlyMap<string, Fields>,
): Promise<never> {
  const commands: string[] = [];
  for (const [path, before] of objects) {
    const now = (await engine.read(path).catch(() => null)) ?? {};
    const added = Object.keys(now).filter((name) => /^allow/.test(name) && now[name] === false && !(name in before));
    if (added.length > 0) commands.push(`${added.join(', ')} (\`CLI read ${path}\`)`);
  }
  if (commands.length === 0) throw error;
  const paths = [...objects.keys()].join(', ');
  throw new Failure(
    reasonOf(error),
    `Change ${paths} or the values that it expands before the upgrade. Or, right after it, turn on the new setting that allows this, with \`CLI write\` and all other settings as they are: ${some(commands)}.`,
    error instanceof Failure ? error.explainedBy : [],
    error,
  );
}
