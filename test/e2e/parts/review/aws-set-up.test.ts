// Offline reviews of the stack that `quorate init --platform aws` writes.
import { tmpdir } from 'node:os';
import { rootCertificates } from 'node:tls';
import { TerraformStack } from 'cdktf';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import {
  type AwsPlatformProps,
  AwsState,
  Custody,
  Engine,
  HaCluster,
  type HaClusterProps,
  Platform,
  Snapshots,
} from '../../../../src/constructs/index.js';
import { serviceSeed } from '../../../../src/schema/index.js';
import { terraformBinary } from '../../../../src/terraform/run.js';
import { OfflinePair } from '../../../support/review/offline-pair.js';
import { RECIPIENTS, synthesise } from '../../../support/stacks/synth.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const [account, region] = ['123456789012', 'eu-central-1'];
const ci = { repository: 'github.com/acme/infra', branch: 'main' };
const SET_UP = { service: {}, alerts: ['ops@example.com'], backup: { region, account: '210987654321' }, ci };
type Options = Partial<Record<keyof typeof SET_UP, unknown>> & { version?: string };

function stackWith({ version = '1.21.1', ...options }: Options = {}, more: Partial<HaClusterProps> = {}) {
  const platform = { region: 'eu-west-1', account, builder: {}, ...SET_UP, ...options } as AwsPlatformProps;
  const { text } = synthesise(tmpdir(), (app) => {
    const stack = new TerraformStack(app, 'prod');
    new AwsState(stack, { account, region });
    new HaCluster(stack, 'vault', {
      engine: Engine.vault(version),
      platform: Platform.aws(platform),
      custody: Custody.pgp({ recipients: RECIPIENTS.slice(0, 2), threshold: 2 }),
      snapshots: Snapshots.every('1h'),
      ...more,
    });
    return stack;
  });
  return JSON.parse(text);
}

/** The findings that a person has to decide on. */
async function findings(before: object, after: object): Promise<string[]> {
  using pair = new OfflinePair(before, after);
  const review = await pair.offline();
  expect(review.changes).not.toEqual([]);
  return review.findings.flatMap(({ severity, code, address }) => (severity === 'note' ? [] : `${code} ${address}`));
}

test('a first deploy shows who gets a role, and nothing about the network', async () => {
  const found = await findings({}, stackWith());
  expect(found.filter((one) => !/^QRV-(PLAN-OFFLINE|IAM-UNKNOWN|HOLDERS-DECRYPT) /.test(one))).toEqual([
    'QRV-ACCESS-GRANTED aws_iam_role.quorate_deployer',
    'QRV-ACCESS-GRANTED quorate_service.service',
  ]);
});

test('an upgrade needs no approval, and another machine for the service needs a real plan', async () => {
  const version = '1.21.4';
  expect(await findings(stackWith(), stackWith({ version }))).toEqual([]);
  const larger = stackWith({ version, service: { instanceType: 't3.large' } });
  expect(await findings(stackWith(), larger)).toEqual(['QRV-PLAN-OFFLINE null']);
});

test("the service's removal needs approval, and only a new permission broadens the role for CI", async () => {
  const without = stackWith({ service: undefined });
  const removed = await findings(stackWith(), without);
  expect(removed).toContain('QRV-MONITORING-OFF quorate_service.service');
  const ofDeployer = (all: readonly string[]) => all.filter((one) => one.includes('aws_iam_policy.quorate_deployer'));
  expect(ofDeployer(removed)).toEqual([]);
  expect(ofDeployer(await findings(without, stackWith()))).toContainEqual(expect.stringContaining('QRV-IAM-BROADENED'));
});

test("the service's machine gets the company's proxy and CAs before its first download, and may reach the proxy", async () => {
  const [proxy, caCertificates] = [
    { url: 'http://10.9.0.5:3128', except: ['.example.net'] },
    `${rootCertificates[0]}\n`,
  ];
  const { resource } = stackWith({}, { proxy, caCertificates });
  const { ca_certificates } = resource.quorate_cluster.cluster;
  expect(ca_certificates.replace(/\s/g, '')).toBe(caCertificates.replace(/\s/g, ''));
  expect(resource.quorate_service.service).toMatchObject({ proxy, ca_certificates });
  const rule = resource.aws_vpc_security_group_egress_rule.quorate_service_proxy;
  expect(rule).toMatchObject({ cidr_ipv4: '10.9.0.5/32', from_port: 3128, to_port: 3128 });

  const expression: string = resource.aws_launch_template.quorate_service.user_data.slice(2, -1);
  const input = expression.replace(/aws_s3_bucket\.\w+\.bucket/, '"files"');
  const { stdout } = await execa(terraformBinary(), ['console'], { input, cwd: await temporaryDir() });
  expect(serviceSeed.parse(JSON.parse(atob(JSON.parse(stdout))))).toMatchObject({ proxy, ca_certificates });
});
