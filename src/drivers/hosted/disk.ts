// Whether the disk of a host can take another node.
import { SERVICES_HOME, UNWRITABLE_FIX } from '../../schema/index.js';
import type { HostProblem } from './host-problem.js';
import type { HostShell } from './shell.js';
import { HOSTED } from './unit.js';

/** Two images, and room for the data of two nodes. */
const MIN_MIB = 1024;
const MIN_INODES = 1_000;
const TRIAL_SECONDS = 15;

/**
 * Tries to create a file where nodes are stored, and removes it. The trial runs in the background, because a process
 * that waits for a disk cannot be ended.
 */
function scriptFor(home: string): string {
  return `dir=${home}
[ -d $dir ] || dir=/var/lib
echo dir $dir
echo space $(df -Pk $dir | awk 'NR == 2 { print int($(NF - 2) / 1024) }')
echo inodes $(df -Pi $dir | awk 'NR == 2 && $(NF - 4) > 0 { print $(NF - 2) }')
{ (file=$dir/.quorate-check.$$
  said=$(LC_ALL=C dd if=/dev/zero of=$file bs=4096 count=1 conv=fsync status=none 2>&1) || echo "refusal \${said##*: }"
  rm -f $file) 2> /dev/null & } | timeout ${TRIAL_SECONDS} cat || echo refusal no answer in ${TRIAL_SECONDS} s`;
}

/** @param runsServices whether its nodes are services, and not containers */
export async function diskProblems(shell: Pick<HostShell, 'run'>, runsServices: boolean): Promise<HostProblem[]> {
  const output = await shell.run('try its disk', scriptFor(runsServices ? SERVICES_HOME : HOSTED));
  const reported = (name: string) => new RegExp(`^${name} (.+)$`, 'm').exec(output)?.[1];
  const [dir, space, inodes, refusal] = ['dir', 'space', 'inodes', 'refusal'].map(reported);
  if (space === undefined)
    return [{ problem: 'its free disk space is unknown', fix: `Make \`df -Pk ${dir}\` work on it.` }];
  if (Number(space) < MIN_MIB)
    return [{ problem: `${dir} has ${space} MiB free, expected ${MIN_MIB}`, fix: 'Free disk space.' }];
  if (Number(inodes) < MIN_INODES)
    return [{ problem: `${dir} has ${inodes} inodes free, expected ${MIN_INODES}`, fix: 'Delete files on that disk.' }];
  return refusal === undefined ? [] : [{ problem: `${dir} takes no writes: ${refusal}`, fix: UNWRITABLE_FIX }];
}
