import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { writeSpec } from '../../../../src/cluster/index.js';
import { type Environment, writeMonitoring } from '../../../../src/environment/index.js';
import { operate } from '../../../../src/operations/job/operate.js';
import { deployedProject } from '../../../support/cli/project.js';
import { spec } from '../../../support/cluster/spec/example.js';
import { PROMTOOL, WHERE } from '../../../support/monitoring/prometheus.js';

const never = new AbortController().signal;
const EC2 = { type: 'ec2', region: 'eu-west-1' } as const;

async function written(change: (environment: Environment) => Promise<void> = async () => undefined) {
  const { dir: project, environment } = await deployedProject();
  await change(environment);
  const dir = join(project, 'monitoring');
  const files = await writeMonitoring(environment, dir, 'https://git.example.com/docs/');
  const read = async (file: string) => await readFile(join(dir, file), 'utf8');
  const targets = async () =>
    (JSON.parse(await read('targets.json')) as { labels: { node: string } }[]).map(({ labels }) => labels.node);
  const job = async () => parse(await read('prometheus.yml')).scrape_configs[0];
  return { environment, dir, files, read, targets, job };
}

test('writes the files that it names, with every machine of the stack as a target', async () => {
  const { environment, dir, files, read, job } = await written();
  expect((await readdir(dir)).toSorted()).toEqual(files.toSorted());
  expect(JSON.parse(await read('targets.json'))[1]).toEqual({
    targets: ['127.64.205.2:8202'],
    labels: { node: 'b-00000002', slot: 'b', zone: 'zone-2' },
  });
  const [authority = ''] = (await environment.signer.authorities()).server;
  expect(await read('ca.pem')).toContain(authority.trim());
  expect(await job()).toMatchObject({
    tls_config: { ca_file: join(dir, 'ca.pem') },
    file_sd_configs: [{ files: [join(dir, 'targets.json')] }],
  });
});

test('every operation updates the targets, until somebody deletes the directory', async () => {
  const { environment, dir, targets } = await written();
  const replace = (id: string) =>
    operate(environment, 'deploy', never, () => writeSpec(environment.store, spec([id, 'b-00000002', 'c-00000003'])));
  await replace('a-00000009');
  expect(await targets()).toEqual(['a-00000009', 'b-00000002', 'c-00000003']);
  await rm(dir, { recursive: true });
  await replace('a-00000010');
  await expect(readdir(dir)).rejects.toThrow('ENOENT');
});

test('an operation succeeds although the files cannot be updated, and records why', async () => {
  const { environment, dir } = await written();
  await rm(join(dir, 'ca.pem'));
  await execa('mkdir', [join(dir, 'ca.pem')]);
  expect(await operate(environment, 'deploy', never, async () => 'done')).toBe('done');
  const keys = await environment.store.list('journal/');
  const entries = await Promise.all(keys.map(async (key) => `${(await environment.store.get(key))?.body}`));
  expect(entries.join()).toMatch(/update the Prometheus targets.*EISDIR/s);
});

test('on EC2 Prometheus finds the machines by their tags, and the directory can be copied to another computer', async () => {
  const { files, dir, read, job } = await written((environment) => environment.moveSite(EC2));
  expect(files).not.toContain('targets.json');
  expect(await read('prometheus.yml')).not.toContain(dir);
  const {
    ec2_sd_configs: [{ region, port, filters }],
    relabel_configs,
  } = await job();
  expect({ region, port }).toEqual({ region: 'eu-west-1', port: 8202 });
  expect(filters).toContainEqual({ name: 'tag:quorate:environment', values: ['test'] });
  const { regex, separator } = relabel_configs.find(
    ({ target_label }: { target_label: string }) => target_label === 'node',
  );
  expect(['a', 'i-0123456789abcdef0'].join(separator).replace(new RegExp(`^${regex}$`), '$1-$2')).toBe('a-9abcdef0');
});

test.skipIf(PROMTOOL === undefined).each([
  ['this computer', async () => undefined],
  ['EC2', (environment: Environment) => environment.moveSite(EC2)],
  [
    'Azure',
    ({ moveSite }: Environment) => moveSite({ type: 'azure', subscription: 's', resource_group: 'g', region: 'r' }),
  ],
  [
    'Google Cloud',
    ({ moveSite }: Environment) => moveSite({ type: 'google', project: 'p', region: 'r', zones: ['r-a', 'r-b'] }),
  ],
] as const)(`the configuration for machines on %s is valid, ${WHERE}`, async (_, change) => {
  const { dir } = await written(change);
  const args = ['check', 'config', join(dir, 'prometheus.yml')];
  const { exitCode, all } = await execa(PROMTOOL ?? '', args, { reject: false, all: true });
  expect(exitCode, all).toBe(0);
  expect(all).toMatch(/SUCCESS: \d+ rules found/);
});
