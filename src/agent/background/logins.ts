import { setImmediate as pause } from 'node:timers/promises';
import * as z from 'zod';
import { tryParseJson } from '../../lib/json.js';
import type { AuditPosition, MountLogins } from '../../protocol/index.js';
import { endOf, nextBatch } from '../audit/backlog.js';
import { presentable } from './logged-failures.js';

/** Batches of 1 MiB that are read in one poll. The rest is skipped, so that a flood of requests cannot occupy the agent. */
const MOST_BATCHES = 32;
const MOST_MOUNTS = 1_000;
/** Refusals without a login in between, after which a method counts as refusing everybody. */
const REFUSALS = 5;
/** Where the path has a user's name, the refusals have to be those of several users. People mistype their passwords. */
const USERS = 3;
/** Refusals are forgotten this long after the last one. */
const QUIET_MS = 15 * 60_000;

const MAY_BE_LOGIN = /\/(login|callback)\b/;
/** Below the mount. */
const LOGIN_PATH = /^(?:oidc\/callback|login(?:\/(.+))?)$/;

const auditedResponse = z.object({
  type: z.literal('response'),
  error: z.string().optional(),
  request: z.object({ path: z.string(), mount_point: z.string(), mount_type: z.string() }),
  response: z.object({ auth: z.unknown().optional(), wrap_info: z.unknown().optional() }).optional(),
});

interface Streak {
  readonly since: number;
  last: number;
  count: number;
  error: string;
  /** Null if the method's paths have no names. */
  readonly users: Set<string> | null;
}

interface Tally extends Omit<MountLogins, 'refusing'> {
  streak: Streak | null;
}

/** Counts the logins at each auth method. The engine's metrics do not tell refused ones from others. */
export class Logins {
  readonly #tallies = new Map<string, Tally>();
  #position: AuditPosition;

  /** @param log path of the audit log, which is followed from its end */
  constructor(private readonly log: string) {
    this.#position = endOf(log);
  }

  /** @param now milliseconds, of any clock */
  async read(now: number): Promise<void> {
    for (let batches = 0; batches < MOST_BATCHES; batches += 1) {
      const batch = nextBatch(this.log, this.#position);
      if (batch === undefined) return;
      this.#position = batch.next;
      for (const line of batch.lines.toString().split('\n')) if (MAY_BE_LOGIN.test(line)) this.#note(line, now);
      await pause();
    }
    this.#position = endOf(this.log);
  }

  report(now: number): MountLogins[] {
    return [...this.#tallies.values()].map(({ streak, ...counts }) => {
      if (streak === null || now - streak.last > QUIET_MS || !refusesEverybody(streak)) return counts;
      const refusing = {
        count: streak.count,
        for_ms: Math.round(now - streak.since),
        error: presentable(streak.error),
      };
      return { ...counts, refusing };
    });
  }

  #note(line: string, now: number): void {
    const { data: entry } = auditedResponse.safeParse(tryParseJson(line));
    if (entry === undefined) return;
    const { path, mount_point: mount, mount_type: type } = entry.request;
    // The mount point begins with the namespace, and the path does not.
    const own = mount.slice(mount.search(/(?<=^|\/)auth\//));
    const login = own.startsWith('auth/') && path.startsWith(own) ? LOGIN_PATH.exec(path.slice(own.length)) : null;
    if (login === null || (this.#tallies.size >= MOST_MOUNTS && !this.#tallies.has(mount))) return;
    const tally = this.#tallies.get(mount) ?? { mount, type, accepted: 0, refused: 0, streak: null };
    this.#tallies.set(mount, tally);
    if (!entry.error && (entry.response?.auth || entry.response?.wrap_info)) {
      tally.accepted += 1;
      tally.streak = null;
    } else noteRefusal(tally, { user: login[1], error: entry.error || 'the method returned an error' }, now);
  }
}

function noteRefusal(tally: Tally, { user, error }: { user: string | undefined; error: string }, now: number): void {
  tally.refused += 1;
  if (tally.streak === null || now - tally.streak.last > QUIET_MS)
    tally.streak = { since: now, last: now, count: 0, error, users: user === undefined ? null : new Set() };
  const { streak } = tally;
  [streak.last, streak.count, streak.error] = [now, streak.count + 1, error];
  if (user !== undefined && streak.users && streak.users.size < USERS) streak.users.add(user);
}

function refusesEverybody({ count, users }: Streak): boolean {
  return count >= REFUSALS && (users === null || users.size >= USERS);
}
