import { mapLimited, withTimeLimit } from '../../../lib/index.js';
import { hasCode, reasonOf, type SnapshotManifest } from '../../../schema/index.js';
import { allMounts, type LocatedMount } from '../../mounts.js';
import { openStored } from '../../snapshots/stored.js';
import { activeAddress, type JobContext, type StepContext } from '../../steps/context.js';
import { SNAPSHOT_MS } from '../../steps/snapshot.js';
import {
  type ExternalEffect,
  type ExternalReport,
  effectsOf,
  externalLines,
  isRelevant,
  possibleEffects,
  type RestoreTarget,
  revocationsIn,
} from './effects.js';
import { recordRestore } from './record.js';
import { type ArchiveSource, diffStorage, type StorageDiff } from './storage-diff.js';

/** The longest that the check delays a restore. With a safety snapshot it can be finished afterwards. */
const BEFORE_MS = 2_000;
/** For a comparison with the running cluster: in a plan, and in a rollback, which takes no safety snapshot. */
const LIVE_MS = 15_000;
/** Once the cluster serves again. */
const AFTER_MS = 120_000;

/**
 * Finds what the restore of a snapshot does not undo outside the cluster. Every part has a time limit and none throws:
 * without a comparison, the report lists the mounts that may be affected.
 */
export class ExternalCheck {
  #address: string | undefined;
  #mounts: readonly LocatedMount[] | undefined;
  #diff: StorageDiff | undefined;
  #recorded: readonly ExternalEffect[] | undefined;
  #failure = 'there is no later data to compare it with';
  /** PEM by serial number. */
  readonly #certificates = new Map<string, string>();
  readonly #target: RestoreTarget;

  /** @param safety id of the snapshot to compare with. @default the data of the running cluster */
  constructor(
    private readonly context: JobContext & Pick<StepContext, 'progress'>,
    { id, taken }: Pick<SnapshotManifest, 'id' | 'taken'>,
    private readonly safety: string | null = null,
  ) {
    this.#target = { id, taken, engine: context.spec.engine, environment: context.spec.environment };
  }

  /** For a plan. Writes nothing. */
  async preview(): Promise<ExternalReport> {
    await this.#attempt(LIVE_MS, (signal) => this.#compare(signal));
    return this.#report();
  }

  /** After a restore into empty machines. */
  async withoutComparison(): Promise<ExternalReport> {
    await this.#attempt(LIVE_MS, () => this.#listMounts());
    return this.#report();
  }

  /** Compares as far as time allows, then runs the restore. @throws only what `restore` throws */
  async before<T>(restore: () => Promise<T>): Promise<T> {
    await this.#attempt(this.safety === null ? LIVE_MS : BEFORE_MS, async (signal) => {
      const diff = await this.#compare(signal);
      await this.#fetchCertificates(diff, signal);
      await this.#record(diff, signal);
    });
    this.context.signal.throwIfAborted();
    try {
      return await restore();
    } catch (error) {
      // The data is replaced, but the command ends without a result.
      if (hasCode(error, 'QRT-UNSEAL-NEEDED')) {
        for (const line of externalLines(await this.finish(BEFORE_MS))) this.context.progress(line, 'notice');
      }
      throw error;
    }
  }

  /** After the restore: completes what {@link before} had no time for. */
  async finish(limitMs = AFTER_MS): Promise<ExternalReport> {
    if (!this.#recorded && (this.#diff || this.safety !== null)) {
      await this.#attempt(limitMs, async (signal) => await this.#record(await this.#compare(signal), signal));
    }
    if (this.#diff && !this.#recorded) {
      this.context.progress(`nothing was recorded for \`quorate secret revoke-again\`: ${this.#failure}`);
    }
    return this.#report();
  }

  #report(): ExternalReport {
    return this.#diff
      ? { effects: this.#recorded ?? effectsOf(this.#diff, this.#target), not_compared: null }
      : { effects: possibleEffects(this.#mounts ?? [], this.#target), not_compared: this.#failure };
  }

  async #attempt(limitMs: number, work: (signal: AbortSignal) => Promise<unknown>): Promise<void> {
    const line = `looking for revocations, rotations and leases since the snapshot, for up to ${limitMs / 1000} s`;
    const timer = limitMs > BEFORE_MS ? setTimeout(this.context.progress, BEFORE_MS, line) : undefined;
    try {
      await withTimeLimit(limitMs, work, this.context.signal);
    } catch (error) {
      this.#failure = reasonOf(error);
      this.#address = undefined;
    } finally {
      clearTimeout(timer);
    }
  }

  async #leader(): Promise<string> {
    this.#address ??= await activeAddress(this.context);
    return this.#address;
  }

  async #listMounts(): Promise<readonly LocatedMount[]> {
    this.#mounts ??= await allMounts(this.context.access.logins, await this.#leader());
    return this.#mounts;
  }

  async #compare(signal: AbortSignal): Promise<StorageDiff> {
    const { access } = this.context;
    const older: ArchiveSource = () => openStored(access, this.#target.id);
    const newer: ArchiveSource = async () => {
      if (this.safety !== null) return await openStored(access, this.safety);
      const engine = await access.logins.as('operator', await this.#leader());
      return await engine.raft.snapshot({ deadlineMs: SNAPSHOT_MS, signal });
    };
    this.#diff ??= await diffStorage([older, newer], await this.#listMounts(), isRelevant, signal);
    return this.#diff;
  }

  /** The restored engine can revoke a later certificate only from its PEM, which is public. */
  async #fetchCertificates(diff: StorageDiff, signal: AbortSignal): Promise<void> {
    const engine = await this.context.access.logins.connect('operator', await this.#leader());
    const later = revocationsIn(diff).filter(({ isStored }) => !isStored);
    await mapLimited(
      later,
      async ({ mount: { namespace, path }, serial }) => {
        const pem = (await engine.read(`${namespace}${path}cert/${serial}`, { signal }))?.['certificate'];
        if (typeof pem === 'string') this.#certificates.set(serial, pem);
      },
      4,
    );
  }

  async #record(diff: StorageDiff, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const revocations = revocationsIn(diff).map(({ mount: { namespace, path, uuid = '' }, serial }) => ({
      mount: namespace + path,
      uuid,
      serial,
      certificate: this.#certificates.get(serial) ?? null,
      safety_snapshot: this.safety,
    }));
    const found = { effects: effectsOf(diff, this.#target), revocations };
    this.#recorded = (await recordRestore(this.context.access.store, this.#target.id, found)).effects;
  }
}
