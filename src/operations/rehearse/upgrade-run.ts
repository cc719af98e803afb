import { join } from 'node:path';
import { EngineError, EngineUnreachable, releaseName } from '../../engine/index.js';
import {
  Baseline,
  fields,
  type Inventory,
  NotServing,
  type Program,
  reasonForReport,
  some,
} from '../../sandbox/index.js';
import { type EngineRelease, hasCode, seconds } from '../../schema/index.js';
import { type Verification, verifyConfiguration } from './configuration-check.js';
import { apisOf, limitChecks, removals } from './endpoints.js';
import { fixFor, fixForStart, withCli } from './fixes.js';
import type { ForeignCopy, OpenRequest } from './foreign-copy.js';
import { LoggedErrors } from './logged-errors.js';
import { loginCheck, type NamedLogin } from './logins.js';
import { Replay } from './replay.js';
import {
  type Break,
  type Evidence,
  type Finding,
  findingsOf,
  type RehearsalReport,
  type Run,
  type Untried,
} from './report.js';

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
    await copy.askForShares();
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
    if (request.auditLogs.length > 0) request.progress('reading the audit log');
    const replay =
      request.auditLogs.length > 0
        ? await Replay.record(request.auditLogs, baseline.inventory, request.signal)
        : undefined;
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
    // A start takes a second, and what another engine ignores is worth knowing in any case.
    if (error !== null || program.release.name === current.release.name)
      this.#configured ??= await verify(current, more);
    const { error: before = null, ignored: ignoredBefore = [] } = this.#configured ?? {};
    const cure = `Remove it from ${subject}, or find its replacement in the release's documentation.`;
    const unknown = ignored
      .filter((name) => !ignoredBefore.includes(name))
      .map((name) => ({ kind: 'configuration', subject: name, reason: 'the setting is ignored', cure }) as const);
    this.#note(this.differences, program.release, unknown);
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

  /** Asks a release all that the current one was asked. @returns how many checks fail */
  async #compare(release: EngineRelease, { baseline, replay }: Control, isLast: boolean): Promise<number> {
    const { engine } = this.copy;
    const { inventory } = baseline;
    const silent = await baseline.regressions(engine, ({ kind }) => kind === 'audit');
    // Each device formats and hashes every request, which takes longer than most requests. No later release needs them.
    const devices = isLast ? await engine.audit.list().catch(() => ({})) : {};
    for (const path of Object.keys(devices)) await engine.audit.disable(path).catch(() => undefined);
    const apis = await apisOf(engine, inventory);
    for (const namespace of inventory.namespaces.keys()) {
      const reason = `${releaseName(release)} does not return it, so its endpoints were not compared`;
      if (!apis.has(namespace))
        this.untried.push({ kind: 'list', subject: `${namespace}sys/internal/specs/openapi`, reason });
    }
    const evidence: Evidence[] = (await replay?.losses(engine, apis)) ?? [];
    const failures = [...(await baseline.regressions(engine, ({ kind }) => kind !== 'audit')), ...silent];
    const errors = await this.#log.fresh(
      [...inventory.namespaces.values()].flatMap(({ identities }) => identities.stores),
    );
    for (const check of failures) {
      const { kind, subject, reason, explainedBy, isAdvisory = false } = check;
      if (kind === 'audit' && this.#log.missedSyslog && inventory.features.get('audit/syslog')?.includes(subject)) {
        this.untried.push({
          kind,
          subject,
          reason: `${releaseName(release)} could not connect to the sandbox's syslog`,
        });
        continue;
      }
      const cure = check.remedy ?? fixFor(check, reason, release);
      evidence.push({ kind, subject, reason, cure, explainedBy, isAdvisory });
    }
    const { breaks, differences } = findingsOf([...evidence, ...(await removals(engine, inventory, apis, evidence))]);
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
