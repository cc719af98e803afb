import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { App, S3Backend, TerraformResource, TerraformStack } from 'cdktf';
import { expect, test } from 'vitest';
import { Application, Engine, Login } from '../../../src/constructs/index.js';
import { type Review, refusalOf } from '../../../src/review/index.js';
import { runTerraform } from '../../../src/terraform/run.js';
import type { Json } from '../../support/clouds/front.js';
import { clusterStack, OfflinePair } from '../../support/review/offline-pair.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

async function review(before: object, after: object): Promise<Review> {
  using pair = new OfflinePair(before, after);
  return await pair.offline();
}
const unclear = ({ findings }: Review) =>
  findings.filter(({ severity }) => severity === 'unclear').map(({ title }) => title);

/** What users add to a stack. A real plan would need providers, a module and a remote state. */
const foreign = ({ team = 'a', bits = 8, region = 'north', size = 1, bucket = 'state', command = 'true' }) => ({
  terraform: { backend: { s3: { bucket } }, required_providers: { acme: { source: 'acme/acme' } } },
  provider: { acme: [{ region }] },
  variable: { bits: { default: bits }, password: { type: 'string', sensitive: true } },
  data: { terraform_remote_state: { network: { backend: 's3' } } },
  module: { dns: { source: 'acme/dns/acme', 'Zone-Size': size } },
  resource: {
    acme_subnet: {
      a: {
        range: '${cidrsubnet(data.terraform_remote_state.network.outputs.cidr, var.bits, 1)}',
        depends_on: ['module.dns'],
        lifecycle: { ignore_changes: ['tags'] },
        dynamic: { rule: { for_each: '${module.dns.ports}', content: { port: '${rule.value.number}' } } },
      },
    },
    terraform_data: {
      hook: { input: '${acme_subnet.a.gateways[0].ip}', provisioner: [{ 'local-exec': { command } }] },
    },
  },
  output: { team: { value: team } },
});

test('resources of other providers that do not change are no finding, and no provisioner runs', async () => {
  const dir = await temporaryDir();
  const marker = join(dir, 'ran');
  const command = `touch ${marker}`;
  const result = await review(foreign({ command }), foreign({ command, team: 'b' }));
  expect(result).toMatchObject({ findings: [], decision: 'changes', counts: { unchanged: 2, outputs: 1 } });
  expect(existsSync(marker)).toBe(false);

  const { provisioner } = foreign({ command }).resource.terraform_data.hook;
  writeFileSync(join(dir, 'main.tf.json'), JSON.stringify({ resource: { terraform_data: { hook: { provisioner } } } }));
  await runTerraform(['apply', '-auto-approve'], { dir });
  expect(existsSync(marker), 'after a real apply').toBe(true);
});

test.each([
  [{ bits: 4, region: 'south' }, [/acme_subnet\.a/, /change of provider\.acme/]],
  [{ size: 2, bucket: 'other', command: 'false' }, [/acme_subnet\.a/, /backend, terraform_data\.hook.* module\.dns/]],
])('what only a real plan shows of %j is never green', async (edit, titles) => {
  expect(unclear(await review(foreign({}), foreign(edit)))).toEqual(
    titles.map((title) => expect.stringMatching(title)),
  );
});

/** The review of a new application, whose role is a resource of the app's stack `prod`. */
async function reviewApplication(edit = (_: Json): unknown => null): Promise<Review> {
  const synthesized = (hasApplication: boolean) => {
    const app = new App({ outdir: tmpdir() });
    const [prod, config] = [new TerraformStack(app, 'prod'), new TerraformStack(app, 'prod-config')];
    new S3Backend(prod, { bucket: 'state', key: 'prod.tfstate' });
    prod.addOverride('terraform.backend.s3.use_lockfile', true);
    const arn = new TerraformResource(prod, 'shop', { terraformResourceType: 'aws_iam_role' }).getStringAttribute(
      'arn',
    );
    if (hasApplication) new Application(config, 'shop', { reads: ['shop/*'], logins: [Login.awsRole(arn)] });
    for (const stack of [prod, config]) stack.prepareStack();
    return { config: config.toTerraform(), prod: prod.toTerraform() };
  };
  const [before, after] = [synthesized(false), synthesized(true)];
  edit(after.config);
  using pair = new OfflinePair(before.config, after.config);
  mkdirSync(join(pair.root, 'prod'));
  writeFileSync(join(pair.root, 'prod/cdk.tf.json'), JSON.stringify(after.prod));
  return await pair.offline();
}

test("an application's role from another stack of the app is named in the one sentence", async () => {
  expect((await reviewApplication()).findings.map(({ title }) => title)).toEqual([
    'shop may now read shop/*, from role aws_iam_role.shop.arn',
  ]);
});

test("a role from another state is not taken for the app's", async () => {
  const result = await reviewApplication(({ data }) => {
    data.terraform_remote_state['cross-stack-reference-input-prod'].config.bucket = 'another';
  });
  expect(unclear(result)).toEqual([expect.stringContaining('terraform_remote_state')]);
  expect(JSON.stringify(result.findings)).not.toContain('aws_iam_role');
});

test('a variable without a value is named, also in a stack that the base does not have', async () => {
  const stack = {
    variable: { size: { type: 'number' } },
    resource: { terraform_data: { a: { count: '${var.size}' } } },
  };
  expect(unclear(await review({}, stack))).toEqual(['the variable size has no value']);
});

test('an approval covers neither an undeployed commit, nor a later one, nor an edited file', async () => {
  const [older, base, head] = ['2.6.2', '2.7.1', '2.7.2'].map((version) =>
    clusterStack({ engine: Engine.openbao(version) }),
  );
  const approved = await review(base, head);
  const digest = approved.approval?.configuration;
  expect(refusalOf(approved, approved, digest)).toBeNull();
  expect(refusalOf(approved, await review(older, head), digest)?.join('\n')).toMatch(
    /does more.*openbao 2.6.2 → 2.7.2/s,
  );
  expect(refusalOf(approved, approved, 'another')).toEqual([
    'the stack, a variable or a file that it reads has changed since its review',
  ]);
  expect(refusalOf({ ...approved, changes: [] }, approved, digest)?.[0]).toContain('does not belong to its changes');
});
