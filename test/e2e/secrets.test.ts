import { randomBytes } from 'node:crypto';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { EngineError } from '../../src/engine/index.js';
import { filesInArchive } from '../support/cli/support-archive.js';
import { ENGINE } from '../support/labs/engine.js';
import { Lab, type Outcome } from '../support/labs/lab.js';
import { LabAccess, MOUNT } from '../support/labs/lab-access.js';
import { processesBelow, type RunningProcess } from '../support/labs/processes.js';
import { leaks, rootTokenOf, type Secret, secretsAtHome, sharesOf, textsBelow } from '../support/labs/secrets.js';

const lab = Lab.create({ variables: { QUORATE_LAB_SEAL: 'transit' }, label: 'secrets' });
const access = new LabAccess(lab);
const seen = new Map<string, RunningProcess>();
const outcomes: [string, Outcome][] = [];
let logs: Outcome;
let support: Outcome;
let rootToken: string | undefined;
let secrets: readonly Secret[];

const CANARY = `canary-${randomBytes(12).toString('hex')}`;
const WRONG_SHARE = randomBytes(33).toString('hex');

/** Runs a command, and meanwhile records every process of the lab and looks for the root token. */
async function watched(name: string, run: Promise<Outcome>): Promise<Outcome> {
  let ended = false;
  const running = run.finally(() => {
    ended = true;
  });
  while (!ended) {
    for (const one of processesBelow(lab.dir)) seen.set(`${one.pid} ${one.commandLine}`, one);
    rootToken ??= await rootTokenOf(access);
    await Promise.race([running, new Promise((resolve) => setTimeout(resolve, 20))]);
  }
  outcomes.push([name, await running]);
  return running;
}

beforeAll(async () => {
  const quorate = (...args: string[]) => watched(`quorate ${args[0]}`, lab.quorate(args));
  const deployed = await watched('deploy', lab.cdktf(['deploy', lab.environment, '--auto-approve']));
  if (deployed.exitCode !== 0) throw new Error(deployed.text);
  const login = await lab.quorate(['login', lab.environment]);
  const balancer = await access.balancer();
  await access.prepareMount(balancer);
  await (await access.admin(balancer)).kv2(MOUNT).put('canary', { value: CANARY });
  await quorate('status', lab.environment);
  await quorate('plan', lab.environment);
  await quorate('node', 'peers', lab.environment);
  await quorate('env', lab.environment);
  await quorate('doctor');
  logs = await quorate('logs', lab.environment, '--lines', '5000');
  support = await quorate('support', lab.environment, '--out', 'support.tar.gz');
  await watched('quorate unseal', lab.quorate(['unseal', lab.environment], { input: `${WRONG_SHARE}\n` }));
  await watched('diff', lab.cdktf(['diff', lab.environment], { variables: { QUORATE_LAB_NODES: '5' } }));
  const cwd = path.join(lab.dir, 'cdktf.out/stacks', lab.environment);
  await watched('terraform show', lab.run('terraform', ['show', '-json', 'plan'], { cwd }));
  await watched('terraform show state', lab.run('terraform', ['show', '-json'], { cwd }));
  secrets = [
    { name: 'root token', text: rootToken ?? '' },
    { name: 'a written secret', text: CANARY },
    { name: 'a share given on standard input', text: WRONG_SHARE },
    { name: 'a token of quorate login', text: login.stdout.trim() },
    ...(await sharesOf(access)),
    ...secretsAtHome(lab.store),
  ];
});
afterAll(async () => {
  await access.close();
  await lab.remove();
});

test('the search knows secrets of every kind', () => {
  expect(rootToken).toMatch(ENGINE.name === 'vault' ? /^hvs\.\S{20,}$/ : /^s\.\w{24,}$/);
  for (const { name, text } of secrets) expect(text.length, name).toBeGreaterThanOrEqual(16);
  const homes = secrets.map(({ name }) => name).join('\n');
  expect(homes).toMatch(/working\/authorities/);
  expect(homes).toMatch(/working\/identities\/operator/);
  expect(homes).toMatch(/working\/keys\/lab/);
  expect(homes.match(/machines\/.*\/config\/seal-token\.json/g)).toHaveLength(3);
  expect(homes.match(/machines\/seal-.*\/config\/seal-server\.json/g)?.length).toBeGreaterThanOrEqual(2);
  expect(homes.match(/machines\/.*\/tls\/node\.key/g)).toHaveLength(4);
});

