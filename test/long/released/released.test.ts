import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { StatusReport } from '../../../src/schema/index.js';
import { goProxies, HAS_GO } from '../../support/agent/go.js';
import { foundInAudit } from '../../support/labs/audit.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, MOUNT } from '../../support/labs/lab-access.js';
import { expectOldAgentsRefused, PREVIOUS_RELEASE } from '../../support/labs/old-agents.js';
import { hasRelease, releasedCheckout } from '../../support/labs/released.js';
import { expectDestroyedLast, expectKept, rollOut } from '../../support/labs/rollout.js';

/** Ends with the exit code in the file `verdict`. A hook is not run for a new cluster. */
const HOOK = 'exit $(cat verdict)';

/** The releases before the previous one: their clusters reach this version through that. */
const RELEASED = [
  { commit: '17dfdeb', engine: 'vault', version: '1.21.1' },
  { commit: '4422575b', engine: 'vault', version: '1.21.4' },
  { commit: '9994b5cf', engine: 'openbao', version: '2.7.2' },
  { commit: 'fa1ae3da', engine: 'openbao', version: '2.7.2' },
  { commit: 'b7673ae8', engine: 'openbao', version: '2.7.2' },
] as const;
const isWanted = await hasRelease(RELEASED[0].commit);

type Release = Readonly<Record<'commit' | 'engine' | 'version', string>>;

function stack(environment: string, { commit, engine, version }: Release): string {
  return [
    "import { App, LocalBackend, TerraformStack } from 'cdktf';",
    "import { Engine, HaCluster, Platform } from '../src/constructs/index.js';",
    'const app = new App();',
    `const stack = new TerraformStack(app, '${environment}');`,
    `new LocalBackend(stack, { path: '../../../.quorate/${environment}/terraform.tfstate' });`,
    "new HaCluster(stack, 'vault', {",
    `  engine: Engine.${engine}('${version}'),`,
    '  platform: Platform.local(),',
    `  hook: { command: ['sh', '-c', ${JSON.stringify(HOOK)}], timeoutSeconds: 60 },`,
    // Quorate's own policies have other rules if the stack has an auth method.
    ...(commit === 'fa1ae3da' ? ["  authMethods: { approle: { type: 'approle' } },"] : []),
    '  deletionProtection: false,',
    '});',
    'app.synth();',
    '',
  ].join('\n');
}

async function labOf(release: Release): Promise<Lab> {
  return Lab.create({
    label: 'released',
    variables: { GOPROXY: HAS_GO ? await goProxies() : 'off' },
    main: (name) => stack(name, release),
    checkout: await releasedCheckout(release.commit),
  });
}

const machinesOf = (lab: Lab) => readdirSync(path.join(lab.store, 'machines')).toSorted();

/** What any change would show in. */
function recordsOf(lab: Lab) {
  const files = ['terraform.tfstate', 'cluster/spec', 'cluster/facts'];
  return {
    machines: machinesOf(lab),
    operations: readdirSync(path.join(lab.store, 'journal')),
    files: files.map((file) => readFileSync(path.join(lab.store, file), 'utf8')),
  };
}

