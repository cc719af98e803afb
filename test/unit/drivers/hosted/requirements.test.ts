import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { type HostShell, hostProblems, swapRisks } from '../../../../src/drivers/index.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

/** A host with these files of the kernel and of systemd, and with shell functions in place of programs. */
async function hostWith(files: Readonly<Record<string, string>>, functions = ''): Promise<HostShell> {
  const cwd = await temporaryDir();
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), content);
  }
  const run = async (_: string, script: string) =>
    (await execa('sh', ['-euc', `${functions}\n${script.replaceAll(/(?<=[ "])\/(?=proc|sys|run)/g, '')}`], { cwd }))
      .stdout;
  return { run } as HostShell;
}

test.each([
  ['', {}, false],
  ['/var/swap', {}, true],
  ['/var/swap', { 'sys/fs/cgroup/system.slice/memory.swap.max': 'max' }, false],
  ['/var/swap', { 'sys/fs/cgroup/system.slice/memory.max': 'max' }, true],
  ['/dev/zram0', {}, false],
  ['/dev/zram0', { 'sys/block/zram0/backing_dev': 'none\n' }, false],
  ['/dev/zram0', { 'sys/block/zram0/backing_dev': '/dev/loop0\n' }, true],
])('with the swap area "%s" and %j, memory can reach a disk: %s', async (area, files, isRisk) => {
  const swaps = `Filename\tType\tSize\tUsed\tPriority\n${area && `${area} file\t524284\t0\t-2\n`}`;
  const risks = await swapRisks(await hostWith({ ...files, 'proc/swaps': swaps }));
  expect(risks.map(({ problem }) => problem)).toEqual(isRisk ? [expect.stringContaining(`swapped to ${area}:`)] : []);
});

/** An old kernel to which everything was backported. */
const CAPABLE = `command() { :; }; nft() { :; }; ss() { :; }; findmnt() { :; }; ip() { echo eth0; }
uname() { [ $1 = -m ] && echo x86_64 || echo 4.18.0; }
getconf() { echo glibc 2.28; }
systemctl() { echo ProtectProc=default; }
df() { echo; echo my disk 9999999 0 1048576 1% /; }`;

test.each([
  ['', []],
  ['df() { echo; echo disk 9999999 0 1048575 1% /; }', ['has 1023 MiB free']],
  ['df() { false; }', ['free disk space is unknown']],
  ['systemctl() { :; }', ['does not know ProtectProc']],
  ['getconf() { echo glibc 2.17; }', ['and has 2.17']],
  ['getconf() { false; }', ['and has none']],
  ['nft() { echo Error: Operation not supported >&2; false; }', ['packet filter: Error: Operation not supported']],
])('a host with "%s" has the problems %j', async (change, expected) => {
  const shell = await hostWith({ 'run/systemd/system/unit': '' }, `${CAPABLE}\n${change}`);
  const found = await hostProblems(shell, { architecture: 'amd64', addresses: ['127.0.0.1:8210'] });
  expect(found.map(({ problem }) => problem)).toEqual(expected.map((text) => expect.stringContaining(text)));
});

test.each([
  ['ss', 'apt-get install iproute2'],
  ['ss | apt-get', 'dnf install iproute'],
])('a host without "%s" is told to run %s', async (missing, fix) => {
  const command = `command() { case $2 in ${missing}) false ;; esac; }`;
  const shell = await hostWith({ 'run/systemd/system/unit': '' }, `${CAPABLE}\n${command}`);
  const found = await hostProblems(shell, { architecture: 'amd64', addresses: ['127.0.0.1:8210'] });
  expect(found).toEqual([{ problem: 'ss is not installed', fix: `As root: ${fix}` }]);
});
