import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { QuorateError } from '../../schema/index.js';
import { firstSteps, githubHostOf } from '../init/github-workflow.js';
import { layoutOf } from '../init/review-job.js';

/** For github.com, which has the releases. It does not know the tokens of an Enterprise Server. */
const RELEASES_TOKEN = `env:
          # Runners share their addresses, and so the limit on anonymous requests.
          GITHUB_TOKEN: \${{ github.token }}
        `;

/**
 * Writes the GitHub workflow that opens a pull request for every fix, and returns its path from the project.
 *
 * @param hasBase whether it also moves the base system forward, once a month
 * @throws QuorateError `QRT-PROJECT` if the file exists
 */
export function writeUpgradeWorkflow(root: string, environment: string, hasBase: boolean): string {
  const layout = layoutOf(root);
  const name = join(layout.root, `.github/workflows/upgrade-${environment}.yml`);
  const file = join(root, name);
  if (existsSync(file)) throw new QuorateError('QRT-PROJECT', `${name} exists`, 'Delete it to get a new one.');
  const { manager } = layout;
  const { isEnterpriseServer } = githubHostOf(join(root, layout.root));
  const monthly = hasBase ? '[ "$(date -u +%d)" != 01 ] || set -- --base\n          ' : '';
  const text = `# Opens a pull request when ${environment} can take a fix. It needs no access to the cluster.
#
# UPGRADE_TOKEN may write contents and pull requests: a pull request opened with the job's own token starts no review.
name: upgrade ${environment}

on:
  schedule:
    - cron: '17 5 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  upgrade:
    name: quorate-upgrade-${environment}
    runs-on: ${isEnterpriseServer ? '[self-hosted, linux]' : 'ubuntu-latest'}
${firstSteps(layout)}
      - ${isEnterpriseServer ? '' : RELEASES_TOKEN}run: |
          ${monthly}${manager.quorate} upgrade ${environment} --no-review --json${hasBase ? ' "$@"' : ''} > "$RUNNER_TEMP/upgrade.json"
      - env:
          ${isEnterpriseServer ? 'GH_ENTERPRISE_TOKEN' : 'GH_TOKEN'}: \${{ secrets.UPGRADE_TOKEN }}
        run: |
          [ "$(jq -r .result "$RUNNER_TEMP/upgrade.json")" = changed ] || exit 0
          release=$(jq -r '[.to, .base // empty] | join("-")' "$RUNNER_TEMP/upgrade.json")
          branch="upgrade/${environment}-$release"
          ${isEnterpriseServer ? 'export GH_HOST="${GITHUB_SERVER_URL#https://}"\n          ' : ''}gh auth setup-git
          # A closed pull request was declined. A fork may use the same branch name.
          proposed=$(gh pr list --head "$branch" --state all --json isCrossRepository --jq 'map(select(.isCrossRepository | not)) | length')
          [ "$proposed" = 0 ] || exit 0
          # An earlier run may have pushed the branch, and failed after that.
          if ! git ls-remote --exit-code --heads origin "$branch"; then
            git switch --create "$branch"
            git add --all
            git -c user.name=upgrade -c user.email=upgrade@example.com commit --message "Upgrade ${environment} to $release"
            git push origin "$branch"
          fi
          gh pr create --head "$branch" --title "Upgrade ${environment} to $release" --body 'Prepared by quorate upgrade.'
`;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text, { flag: 'wx' });
  return name;
}