describe.runIf(isWanted).each(RELEASED)('a running cluster of $engine that the release $commit created', (release) => {
  let lab: Lab;
  let access: LabAccess;
  let bootstrapped: StatusReport;
  let balancer: string;
  /** The nodes of the previous release. */
  let previous: readonly string[];
  let snapshot: string;
  /** What does not depend on the first release is tested once. Its agents differ least from the previous release's. */
  const isNewest = release === RELEASED.at(-1);

  const verdict = (code: number) => writeFileSync(path.join(lab.dir, 'verdict'), `${code}`);
  const secrets = async () => (await access.admin(balancer)).kv2(MOUNT);
  const succeeds = async (command: string, ...more: string[]): Promise<string> => {
    const { exitCode, stdout, text } = await lab.quorate([...command.split(' '), lab.environment, ...more]);
    expect(exitCode, `${command}: ${text}`).toBe(0);
    return stdout;
  };
  const expectRestores = async () => {
    await (await secrets()).put('kept', { value: 'overwritten' });
    await succeeds('restore', '--snapshot', snapshot);
    expect((await (await secrets()).get('kept'))?.data).toEqual({ value: 'from the release' });
  };
  const expectRolledBack = async () => {
    verdict(3);
    const { exitCode, text } = await lab.tryDeploy();
    expect(exitCode, text).not.toBe(0);
    expect(text).toContain('QRT-ROLLED-BACK');
  };

  beforeAll(async () => {
    lab = await labOf(release);
    await lab.cdktfDeploy();
    bootstrapped = await lab.status();
    access = new LabAccess(lab);
    balancer = await access.balancer();
    await access.prepareMount(balancer);
    await (await secrets()).put('kept', { value: 'from the release' });
    snapshot = JSON.parse(await succeeds('snapshot take', '--json')).id;
    lab.takeSources();
    // The first release builds its Vault from the Go module.
  }, 1_800_000);
  afterAll(async () => {
    await access?.close();
    await lab?.remove();
  });

  test('is refused by this version, which changes nothing', async () => {
    const before = recordsOf(lab);
    await expectOldAgentsRefused(lab);
    expect(recordsOf(lab)).toEqual(before);
  });

  test('can be restored by this version all the same', expectRestores);

  if (isNewest) {
    test('is still refused after a deploy of the previous release was rolled back', async () => {
      lab.takeSources(await releasedCheckout(PREVIOUS_RELEASE));
      await expectRolledBack();
      lab.takeSources();
      const before = recordsOf(lab);
      await expectOldAgentsRefused(lab);
      expect(recordsOf(lab)).toEqual(before);
    });
  }

  test('is healthy according to this version after a deploy of the previous release', async () => {
    const before = recordsOf(lab);
    lab.takeSources(await releasedCheckout(PREVIOUS_RELEASE));
    verdict(0);
    await lab.deploy();
    lab.takeSources();
    const status = await lab.status();
    expect(status).toMatchObject({ healthy: true, voters: 3, cluster_id: bootstrapped.cluster_id, problems: [] });
    previous = status.nodes.map(({ id }) => id).toSorted();
    expect(bootstrapped.nodes.filter(({ id }) => previous.includes(id))).toEqual([]);
    expect(recordsOf(lab)).not.toEqual(before);
    await (await secrets()).put('audited', { value: 'on the previous release' });
  });

  if (isNewest) {
    test('can be operated by this version through the agents of the previous release', async () => {
      for (const command of ['snapshot take', 'snapshot list', 'node peers', 'node step-down', 'keys rotate']) {
        await succeeds(command);
      }
      // A plan waits for standbys that the new leader's autopilot has not heard from yet.
      const { autopilot } = await access.admin(balancer);
      await expect
        .poll(() => autopilot.state(), { timeout: 15_000 })
        .toMatchObject({ healthy: true, failure_tolerance: 1 });
      await succeeds('plan');
    });

    test('keeps the machines of the previous release if the hook refuses the new ones', async () => {
      await expectRolledBack();
      const voters = (await lab.status()).nodes.filter(({ voter }) => voter);
      expect(voters.map(({ id }) => id).toSorted()).toEqual(previous);
    });
  }

  test('gets machines of this version by a deploy, without losing an acknowledged write', async () => {
    verdict(0);
    const rollout = await rollOut(lab, access);
    expectDestroyedLast(rollout);
    expectKept(rollout);
    expect(rollout.after).toMatchObject({
      problems: [],
      healthy: true,
      voters: 3,
      cluster_id: bootstrapped.cluster_id,
    });
    expect((await (await secrets()).get('kept'))?.data).toEqual({ value: 'from the release' });
  });

  test('still has the audit log of its former machines', async () => {
    const path = `${MOUNT}/data/audited`;
    const written = previous.map((id) => `${id} create ${path}`);
    expect((await foundInAudit(lab, '--path', path)).filter((entry) => written.includes(entry))).toHaveLength(1);
  });

  test('has nothing to do in the next deploy', async () => {
    expect((await lab.deploy()).text).toContain('nothing to do');
  });

  test('can restore a snapshot of the first release', expectRestores);
});

describe.runIf(isWanted)('a running cluster with old agents and no deletion protection', { timeout: 600_000 }, () => {
  let lab: Lab;

  beforeAll(async () => {
    lab = await labOf({ commit: '4422575b', engine: 'openbao', version: '2.7.2' });
    await lab.cdktfDeploy();
    lab.takeSources();
  }, 1_800_000);
  afterAll(() => lab?.remove());

  test('is not changed by `cdktf deploy`, whose plan could be that of a destroy', async () => {
    const { machines, operations } = recordsOf(lab);
    const { exitCode, text } = await lab.cdktf(['deploy', lab.environment, '--auto-approve']);
    expect(exitCode, text).not.toBe(0);
    expect(text).toMatch(/Error: QRT-OLD-AGENTS/);
    expect(recordsOf(lab)).toMatchObject({ machines, operations });
  });

  test('can be destroyed by this version', async () => {
    expect(await lab.quorate(['destroy', lab.environment, '--auto-approve'])).toMatchObject({ exitCode: 0 });
    expect(await new LabAccess(lab).environment.driver.list(lab.environment)).toEqual([]);
  });
});
