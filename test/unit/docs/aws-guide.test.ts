import { readFileSync } from 'node:fs';
import { execa } from 'execa';
import { describe, expect, test } from 'vitest';
import { FIGURE } from '../../../src/schema/index.js';
import { pythonPackages, withAws } from '../../support/aws/aws-server.js';
import { EVERYTHING } from '../../support/everything.js';

const GUIDE = readFileSync('docs/guides/aws.md', 'utf8');
const HOURS = 730;

describe('the costs in the guide for AWS', () => {
  const { resource } = JSON.parse(readFileSync('test/unit/stacks/golden/prod.json', 'utf8'));
  const template = resource.aws_launch_template.quorate_machines;
  const [, section = ''] = GUIDE.split('## What it costs');
  const stated = (pattern: string) => Number(new RegExp(pattern).exec(section)?.[1]);
  const price = (name: string) => stated(`${name}\\s+(\\d+(?:\\.\\d+)?)`);
  const count = (type: string) => Object.keys(resource[type]).length;

  test('are those of what the stack prod makes and of its secrets, at the prices that the guide names', () => {
    const machines = Object.keys(resource.aws_instance.quorate_machines.for_each).length;
    const endpoints = Object.values<{ subnet_ids?: string[] }>(resource.aws_vpc_endpoint);
    const parts = [
      HOURS * machines * stated(`${template.instance_type}\` \\(([\\d.]+) an hour`),
      HOURS * endpoints.flatMap(({ subnet_ids = [] }) => subnet_ids).length * price('endpoint'),
      HOURS * count('aws_lb') * price('balancer'),
      machines * template.block_device_mappings[0].ebs.volume_size * price('gp3'),
      count('aws_kms_key') * price('key'),
      count('aws_route53_zone') * price('zone'),
      count('aws_cloudwatch_metric_alarm') * price('alarm'),
      Object.keys(FIGURE).length * price('metric'),
      stated('(\\d+) \\* secret') * price('secret'),
    ];
    expect(stated('(\\d+) US dollars')).toBeCloseTo(
      parts.reduce((sum, part) => sum + part),
      0,
    );
  });

  test('need no line for detailed monitoring, which is off because no alarm reads metrics of EC2', () => {
    expect(template).not.toHaveProperty('monitoring');
    expect(JSON.stringify(resource.aws_cloudwatch_metric_alarm)).not.toContain('AWS/EC2');
  });
});

describe.runIf(EVERYTHING)("the guide's command that makes the bucket of the Terraform state", () => {
  const server = withAws();

  // S3 refuses a location constraint in us-east-1, and needs one in every other region.
  test.each([
    ['us-east-1', null],
    ['eu-west-1', 'eu-west-1'],
  ])('works in %s', { timeout: 600_000 }, async (region, constraint) => {
    const tool = await pythonPackages('awscli', '1.45.11');
    const script = `aws() { PYTHONPATH=${tool} python3 ${tool}/bin/aws --endpoint-url ${server.url} "$@"; }
      ${/^aws s3.*/m.exec(GUIDE)?.[0].replace('acme-terraform-state', region)} >&2
      aws s3api get-bucket-location --bucket ${region} --output json`;
    const env = { AWS_REGION: region, AWS_DEFAULT_REGION: region, AWS_EC2_METADATA_DISABLED: 'true' };
    const { stdout } = await execa('bash', ['-ec', script], { env });
    expect(JSON.parse(stdout)).toEqual({ LocationConstraint: constraint });
  });
});
