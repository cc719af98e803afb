import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { StatusReport } from '../../../src/schema/index.js';
import { goProxies, HAS_GO } from '../../support/agent/go.js';
import { foundInAudit } from '../../support/labs/audit.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, MOUNT } from '../../support/labs/lab-access.js';
import { changeImage } from '../../support/labs/other-image.js';
import { hasRelease, releasedCheckout } from '../../support/labs/released.js';
import { expectDestroyedLast, expectKept, rollOut } from '../../support/labs/rollout.js';

/** Ends with the exit code in the file `verdict`. A hook is not run for a new cluster. */
const HOOK = 'exit $(cat verdict)';

/** The commits that count as released: clusters that they created have to work with every later commit. */
const RELEASED = [
  { commit: '17dfdeb', engine: 'vault', version: '1.21.1' },
  { commit: '4422575b', engine: 'vault', version: '1.21.4' },
  { commit: '4422575b', engine: 'openbao', version: '2.7.2' },
  { commit: 'fa1ae3da', engine: 'openbao', version: '2.7.2' },
  { commit: 'b7673ae8', engine: 'openbao', version: '2.7.2' },
] as const;
/** The releases whose policies and whose agent are still today's. Each is empty once that has changed. */
const UP_TO_DATE: Record<'policies' | 'agent', string> = { policies: 'b7673ae8', agent: '' };
const isWanted = await hasRelease(RELEASED[0].commit);

function stack(environment: string, { commit, engine, version }: (typeof RELEASED)[number]): string {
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
    // Quorate's own policies differ from those of this release only if the stack has an auth method.
    ...(commit === 'fa1ae3da' ? ["  authMethods: { approle: { type: 'approle' } },"] : []),
    '  deletionProtection: false,',
    '});',
    'app.synth();',
    '',
  ].join('\n');
}

const notesOf = async (lab: Lab) => JSON.parse((await lab.quorate(['status', lab.environment, '--json'])).stdout).notes;

describe.runIf(isWanted).each(RELEASED)('a running cluster of $engine that the release $commit created', (release) => {
  let lab: Lab;
  let access: LabAccess;
  let bootstrapped: StatusReport;
  let snapshot: string;
  const isOutdated = release.commit !== UP_TO_DATE.policies;

  const verdict = (code: number) => writeFileSync(path.join(lab.dir, 'verdict'), `${code}`);
  const secrets = async () => (await access.admin(await access.balancer())).kv2(MOUNT);
  const take = async (): Promise<string> => {
    const { exitCode, stdout, text } = await lab.quorate(['snapshot', 'take', lab.environment, '--json']);
    expect(exitCode, text).toBe(0);
    return JSON.parse(stdout).id;
  };

  beforeAll(async () => {
    lab = Lab.create({
      label: 'released',
      variables: { GOPROXY: HAS_GO ? await goProxies() : 'off' },
      main: (name) => stack(name, release),
      checkout: await releasedCheckout(release.commit),
    });
    await lab.cdktfDeploy();
    bootstrapped = await lab.status();
    access = new LabAccess(lab);
    await access.prepareMount(await access.balancer());
    await (await secrets()).put('kept', { value: 'from the release' });
    snapshot = await take();
    lab.takeSources();
    // The first release builds its Vault from the Go module.
  }, 1_800_000);
  afterAll(async () => {
    await access?.close();
    await lab?.remove();
  });

  test('is healthy according to this version, with the same nodes', async () => {
    const status = await lab.status();
    expect(status).toMatchObject({ healthy: true, voters: 3, cluster_id: bootstrapped.cluster_id, problems: [] });
    expect(status.nodes.map(({ id }) => id)).toEqual(bootstrapped.nodes.map(({ id }) => id));
    const { exitCode, text } = await lab.quorate(['status', lab.environment]);
    expect(exitCode, text).toBe(0);
    expect(text.includes('An earlier version of Quorate deployed this cluster.'), text).toBe(isOutdated);
  });

  test('can be operated by this version through its old agents', async () => {
    await take();
    for (const command of [['peers'], ['step-down'], ['snapshot', 'list'], ['keys', 'rotate']]) {
      const { exitCode, text } = await lab.quorate([...command, lab.environment]);
      expect(exitCode, `${command.join(' ')}: ${text}`).toBe(0);
    }
    // A plan waits for standbys that the new leader's autopilot has not heard from yet.
    const { autopilot } = await access.admin(await access.balancer());
    await expect
      .poll(() => autopilot.state(), { timeout: 15_000 })
      .toMatchObject({ healthy: true, failure_tolerance: 1 });
    // The next deploy gives the roles the policies of this version.
    const { exitCode, text } = await lab.quorate(['plan', lab.environment]);
    expect(exitCode, text).toBe(isOutdated ? 2 : 0);
    if (isOutdated) expect(text).toMatch(/1 step to take[\s\S]*apply the engine settings/);
  });

  if (release.commit === UP_TO_DATE.agent) {
    test('has nothing to do until its image changes', async () => {
      expect((await lab.cdktfDeploy()).text).toContain('No changes.');
      changeImage(lab);
    });
  }

  test('keeps its machines if the hook refuses the new ones', async () => {
    verdict(3);
    const { exitCode, text } = await lab.cdktf(['deploy', lab.environment, '--auto-approve']);
    expect(exitCode).not.toBe(0);
    expect(text).toContain('QRT-ROLLED-BACK');
    const { voters, nodes } = await lab.status();
    expect(voters).toBe(3);
    const voting = nodes.filter(({ voter }) => voter).map(({ id }) => id);
    expect(voting.toSorted()).toEqual(bootstrapped.nodes.map(({ id }) => id).toSorted());
  });

  test('gets machines of this version by a deploy, without losing an acknowledged write', async () => {
    verdict(0);
    const rollout = await rollOut(lab, access);
    expectDestroyedLast(rollout);
    // Standbys of OpenBao that a release made answer reads themselves, until they are replaced.
    const old = release.engine === 'openbao' ? [] : rollout.old;
    expectKept({ ...rollout, old });
    expect(rollout.after).toMatchObject({
      problems: [],
      healthy: true,
      voters: 3,
      cluster_id: bootstrapped.cluster_id,
    });
    expect(await notesOf(lab)).toEqual([]);
  });

  test('still has the audit log of its former machines', async () => {
    const path = `${MOUNT}/data/kept`;
    const written = bootstrapped.nodes.map(({ id }) => `${id} create ${path}`);
    const found = (await foundInAudit(lab, '--path', path)).filter((entry) => written.includes(entry));
    // A standby that answers reads itself also logs a write before it forwards the request to the leader.
    const byStandby = found.filter((entry) => !entry.startsWith(`${bootstrapped.leader} `));
    expect(found).toHaveLength(1 + byStandby.length);
    expect(byStandby.length).toBeLessThanOrEqual(release.commit === '4422575b' && release.engine === 'openbao' ? 1 : 0);
  });

  test('has nothing to do in the next deploy', async () => {
    rmSync(path.join(lab.dir, 'verdict'));
    expect((await lab.cdktfDeploy()).text).toContain('No changes.');
  });

  test('can restore a snapshot of the released version', async () => {
    await (await secrets()).put('kept', { value: 'overwritten' });
    const { exitCode, text } = await lab.quorate(['restore', lab.environment, '--snapshot', snapshot]);
    expect(exitCode, text).toBe(0);
    expect((await (await secrets()).get('kept'))?.data).toEqual({ value: 'from the release' });
  });
});
