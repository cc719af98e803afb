// Each step leaves the servers as the next one needs them.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { acquireEngine } from '../../../../src/engine/index.js';
import type { EngineRelease } from '../../../../src/schema/index.js';
import { signal } from '../../../support/crash/process-tree.js';
import { person } from '../../../support/labs/people.js';
import { linesOf } from '../../../support/manual/pages.js';
import { footprintOf } from '../../../support/platforms/hosts/servers.js';
import type { Takeover } from '../../../support/platforms/hosts/takeover.js';

const [INIT = '', PLAN = '', ADOPT = '', LEAVE = '', DEPLOY = ''] = linesOf('guides/adopt-in-place')
  .filter((line) => !line.includes('--lost'))
  .map((line) => line.replace('npx quorate ', ''));

/** The line with which a step begins, up to its reason. */
const STEP =
  /^(record|add the audit|join \S+ to|take a snapshot of|let \S.* vote|move the clients|set up the logins|check it|start \S+ on|remove \S+ from cluster|wipe|restore the)[^:]*(?=:)/;
/** So that runs end before, in and after the changes of a step. */
const DELAYS_MS = [0, 900, 300, 1_800];

/** Runs the command until it succeeds, and kills each run in the first step in which none was killed. Returns those. */
async function killedAtEveryStep({ lab, secrets }: Takeover, line: string): Promise<string[]> {
  const killed: string[] = [];
  const [program = '', ...words] = [...lab.wrapper, process.execPath, 'node_modules/quorate/bin/quorate.mjs'];
  for (;;) {
    let timer: NodeJS.Timeout | undefined;
    const onLine = (printed: string) => {
      process.stdout.write(`${printed}\n`);
      const step = STEP.exec(printed)?.[0];
      if (step === undefined || timer !== undefined || killed.includes(step)) return;
      // A later kill would hit the deploy or the end of the command.
      const delayMs = /^(check it|set up|restore the)/.test(step) ? 0 : DELAYS_MS[killed.length % DELAYS_MS.length];
      timer = setTimeout(() => signal(-pid, 'SIGKILL'), delayMs);
      killed.push(step);
    };
    const { pid, ended } = lab.start(program, [...words, ...line.split(' ')], { ...secrets, onLine });
    const { exitCode, text } = await ended;
    clearTimeout(timer);
    // A run that dies without this test's signal has crashed.
    if (exitCode === undefined && timer !== undefined) continue;
    expect(exitCode, text).toBe(0);
    return killed;
  }
}

export async function plan(site: Takeover): Promise<void> {
  const footprints = () => Promise.all(site.servers.map((one) => footprintOf(site.rig, one)));
  const before = await footprints();
  expect(INIT).toMatch(/^init --hosts \S+$/);
  await site.init();
  expect(await site.succeeds(PLAN)).toContain('6 voters on 3 servers, of which 1 may fail');
  expect(await footprints()).toEqual(before);
}

export async function killedTakeover(site: Takeover): Promise<void> {
  const killed = await site.unnoticed(() => killedAtEveryStep(site, `${ADOPT} --yes`));
  expect(killed.filter((step) => step.startsWith('move the clients'))).toHaveLength(3);
  await site.expectTakenOver();
}

export async function oldProcess(site: Takeover): Promise<void> {
  // With the unit where Ansible roles put it, and a drop-in that the stand-in has to override.
  const script = `rm -r /etc/systemd/system.control; cp /usr/lib/systemd/system/vault.service /etc/systemd/system
mkdir /etc/systemd/system/vault.service.d
printf '[Service]\\nExecStart=\\nExecStart=/usr/bin/vault server -config=/etc/vault.d/vault.hcl\\n' > /etc/systemd/system/vault.service.d/override.conf
systemctl daemon-reload; systemctl restart vault`;
  await site.unnoticed(async () => {
    await site.rig.run(site.servers[1].name, script);
    expect((await site.lab.status()).problems).toMatchObject([{ code: 'QRT-OLD-PROCESS' }]);
    await site.succeeds(ADOPT, { input: '', variables: {} });
  });
  await site.expectTakenOver();
}

