import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { corporateAuthority } from '../../support/custody/corporate-authority.js';
import { startHaproxy, startStorages } from '../../support/entry/neighbours.js';
import { labOn, longestGap, type Stack } from '../../support/entry/stock-cluster.js';
import { CountingClient, whileCounting } from '../../support/labs/counting-client.js';
import type { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { HAS_RIG, type Rig, startRig } from '../../support/stock/rig.js';
import { until } from '../../support/until.js';

const NAME = 'vault.example.com';
const CREDENTIALS = '/var/lib/quorate/config/storage-credentials';
const DEPLOY = { timeout: 1_200_000 };

describe.runIf(HAS_RIG)('a cluster behind a virtual IP address', () => {
  const dir = mkdtempSync(path.join(tmpdir(), 'quorate-entry-'));
  let rig: Rig;
  let lab: Lab;
  let access: LabAccess;
  let address: string;
  let change: (stack: Omit<Stack, 'entry'>) => void;

  /** Names of the running machines that have the address, as their own kernels say. */
  const holders = async () => {
    const has = async ({ name }: { name: string }) =>
      (await rig.run(name, 'ip address').catch(() => '')).includes(` ${address}/32 `) ? [name] : [];
    return (await Promise.all((await rig.list()).map(has))).flat();
  };
  const holder = (not = '') =>
    until('one machine holds the address', async () => {
      const [first, ...others] = await holders();
      return first !== undefined && first !== not && others.length === 0 ? first : { not: [first, ...others] };
    });
  const healthy = () =>
    until('the cluster is healthy', async () => {
      const report = await lab.status();
      return report.healthy ? report : { not: report.problems };
    });
  /** Does something to the cluster under a counting client. */
  const counted = async (what: string, work: () => Promise<unknown>) =>
    whileCounting(await CountingClient.start(access, address, 100), (client) =>
      longestGap(what, address, 8200, () => work().then(() => client.countsOn())),
    );

  beforeAll(async () => {
    rig = await startRig({ kind: 'nspawn' });
    address = rig.freeAddress();
    const entry = `Entry.virtualIp('${address}')`;
    const project = labOn(rig, { entry });
    lab = project.lab;
    change = (stack) => project.change({ ...stack, entry });
    access = new LabAccess(lab);
    await lab.deploy();
    await access.prepareMount(address);
  }, DEPLOY.timeout);
  afterAll(async () => {
    await access?.close();
    await rig?.stop();
    if (lab) rmSync(path.dirname(lab.dir), { recursive: true, force: true });
    rmSync(dir, { recursive: true });
  });

  test('has one holder, which status names; the engine sees who the client is, and SSH is not there', async () => {
    const [name, { virtual_ip: entry, nodes }] = [await holder(), await healthy()];
    const own = (await rig.list()).find((machine) => machine.name === name)?.address;
    expect(entry).toEqual({ address, port: 8200, holders: [nodes.find((node) => node.address === own)?.id] });
    const audit = await Promise.all(
      (await rig.list()).map((one) => rig.run(one.name, 'cat /var/lib/quorate/logs/audit* || true')),
    );
    const mounting = audit
      .join('\n')
      .split('\n')
      .filter((line) => line.includes('"sys/mounts/') && line.includes('"update"'));
    expect(mounting.at(-1)).toContain(`"remote_address":"${rig.operator}"`);
    expect((await execa('ssh-keyscan', ['-T', '30', own ?? ''])).stdout).toContain('ssh-');
    expect((await execa('ssh-keyscan', ['-T', '2', address], { reject: false })).stdout).toBe('');
  });

  test('moves when the holder loses power, and stays when that one comes back', async () => {
    const lost = await holder();
    await counted('power cut', () => rig.cutPower(lost).then(() => holder(lost)));
    const heir = await holder(lost);
    await rig.powerOn(lost);
    await healthy();
    expect(await holders()).toEqual([heir]);
  });

  test('goes from old machines to new ones, as the HAProxy of the guide does', DEPLOY, async () => {
    await startHaproxy(rig);
    const old = (await rig.list()).map(({ name }) => name);
    change({ generation: 'two' });
    const client = await until('HAProxy serves', () =>
      CountingClient.start(access, rig.operator, 200).catch((error: unknown) => ({ not: error })),
    );
    await whileCounting(client, () => counted('blue/green', () => lab.deploy()));
    await healthy();
    expect(old).not.toContain(await holder());
    expect(await rig.list()).toHaveLength(3);
  });

  test('moves when the engine of the holder ends, or its keepalived is killed', async () => {
    const first = await holder();
    await counted('engine stopped', () => rig.run(first, 'systemctl stop quorate-engine').then(() => holder(first)));
    await rig.run(first, 'systemctl start quorate-engine');
    await healthy();
    const second = await holder();
    const kill = 'systemctl kill --signal=KILL quorate-entry';
    await counted('keepalived killed', () => rig.run(second, kill).then(() => holder(second)));
  });

  test('is given up by a holder that is cut off from the others', async () => {
    const cut = await holder();
    const drop = (hook: string, side: string) =>
      `chain ${hook} { type filter hook ${hook} priority -10; ip ${side} ${rig.network} drop; ip protocol 112 drop; }`;
    await counted('partition', async () => {
      const began = performance.now();
      await rig.run(cut, `nft 'table inet cut { ${drop('input', 'saddr')}; ${drop('output', 'daddr')}; }'`);
      await holder(cut);
      console.info(`the holder that was cut off gave up after ${Math.round(performance.now() - began)} ms`);
    });
    await rig.run(cut, 'nft delete table inet cut');
    await healthy();
  });

  test('is reported where announcements do not arrive', async () => {
    const deaf = 'table inet deaf { chain input { type filter hook input priority -10; ip protocol 112 drop; }; }';
    const names = (await rig.list()).map(({ name }) => name);
    for (const name of names) await rig.run(name, `nft '${deaf}'`);
    const codes = async () => (await lab.status()).problems.map(({ code }) => code);
    await until('status tells', async () => (await codes()).includes('QRT-VIRTUAL-IP-SPLIT') || { not: await codes() });
    for (const name of names) await rig.run(name, 'nft delete table inet deaf');
    await healthy();
  });

  test('has machines that get the credentials for each storage of snapshots, without a restart', DEPLOY, async () => {
    const [name, engine] = [await holder(), 'cat /run/quorate/engine.pid'];
    const before = await rig.run(name, engine);
    for (const { credentials: input, location } of await startStorages(rig)) {
      await lab.quorate(['keys', 'credentials', lab.environment, '--id', location.credentialsId], { input });
      change({ generation: 'two', props: { snapshots: `Snapshots.every('10s').copyTo(${JSON.stringify(location)})` } });
      await lab.deploy();
      await until('a copy can be fetched', async () => {
        const { exitCode, text } = await lab.quorate(['snapshot', 'fetch', lab.environment, 'latest']);
        return exitCode === 0 || { not: [text, (await lab.status()).problems] };
      });
      expect(await rig.run(name, `stat -c '%a %U' ${CREDENTIALS}`)).toContain('600 quorate-agent');
    }
    expect(await rig.run(name, engine)).toBe(before);
    change({ generation: 'two' });
    await lab.deploy();
    expect(await rig.run(name, `test -e ${CREDENTIALS} || echo deleted`)).toContain('deleted');
  });

  test('leaves each node before its engine restarts', DEPLOY, async () => {
    change({ generation: 'two', props: { ui: 'true' } });
    await counted('restart of all engines', () => lab.deploy());
    await healthy();
  });

  test('serves the port and the certificate of the stack', DEPLOY, async () => {
    const leaf = ['basicConstraints=critical,CA:false', `subjectAltName=DNS:${NAME}`, 'extendedKeyUsage=serverAuth'];
    const { sign: command, roots } = corporateAuthority(dir, leaf, 90);
    const certificate = `Certificate.fromCommand(${JSON.stringify(command)}, { roots: '${roots}' })`;
    change({ generation: 'two', props: { names: `['${NAME}']`, port: '443', certificate } });
    await lab.deploy();
    const url = `https://${NAME}/v1/sys/health?standbyok=true`;
    const args = ['-sSf', '--noproxy', '*', '--resolve', `${NAME}:443:${address}`, '--cacert', roots, url];
    expect(JSON.parse((await execa('curl', args)).stdout)).toMatchObject({ sealed: false });
    expect((await healthy()).virtual_ip).toMatchObject({ address, port: 443 });
    const login = await lab.quorate(['login', lab.environment]);
    expect(login.exitCode, login.stderr).toBe(0);
  });
});
