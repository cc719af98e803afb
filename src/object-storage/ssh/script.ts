// The shell functions that keep objects as files on a server. They need `sh`, and coreutils and flock or BusyBox.
import { shellWord } from '../../lib/index.js';

/** Exit codes of the functions; any other but 0 is a failure that the output explains. */
export const EXIT = { noObject: 70, condition: 71, noDirectory: 72, denied: 73, noTool: 74, exposed: 75 } as const;

/**
 * Keys are only letters, digits and `._-/`, so they need no quotes. Values are arguments of functions and of `echo`,
 * which every shell has built in: no process has them as its arguments.
 *
 * A missing or forbidden directory must never look like an empty one, and `[ -e ]` does not tell them apart. Files are
 * private to the account, unless the directory has the setgid bit: then its group shares them.
 *
 * A write has arrived completely before it takes the lock, and the kernel releases that when the writer dies.
 */
export function definitionsFor(directory: string): string {
  return `root=${shellWord(directory)}
export LC_ALL=C
reachable() {
  path=$1
  while [ ! -e "$path" ]; do path=\${path%/*}; path=\${path:-/}; done
  [ ! -d "$path" ] || [ -x "$path" ] || exit ${EXIT.denied}
}
enter() {
  reachable "$root"
  [ -d "$root" ] || exit ${EXIT.noDirectory}
  cd "$root" || exit
}
lock() {
  enter
  [ -w . ] || exit ${EXIT.denied}
  if [ -g . ]; then umask 007; else umask 077; fi
  exec 9>> .lock && flock 9 || exit
}
sum() { sha256sum < "$1" | cut -c 1-64; }
get() {
  enter
  [ ! -f "$1" ] || exec base64 < "$1"
  reachable "./$1"
  [ ! -f "$1" ] || exec base64 < "$1"
  exit ${EXIT.noObject}
}
put() {
  lock
  reachable "./$1"
  [ ! -d "$1" ] || { echo 'it is a directory'; exit 1; }
  case $2 in
    any) ;;
    absent) [ ! -e "$1" ] || exit ${EXIT.condition} ;;
    *) [ -f "$1" ] && [ "$(sum "$1")" = "$2" ] || exit ${EXIT.condition} ;;
  esac
  parent=./$1; parent=\${parent%/*}
  trap 'rm -f .draft' EXIT
  [ ! -e .draft ] || rm -f .draft
  echo "$4" | base64 -d > .draft || exit
  [ "$(sum .draft)" = "$3" ] || { echo 'the file was not written completely'; exit 1; }
  [ -d "$parent" ] || mkdir -p "$parent" || exit
  sync .draft && mv -f .draft "$1" && trap - EXIT && sync "$parent" .
}
remove() {
  lock
  reachable "./$1"
  [ -f "$1" ] || exit 0
  parent=./$1
  rm -f "$1" && sync "\${parent%/*}"
}
list() {
  enter
  reachable "./$1"
  [ ! -d "./$1" ] || exec find "./$1" -type f ! -name '.*'
}
create() {
  for tool in base64 cut find flock sha256sum sync; do
    command -v $tool > /dev/null || { echo $tool; exit ${EXIT.noTool}; }
  done
  parent=\${root%/*}; parent=\${parent:-/}
  reachable "$root"
  if [ ! -d "$root" ]; then
    [ -d "$parent" ] || exit ${EXIT.noDirectory}
    [ -w "$parent" ] || exit ${EXIT.denied}
    if [ -g "$parent" ]; then umask 007; else umask 077; fi
    mkdir "$root" || exit
  fi
  enter
  [ -z "$(find . -prune -perm -002)" ] || exit ${EXIT.exposed}
  [ -g . ] && echo group || echo account
}`;
}