export async function killedWayBack(site: Takeover): Promise<void> {
  const killed = await site.unnoticed(() => killedAtEveryStep(site, LEAVE));
  expect(killed.filter((step) => step.startsWith('start'))).toHaveLength(3);
  expect(await site.units()).toEqual(['enabled running']);
  const root = site.old.client(site.servers[0]);
  expect((await root.raft.configuration()).map(({ node_id }) => node_id).sort()).toEqual(['one', 'three', 'two']);
  const names = [
    ...Object.keys({ ...(await root.audit.list()), ...(await root.auth.list()), ...(await root.mounts.list()) }),
    ...(await root.policies.list()),
  ];
  await root.close();
  expect(names.filter((name) => /quorate|app|file/.test(name))).toEqual(['file/', 'app/', 'app']);
  expect(await site.type(`${DEPLOY} --auto-approve`)).toMatchObject({
    exitCode: 1,
    text: expect.stringContaining('--in-place'),
  });
}

export async function withHolders(site: Takeover): Promise<void> {
  let sent: Promise<void> | undefined;
  const send = async (line: string) => {
    expect((await site.type(`${line}0`)).text).toContain('no command with this code');
    for (const input of site.old.shares.slice(2)) await site.succeeds(line, { input, variables: {} });
  };
  const onLine = (printed: string) => {
    const line = /adopt prod --share \w+/.exec(printed)?.[0];
    if (line) sent = send(line);
  };
  await site.unnoticed(() => site.succeeds(`${ADOPT} --yes --holders`, { input: '', onLine }));
  await sent;
  await site.expectTakenOver();
}

export async function peerSeal(site: Takeover): Promise<void> {
  site.edit('Seal.shamir()', 'Seal.peers()');
  const refused = await site.type(`${DEPLOY} --auto-approve`);
  expect(refused.exitCode).toBe(1);
  expect(refused.text.replaceAll(/\s+/g, ' ')).toMatch(/QRT-THRESHOLD.*would need 1 of 1 shares.*needs 3 of 5 now/);
  for (const name of ['bob', 'carol', 'dave', 'erin'])
    writeFileSync(join(site.lab.dir, `stacks/holders/${name}.asc`), (await person(name)).armored);
  await site.unnoticed(async () => {
    for (let stops = 0; ; stops += 1) {
      const { exitCode, text } = await site.type(`${DEPLOY} --auto-approve`);
      if (exitCode === 0) return;
      expect(text).toContain('QRT-UNSEAL-NEEDED');
      expect(stops).toBeLessThan(3);
      expect(text).toMatch(/quorate_cluster\.\w+: waits for its share holders$/m);
      expect(text).not.toMatch(/FAILED|Error:|gpg/);
      const words = text.replaceAll(/\s+/g, ' ');
      expect(words).toMatch(/QRV-KEY-POLICY .*any 3 of the stack’s 5 share holders can then decrypt all data/);
      const [first = '', ...others] = site.old.shares.slice(0, 3);
      expect((await site.type('unseal prod', { input: first })).text).toMatch(/ 1\/3 shares$/m);
      const unsealed = await site.type('unseal prod', { input: others.join('\n') });
      expect(unsealed).toMatchObject({ exitCode: 0, text: expect.stringMatching(/ 2\/3 shares\n\S+ unsealed$/m) });
    }
  });
  expect((await site.type(LEAVE)).text).toContain('its seal is peers instead of shamir');
}

export async function upgrade(site: Takeover, name: EngineRelease['name'], version: string): Promise<void> {
  const { path, sha256 } = await acquireEngine({ name, version }, { policy: 'lab' });
  // Tests have no Vault from its vendor.
  const engine =
    name === 'vault' ? `file(${JSON.stringify({ name, version, path, sha256 })})` : `openbao('${version}')`;
  site.edit(/Engine\.file\(.+?\)/, `Engine.${engine}`);
  await site.unnoticed(() => site.succeeds(`${DEPLOY} --auto-approve`));
  await site.healthy(site.servers, `${name}@${version}`);
  for (const server of site.servers)
    expect(await site.rig.run(server.name, 'curl -sS http://127.0.0.1:8100/v1/sys/health')).toContain(`"${version}"`);
}
