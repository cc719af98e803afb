// The offline review of an edit, and the review of the real provider's plan for the same edit.
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TerraformStack } from 'cdktf';
import { execa } from 'execa';
import { catalogEntryOf, writeSpec } from '../../../src/cluster/index.js';
import { Custody, Engine, HaCluster, type HaClusterProps, Platform } from '../../../src/constructs/index.js';
import { keepSealCredentials } from '../../../src/custody/index.js';
import { openEnvironment } from '../../../src/environment/index.js';
import { assetsDir } from '../../../src/image/index.js';
import { MachineRegistry } from '../../../src/platforms/machine-registry.js';
import { ObjectSchema } from '../../../src/provider/framework/object-schema.js';
import { type Review, reviewPlan, toPlan } from '../../../src/review/index.js';
import { SERVES_PROCESS } from '../../../src/schema/index.js';
import { PROVIDER, quorateCluster } from '../../../src/schema/resources/index.js';
import { planErrors } from '../../../src/terraform/diagnostics.js';
import { planOffline } from '../../../src/terraform/offline/plan.js';
import { runTerraform, showPlan } from '../../../src/terraform/run.js';
import type { Json } from '../clouds/front.js';
import { synthesise } from '../stacks/synth.js';

/** The configuration of the stack `prod` with one cluster. */
export function clusterStack(props: Partial<HaClusterProps>, id = 'vault'): Json {
  const { text } = synthesise(tmpdir(), (app) => {
    const stack = new TerraformStack(app, 'prod');
    const usual = { engine: Engine.openbao('2.7.2'), platform: Platform.local(), custody: Custody.lab() };
    new HaCluster(stack, id, { ...usual, ...props });
    return stack;
  });
  return JSON.parse(text);
}

/** Two configurations of a stack, in a temporary project. */
export class OfflinePair implements Disposable {
  readonly root = mkdtempSync(join(tmpdir(), 'offline-'));

  constructor(
    private readonly before: Json,
    private readonly after: Json,
  ) {}

  async offline(assignments: readonly string[] = []): Promise<Review> {
    const [base, head] = [this.#revision('base', this.before), this.#revision('head', this.after)];
    const { plan, errors, configurations, ...limits } = await planOffline(base, head, assignments);
    return reviewPlan(plan, { environment: 'prod', errors, configurations, offline: { ...limits, base: 'main' } });
  }

  /**
   * For stacks without other providers, after {@link offline}. No machine runs: the store and the state of a deploy are
   * written, and the provider has no network.
   */
  async real(): Promise<Review> {
    const terraform = { required_providers: { quorate: { source: PROVIDER.source } } };
    const { dir } = this.#revision('real', {
      ...this.after,
      terraform,
      provider: { quorate: { project_dir: this.root } },
    });
    await this.#writeDeploy(dir);
    const script = join(assetsDir(), 'provider.mjs');
    const serves = { [SERVES_PROCESS]: `${process.pid}` };
    const provider = execa('unshare', ['--net', process.execPath, script], { cwd: dir, env: serves, reject: false });
    try {
      const Addr = { Network: 'unix', String: String(await once(provider.stdout, 'data')).trim() };
      const running = { Protocol: 'grpc', ProtocolVersion: 6, Pid: provider.pid, Test: true, Addr };
      return await reviewIn(
        dir,
        { TF_REATTACH_PROVIDERS: JSON.stringify({ [PROVIDER.source]: running }) },
        '-refresh=false',
      );
    } finally {
      provider.kill();
      await provider;
    }
  }

  async #writeDeploy(dir: string): Promise<void> {
    const state = JSON.parse(readFileSync(join(this.root, 'base/terraform.tfstate'), 'utf8'));
    const all = (type: RegExp): Json[] =>
      state.resources
        .filter((one: Json) => type.test(one.type))
        .flatMap((one: Json) => one.instances.map(({ attributes }: Json) => attributes));
    const environment = openEnvironment(this.root, 'prod');
    for (const id of ['1', '2']) await keepSealCredentials(environment.working, id, 'stored');
    const [cluster] = all(/^quorate_cluster$/);
    // As a refresh of a healthy cluster leaves it.
    const methods = Object.entries<Json>(cluster.auth_methods).map(([path, { type }]) => [
      path,
      { type, counts: null },
    ]);
    const plugins = (cluster.image_plugins ?? []).map(catalogEntryOf);
    Object.assign(cluster, { membership_plan: null, auth_contents: Object.fromEntries(methods), plugins });
    await writeSpec(
      environment.store,
      new ObjectSchema('cluster', quorateCluster.attributes, quorateCluster.shapes).config(cluster),
    );
    for (const { site } of all(/^quorate_operator$/))
      await environment.moveSite(
        Object.fromEntries(Object.entries(site).filter(([, value]) => value !== null)) as Json,
      );
    for (const { id, host, server_id, slot, zone, image, address } of all(/^quorate_(hosted|stock)_machine$/)) {
      const pinned = { host_key: '', pinned_at: '', claimed: true, released: false, phase: 'started' } as const;
      await new MachineRegistry(environment.store).add({
        id,
        instance: host ?? server_id,
        slot,
        zone,
        image,
        address,
        ...pinned,
      });
    }
    writeFileSync(join(dir, 'terraform.tfstate'), JSON.stringify(state));
  }

  #revision(name: string, configuration: Json) {
    const dir = join(this.root, name);
    mkdirSync(dir);
    writeFileSync(join(dir, 'cdk.tf.json'), JSON.stringify(configuration));
    return { root: this.root, dir, variableFiles: [] };
  }

  [Symbol.dispose](): void {
    rmSync(this.root, { recursive: true });
  }
}

/** Reviews Terraform's plan of a directory. */
export async function reviewIn(dir: string, variables: Record<string, string>, ...args: string[]): Promise<Review> {
  const env = { ...process.env, ...variables };
  rmSync(join(dir, 'plan'), { force: true });
  const { output } = await runTerraform(['plan', '-no-color', '-input=false', '-out=plan', ...args], { dir, env });
  const json = await showPlan('plan', dir, env).catch((cause) => Promise.reject(new Error(output, { cause })));
  return reviewPlan(toPlan(JSON.parse(json)), { environment: 'prod', errors: planErrors(output) });
}

/** What an offline review must have in common with the real one. */
export function verdictOf({ decision, findings, changes, plan }: Review) {
  const codes = findings.map(({ code, title }) => (plan.errored ? `${code} ${title.slice(0, 200)}` : code));
  // Terraform stops at the first error, so the rest of a failed plan varies.
  if (plan.errored) return { decision, findings: codes.filter((code) => code.startsWith('QRV-PLAN')) };
  return { decision, findings: codes, changes: changes.map(({ kind, address }) => `${kind} ${address}`) };
}
