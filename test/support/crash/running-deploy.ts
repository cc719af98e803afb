import path from 'node:path';
import type { Lab, Outcome, RunOptions } from '../labs/lab.js';
import { deployersBelow, isProvider, processes, signal } from './process-tree.js';
import { until } from './until.js';

const CDKTF = path.resolve(import.meta.dirname, '../../../node_modules/.bin/cdktf');
/** An interrupted provider finishes its journal before it ends. */
const WIND_DOWN_MS = 60_000;

/** A running deploy that a test will interrupt. */
export class RunningDeploy {
  /** Set once the command has ended, successfully or not. */
  outcome: Outcome | undefined;
  private members = new Set<number>();

  private constructor(
    readonly pid: number,
    readonly ended: Promise<Outcome>,
  ) {
    void ended.then((outcome) => {
      this.outcome = outcome;
    });
  }

  /** `cdktf deploy` in a checkout. */
  static start(lab: Lab, options: RunOptions = {}): RunningDeploy {
    const { pid, ended } = lab.start(CDKTF, ['deploy', lab.environment, '--auto-approve'], options);
    return new RunningDeploy(pid, ended);
  }

  /** `quorate deploy` in a project with the installed package, as its operator. */
  static startInstalled(lab: Lab, options: RunOptions): RunningDeploy {
    const command = [...lab.wrapper, 'node_modules/.bin/quorate', 'deploy', lab.environment, '--auto-approve'];
    const { pid, ended } = lab.start('env', command, options);
    return new RunningDeploy(pid, ended);
  }

  /** Waits for the moment; throws if the deploy ends before it. */
  async reaches(moment: string, poll: () => boolean): Promise<void> {
    await until(moment, () => {
      if (poll()) return true;
      if (this.outcome) throw new Error(`the deploy ended before ${moment}:\n${this.outcome.text}`);
      return false;
    });
  }

  /** Suspends the providers, so that only the other processes go on. */
  freeze(): void {
    for (const { pid } of this.note().filter(isProvider)) signal(pid, 'SIGSTOP');
  }

  thaw(): void {
    for (const { pid } of this.note().filter(isProvider)) signal(pid, 'SIGCONT');
  }

  /** Kills cdktf, Terraform and the providers, as when the computer's memory runs out or a CI job is cancelled. */
  async kill(): Promise<void> {
    // Parents first, so that none of them can react to the end of a child.
    for (const { pid } of this.note()) signal(pid, 'SIGKILL');
    await this.gone();
  }

  /** Ctrl-C: a terminal sends SIGINT to every process of the group in its foreground. */
  async interrupt(): Promise<Outcome> {
    this.note();
    signal(-this.pid, 'SIGINT');
    const outcome = await this.ended;
    await this.gone();
    return outcome;
  }

  private async gone(): Promise<void> {
    await this.ended;
    const left = () => processes().filter(({ pid }) => this.members.has(pid));
    await until('the end of the deploying processes', () => left().length === 0, {
      withinMs: WIND_DOWN_MS,
      intervalMs: 20,
      last: () => `left: ${JSON.stringify(left())}`,
    });
  }

  /** Notes the deploy's processes while their parents identify them: orphans become children of init. */
  private note() {
    const members = deployersBelow(this.pid);
    for (const { pid } of members) this.members.add(pid);
    return members;
  }
}
