import type { HostProblem } from './host-problem.js';
import type { HostShell } from './shell.js';

/**
 * Lists the swap areas on disks, unless `MemorySwapMax=0` has an effect: systemd ignores it without swap accounting in
 * the memory controller of cgroup v2. zram stays in memory unless it has a backing device.
 */
const UNGUARDED_SWAP = `if ls /sys/fs/cgroup/*/memory.swap.max > /dev/null 2>&1; then exit 0; fi
for area in $(awk 'NR > 1 { print $1 }' /proc/swaps 2>/dev/null); do
  case $area in /dev/zram*) grep -qsvx none "/sys/block/\${area#/dev/}/backing_dev" || continue ;; esac
  printf '%s\\n' "$area"
done`;

/** Whether the host can write a node's memory to a disk. That does not keep it from running one. */
export async function swapRisks(shell: HostShell): Promise<readonly HostProblem[]> {
  const areas = (await shell.run('list its swap areas', UNGUARDED_SWAP)).trim().replaceAll('\n', ', ');
  if (areas === '') return [];
  return [
    {
      problem: `a node's memory, with its keys, can be swapped to ${areas}: cgroup v2 does not limit swap on this server`,
      fix: 'Unless that swap is encrypted, disable it, or boot with `systemd.unified_cgroup_hierarchy=1 cgroup_enable=memory` (Raspberry Pi OS: in /boot/firmware/cmdline.txt).',
    },
  ];
}