test('the root token is revoked, and the key that could decrypt it is deleted', async () => {
  const client = await access.cluster.logins.connect('observer', await access.balancer());
  const lookup = client.withToken(rootToken ?? '').token.lookupSelf();
  await expect(lookup).rejects.toSatisfy((error) => error instanceof EngineError && error.status === 403);
  expect(secrets.filter(({ name }) => name.includes('bootstrap'))).toEqual([]);
});

test('no secret is in state, plan, synthesised files, logs, journal, reports or the environment store', async () => {
  const locations = await textsBelow(path.dirname(lab.dir));
  const files = locations.map(([file]) => file).join('\n');
  for (const expected of [
    /terraform\.tfstate$/m,
    /cdk\.tf\.json$/m,
    /plan!tfplan$/m,
    /logs\/audit\.log$/m,
    /logs\/agent\.log$/m,
    /logs\/engine\.log$/m,
    /journal\//,
    /custody\/sealed\//,
    /balancer\.log$/m,
  ]) {
    expect(files).toMatch(expected);
  }
  expect(leaks(secrets, locations)).toEqual([]);
});

test('no secret is in the output of any command', () => {
  expect(outcomes.length).toBeGreaterThan(8);
  // A command that fails has not printed what it usually does. `doctor` judges this host, and the share was wrong.
  for (const [name, { exitCode, text }] of outcomes.filter(([name]) => !/doctor|unseal/.test(name)))
    expect(exitCode, `${name}: ${text}`).toBe(0);
  expect(
    leaks(
      secrets,
      outcomes.map(([name, { stdout, text }]) => [name, stdout + text] as const),
    ),
  ).toEqual([]);
});

test('`quorate logs` shows agent and engine of every node, as the agents send them', async () => {
  expect(logs.exitCode, logs.text).toBe(0);
  expect(logs.text).not.toContain("the platform's logs");
  for (const { id } of (await lab.status()).nodes) {
    expect(logs.stdout).toMatch(new RegExp(`^${id} agent .* agent answers`, 'm'));
    expect(logs.stdout).toMatch(new RegExp(`^${id} engine .* post-unseal setup|^${id} engine .* is unsealed`, 'm'));
  }
});

test('no secret and no audit entry is in the archive of `quorate support`', async () => {
  expect(support.exitCode, support.text).toBe(0);
  const files = await filesInArchive(path.join(lab.dir, 'support.tar.gz'));
  const machines: { id: string }[] = JSON.parse(files.get('machines.json') ?? '');
  expect(machines).toHaveLength(4);
  const logFiles = machines.flatMap(({ id }) => [`logs/${id}.log`, `logs/${id}.platform.log`]);
  const documents = ['journal.json', 'machines.json', 'spec.json', 'status.json', 'versions.json'];
  expect([...files.keys()]).toEqual([...documents, ...logFiles].sort());
  expect(JSON.parse(files.get('status.json') ?? '')).toMatchObject({ healthy: true });
  expect(leaks(secrets, files)).toEqual([]);
  expect([...files.values()].join()).not.toMatch(/hmac-sha256:|PRIVATE KEY/);
});

test('no secret is in the arguments or the environment of any process, at any time', () => {
  const programs = [...seen.values()].map(({ commandLine }) => commandLine);
  for (const program of [
    /cdktf deploy/,
    /terraform apply/,
    /provider\.mjs/,
    /agent\.cjs/,
    /server -config/,
    /balancer\.mjs/,
  ]) {
    expect(
      programs.some((commandLine) => program.test(commandLine)),
      String(program),
    ).toBe(true);
  }
  const locations = [...seen.values()].map(
    ({ commandLine, environment }) => [commandLine, commandLine + environment] as const,
  );
  expect(leaks(secrets, locations)).toEqual([]);
});
