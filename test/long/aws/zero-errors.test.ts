// Clients that never retry, behind a Network Load Balancer that is as slow as Amazon's. The upgrade is in `aws-guides/year`.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { bundle } from '../../../src/custody/index.js';
import {
  changeStack,
  closeAccount,
  DEPLOYS,
  type ProdAccount,
  prodAccount,
  statusOfProd,
  terraformIn,
} from '../../support/aws/prod-account.js';
import { HAS_PROVIDER } from '../../support/aws/provider.js';
import { person } from '../../support/labs/people.js';
import { describeOutcome, type Target, withStrictClients } from '../../support/platforms/hosts/strict-clients.js';
import { HAS_RIG } from '../../support/stock/rig.js';

/** What users report: see decision 016. */
const delays = { registrationMs: 180_000, withdrawalMs: 40_000 };

describe.runIf(HAS_RIG && HAS_PROVIDER)('clients of a Network Load Balancer', DEPLOYS, () => {
  let account: ProdAccount;
  let target: Target;

  async function quorate(command: string, ...args: string[]) {
    const { lab, world } = account;
    const ended = await world.quorate(lab, [...command.split(' '), lab.environment, ...args]);
    expect(ended.exitCode, `${ended.text}\n${world.failures.join('\n')}`).toBe(0);
    return ended;
  }
  const nodes = async () => (await statusOfProd(account)).nodes.map(({ id }) => id);

  /** Deploys, expects that no request fails, and returns the output and the number of new nodes. */
  async function deployUnderLoad(name: string, deploy = () => quorate('deploy', '--auto-approve')) {
    const [before, began] = [await nodes(), performance.now()];
    const outcome = await withStrictClients(target, deploy, 200);
    process.stdout.write(
      `${name} in ${Math.round((performance.now() - began) / 1_000)} s: ${describeOutcome(outcome)}\n`,
    );
    expect(outcome.result.exitCode, outcome.result.text).toBe(0);
    expect(outcome.failures, outcome.result.text).toEqual([]);
    expect(outcome.requests).toBeGreaterThan(100);
    return { text: outcome.result.text, replaced: (await nodes()).filter((id) => !before.includes(id)).length };
  }

  beforeAll(async () => {
    const { armored, pair } = await person('alice');
    const changes = {
      // The processors also run the emulator and the clients, and must not cause an election.
      'nodes: 5': 'nodes: 3, performanceMultiplier: 5',
      '{ recipients, threshold: Math.floor(recipients.length / 2) + 1 }': JSON.stringify({
        recipients: [armored],
        threshold: 1,
      }),
    };
    account = await prodAccount(changes, undefined, { delays });
    const { lab, world } = account;
    await quorate('deploy', '--auto-approve');
    const key = join(lab.home, 'alice.key');
    writeFileSync(key, pair.private);
    target = {
      addresses: [`https://${world.network.fromHost}:8200`],
      servername: `vault.${lab.environment}.quorate.internal`,
      ca: bundle((await world.environment(lab).signer.authorities()).server),
      token: (await quorate('keys root', '--key', key)).stdout,
    };
  }, DEPLOYS.timeout);
  afterAll(() => closeAccount(account), DEPLOYS.timeout);

  test('see no failure while the engines restart', async () => {
    changeStack(account.lab, 'nodes: 3,', 'nodes: 3, ui: true,');
    const { text, replaced } = await deployUnderLoad('restart');
    expect([text.match(/^ +restart /gm)?.length, replaced]).toEqual([3, 0]);
  });

  test('see none while the leader is replaced', async () => {
    const { leader } = await statusOfProd(account);
    const machine = `aws_instance.quorate_machines["${leader?.split('-')[0]}"]`;
    const replace = () => terraformIn(account, 'apply', '-auto-approve', `-replace=${machine}`);
    expect(await deployUnderLoad('replacement', replace)).toMatchObject({ replaced: 1 });
  });

  test('see failures when a zone is cut off', async () => {
    const cut = () => account.world.network.cut('10.20.1', true).then(() => delay(10_000));
    expect((await withStrictClients(target, cut, 200)).failures).not.toEqual([]);
  });
});
