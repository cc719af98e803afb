import { join } from 'node:path';
import { EngineError, EngineUnreachable, releaseName } from '../../engine/index.js';
import {
  Baseline,
  compare,
  fields,
  fixForStart,
  type Inventory,
  limitChecks,
  NotServing,
  type Program,
  Replay,
  reasonForReport,
  some,
  withCli,
} from '../../sandbox/index.js';
import { type EngineRelease, hasCode, seconds } from '../../schema/index.js';
import { readAuditLogs } from './audit-log.js';
import { affectsClients, type Verification, verifyConfiguration } from './configuration-check.js';
import type { ForeignCopy, OpenRequest } from './foreign-copy.js';
import { refusal } from './input-files.js';
import { LoggedErrors } from './logged-errors.js';
import { loginCheck, type NamedLogin } from './logins.js';
import { type Break, type Finding, findingsOf, type RehearsalReport, type Run, type Untried } from './report.js';

/** What the user provides for a run. */
export interface RunRequest extends OpenRequest {
  readonly logins: readonly NamedLogin[];
  /** Files whose requests are replayed. */
  readonly auditLogs: readonly string[];
}

/** What is known of the copy under the current release. */
interface Control {
  readonly program: Program;
  readonly baseline: Baseline;
  readonly replay: Replay | undefined;
  /** External plugins in the catalog, as `TYPE NAME`. */
  readonly plugins: readonly string[];
}

/** One copy on its way through the releases, and what it meets. */
export class UpgradeRun {
  readonly runs: Run[] = [];
  readonly breaks: Break[] = [];
  readonly differences: Break[] = [];
  readonly untried: Untried[] = [];
  cluster: RehearsalReport['cluster'] = { name: '', id: '' };
  readonly #log: LoggedErrors;
  #memory = 0;
  /** What the current release does with the servers' configuration. */
  #configured: Verification | undefined;

  constructor(
    private readonly request: RunRequest,
    private readonly copy: ForeignCopy,
  ) {
    this.#log = new LoggedErrors(join(copy.sandbox.isolation.paths.dir, 'engine.log'));
  }

  async along([present, ...later]: readonly Program[]): Promise<Control> {
    if (present === undefined) throw new Error('a route begins with the current release');
    const watch = setInterval(() => {
      this.#memory = Math.max(this.#memory, this.copy.sandbox.isolation.memory());
    }, 500);
    try {
      const control = await this.#control(present);
      for (const program of later) if (!(await this.#upgrade(program, control, program === later.at(-1)))) break;
      this.untried.push(...(control.replay?.gaps ?? []));
      this.copy.assertTokenLasted();
      return control;
    } finally {
      clearInterval(watch);
    }
  }

  async #control(program: Program): Promise<Control> {
    const { request, copy, untried } = this;
    const name = releaseName(program.release);
    if (copy.snapshot.release === null) {
      const reason =
        'it stands in for the current release: Vault before 1.9 does not record its version. Give yours with --program FILE';
      untried.push({ kind: 'version', subject: name, reason });
    }
    const took = await copy.open(program);
    this.#memory = 0;
    this.cluster = await copy.cluster();
    request.progress(`${name} is active after ${seconds(took)}; recording how it behaves`);
    const more = async (inventory: Inventory) => [
      ...request.logins.map((login) => loginCheck(login, inventory, (tls) => copy.sandbox.client(tls))),
      ...limitChecks(inventory),
    ];
    const ownLogins = new Map(request.logins.map(({ path, body }) => [path.toLowerCase(), body]));
    const baseline = await Baseline.record(copy.engine, more, request.signal, { ...copy.scope, ownLogins });
    untried.push(...copy.untried, ...baseline.untried(name));
    const replay = await this.#replayOf(baseline);
    const catalog = [(await copy.engine.read('sys/plugins/catalog').catch(() => null))?.['detailed'] ?? []]
      .flat()
      .map(fields);
    const plugins = catalog
      .filter(({ builtin }) => !builtin)
      .map(({ type, name, version }) => `${version ? `-version=${version} ` : ''}${type} ${name}`);
    await this.#log.fresh([]);
    this.#record(program, took, baseline.passing.length, 0);
    return { program, baseline, replay, plugins };
  }

  /** @throws QuorateError `QRT-REHEARSE` when the logs have no request */
  async #replayOf(baseline: Baseline): Promise<Replay | undefined> {
    const { auditLogs, progress, signal } = this.request;
    if (auditLogs.length === 0) return undefined;
    progress('reading the audit log');
    const replay = await Replay.record((onLine) => readAuditLogs(auditLogs, onLine, signal), baseline, signal);
    if (replay.summary.requests > 0) return replay;
    throw refusal(
      `${auditLogs.join(', ')} has no successful request`,
      'Give --audit-log the log of an audit device with the format json.',
    );
  }

