import { isAscii } from 'node:buffer';
import { createHash } from 'node:crypto';
import { appendFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { THIS_BUILD } from '../../src/cluster/spec/build.js';
import { sha256 } from '../support/image/assets.js';
import { Lab } from '../support/labs/lab.js';
import { changeImage } from '../support/labs/other-image.js';

const lab = Lab.create({ label: 'bundle' });
const synth = (variables = {}) => lab.run(process.execPath, ['scripts/synth.mjs'], { variables });
const STACK_TRACE = /^\s+at /m;

afterAll(() => lab.remove());

test('a wrong value for a construct is reported in one line, without a stack trace', async () => {
  const { exitCode, text } = await synth({ QUORATE_LAB_NODES: '4' });
  expect(exitCode).toBe(1);
  expect(text).toContain('A cluster has 1 (development), 3, 5 or 7 nodes, received 4');
  expect(text).not.toMatch(STACK_TRACE);
  expect(text.trim().split('\n')).toHaveLength(1);
});

// If the change is meant, raise `agent_revision`, say so in the changelog, and run with -u.
test("the agent has not changed, which would replace every user's machines", () => {
  const dir = path.join(lab.dir, 'dist/assets/agent');
  const hash = createHash('sha256');
  for (const name of readdirSync(dir).toSorted()) hash.update(readFileSync(path.join(dir, name)));
  expect(`revision ${THIS_BUILD.agent_revision}: ${hash.digest('hex')}`).toMatchInlineSnapshot(
    `"revision 16: 18523813e623710618c0a99a8c8ff96165564bd3b9df9a2ebfb0678efa6b1323"`,
  );
});

test('the SBOMs of the package and of the agent name the libraries in their bundles, as the lock file has them', () => {
  const json = (file: string) => JSON.parse(readFileSync(path.join(lab.dir, file), 'utf8'));
  const listedIn = (file: string): string[] => json(file).components.map(({ purl }: { purl: string }) => purl);
  const { packages } = json('package-lock.json');
  const purlOf = (name: string) => `pkg:npm/${name}@${packages[`node_modules/${decodeURIComponent(name)}`].version}`;
  const [all, agent] = [listedIn('dist/sbom.cdx.json'), listedIn('dist/assets/agent.cdx.json')];
  expect(agent).toEqual(expect.arrayContaining(['ssh2', 'zod', '%40aws-sdk/client-s3'].map(purlOf)));
  expect(all).toEqual(expect.arrayContaining([...agent, ...['openpgp', 'ws', 'listr2'].map(purlOf)]));
  expect(agent).not.toContain(purlOf('listr2'));
  expect(all).not.toContain(purlOf('vitest'));
  expect(new Set(all).size).toBe(all.length);
});

test("the agent's part with the clients of AWS has those of S3, STS and CloudWatch", () => {
  const part = createRequire(import.meta.url)(path.join(lab.dir, 'dist/assets/agent/storage.cjs'));
  const used = ['S3Client', 'Upload', 'STSClient', 'AssumeRoleCommand', 'CloudWatchClient', 'PutMetricDataCommand'];
  for (const name of used) expect(part[name], name).toBeTypeOf('function');
});

test('a bundled command finds everything that it loads, also CommonJS packages', async () => {
  const { exitCode, stdout } = await lab.quorate(['engine', 'list', '--json']);
  expect(exitCode).toBe(0);
  expect(JSON.parse(stdout).length).toBeGreaterThan(0);
  expect(await lab.quorate(['status'])).toMatchObject({ exitCode: 64 });
});

test('the provider, which every deploy starts seven times, is in the encoding that is read fastest', async () => {
  expect(isAscii(readFileSync(path.join(lab.dir, 'dist/provider.cjs')))).toBe(true);
});

test('no program that runs from kept code calls import(), which Node.js 20 cannot do there', () => {
  const parts = readdirSync(path.join(lab.dir, 'dist/quorate')).filter((name) => name.endsWith('.cjs'));
  expect(parts.length).toBeGreaterThan(10);
  for (const name of ['provider.cjs', ...parts.map((part) => `quorate/${part}`)]) {
    expect(
      readFileSync(path.join(lab.dir, 'dist', name), 'utf8').match(/(?<![.\w])import\("[^"]+"\)/g),
      name,
    ).toBeNull();
  }
});

test('a changed template reaches the assets, and no program is built again', async () => {
  const read = (file: string) => readFileSync(path.join(lab.dir, file), 'utf8');
  const template = 'templates/engine.hcl.hbs';
  appendFileSync(path.join(lab.dir, 'dist/metadata.mjs'), '// kept\n');
  changeImage(lab);
  expect((await synth()).exitCode).toBe(0);
  expect(read(`dist/assets/${template}`)).toBe(read(template));
  expect(JSON.parse(read('dist/assets/assets.json')).files[template]).toBe(sha256(read(template)));
  expect(read('dist/metadata.mjs')).toContain('// kept');
});

test('a syntax error in a stack is reported with its line and no stack trace, and commands still work', async () => {
  const stack = path.join(lab.dir, 'stacks', 'main.ts');
  const good = readFileSync(stack, 'utf8');
  writeFileSync(stack, `${good}const = 1;\n`);
  const { exitCode, text } = await synth();
  expect(exitCode).toBe(1);
  expect(text).toMatch(/stacks\/main\.ts:\d+:\d+/);
  expect(text).not.toMatch(STACK_TRACE);
  expect(await lab.quorate(['engine', 'list', '--json'])).toMatchObject({ exitCode: 0 });
  writeFileSync(stack, good);
});

test('a syntax error in the sources is reported with its line, and the old bundles are kept', async () => {
  const source = path.join(lab.dir, 'src/cli/main.ts');
  const good = readFileSync(source, 'utf8');
  writeFileSync(source, `${good}const = 1;\n`);
  const { exitCode, text } = await lab.quorate(['engine', 'list']);
  expect(exitCode).toBe(1);
  expect(text).toMatch(/src\/cli\/main\.ts:\d+:\d+/);
  expect(text).not.toMatch(STACK_TRACE);
  const still = await lab.run(process.execPath, ['dist/quorate/main.mjs', 'engine', 'list', '--json']);
  expect(still.exitCode).toBe(0);
  writeFileSync(source, good);
});
