import { expect } from 'vitest';
import type { Outcome } from '../labs/lab.js';
import type { LabAccess } from '../labs/lab-access.js';
import { losingNothing } from '../platforms/hosts/inventory.js';
import type { Team } from '../platforms/hosts/team.js';
import { Deployment, type Placement } from './deployment.js';
import { MEMBER, type Mistake, mistakesOn, OLD, playSequence } from './sequences.js';

/** These concern the directory `.quorate/prod`, which a shared environment does not need. */
const ONLY_LOCAL: readonly Mistake[] = ['stack renamed', 'stack of a copy', 'stack in a clone'];

/** Mistakes with the stack that `init --hosts` wrote. Its store is in the project or on the jump host. */
export class InitStack extends Deployment {
  readonly access: LabAccess;
  stack: Placement;
  entry: string;

  constructor(private readonly team: Team) {
    super('hosts', team.lab);
    this.access = team.access;
    this.stack = { id: this.name, platform: 'hosts' };
    this.entry = team.servers[0].address;
  }

  /** Call it before an upgrade, after which sequences put these backups back by mistake. */
  async backUpBoth(): Promise<void> {
    for (const part of ['store', 'state'] as const) await this.backUp(part, OLD);
  }

  /**
   * Plays a sequence, and expects that snapshots, renewal roles and shares survive it.
   *
   * @param engine `upgraded`: the stack gets the next release first, which the deploy at the end applies. `reverted`:
   *   one of the mistakes is a revert of the last upgrade
   */
  async play(seed: number, engine: 'unchanged' | 'upgraded' | 'reverted'): Promise<void> {
    const { team } = this;
    const { version, releases } = team;
    const at = releases.indexOf(version);
    // Backups are taken right before an upgrade, and are outdated only after it.
    const isBackupCurrent = at === 0 || engine === 'upgraded';
    const among = mistakesOn(this).filter(
      (name) => !(team.isShared && ONLY_LOCAL.includes(name)) && !(isBackupCurrent && name.endsWith('aged')),
    );
    const revert = () => team.edit(`openbao('${version}')`, `openbao('${releases[at - 1]}')`);
    await this.#noteCluster();
    await losingNothing(team, async () => {
      if (engine === 'upgraded') {
        await team.succeeds(team.lab, 'upgrade', '--to', `${releases[at + 1]}`, '--no-review');
        team.commit('Upgrade prod');
      }
      const voters = await this.serving();
      const isTargeted = await playSequence(this, seed, { among, revert: engine === 'reverted' ? revert : undefined });
      if (engine === 'upgraded' || isTargeted) await team.expectHealthy();
      else expect(await this.serving()).toEqual(voters);
    });
  }

  /** Plays a sequence with an outdated store or state, while the stack has the next release. */
  async playDuringUpgrade(seed: number): Promise<void> {
    const { team } = this;
    const pending = () => this.#editToNextRelease();
    await this.#noteCluster();
    await losingNothing(team, () => playSequence(this, seed, { among: ['store aged', 'state aged'], pending }));
  }

  /** Begins an upgrade, and then goes back to the state and the stack from before it. Returns the voters. */
  async discardUpgrade(): Promise<readonly string[]> {
    await this.#noteCluster();
    await this.backUp('state', 'before the upgrade');
    const revert = this.#editToNextRelease();
    const { exitCode, text } = await this.terraform('apply', `-target=${MEMBER}`).finally(revert);
    expect(exitCode, text).toBe(0);
    await this.putBack('state', 'before the upgrade');
    return await this.serving();
  }

  edit(change: Partial<Placement>): () => void {
    const { team, stack: before } = this;
    const undos = [
      change.id && team.edit(`(app, '${before.id}')`, `(app, '${change.id}')`, 'main.ts'),
      change.stateOf && team.edit(/\.quorate\/\$\{id\}/, `.quorate/${change.stateOf}`),
      change.platform && team.edit(/Platform\.hosts\(.*?^ {6}\}\),/ms, 'Platform.local(),'),
    ];
    this.stack = { ...before, ...change };
    return () => {
      for (const undo of undos.toReversed()) if (undo) undo();
      this.stack = before;
    };
  }

  clone(): () => void {
    this.here = this.team.clone();
    return () => {
      this.here = this.lab;
    };
  }

  async machines(): Promise<readonly string[]> {
    const names = (await this.team.onAll('ls /var/lib/quorate-services')).flatMap((lines) => lines.split('\n'));
    return names.map((name) => name.replace(`${this.name}-`, '')).sort();
  }

  override backUp(part: 'store' | 'state', backup: string): Promise<void> {
    if (!this.team.isShared) return super.backUp(part, backup);
    return this.#mirror(`${this.team.directory}/${part}`, `/var/backups/${backup}/${part}`);
  }

  override putBack(part: 'store' | 'state', backup: string): Promise<void> {
    if (!this.team.isShared) return super.putBack(part, backup);
    return this.#mirror(`/var/backups/${backup}/${part}`, `${this.team.directory}/${part}`);
  }

  /** Only `store exec` serves a shared state. */
  protected override initAndRun(args: readonly string[]): Promise<Outcome> {
    if (!this.team.isShared || this.stack.id !== this.name) return super.initAndRun(args);
    const script = `cd cdktf.out/stacks/${this.name}; terraform init -reconfigure -input=false >/dev/null; terraform "$@"`;
    return this.here.quorate(['store', 'exec', this.name, '--', 'sh', '-ec', script, 'sh', ...args]);
  }

  #editToNextRelease(): () => void {
    const { version, releases } = this.team;
    return this.team.edit(`openbao('${version}')`, `openbao('${releases[releases.indexOf(version) + 1]}')`);
  }

  async #noteCluster(): Promise<void> {
    this.clusterId = (await (await this.team.admin()).health()).body?.cluster_id ?? '';
  }

  /** Makes one directory of the jump host like another, which may not exist. */
  async #mirror(from: string, to: string): Promise<void> {
    const script = `set -e; rm -rf '${to}'; mkdir -p "$(dirname '${to}')"; [ ! -d '${from}' ] || cp -a '${from}' '${to}'`;
    await this.team.run(this.team.jump, script);
  }
}
