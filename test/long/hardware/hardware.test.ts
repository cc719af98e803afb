import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { readPeerSeal, writePeerSeal } from '../../../src/cluster/index.js';
import type { StatusReport } from '../../../src/schema/index.js';
import { type LabAccess, MOUNT } from '../../support/labs/lab-access.js';
import { OwnMachines } from '../../support/labs/own-machines.js';
import { filesWith, keyTexts } from '../../support/labs/peer-seal.js';
import { RentedServers } from '../../support/platforms/hosts/rented.js';
import { chooseSeed, soakOnly } from '../../support/soak.js';
import { cutAllPower, equip, expectBackUnattended, HARDWARE, PIN } from '../../support/stock/hardware.js';
import { HAS_RIG, type Rig } from '../../support/stock/rig.js';
import { until } from '../../support/until.js';

const timeout = 1_500_000;
const SOON = { timeout: 180_000, interval: 2_000 };
const RELEASES = { vault: ['vault@1.19.0', 'vault@1.21.4'], openbao: ['openbao@2.6.2', 'openbao@2.7.2'] } as const;
type Kind = keyof typeof HARDWARE;
/** In the short form, the seed decides which platform has which device. */
const [FIRST, SECOND] = chooseSeed() % 2 === 0 ? (['tpm', 'hsm'] as const) : (['hsm', 'tpm'] as const);

/** A cluster on three servers that have this hardware. */
interface Site {
  readonly rig: Rig;
  readonly access: LabAccess;
  readonly address: string;
  /** Returns the variables with which commands see this stack. @param peers undefined: without the hardware */
  declare(engine: string, peers: object | undefined): Record<string, string>;
  /** @param variables of the last deploy */
  stop(variables: Record<string, string>): Promise<void>;
}

async function hosts(kind: Kind): Promise<Site> {
  const images = ['debian-12', 'debian-13', 'ubuntu-24.04'] as const;
  const { rented, servers } = await RentedServers.start('nspawn', ['one', 'two', 'three'], images);
  const { rig, access } = rented;
  rented.declare(servers, RELEASES.openbao[0], { peers: HARDWARE[kind].peers });
  const lack = kind === 'tpm' ? 'it has no TPM 2.0' : 'pkcs11-tool is not installed';
  expect((await rented.quorate('doctor')).text.match(new RegExp(`^fail +host \\S+ +${lack}`, 'gm'))).toHaveLength(3);
  await Promise.all(servers.map(({ name }) => equip(rig, name, kind)));
  const declare: Site['declare'] = (engine, peers) => {
    rented.declare(servers, engine, { peers });
    return {};
  };
  return { rig, access, address: servers[0]?.address ?? '', declare, stop: () => rented.stop() };
}

async function machines(kind: Kind): Promise<Site> {
  const own = await OwnMachines.start({ kind: 'nspawn' });
  const STEP = Buffer.from(HARDWARE[kind].install).toString('base64');
  const declare: Site['declare'] = (ENGINE, peers) => ({ ENGINE, STEP, PEERS: JSON.stringify(peers ?? {}) });
  return { rig: own.rig, access: own.access, address: own.entry, declare, stop: (variables) => own.end(variables) };
}

