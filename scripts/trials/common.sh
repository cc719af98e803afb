# shellcheck shell=bash
# Installs this checkout, or $ARCHIVE, in a temporary project, and enters it. The trial defines `clean_up`.
set -euo pipefail
checkout=$(cd "$(dirname "$0")/../.." && pwd)
project=$(mktemp -d)

finish() {
  local code=$?
  set +e
  (set -e; clean_up)
  local left=$?
  if [ "$left" = 0 ]; then rm -rf "$project"; else echo "NOT CLEANED UP: continue in $project" >&2; fi
  if [ "$code$left" = 00 ]; then echo PASSED; else echo FAILED >&2; exit 1; fi
}
trap finish EXIT
trap 'exit 130' INT TERM

# Replaces a pattern in a file, and fails if it is not there.
edit() {
  grep -q "$2" "$1" || { echo "$1 has no $2" >&2; return 1; }
  sed "s|$2|$3|" "$1" > "$1.new"
  mv "$1.new" "$1"
}

cd "$project"
if [ -n "${ARCHIVE:-}" ]; then cp "$ARCHIVE" .; else npm pack --loglevel=error "$checkout"; fi
echo '{ "private": true }' > package.json
npm install --no-audit --no-fund ./quorate-*.tgz
PATH=$project/node_modules/.bin:$PATH
