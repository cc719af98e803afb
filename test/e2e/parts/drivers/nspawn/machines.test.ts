import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { machineLogs } from '../../../../../src/drivers/machine-logs.js';
import {
  boot,
  controlGroupsOf,
  cutPower,
  isRunning,
  powerOff,
  processesOf,
} from '../../../../../src/drivers/nspawn/container.js';
import { cutZone, healZone } from '../../../../../src/drivers/nspawn/fabric.js';
import { changesOf, mountRoot, mountsBelow, unmountRoot } from '../../../../../src/drivers/nspawn/root.js';
import { MACHINE_HOME } from '../../../../../src/schema/index.js';
import { HAS_MACHINES } from '../../../../support/drivers/nspawn/has-machines.js';
import { type RealMachine, RealMachines } from '../../../../support/drivers/nspawn/real-machine.js';

const bootId = 'cat /proc/1/stat | cut -d" " -f22';
const forwarding = () => readFileSync('/proc/sys/net/ipv4/ip_forward', 'utf8');
const nameOf = (pid: number) => {
  try {
    return readFileSync(`/proc/${pid}/comm`, 'utf8').trim();
  } catch {
    return '';
  }
};
const namespaces = () => readdirSync('/run/netns');
const links = () => readdirSync('/sys/class/net');

describe.skipIf(!HAS_MACHINES)('real machines', () => {
  const forwardingBefore = forwarding();
  let machines: RealMachines;
  let a: RealMachine;
  let b: RealMachine;

  beforeAll(async () => {
    machines = await RealMachines.open();
    [a, b] = await Promise.all([machines.boot(0), machines.boot(1)]);
  }, 600_000);

  afterAll(async () => {
    await machines.close();
    const names = machines.machines.map(({ name }) => name);
    expect(names.filter((name) => namespaces().some((each) => each.endsWith(name)))).toEqual([]);
    expect(names.flatMap(controlGroupsOf).filter((group) => existsSync(group))).toEqual([]);
    expect(await mountsBelow(machines.dir)).toEqual([]);
    expect(links()).not.toContain(`quorate${machines.fabric.index}`);
  }, 60_000);

  it('have their own systemd, which runs without a failed unit', async () => {
    expect(await machines.answers(a, 'systemctl is-system-running --wait; cat /proc/1/comm')).toBe('running\nsystemd');
  });

  it('show their logs to the host without an agent, but no file that a link in them points to', async () => {
    const record = { id: a.name, driver: 'nspawn', home: a.home } as const;
    const logs = async () =>
      Object.fromEntries((await machineLogs(record, 5)).map(({ source, text }) => [source, text]));
    const directory = `${MACHINE_HOME}/logs`;
    await machines.answers(a, `mkdir -p ${directory}; echo sealed > ${directory}/engine.log`);
    await machines.answers(a, 'systemd-run --wait --unit quorate-agent echo cannot start');
    await expect
      .poll(logs, { timeout: 10_000 })
      .toEqual({ agent: expect.stringMatching(/^cannot start$/m), engine: 'sealed' });
    // Baked images keep their journal in memory.
    await machines.answers(a, 'journalctl --relinquish-var; rm -r /var/log/journal');
    await machines.answers(a, 'systemd-run --wait --unit quorate-agent echo in memory');
    await expect.poll(async () => (await logs())['agent'], { timeout: 10_000 }).toMatch(/^in memory$/m);
    writeFileSync(join(machines.dir, 'engine.log'), 'a file of the host\n');
    await machines.answers(a, `rm -r ${directory}; ln -s ${machines.dir} ${directory}`);
    expect(await logs()).not.toHaveProperty('engine');
  });

  it('reach each other across zones, without a change to the host’s own forwarding', async () => {
    expect(await machines.answers(a, `exec 3<>/dev/tcp/${b.address}/22 && head -c 7 <&3`)).toBe('SSH-2.0');
    expect(forwarding()).toBe(forwardingBefore);
  });

  it('are cut off with their zone and can be reached again after it is healed; both can be repeated', async () => {
    const knock = `timeout 2 bash -c 'exec 3<>/dev/tcp/${b.address}/22' 2>/dev/null && echo in || echo out`;
    await cutZone(machines.fabric, 1);
    await cutZone(machines.fabric, 1);
    expect(await machines.answers(a, knock)).toBe('out');
    await healZone(machines.fabric, 1);
    await healZone(machines.fabric, 1);
    expect(await machines.answers(a, knock)).toBe('in');
  });

  it('have control groups of their own: none sees or ends another’s processes', async () => {
    const [ofA, ofB] = await Promise.all([processesOf(a.name), processesOf(b.name)]);
    expect(ofA.length).toBeGreaterThan(3);
    expect(ofA.filter((pid) => ofB.includes(pid))).toEqual([]);
    const before = await machines.answers(b, bootId);
    await powerOff(a.name, 15_000);
    expect(await isRunning(a.name)).toBe(false);
    expect(await machines.answers(b, bootId)).toBe(before);
    await boot(a);
    await machines.answers(a);
  });

  it('keep their files when they reboot themselves', async () => {
    const launcher = readFileSync(join(b.home, 'launcher.pid'), 'utf8');
    const before = await machines.answers(b, `echo kept > /root/note; ${bootId}`);
    await machines.answers(b, 'systemctl reboot');
    await expect
      .poll(() => machines.answers(b, `cat /root/note; ${bootId}`), { timeout: 20_000 })
      .not.toContain(before);
    expect(await machines.answers(b, 'cat /root/note')).toBe('kept');
    expect(readFileSync(join(b.home, 'launcher.pid'), 'utf8')).toBe(launcher);
  });

  it('have no process left after a power cut, and find what was synced at the next boot', async () => {
    await machines.answers(a, 'echo synced > /root/note; sync');
    await cutPower(a.name);
    expect(await processesOf(a.name)).toEqual([]);
    // This fails if a process still uses the file system.
    await unmountRoot(a.home);
    await mountRoot({ lower: machines.lower, home: a.home });
    await boot(a);
    expect(await machines.answers(a, 'cat /root/note')).toBe('synced');
  });

  it('survive a killed nspawn, and still count as running: a second boot would corrupt them', async () => {
    const nspawn = (await processesOf(a.name)).filter((pid) => nameOf(pid) === 'systemd-nspawn');
    const before = await machines.answers(a, bootId);
    for (const pid of nspawn) process.kill(pid, 'SIGKILL');
    await expect.poll(() => nspawn.filter((pid) => nameOf(pid) !== ''), { timeout: 10_000 }).toEqual([]);
    expect(await isRunning(a.name)).toBe(true);
    expect(await machines.answers(a, bootId)).toBe(before);
    await cutPower(a.name);
    expect(await isRunning(a.name)).toBe(false);
    await boot(a);
    await machines.answers(a);
  });

  it('do not get the host’s resolver settings', async () => {
    expect(existsSync(join(changesOf(a.home), 'etc/resolv.conf'))).toBe(false);
  });

  it('keep their address block when another network is made', async () => {
    const other = await RealMachines.open();
    try {
      expect(other.fabric.index).not.toBe(machines.fabric.index);
    } finally {
      await other.close();
    }
    await machines.answers(a);
  });
});
