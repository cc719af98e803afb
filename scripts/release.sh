#!/usr/bin/env bash
# Packs the release of a tag into a directory, and deploys a lab with that archive elsewhere. It publishes nothing.
set -euo pipefail
# DAY, by default today, is the day on which upstream must support everything that is pinned.
[ $# = 3 ] || [ $# = 4 ] || { echo 'usage: release.sh TAG REPOSITORY-URL DIRECTORY [DAY]' >&2; exit 64; }
mkdir -p "$3"
out=$(cd "$3" && pwd)
cd "$(dirname "$0")/.."
version=$(node -p 'require("./package.json").version')
[ "$1" = "v$version" ] || { echo "the tag is $1, but package.json has $version" >&2; exit 1; }
grep -qx "## $version" CHANGELOG.md || { echo "CHANGELOG.md has no section $version" >&2; exit 1; }
node_modules/.bin/tsx scripts/pins/check.ts "${4:-}"
# The registry compares this with the provenance.
npm pkg set repository.type=git "repository.url=git+$2.git"
npm pack --loglevel=error --pack-destination "$out"
ARCHIVE=$out/quorate-$version.tgz bash scripts/trials/lab.sh
