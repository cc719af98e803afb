#!/usr/bin/env bash
# Reads both vendors' releases, then downloads and verifies the newest of each, and a plugin. Free; about 1 GB of traffic.
clean_up() { :; }
# shellcheck source=scripts/trials/common.sh
. "$(dirname "$0")/common.sh"

export XDG_CACHE_HOME=$project/cache
quorate engine news
for engine in vault openbao; do
  newest=$(node -p "require('./cache/quorate/release-data.json').$engine.supported[0].newest")
  quorate engine add "$engine@$newest"
  quorate engine fetch "$engine@$newest"
done
quorate engine add kms-aws@v0.1.1
quorate engine verify
