import type { Phase } from '../../cluster/index.js';
import { type ApplyView, describeChange, isCluster, LinesView, WAITING } from '../../terraform/apply.js';
import { LiveList } from '../render/live-list.js';

const CREATE = 'create and update resources';
const DESTROY = 'destroy resources';
const CHECK = 'check the cluster';
const SETTINGS = 'apply the engine settings';
const RECONFIGURE = 'reconfigure nodes';
const JOIN = 'join and verify nodes';
const RETIRE = 'retire old nodes';

/** The line of each phase of a convergence; null continues the current line. */
const TITLES: Readonly<Record<string, string | null>> = {
  preflight: null,
  initialize: 'initialize the cluster',
  secure: SETTINGS,
  snapshot: 'take and verify a snapshot',
  join: JOIN,
  unseal: null,
  sync: null,
  trust: JOIN,
  admit: JOIN,
  hook: 'run the hook',
  promote: null,
  retire: RETIRE,
  'move-leadership': null,
  confirm: null,
  'roll-back': 'roll back',
  restart: RECONFIGURE,
  'migrate-seal': 'migrate the seal',
  settle: null,
  sweep: null,
} satisfies Record<Phase, string | null>;

/** The line that a step of this phase begins, if any. A rollout repeats some whenever the members change. */
function newTitle(phase: string, shown: ReadonlySet<string>): string | undefined {
  const title = TITLES[phase];
  return title && !([SETTINGS, RECONFIGURE].includes(title) && shown.has(title)) ? title : undefined;
}

/** For logs and pipes: a line for each resource, each phase and each other message, but none for a single step. */
export class PhaseLinesView extends LinesView {
  private readonly shown = new Set<string>();
  private title: string | undefined;

  hides(phase = ''): boolean {
    return Object.hasOwn(TITLES, phase) && [undefined, this.title].includes(newTitle(phase, this.shown));
  }

  override progress(line: string, phase = ''): void {
    if (this.hides(phase)) return;
    const title = newTitle(phase, this.shown);
    super.progress(title === undefined ? line : `${title} …`);
    if (title === undefined) return;
    this.title = title;
    this.shown.add(title);
  }
}

interface Line {
  readonly title: string;
  readonly since: number;
  readonly failures: string[];
  /** What the deploy waits for, if it stopped here on purpose. */
  awaited?: string;
}

type List = Pick<LiveList, 'start' | 'detail' | 'finish' | 'fail' | 'afterwards' | 'close'>;

/** One line per phase of a deploy on a terminal. The latest steps are shown below the phase until it ends; warnings stay. */
export class PhaseView implements ApplyView {
  /** An address can repeat: Terraform destroys all deposed objects of a resource at the same time. */
  private readonly running: { readonly address: string; readonly action: string }[] = [];
  private readonly shown = new Set<string>();
  private line: Line | undefined;

  constructor(
    private readonly print: (line: string) => void,
    private readonly list: List = new LiveList(),
  ) {}

  started(address: string, action: string): void {
    const converges = isCluster(address) && action !== 'delete';
    // Independent resources overlap. They count for the phase that is running.
    if (converges && !this.isConverging()) this.enter(CHECK);
    else if (!converges && this.running.length === 0) this.enter(action === 'delete' ? DESTROY : CREATE);
    this.running.push({ address, action });
    this.progress(describeChange(address, action));
  }

  finished(address: string, action: string): void {
    const index = this.running.findIndex((one) => one.address === address && one.action === action);
    if (index >= 0) this.running.splice(index, 1);
  }

  failed(address: string, action: string): void {
    this.finished(address, action);
    this.line?.failures.push(describeChange(address, action));
  }

  waits(address: string, action: string, awaited: string): void {
    this.finished(address, action);
    if (this.line) this.line.awaited = awaited;
  }

  progress(line: string, phase = ''): void {
    const title = newTitle(phase, this.shown);
    if (title) this.enter(title);
    if (phase === 'notice' || line.startsWith('QRT-')) this.list.afterwards(() => this.print(`  ${line}`));
    else if (this.line) this.list.detail(this.line.title, line);
    else if (phase === WAITING) this.print(`  ${line}`);
  }

  async close(): Promise<void> {
    if (this.running.length === 0) this.endLine();
    await this.list.close('did not end');
  }

  /** The provider's messages can overtake Terraform's. */
  private isConverging(): boolean {
    return this.line !== undefined && ![CREATE, DESTROY].includes(this.line.title);
  }

  private enter(title: string): void {
    if (this.line?.title === title) return;
    this.endLine();
    this.line = { title, since: performance.now(), failures: [] };
    this.shown.add(title);
    this.list.start(title, title);
  }

  private endLine(): void {
    if (this.line === undefined) return;
    const { title, since, failures, awaited } = this.line;
    const seconds = Math.round((performance.now() - since) / 1000);
    if (failures.length > 0) this.list.fail(title, `${title}: could not ${failures.join(', ')}`);
    else if (awaited) this.list.finish(title, `: stopped, and waits for ${awaited}`);
    else this.list.finish(title, seconds < 1 ? '' : ` (${seconds} s)`);
  }
}
