import { readFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import * as z from 'zod';
import { type Planning, startPlanning } from '../../support/aws/planning.js';
import { prodLab } from '../../support/aws/prod-lab.js';
import { HAS_PROVIDER } from '../../support/aws/provider.js';
import type { Lab } from '../../support/labs/lab.js';

const reviewed = z.object({ changes: z.array(z.object({ address: z.string() }).loose()) }).loose();

describe.runIf(HAS_PROVIDER)('a plan of the stack prod, with the real provider of AWS in an emulated account', () => {
  let lab: Lab;
  let stack: string;
  let planning: Planning;
  const terraform = (args: readonly string[], variables: Readonly<Record<string, string>> = {}) =>
    lab.run('terraform', [...args, '-no-color'], { cwd: stack, variables: { ...planning.provider, ...variables } });

  beforeAll(async () => {
    ({ lab, stack } = prodLab('plan'));
    const synth = await lab.cdktf(['synth', lab.environment]);
    if (synth.exitCode !== 0) throw new Error(synth.text);
    planning = await startPlanning(lab, stack);
  });
  afterAll(async () => {
    await planning.stop();
    await lab.remove();
  });

  test('needs no credentials for synthesis, initialization and validation', async () => {
    const init = await terraform(['init']);
    expect(init.exitCode, init.text).toBe(0);
    const valid = await terraform(['validate']);
    expect(valid.exitCode, valid.text).toBe(0);
  });

  test('fails on a CI runner if the keys of the cluster would be lost with the runner', async () => {
    const plan = await terraform(['plan', '-input=false'], { ...planning.account, CI: 'true' });
    expect(plan.exitCode, plan.text).toBe(1);
    expect(plan.text).toContain('QRT-STORE-FOLDER');
    expect(plan.text).toContain(`quorate store move ${lab.environment}`);
  });

  test('creates five machines, each with its enrolment and its load balancer target, and the cluster', async () => {
    const plan = await terraform(['plan', '-input=false', '-out=plan'], planning.account);
    expect(plan.exitCode, plan.text).toBe(0);
    for (const slot of ['a', 'b', 'c', 'd', 'e']) {
      for (const type of [
        'aws_instance.quorate_machines',
        'quorate_member.members',
        'aws_lb_target_group_attachment.quorate_attachments',
      ]) {
        expect(plan.text).toContain(`${type}["${slot}"] will be created`);
      }
    }
    expect(plan.text).toContain('quorate_cluster.cluster will be created');
  });

  test('needs approval in its review, which says that there is no quorum to lose yet', async () => {
    const report = path.join(lab.dir, 'report.json');
    const review = await lab.quorate(['review', path.join(stack, 'plan'), '--out', report]);
    expect(review.exitCode, review.text).toBe(3);
    expect(review.stdout).toContain('a new cluster of 5 voters: there is no quorum to lose yet');
    expect(review.stdout).toMatch(/CHANGES NEED APPROVAL .* 94 to create/);
    expect(reviewed.parse(JSON.parse(readFileSync(report, 'utf8'))).changes).toHaveLength(94);
  });
});
