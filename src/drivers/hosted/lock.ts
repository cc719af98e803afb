/**
 * Shell text that holds a lock on descriptor 9 until the script ends, or fails when another process keeps it for this many
 * seconds. Whoever can open a file can lock it, so only root may read this one.
 *
 * @param file in a directory that only root can write to
 */
export function lockOn(file: string, seconds: number): string {
  return `(umask 077; : >> ${file}); exec 9< ${file}
flock -w ${seconds} 9 || { echo 'another command has held ${file} for ${seconds} s: lslocks shows which' >&2; exit 1; }`;
}
