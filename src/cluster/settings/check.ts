import { EngineError, EngineUnreachable } from '../../engine/index.js';
import type { ClusterAccess } from '../access.js';
import type { LoginFailure } from '../model/index.js';
import { leaderOf, type Observation } from '../observe/observe.js';
import type { ClusterSpec } from '../spec/cluster-spec.js';
import { haveTheImage } from './plugins.js';
import { compareSettings } from './reconcile.js';

/** Answers of an engine that does not know the role, or the CA of its certificate. */
const REFUSALS = [400, 403];

/** Compares the engine's settings with the declared ones: once per operation, and again after a step wrote them. */
export class SettingsCheck {
  #found: readonly string[] | null = null;
  #hasOldMembers = false;
  /** Why the engine last refused the role, if it did. */
  refusal: LoginFailure | undefined;

  constructor(
    private readonly access: Pick<ClusterAccess, 'store' | 'signer' | 'logins'>,
    private readonly spec: ClusterSpec,
    /**
     * The role that reads the settings. An observer may not read everything on every engine; what it may not read does
     * not count as different.
     * @default 'configure', which can also correct them
     */
    private readonly role: 'configure' | 'observer' = 'configure',
    /** Leaves out all but Quorate's own settings. @default false */
    private readonly isRepair = false,
  ) {}

  /** The differences; none while there is no leader to ask, because unknown is not different. */
  async differences(observation: Observation): Promise<readonly string[]> {
    const leader = leaderOf(observation);
    this.#noteMembers(observation);
    if (this.#found !== null) return this.#found;
    if (leader === undefined || !observation.observed.secured) return [];
    this.#found = await this.#poll(leader.machine.address);
    return this.#found ?? [];
  }

  /** Whether the last call has compared the settings. */
  get isCompared(): boolean {
    return this.#found !== null;
  }

  /** Makes the next call compare the settings again. */
  forget(): void {
    this.#found = null;
  }

  /** Notes that a step has just corrected the settings, and found no difference left. */
  noteCorrected(): void {
    this.#found = [];
  }

  /** Compares again when the last old member has left: its renewal role can go, and the image's plugins can be used. */
  #noteMembers({ observed }: Observation): void {
    const members = observed.cluster?.membership?.servers.map(({ id }) => id);
    if (members === undefined) return;
    const hasOldMembers = !haveTheImage(this.spec, members);
    if (this.#hasOldMembers && !hasOldMembers) this.forget();
    this.#hasOldMembers = hasOldMembers;
  }

  async #poll(address: string): Promise<readonly string[] | null> {
    try {
      const engine = await this.access.logins.as(this.role, address);
      const context = { access: this.access, spec: this.spec, isRepair: this.isRepair };
      return await compareSettings(context, engine, this.role === 'observer' ? null : undefined);
    } catch (error) {
      if (error instanceof EngineUnreachable) return null;
      if (!(error instanceof EngineError)) throw error;
      const failure = this.access.logins.failure(this.role, address, error);
      if (failure.kind !== 'failed') this.refusal = failure;
      return this.role === 'configure' && REFUSALS.includes(error.status) ? ['role configure cannot log in'] : null;
    }
  }
}
