// The app of examples/shop on the emulator, with the installed package.
import { copyFileSync, mkdirSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { EC2 } from '@aws-sdk/client-ec2';
import { IAM } from '@aws-sdk/client-iam';
import { STS } from '@aws-sdk/client-sts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { projectFiles } from '../../../src/cli/init/files.js';
import { packageManagerOf } from '../../../src/cli/init/package-manager.js';
import { namespaceOfMachine, unplug } from '../../../src/drivers/nspawn/fabric.js';
import { acquireEngine } from '../../../src/engine/index.js';
import { ACCOUNT } from '../../support/aws/platform/network.js';
import { TASK_INTERFACE } from '../../support/aws/platform/security-groups.js';
import { World } from '../../support/aws/platform/world.js';
import { closeAccount, DEPLOYS, statusOfProd } from '../../support/aws/prod-account.js';
import { HAS_PROVIDER } from '../../support/aws/provider.js';
import { HAS_VAULT_PROVIDER, offerVaultProvider } from '../../support/configuration/provider.js';
import { KitHolders } from '../../support/labs/kit-holders.js';
import { Lab } from '../../support/labs/lab.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const EXAMPLE = readFileSync('examples/shop/main.ts', 'utf8');
const VAULT = { name: 'vault', version: '1.21.4' } as const;
const [SHOP, STRANGER] = [`shop-${process.pid}`, `stranger-${process.pid}`];

describe.runIf(HAS_RIG && HAS_PROVIDER && HAS_VAULT_PROVIDER)('the example app', DEPLOYS, () => {
  let lab: Lab;
  let world: World;
  let holders: KitHolders;
  let binary: string;
  let token = '';
  let clusterId = '';

  const account = () => ({ lab, world, stack: '', permissions: undefined as never });
  async function quorate(line: string, ...more: string[]) {
    const variables = { ...(token && { VAULT_TOKEN: token }) };
    const ended = await world.quorate(lab, [...line.split(' '), ...more], { variables });
    expect(ended.exitCode, `${ended.text}\n${world.failures.join('\n')}`).toBe(0);
    return ended;
  }
  const edit = (from: string, to: string) => {
    const file = join(lab.dir, 'main.ts');
    expect(readFileSync(file, 'utf8')).toContain(from);
    writeFileSync(file, readFileSync(file, 'utf8').replace(from, to));
  };

  /** Runs a script in a network namespace, in a session of this IAM role. */
  async function runIn(namespace: string, role: string, script: string) {
    const session = { RoleArn: `arn:aws:iam::${ACCOUNT}:role/${role}`, RoleSessionName: 'task' };
    const { Credentials } = await new STS(world.administrator).assumeRole(session);
    const variables = {
      AWS_ACCESS_KEY_ID: Credentials?.AccessKeyId ?? '',
      AWS_SECRET_ACCESS_KEY: Credentials?.SecretAccessKey ?? '',
      AWS_SESSION_TOKEN: Credentials?.SessionToken ?? '',
      AWS_EC2_METADATA_DISABLED: 'true',
      VAULT_ADDR: `https://${world.network.balancer}:8200`,
      VAULT_TLS_SERVER_NAME: 'vault.prod.quorate.internal',
      VAULT_CACERT: join(lab.store, 'ca.pem'),
      VAULT_CLIENT_TIMEOUT: '10',
      VAULT_MAX_RETRIES: '0',
    };
    return (await lab.run('ip', ['netns', 'exec', namespace, 'sh', '-ec', script], { variables })).text;
  }
  const readSecret = (namespace: string, role: string) =>
    runIn(
      namespace,
      role,
      `VAULT_TOKEN=$(${binary} login -method=aws -token-only role=shop region=eu-west-1 header_value=${clusterId})
      VAULT_TOKEN=$VAULT_TOKEN ${binary} kv get -field=password secret/shop/db`,
    );

  beforeAll(async () => {
    lab = Lab.installed('prod');
    for (const name of ['@cdktf', '@types'])
      symlinkSync(resolve('node_modules', name), join(lab.dir, 'node_modules', name));
    symlinkSync('node_modules/quorate/bin', join(lab.dir, 'bin'));
    mkdirSync(join(lab.dir, 'stacks/holders'), { recursive: true });
    const files = projectFiles({ suffix: '.js', manager: packageManagerOf(lab.dir), withConfiguration: false });
    for (const name of ['cdktf.json', 'tsconfig.json', 'stacks/configuration.ts'])
      writeFileSync(join(lab.dir, name), files[name] ?? '');
    writeFileSync(join(lab.dir, 'main.ts'), EXAMPLE);
    holders = await KitHolders.create(join(lab.home, 'people'), ['alice', 'bob']);
    for (const name of ['alice.asc', 'bob.asc'])
      copyFileSync(join(holders.dir, 'public', name), join(lab.dir, 'stacks/holders', name));
    const { path, sha256 } = await acquireEngine(VAULT, { policy: 'lab' });
    binary = realpathSync(path);
    world = await World.open({ region: 'eu-west-1', firstSubnet: '10.20.0', environment: 'prod' });
    offerVaultProvider(join(lab.home, '.local/share'));
    await world.buckets.addStateBucket();
    // For AWS only the vendor's release is accepted, unless the stack names a file.
    edit("Engine.vault('1.21.4')", `Engine.file(${JSON.stringify({ ...VAULT, path, sha256 })})`);
  }, DEPLOYS.timeout);
  afterAll(async () => {
    for (const task of [SHOP, STRANGER]) await unplug(task);
    if (world) await closeAccount(account());
  }, DEPLOYS.timeout);

  test('has at most 25 lines of ours, and no type error', async () => {
    expect(EXAMPLE.split("// The cluster, and the shop's secrets.")[1]?.split('\n').length).toBeLessThanOrEqual(25);
    expect((await lab.run(resolve('node_modules/.bin/tsc'), ['--noEmit'])).text).toBe('');
  });

  test("deploys a cluster into the app's VPC, whose own role named node stays its own", async () => {
    await quorate('store move prod');
    await quorate('deploy prod --auto-approve');
    const status = await statusOfProd(account());
    expect(status).toMatchObject({ healthy: true, voters: 3 });
    clusterId = status.cluster_id ?? '';
    const { Role } = await new IAM(world.administrator).getRole({ RoleName: 'shop' });
    expect(decodeURIComponent(Role?.AssumeRolePolicyDocument ?? '')).not.toContain('ec2.amazonaws.com');
    expect((await new IAM(world.administrator).listRolePolicies({ RoleName: 'shop' })).PolicyNames).toEqual([]);
  });

  test('gives the shop its secret with one sentence in the review', async () => {
    token = (await quorate('keys root prod --key', holders.key('alice'), holders.key('bob'))).stdout;
    const [statement = ''] = /^new Application.*/m.exec(EXAMPLE) ?? [];
    edit(statement, '// Not yet.');
    await quorate('exec prod -- node bin/quorate.mjs deploy prod-config --auto-approve');
    const commit = 'git init -q && git add main.ts cdktf.json tsconfig.json stacks && git commit -qm base';
    const author = { GIT_AUTHOR_NAME: 'a', GIT_COMMITTER_NAME: 'a', EMAIL: 'a@example.com' };
    expect((await lab.run('sh', ['-ec', commit], { variables: author })).text).toBe('');
    edit('// Not yet.', statement);

    const review = await lab.quorate('review --stack prod-config --against HEAD --out review.json'.split(' '));
    expect(review.stdout, review.text).toContain('shop may now read shop/*, from role aws_iam_role.node.arn');
    expect(review.stdout.split('\n').filter(Boolean).length, review.stdout).toBeLessThanOrEqual(10);
    const diff = 'exec prod -- node bin/quorate.mjs diff prod-config'.split(' ');
    const { text } = await world.quorate(lab, diff, { variables: { VAULT_TOKEN: token } });
    expect(text).toContain(`shop may now read shop/*, from role arn:aws:iam::${ACCOUNT}:role/shop`);
    await quorate('exec prod -- node bin/quorate.mjs deploy prod-config --approved review.json');
    await quorate(`exec prod -- ${binary} kv put secret/shop/db password=open-sesame`);
  });

  test('admits its role from its security group, and no other role or group', async () => {
    const ec2 = new EC2(world.administrator);
    const { SecurityGroups: [shop] = [] } = await ec2.describeSecurityGroups({
      Filters: [{ Name: 'group-name', Values: ['shop'] }],
    });
    const { Subnets: [subnet] = [] } = await ec2.describeSubnets({
      Filters: [{ Name: 'cidr-block', Values: ['10.20.0.0/24'] }],
    });
    const other = await ec2.createSecurityGroup({ GroupName: 'other', Description: 'other', VpcId: shop?.VpcId });
    for (const [task, group = '', address] of [
      [SHOP, shop?.GroupId, '10.20.0.240'],
      [STRANGER, other.GroupId, '10.20.0.241'],
    ] as const) {
      await ec2.createNetworkInterface({
        SubnetId: subnet?.SubnetId,
        Groups: [group],
        PrivateIpAddress: address,
        Description: TASK_INTERFACE,
      });
      await world.network.plug(task, address);
    }
    await world.groups?.apply();
    await new IAM(world.administrator).createRole({ RoleName: 'other', AssumeRolePolicyDocument: '{}' });

    expect(await readSecret(namespaceOfMachine(SHOP), 'services/shop')).toBe('open-sesame');
    expect(await readSecret(namespaceOfMachine(SHOP), 'other')).toContain('does not belong to the role');
    expect(await readSecret(namespaceOfMachine(STRANGER), 'services/shop')).toMatch(/deadline exceeded|timeout/i);
  });

  test('admits a second network without a new machine or a restart, and the review names it', async () => {
    const running = async () => {
      const { nodes, leader } = await statusOfProd(account());
      return { leader, nodes: nodes.map(({ id }) => id), instances: await world.instancesOf('prod') };
    };
    const before = await running();
    expect(await readSecret(world.network.operators, 'services/shop')).toMatch(/deadline exceeded|timeout/i);
    edit('allowFrom(shopGroup)', "allowFrom(shopGroup, '10.1.0.0/24')");
    const { text } = await quorate('deploy prod --auto-approve');
    expect(text).toContain('platform.clients: 10.1.0.0/24 gains access');
    expect(text).toContain('2 created, 0 changed, 0 destroyed');
    await world.groups?.apply();
    expect(await readSecret(world.network.operators, 'services/shop')).toBe('open-sesame');
    expect(await running()).toEqual(before);
    expect((await quorate('deploy prod --auto-approve')).text).toContain('nothing to do');
  });
});