describe
  .runIf(HAS_RIG)
  .each([
    { platform: 'hosts', kind: FIRST, engine: 'vault' },
    { platform: 'machines', kind: SECOND, engine: 'openbao' },
    ...soakOnly(
      { platform: 'hosts', kind: SECOND, engine: 'vault' },
      { platform: 'machines', kind: FIRST, engine: 'openbao' },
      { platform: 'hosts', kind: 'hsm', engine: 'openbao' },
      { platform: 'machines', kind: 'hsm', engine: 'vault' },
    ),
  ] as const)('$platform with $kind and $engine', { timeout }, ({ platform, kind, engine }) => {
  const [OLD, NEW] = RELEASES[engine];
  const { peers, inside } = HARDWARE[kind];
  let site: Site;
  let variables = {};
  let firstSnapshot = '';
  const printed: string[] = [];

  const quorate = async (words: string, more: readonly string[] = [], input = '') => {
    const { lab } = site.access;
    const { exitCode, text } = await lab.quorate([...words.split(' '), lab.environment, ...more], { variables, input });
    printed.push(text);
    expect(exitCode, text).toBe(0);
    return text;
  };
  const problems = async (): Promise<StatusReport['problems']> => (await site.access.lab.status()).problems;
  const healthy = () =>
    until('the cluster is healthy', () => problems().then((all) => all.length === 0 || { not: all }), SOON.timeout);
  const deploy = async (release: string, options: object | undefined) => {
    variables = site.declare(release, options);
    const text = await quorate('deploy', ['--auto-approve']);
    site.access.cluster.logins.forget();
    return text;
  };
  const secrets = async () => (await site.access.admin(site.address)).kv2(MOUNT);
  const names = async () => (await site.rig.list()).map(({ name }) => name).filter((name) => name !== 'jump');
  const onAll = async (script: string) => await Promise.all((await names()).map((name) => site.rig.run(name, script)));
  const survivesPowerCut = async () => {
    await expectBackUnattended(site.rig, await names(), site.access, site.address);
    await healthy();
    expect((await (await secrets()).get('kept'))?.data).toEqual({ value: 'from the beginning' });
  };
  const COPIES = 'find /var/lib/quorate* -name wrapped-keys.json | wc -l';

  beforeAll(async () => {
    site = await (platform === 'hosts' ? hosts : machines)(kind);
    if (kind === 'hsm') await quorate('keys credentials', [], `${PIN}\n`);
    expect(await deploy(OLD, peers)).not.toContain('QRT-SEAL-WRAP');
    await healthy();
    await site.access.prepareMount(site.address);
    await (await secrets()).put('kept', { value: 'from the beginning' });
    await quorate('snapshot take');
    firstSnapshot = (await site.access.environment.snapshots.list())[0]?.id ?? '';
  }, timeout);
  afterAll(() => site?.stop(variables), timeout);

  test('the doctor finds the device of every node', async () => {
    expect((await quorate('doctor')).match(/^ok +seal \S+ +the (TPM|HSM) unwraps its key/gm)).toHaveLength(3);
  });

  test('clients are served after a power cut of all servers', async () => {
    await survivesPowerCut();
    if (kind === 'hsm') return;
    const counters = await onAll('tpm2_getcap -T device:/dev/tpmrm0 properties-variable | grep LOCKOUT_COUNTER');
    expect(counters).toEqual(Array(3).fill('TPM2_PT_LOCKOUT_COUNTER: 0x0'));
  });

  test('also after an upgrade that rotates the key', async () => {
    // On hosts it does so only if a rotation is due.
    const { store } = site.access.environment;
    if (platform === 'hosts') await writePeerSeal(store, { ...(await readPeerSeal(store)), exposed: true });
    await deploy(NEW, peers);
    await healthy();
    expect((await keyTexts(site.access)).derived).toHaveLength(4);
    await survivesPowerCut();
  });

  test('also after the restore of a snapshot from before the rotation', async () => {
    await (await secrets()).put('kept', { value: 'later' });
    await quorate('restore', ['--snapshot', firstSnapshot]);
    site.access.cluster.logins.forget();
    await survivesPowerCut();
  });

  test('no disk has a key, and no state or output the PIN', async () => {
    const { master, derived } = await keyTexts(site.access);
    const patterns = [...master, ...derived].map((text) => `-e '${text}'`).join(' ');
    const search = `grep -rlsF -D skip --exclude-dir=image --exclude-dir=apt ${patterns} /var /etc /tmp /root`;
    const found = await onAll(`echo '${derived[0]}' > /var/lib/planted; ${search}; rm /var/lib/planted`);
    expect(found).toEqual(Array(3).fill('/var/lib/planted'));
    expect(await onAll(COPIES)).toEqual(['1', '1', '1']);
    expect(await filesWith(site.access.lab.store, [PIN])).toEqual(
      kind === 'hsm' ? [expect.stringMatching(/working\/keys\/seal-credentials-1/)] : [],
    );
    for (const secret of [PIN, ...derived]) expect(printed.join('\n')).not.toContain(secret);
  });

  test('a node whose device is away gets the key from its peers, and status says why', async () => {
    const [name = ''] = await names();
    await site.rig.run(name, `mv ${inside} ${inside}.away`);
    await cutAllPower(site.rig, [name]);
    const why = kind === 'tpm' ? /its TPM.*\/dev\/tpmrm0 does not exist/ : /the HSM.*pkcs11-tool failed/;
    await expect
      .poll(problems, SOON)
      .toEqual([expect.objectContaining({ code: 'QRT-SEAL-WRAP', message: expect.stringMatching(why) })]);
    await site.rig.run(name, `mv ${inside}.away ${inside}; systemctl start test-tpm || true`);
    await healthy();
  });

  test("disks open nothing with another server's device, and an operator's unseal repairs the copies", async () => {
    const all = await names();
    const keysInMemory = () => onAll('find /run/quorate* -name keys.json');
    expect(await keysInMemory()).toEqual(Array(3).fill(expect.stringMatching(/keys\.json$/)));
    const devices = await onAll(`systemctl stop test-tpm 2>/dev/null; tar -cz -C ${inside} . | base64 -w 0`);
    for (const [at, name] of all.entries()) {
      await site.rig.run(name, `rm -r ${inside}/*; echo ${devices[(at + 1) % 3]} | base64 -d | tar -xz -C ${inside}`);
    }
    await cutAllPower(site.rig, all);
    const why = kind === 'tpm' ? 'integrity check failed' : 'C_Decrypt';
    await expect
      .poll(async () => (await problems()).filter(({ message }) => message.includes(why)), SOON)
      .toHaveLength(3);
    expect((await problems())[0]?.code).toBe('QRT-SEAL-KEY-NEEDED');
    expect(await keysInMemory()).toEqual(['', '', '']);
    await quorate('unseal');
    await healthy();
    await survivesPowerCut();
  });

  if (platform === 'hosts')
    test('a deploy switches it off and on, and restarts no engine', async () => {
      const engines = () => onAll("systemctl show -P MainPID 'quorate-*-engine.service'");
      const before = await engines();
      await deploy(NEW, undefined);
      expect(await onAll('find /var/lib/quorate* -name wrapped-keys.json -o -name seal-credentials')).toEqual([
        '',
        '',
        '',
      ]);
      await deploy(NEW, peers);
      await healthy();
      expect(await onAll(COPIES)).toEqual(['1', '1', '1']);
      expect(await engines()).toEqual(before);
    });
});
