/**
 * Shell text that holds a lock on descriptor 9 until the script ends, or fails when another process keeps it for this many
 * seconds. Whoever can open a file can lock it, so only root may read this one. Its holder deletes it in a trap on EXIT, and
 * a process that has waited for the deleted file begins again.
 *
 * @param file in a directory that only root can write to
 */
export function lockOn(file: string, seconds: number): string {
  return `while :; do
  mask=$(umask); umask 077; exec 9>> ${file}; umask "$mask"
  flock -w ${seconds} 9 || { echo 'another command has held ${file} for ${seconds} s: lslocks shows which' >&2; exit 1; }
  [ "$(stat -Lc %h /proc/self/fd/9)" = 0 ] || break
done
trap 'rm -f ${file}' EXIT`;
}
