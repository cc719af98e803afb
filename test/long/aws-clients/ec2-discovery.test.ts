import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, test } from 'vitest';
import { openEc2 } from '../../../src/cloud-clients/aws/index.js';
import { scrapeConfiguration } from '../../../src/monitoring/index.js';
import { aws } from '../../../src/platforms/aws/platform.js';
import { withAws } from '../../support/aws/aws-server.js';
import { LAUNCH } from '../../support/aws/launch-request.js';
import { PROMTOOL } from '../../support/monitoring/prometheus.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const REGION = 'eu-west-1';

describe.runIf(PROMTOOL !== undefined)('Prometheus on an emulated EC2', () => {
  const server = withAws();

  test('finds the running nodes of its environment, and neither builders nor other environments', async () => {
    const ec2 = await openEc2({ region: REGION, endpoint: server.url });
    const launch = async (tags: Record<string, string>) => (await ec2.launch({ ...LAUNCH, tags })).id;
    const node = { 'quorate:environment': 'prod', 'quorate:slot': 'a' };
    const [id, ended] = [await launch(node), await launch(node)];
    await launch({ 'quorate:environment': 'prod', 'quorate:builder': 'sha256:1' });
    await launch({ ...node, 'quorate:environment': 'staging' });
    await ec2.terminate(ended);

    const dir = await temporaryDir();
    const site = { type: 'ec2', region: REGION } as const;
    const configuration = scrapeConfiguration({ environment: 'prod', dir, discovery: aws.discovery('prod', site) });
    const file = join(dir, 'prometheus.yml');
    const here = `region: ${REGION}\n        endpoint: ${server.url}`;
    await writeFile(file, configuration.replace(`region: ${REGION}`, here));
    for (const name of ['ca.pem', 'rules.yml']) await writeFile(join(dir, name), '');
    const args = ['check', 'service-discovery', '--timeout=5s', file, 'quorate-prod'];
    const { stdout } = await execa(PROMTOOL ?? '', args, {
      env: { AWS_EC2_METADATA_DISABLED: 'true' },
    });
    const found = JSON.parse(stdout) as { labels: Record<string, string> }[];
    expect(found.map(({ labels }) => labels)).toEqual([
      expect.objectContaining({
        environment: 'prod',
        node: `a-${id.slice(-8)}`,
        slot: 'a',
        zone: expect.stringMatching(/^eu-west-1/),
        __address__: expect.stringMatching(/:8202$/),
      }),
    ]);
  });
});
