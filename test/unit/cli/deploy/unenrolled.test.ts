import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { releaseUnfinished } from '../../../../src/cli/deploy/unenrolled.js';
import { environmentOf } from '../../../../src/environment/project.js';
import { Ec2Client } from '../../../../src/platforms/aws/client/client.js';
import { aws } from '../../../../src/platforms/aws/platform.js';
import { MachineRegistry } from '../../../../src/platforms/machine-registry.js';
import { ENROLLED, FakeEc2, ID } from '../../../support/platforms/aws/client/fake-ec2.js';

test('a destroy lifts the protection of its machines without a member, and of no others', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'unenrolled-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const environment = environmentOf(cwd, 'prod');
  await environment.moveSite({ type: 'ec2', region: 'eu-west-1' });
  const [unenrolled, notInPlan] = ['i-00000000011111111', 'i-00000000022222222'];
  const ec2 = new FakeEc2();
  ec2.tagged.push(...[ID, unenrolled, notInPlan].map((id) => FakeEc2.instance(id)));
  const registry = new MachineRegistry(environment.store);
  await registry.add(ENROLLED);
  const unused = { groups: { targetsOf: async () => null }, operatorKey: async () => '' };
  const client = new Ec2Client({ environment: 'prod', ec2: ec2.client, registry, liftingMs: 0, ...unused });
  const chosen = vi.spyOn(aws, 'client').mockResolvedValue(client);
  onTestFinished(() => chosen.mockRestore());
  const resource_changes = [ID, unenrolled].map((id) => ({
    address: `aws_instance.machines["${id}"]`,
    type: 'aws_instance',
    change: { actions: ['delete'], before: { id }, after: null },
  }));
  const note = vi.fn();

  await releaseUnfinished({ cwd, note }, 'prod', { resource_changes });

  expect(ec2.asked.filter((asked) => asked !== 'tags')).toEqual([`protect ${unenrolled} false`]);
  expect(note.mock.calls).toEqual([[expect.stringContaining('a-11111111')]]);
});
