#!/usr/bin/env bash
# In a new private repository, the generated workflow opens a pull request, and a review comments on it.
# About ten minutes of GitHub Actions. Needs `gh auth login --scopes workflow,delete_repo`; that token becomes a secret there.
clean_up() { [ -z "${repository:-}" ] || gh repo delete "$repository" --yes; }
# shellcheck source=scripts/trials/common.sh
. "$(dirname "$0")/common.sh"

within_ten_minutes() {
  for _ in $(seq 60); do "$@" && return; sleep 10; done
  gh run list
  return 1
}
is_reviewed() { gh pr view 1 --json comments --jq '.comments[].body' | grep fingerprint; }

gh auth status 2>&1 | grep delete_repo
QUORATE_ENGINE_NEWS=off quorate init --yes
edit stacks/lab.ts "openbao('.*')" "openbao('2.7.1')"
quorate upgrade lab --workflow
# The lab is reviewed in place of a stack on AWS.
review=.github/workflows/quorate.yml
edit $review 'stack prod' 'stack lab'
perl -0pi -e 's/if: "hashFiles.*\n +//' $review
git init --initial-branch main
git add --all
git -c user.name=trial -c user.email=trial@example.com commit --message 'Add a lab'
name=$(gh api user --jq .login)/quorate-trial-$(date +%s)
gh repo create "$name" --private --source .
repository=$name
git push --set-upstream origin main
gh auth token | gh secret set UPGRADE_TOKEN
within_ten_minutes gh workflow run upgrade-lab.yml
within_ten_minutes is_reviewed
