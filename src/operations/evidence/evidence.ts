import { type JournalEntry, WHOLE } from '../../state/index.js';
import type { RestoreDrill } from '../drills/restore-record.js';
import type { PastLoss } from '../heal/losses.js';

/** One operation, as its journal tells it. */
export interface JournalOp {
  /** Id of the operation. */
  readonly operation: string;
  /** What was asked for, for example `deploy` or `keys-rekey`. */
  readonly kind: string;
  /** `user@host`. */
  readonly who: string;
  /** Who approved it, as whoever ran it says; null when nothing was said. */
  readonly approved: string | null;
  /** ISO 8601. */
  readonly began: string;
  /** Null when the operation was interrupted, or still runs. */
  readonly ended: string | null;
  readonly outcome: 'done' | 'failed' | 'unfinished';
  /** Error of a failed operation. */
  readonly failure: string | null;
  /** The steps that succeeded. */
  readonly steps: readonly string[];
}

/** A restore drill: what was done, and what was found if everything was there. */
export interface DrillDeed extends JournalOp {
  readonly found: Pick<RestoreDrill, 'snapshot' | 'cluster_id' | 'applied_index' | 'mounts' | 'policies'> | null;
}

/** A machine that was lost. */
export interface Loss {
  readonly machine: string;
  /** When it was first seen lost (ISO 8601). */
  readonly lost: string;
  /** When it was made up for (ISO 8601); null while it is not. */
  readonly whole: string | null;
  readonly lasted_ms: number | null;
}

/** What `quorate evidence --json` prints: fields are added, never renamed. */
export interface Evidence {
  readonly schema: 1;
  readonly environment: string;
  readonly year: number;
  /** When it was collected, and by whom. */
  readonly collected: string;
  readonly collector: string;
  readonly deploys: readonly JournalOp[];
  readonly ceremonies: readonly JournalOp[];
  readonly restore_drills: readonly DrillDeed[];
  /** Certificates and keys that were renewed. */
  readonly renewals: readonly JournalOp[];
  readonly losses: readonly Loss[];
  /** All other operations. */
  readonly others: readonly JournalOp[];
  /** What this record cannot tell. */
  readonly missing: readonly string[];
}

/** What the environment's store has on record. */
export interface Records {
  /** Entries by operation, oldest first. */
  readonly operations: readonly (readonly JournalEntry[])[];
  readonly drills: readonly RestoreDrill[];
  readonly losses: readonly PastLoss[];
  /** Machines that are lost now, with the time at which they were first seen so. */
  readonly lost: Readonly<Record<string, string>>;
}

const DEPLOYS = ['deploy', 'destroy', 'rollback', 'adopt', 'failover'];
const CEREMONIES = ['keys-rekey', 'keys-rekey-cancel', 'keys-verify', 'keys-root', 'recover-token', 'snapshot-escrow'];
const RENEWALS = ['certs-renew', 'certs-rollover', 'keys-rotate', 'keys-ssh'];
const DRILL = 'drill-restore';

/** What auditors ask for, of one year (UTC). Pure: it says what the records say, and names what they lack. */
export function evidenceOf(
  records: Records,
  { environment, year, collector, now }: { environment: string; year: number; collector: string; now: Date },
): Evidence {
  const isOfYear = (when: string) => new Date(when).getUTCFullYear() === year;
  const operations = records.operations.map(deedOf).filter(({ began }) => isOfYear(began));
  const of = (kinds: readonly string[]) => operations.filter(({ kind }) => kinds.includes(kind));
  const known = [...DEPLOYS, ...CEREMONIES, ...RENEWALS, DRILL];
  return {
    schema: 1,
    environment,
    year,
    collected: now.toISOString(),
    collector,
    deploys: of(DEPLOYS),
    ceremonies: of(CEREMONIES),
    restore_drills: of([DRILL]).map((operation) => ({ ...operation, found: foundBy(operation, records.drills) })),
    renewals: of(RENEWALS),
    losses: lossesOf(records).filter(({ lost, whole }) => isOfYear(lost) || (whole !== null && isOfYear(whole))),
    others: operations.filter(({ kind }) => !known.includes(kind)),
    missing: missingIn(records, year, now),
  };
}

function deedOf(entries: readonly JournalEntry[]): JournalOp {
  const [first] = entries;
  if (first === undefined) throw new Error('an operation has at least one entry');
  const end = entries.findLast(({ step, state }) => step === WHOLE && state !== 'started');
  return {
    operation: first.operation,
    kind: first.kind,
    who: first.who,
    approved: first.approved ?? null,
    began: first.when,
    ended: end?.when ?? null,
    outcome: end === undefined || end.state === 'started' ? 'unfinished' : end.state,
    failure: end?.state === 'failed' ? (end.result ?? 'no reason was recorded') : null,
    steps: entries.filter(({ step, state }) => step !== WHOLE && state === 'done').map(({ step }) => step),
  };
}

/** The result of a drill is kept at its end, while its operation runs. */
function foundBy({ began, ended }: JournalOp, drills: readonly RestoreDrill[]): DrillDeed['found'] {
  const drill = drills.find(({ when }) => when >= began && ended !== null && when <= ended);
  if (drill === undefined) return null;
  const { snapshot, cluster_id, applied_index, mounts, policies } = drill;
  return { snapshot, cluster_id, applied_index, mounts, policies };
}

function lossesOf({ losses, lost }: Records): readonly Loss[] {
  const over = losses.map(({ machine, lost: since, whole }) => ({
    machine,
    lost: since,
    whole,
    lasted_ms: Date.parse(whole) - Date.parse(since),
  }));
  const present = Object.entries(lost).map(([machine, since]) => ({
    machine,
    lost: since,
    whole: null,
    lasted_ms: null,
  }));
  return [...over, ...present];
}

/** What nobody wrote down. A reader must not take silence for "it did not happen". */
function missingIn({ operations }: Records, year: number, now: Date): readonly string[] {
  const notes = [
    'Losses of machines while `quorate heal` did not run. It checks every 30 seconds, so a loss may have begun up to 30 seconds earlier than recorded.',
    'Certificates that nodes renewed by themselves. The audit log of the engine has them.',
    'Shares that were entered with `quorate unseal`, and ceremonies that were held without Quorate. The audit log of the engine has the latter.',
  ];
  const firsts = operations.flatMap(([entry]) => (entry ? [entry] : []));
  const gaps = gapsIn(firsts.map(({ token }) => token));
  if (gaps > 0) {
    notes.unshift(
      `${gaps} operations that left no record, of this year or another. Versions of Quorate without this report kept only the last 50. The oldest on record began on ${firsts[0]?.when.slice(0, 10)}.`,
    );
  }
  if (now.getUTCFullYear() === year)
    notes.unshift(`What happened after ${now.toISOString().slice(0, 10)}: the year is not over.`);
  return notes;
}

/** How many tokens of the lock have no operation. Each operation has the next token, beginning with 1. */
function gapsIn(tokens: readonly number[]): number {
  return Math.max(0, ...tokens) - new Set(tokens).size;
}
