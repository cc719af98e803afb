// The changes of a restore from kits. Each can be repeated.
import { createReadStream } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { findPeerSeal, writePeerSeal } from '../../cluster/index.js';
import { type EnvironmentPaths, environmentPaths } from '../../environment/index.js';
import { type CommandIO, ignoreDotQuorate, interruptible } from '../../lib/index.js';
import { adoptJob } from '../../operations/adopt/from-snapshot.js';
import { runOperation } from '../../operations/job/run.js';
import type { StoreExtract } from '../../operations/kits/extract.js';
import { type Progress, restoreDirectory, STEPS, writeProgress } from '../../operations/kits/progress.js';
import type { ChosenShares } from '../../operations/kits/verify.js';
import { takeSnapshotJob } from '../../operations/snapshots/take.js';
import { QuorateError, type SnapshotManifest } from '../../schema/index.js';
import { SnapshotDir } from '../../snapshots/index.js';
import { deployed } from '../day-two.js';
import { deployAsStep, type StepOptions } from '../deploy/phases.js';
import { createStore, shareBesideState } from './new-store.js';
import type { Target } from './target.js';

/** A restore that may begin or continue. Secret. */
export interface Approved extends ChosenShares {
  readonly extract: StoreExtract;
  readonly progress: Progress;
  /** Can stop it before the new nodes, at these addresses, get the data. @default nothing is checked again */
  readonly beforeData?: (created: readonly string[]) => Promise<void>;
}

export class Rebuild {
  readonly paths: EnvironmentPaths;
  readonly #dir: string;
  readonly #snapshots: SnapshotDir;

  constructor(
    private readonly io: CommandIO,
    private readonly target: Target,
  ) {
    this.paths = environmentPaths(target.project, target.name);
    this.#dir = restoreDirectory(this.paths);
    this.#snapshots = new SnapshotDir(join(this.#dir, 'snapshots'));
  }

  /** The restore's own copy of its snapshot. */
  archiveOf({ id }: SnapshotManifest): string {
    return this.#snapshots.archiveOf(id);
  }

  async begin(manifest: SnapshotManifest, archive: string, preserved: string): Promise<Progress> {
    await rm(this.#dir, { recursive: true, force: true });
    await this.#snapshots.adopt(manifest, createReadStream(archive));
    ignoreDotQuorate(this.#dir);
    return { schema: 1, next: 'store', manifest, preserved };
  }

  /** @throws QuorateError `QRT-NOT-REACHED` after a deploy has reported its failure */
  async finish(approved: Approved): Promise<void> {
    const from = approved.progress;
    const steps = {
      store: () => createStore(this.io, this.target, approved.extract, approved.entry),
      machines: async () => {
        await shareBesideState(this.io, this.target);
        await this.#deploy({ restoring: this.target.name });
      },
      data: () => this.#restoreData(approved),
      'set-up': () => this.#deploy({ isLast: true }),
    };
    for (const next of STEPS.slice(STEPS.indexOf(from.next))) {
      await writeProgress(this.paths, { ...from, next });
      this.io.note(`\nstep ${STEPS.indexOf(next) + 1} of ${STEPS.length}: ${next}`);
      await steps[next]();
    }
    await rm(this.#dir, { recursive: true });
  }

  async #restoreData({ progress: { manifest }, extract, shares, verified, beforeData }: Approved): Promise<void> {
    const { environment, spec } = await deployed(this.io.cwd, this.target.stack);
    await beforeData?.(Object.values(spec.members).map(({ address }) => address));
    // So that the snapshots of the other master keys can still be restored.
    const replaces = extract.fingerprints.filter((one) => one !== verified?.fingerprint);
    const seal = await findPeerSeal(environment.store);
    if (seal && replaces.length > 0) await writePeerSeal(environment.store, { ...seal, replaces });
    await interruptible(async (signal) => {
      const options = { signal, progress: this.io.note };
      await runOperation(
        environment,
        spec,
        'adopt',
        adoptJob(this.archiveOf(manifest), async () => ({ shares }), shares),
        options,
      );
      await runOperation(
        environment,
        spec,
        'snapshot',
        takeSnapshotJob(`after the restore of ${manifest.id}`),
        options,
      );
    });
  }

  async #deploy(options: StepOptions): Promise<void> {
    if (await deployAsStep(this.io, this.target.stack, options)) return;
    throw new QuorateError(
      'QRT-NOT-REACHED',
      'the restore is not finished',
      'Correct the cause above, and repeat the restore command, not the deploy.',
    );
  }
}
