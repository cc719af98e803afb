import { HostShell } from '../../../../drivers/index.js';
import { outsideHostsIn } from '../../../../platforms/index.js';
import type { Check } from '../../check.js';
import { type Finding, ok } from '../../finding.js';
import { onServer, unreachable, warning } from './problems.js';

/** Percent of a disk. */
const NEARLY_FULL = 90;
const FULLEST_FIRST = `df -P /srv /srv/quorate-*/*/ /opt /var/lib 2> /dev/null | awk 'NR > 1 { print $5 + 0, $6 }' | sort -rn`;

/** The operations host and the backup server can be managed, and have disk space for the store and the copies. */
export const outsideHosts: Check<'project'> = {
  name: 'outside hosts',
  observes: 'project',
  async run({ configuration, project }) {
    const found = Object.entries(outsideHostsIn(configuration)).map(async ([role, host]) => {
      if (host === undefined) return [];
      const finding = await HostShell.on(host, { project, patient: true }, judgeDisks).catch(unreachable);
      return onServer(role, host.address, finding);
    });
    return (await Promise.all(found)).flat();
  },
};

async function judgeDisks(shell: HostShell): Promise<Finding> {
  const [used, mount] = (await shell.run('measure its disks', FULLEST_FIRST)).split(/\s/);
  const fullest = `its fullest disk (${mount}) is ${used} % full`;
  return Number(used) < NEARLY_FULL ? ok(`ssh and sudo work; ${fullest}`) : warning(fullest, 'Free or add disk space.');
}

export const CHECKS = [outsideHosts];
