#!/usr/bin/env bash
# Deploys a lab, stores a secret, upgrades the lab, and reads the secret. Free.
clean_up() { [ ! -d .quorate/lab ] || quorate down lab --force --yes; }
# shellcheck source=scripts/trials/common.sh
. "$(dirname "$0")/common.sh"

QUORATE_ENGINE_NEWS=off quorate init --yes
newest=$(sed -n "s/.*Engine.openbao('\(.*\)').*/\1/p" stacks/lab.ts)
edit stacks/lab.ts "openbao('$newest')" "openbao('2.6.2')"
quorate deploy lab --yes
quorate exec lab -- bao secrets enable kv
quorate exec lab -- bao kv put kv/trial answer=42
quorate upgrade lab --to "$newest" --no-review
quorate deploy lab --yes
quorate status lab | grep "healthy, openbao $newest"
quorate exec lab -- bao kv get -field=answer kv/trial | grep -x 42