  /** @returns whether the release serves */
  async #upgrade(program: Program, control: Control, isLast: boolean): Promise<boolean> {
    const { copy, request } = this;
    const { release } = program;
    const name = releaseName(release);
    const checks = control.baseline.passing.length;
    request.progress(`upgrading the copy to ${name}`);
    await copy.sandbox.isolation.stop();
    await this.#configure(program, control.program);
    await this.#log.skip();
    this.#memory = 0;
    let took: number;
    try {
      took = await copy.restart(program);
      await copy.engine.token.lookupSelf();
    } catch (error) {
      request.signal.throwIfAborted();
      if (!isOfEngine(error)) throw error;
      const reason = error instanceof NotServing ? error.reason : reasonForReport(error);
      const cure = fixForStart(release, copy.snapshot.seal.type, reason, control.plugins);
      this.#note(this.breaks, release, [{ kind: 'start', subject: name, reason, cure }]);
      this.#record(program, null, 0, checks);
      return false;
    }
    request.progress(`${name} is active after ${seconds(took)}; ${checks} checks`);
    const failed = await this.#compare(release, control, isLast);
    this.#record(program, took, checks - failed, failed);
    return true;
  }

  /** Gives the servers' configuration to a release. Only if it objects is the current release asked as well. */
  async #configure(program: Program, current: Program): Promise<void> {
    const { settings, signal } = this.request;
    if (settings.sources.length === 0) return;
    const verify = (one: Program, more?: string) =>
      verifyConfiguration(this.copy.sandbox.isolation, one, settings, signal, more);
    const subject = some(settings.sources.map(({ name }) => name));
    const { error, ignored } = await verify(program);
    if (error === null && ignored.length === 0) return;
    // Locking memory needs a privilege that the sandbox may not have.
    const more = settings.traits?.lacksMlock ? 'disable_mlock = true' : '';
    // A start takes a second, and matters only for an error or a break.
    if (error !== null || program.release.name === current.release.name || ignored.some(affectsClients))
      this.#configured ??= await verify(current, more);
    const { error: before = null, ignored: ignoredBefore = [] } = this.#configured ?? {};
    const cure = `Replace it in ${subject} with what the release's documentation has for it, or remove it. Then run \`quorate rehearse --config\` again.`;
    const unknown = ignored
      .filter((name) => !ignoredBefore.includes(name))
      .map((name) => ({ kind: 'configuration', subject: name, reason: 'the setting is ignored', cure }) as const);
    for (const one of unknown) {
      this.#note(affectsClients(one.subject) ? this.breaks : this.differences, program.release, [one]);
    }
    if (error === null) return;
    const isUnparsed = (text: string) => /error loading configuration/i.test(text);
    if (before === null || (isUnparsed(error) && !isUnparsed(before))) {
      const change = `Change what the error mentions in ${subject} on every server, and run \`quorate rehearse --config\` with it again.`;
      this.#note(this.breaks, program.release, [
        { kind: 'configuration', subject, reason: `the server does not start: ${error}`, cure: change },
      ]);
    } else if (!this.untried.some(({ kind }) => kind === 'configuration')) {
      const reason = `it was only parsed, because ${releaseName(current.release)} does not start with it in the sandbox either: ${before}`;
      this.untried.push({ kind: 'configuration', subject, reason });
    }
  }

  /** @returns how many checks fail */
  async #compare(release: EngineRelease, control: Control, isLast: boolean): Promise<number> {
    const { inventory } = control.baseline;
    const { failures, evidence, gaps } = await compare(this.copy.engine, release, control, isLast);
    const errors = await this.#log.fresh(
      [...inventory.namespaces.values()].flatMap(({ identities }) => identities.stores),
    );
    const syslogs = (this.#log.missedSyslog && inventory.features.get('audit/syslog')) || [];
    const missed = evidence.filter(({ kind, subject }) => kind === 'audit' && syslogs.includes(subject));
    const reason = `${releaseName(release)} could not connect to the sandbox's syslog`;
    this.untried.push(...gaps, ...missed.map(({ kind, subject }) => ({ kind, subject, reason })));
    const { breaks, differences } = findingsOf(evidence.filter((one) => !missed.includes(one)));
    this.#note(this.breaks, release, breaks);
    this.#note(this.differences, release, differences);
    const cure = "Look the message up in the release's changelog. The current release does not log it.";
    this.#note(
      this.differences,
      release,
      errors.map((subject) => ({ kind: 'log', subject, reason: 'it is new', cure })),
    );
    return failures.filter(({ isAdvisory }) => !isAdvisory).length;
  }

  /** Adds what no earlier release has shown. */
  #note(list: Break[], release: EngineRelease, findings: readonly Finding[]): void {
    const name = releaseName(release);
    const from = this.copy.snapshot.release ?? release;
    for (const found of findings) {
      if (list.some((one) => one.release !== name && one.kind === found.kind && one.subject === found.subject))
        continue;
      list.push({ release: name, ...found, cure: withCli(found.cure, from) });
    }
  }

  #record({ release }: Program, restart_ms: number | null, passed: number, failed: number): void {
    const memory_bytes = Math.max(this.#memory, this.copy.sandbox.isolation.memory());
    this.runs.push({ release: releaseName(release), restart_ms, memory_bytes, passed, failed });
  }
}

/** Whether the engine has failed, and not the sandbox or this host. */
function isOfEngine(error: unknown): boolean {
  if (hasCode(error, 'QRT-WRONG-SHARE')) return true;
  return [NotServing, EngineError, EngineUnreachable].some((kind) => error instanceof kind);
}
