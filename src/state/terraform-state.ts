import { mkdir, readFile, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import * as z from 'zod';
import { hexSha256, ignoreDotQuorate, writeFileAtomically } from '../lib/index.js';
import { onCode, QuorateError, reasonOf } from '../schema/index.js';
import { newOperationId } from './actor.js';
import { decodeJson, type EnvironmentStore, encodeJson, StoreConflict } from './environment-store.js';
import { currentHolder, OperationLock } from './operation-lock.js';

const STATE = 'terraform.tfstate';
/** The state before the last run that changed it, as Terraform's local backend keeps it. */
const BACKUP = 'terraform.tfstate.backup';
/** Mark in a location that the state has left. */
const MOVED = 'moved';
const NONE = 'none';

/** A state that could not be saved, and the checksums of the states that it may replace. */
const unsent = z.object({ schema: z.literal(1), replaces: z.array(z.string()), state: z.string() });

/**
 * A Terraform state that operators share. It has a location and a lock of its own, so that its readers need no access to
 * the environment's keys. One instance serves one run of Terraform.
 *
 * A write replaces only what this run has read or written. It is kept in a local file until it has arrived, and the next
 * run on this computer sends what a lost connection left there.
 */
export class SharedState {
  readonly location: string;
  readonly #loss = new AbortController();
  /** Aborted with `QRT-LOCK-LOST` when another run may have the lock. Terraform never checks that, and has to be stopped. */
  readonly lockLost = this.#loss.signal;
  #lock: OperationLock | undefined;
  #known: string[] = [];
  #hasBackup = false;

  /** @param unsentFile where a state waits that could not be saved */
  constructor(
    private readonly store: EnvironmentStore,
    private readonly unsentFile: string,
    private readonly note: (line: string) => void = () => undefined,
  ) {
    this.location = store.location;
  }

  /** Undefined when there is none yet. @throws QuorateError `QRT-STORE-MOVED`, `QRT-STORE` */
  async read(): Promise<Uint8Array | undefined> {
    const [state, mark] = await Promise.all([this.store.get(STATE), this.store.get(MOVED)]);
    if (mark) throw moved(this.location);
    this.#known = [checksumOf(state?.body)];
    return state?.body;
  }

  /**
   * Takes the lock, and sends the state that an earlier run could not save. The lock of a run that died is taken over.
   *
   * @param purpose for those who find it locked, for example `terraform-apply`
   * @throws QuorateError `QRT-LOCKED`, `QRT-STATE-UNSENT`, `QRT-STORE`
   */
  async lock(purpose: string): Promise<void> {
    await this.unlock();
    await this.#acquire(purpose);
    try {
      await this.#sendUnsent();
    } catch (error) {
      await this.unlock();
      throw error;
    }
  }

  async unlock(): Promise<void> {
    await this.#lock?.release();
    this.#lock = undefined;
  }

  /** Who runs Terraform on it now. */
  holder(): ReturnType<typeof currentHolder> {
    return currentHolder(this.store);
  }

  /** Can be repeated. @throws QuorateError `QRT-STATE-UNSENT` */
  async write(state: Uint8Array): Promise<void> {
    this.#known.push(checksumOf(state));
    const waiting = { schema: 1, replaces: this.#known, state: Buffer.from(state).toString() };
    await mkdir(dirname(this.unsentFile), { recursive: true, mode: 0o700 });
    ignoreDotQuorate(this.unsentFile);
    await writeFileAtomically(this.unsentFile, encodeJson(waiting), { mode: 0o600 });
    try {
      // A lease runs out while the connection is down. If nobody has used that, the stopping run saves its work.
      if (this.#lock?.lost.aborted) await this.#acquire('terraform-apply');
      await this.#lock?.assertHeld();
      await this.#replace(state, this.#known);
    } catch (cause) {
      throw new QuorateError(
        'QRT-STATE-UNSENT',
        `the Terraform state could not be saved to ${this.location}: ${reasonOf(cause)}`,
        `It is kept in ${this.unsentFile}. Deploy again from this directory before anybody else does: that sends it.`,
        { cause },
      );
    }
    this.#known = [checksumOf(state)];
    await rm(this.unsentFile, { force: true });
  }

  /** What the location holds, also after a move has marked it. */
  async readForMove(): Promise<Uint8Array | undefined> {
    const state = await this.store.get(STATE);
    this.#known = [checksumOf(state?.body)];
    return state?.body;
  }

  /** Replaces what {@link readForMove} found, and reads it back. The source of the move keeps the state meanwhile. */
  async replace(state: Uint8Array): Promise<void> {
    await this.#lock?.assertHeld();
    await this.#replace(state, this.#known);
    if (checksumOf(await this.readForMove()) === checksumOf(state)) return;
    throw new Error(`the state was written to ${this.location}, but reading it back gave other content`);
  }

  /** Sets or removes the mark that keeps checkouts with an old `cdktf.json` from using this location. */
  async markMoved(isMoved: boolean): Promise<void> {
    if (isMoved) await this.store.put(MOVED, encodeJson({ schema: 1 }));
    else await this.store.delete(MOVED);
  }

  /** Deletes the state and its backup. */
  async remove(): Promise<void> {
    for (const key of [STATE, BACKUP]) await this.store.delete(key);
  }

  async #acquire(purpose: string): Promise<void> {
    this.#lock = await OperationLock.acquire(this.store, { operation: newOperationId(purpose), progress: this.note });
    const { lost } = this.#lock;
    lost.addEventListener('abort', () => this.#loss.abort(stopped(lost.reason)));
  }

  /** @throws StoreConflict when the stored state is none of `replaces` */
  async #replace(state: Uint8Array, replaces: readonly string[]): Promise<void> {
    const present = await this.store.get(STATE);
    const found = checksumOf(present?.body);
    if (found === checksumOf(state)) return;
    const condition = present ? { etag: present.etag } : ({ absent: true } as const);
    if (!replaces.includes(found)) throw new StoreConflict(this.location, STATE, { etag: found });
    if (present && !this.#hasBackup) await this.store.put(BACKUP, present.body);
    this.#hasBackup = true;
    await this.store.put(STATE, state, condition);
  }

  async #sendUnsent(): Promise<void> {
    const text = await readFile(this.unsentFile).catch(onCode(undefined, 'ENOENT'));
    if (!text) return;
    const { replaces, state } = decodeJson(unsent, text, this.unsentFile);
    try {
      await this.#replace(Buffer.from(state), replaces);
    } catch (error) {
      if (!(error instanceof StoreConflict)) throw error;
      const aside = `${this.unsentFile.replace(/\.json$/, '')}-${Date.now()}.tfstate`;
      await writeFileAtomically(this.unsentFile, state, { mode: 0o600 });
      await rename(this.unsentFile, aside);
      throw new QuorateError(
        'QRT-STATE-UNSENT',
        `an earlier run could not save its Terraform state, and somebody has changed the one in ${this.location} since`,
        `Nothing was changed. The unsaved state is now ${aside}: look there for resources that the shared state is missing. The next run uses the shared state.`,
      );
    }
    await rm(this.unsentFile);
    this.note(`sent the Terraform state that an earlier run could not save to ${this.location}`);
  }
}

function checksumOf(state: Uint8Array | undefined): string {
  return state ? hexSha256(state) : NONE;
}

function stopped(cause: unknown): QuorateError {
  return new QuorateError(
    'QRT-LOCK-LOST',
    `Terraform was stopped, because ${reasonOf(cause)}`,
    'When the state can be reached and nobody else works on it, run the command again from this directory.',
    { cause },
  );
}

function moved(location: string): QuorateError {
  return new QuorateError(
    'QRT-STORE-MOVED',
    `the Terraform state was moved away from ${location}`,
    'Pull the `cdktf.json` that has its new location. If the move was interrupted, run the same `quorate store move` again.',
  );
}
