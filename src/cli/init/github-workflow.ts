// The GitHub workflow that reviews pull requests (decision 093). A test holds its actions to the commits of
// docs/examples/workflow.yml.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { type Deploy, GITHUB_APPROVAL, githubDeployJob } from './deploy-workflow.js';
import { HOLDERS } from './prod-stack.js';
import { remoteOf } from './repository-identity.js';
import {
  EXIT_CODES,
  headerOf,
  type Layout,
  REPORTS,
  readCiFile,
  skipWithoutHolders,
  usualRunner,
} from './review-job.js';

/** What a repository's jobs can use. */
interface GitHubHost {
  readonly isEnterpriseServer: boolean;
  /** The value of `runs-on`. */
  readonly runner: string;
}

const labels = z.string().or(z.array(z.string()));
const existingWorkflow = z.object({
  on: labels.or(z.record(z.string(), z.unknown()).transform((events) => Object.keys(events))),
  jobs: z.record(z.string(), z.object({ 'runs-on': labels.catch([]) })),
});

/**
 * Enterprise Server has no hosted runners, and an organization can disable them. Only runners that already run pull
 * requests are taken over: others may have access that a branch must not get.
 *
 * @param root of the repository
 */
export function githubHostOf(root: string): GitHubHost {
  // A name with fewer parts, such as github.work, is more likely an alias in the SSH configuration.
  const isEnterpriseServer = /^(?!.*github\.com|.*\.ghe\.com$)[^.]+\.[^.]+\./.test(remoteOf(root).host);
  const dir = join(root, '.github/workflows');
  const used = (existsSync(dir) ? readdirSync(dir) : [])
    .flatMap((name) => existingWorkflow.safeParse(readCiFile(join(dir, name))).data ?? [])
    .filter(({ on }) => [on].flat().includes('pull_request'))
    .flatMap(({ jobs }) => Object.values(jobs).map((job) => [job['runs-on']].flat()))
    .filter((names) => !names.join().includes('${{'));
  const hasHosted = !isEnterpriseServer && used.some(([name]) => name?.startsWith('ubuntu-'));
  const own = hasHosted ? undefined : usualRunner(used);
  const standard = isEnterpriseServer ? '[self-hosted, linux]' : 'ubuntu-latest';
  return { isEnterpriseServer, runner: own ? JSON.stringify(own) : standard };
}

/** Required checks are matched by this name, in all workflows. */
const CHECK = 'quorate-review';

/** A skipped job satisfies a required check, so it must not have the check's name. */
const UNLESS_DEPLOYING = `\${{ github.event_name == 'workflow_dispatch' && 'no review' || '${CHECK}' }}
    if: github.event_name != 'workflow_dispatch'`;

/** github.com fails every job that mentions version 3, and Enterprise Server supports no newer one. */
const UPLOAD = {
  hosted: `always() && (github.server_url == 'https://github.com' || endsWith(github.server_url, '.ghe.com'))
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1`,
  server: `always()
        uses: actions/upload-artifact@c6a366c94c3e0affe28c06c8df20a878f24da3cf # v3.2.2`,
};

/** @param isOptional whether the stack `prod` exists only once it has share holders */
export function githubWorkflow(layout: Layout, host: GitHubHost, isOptional: boolean, deploy?: Deploy): string {
  const { manager, project } = layout;
  const approval = deploy && "deploy with the review's fingerprint: gh workflow run quorate.yml -f fingerprint=qrf2:…";
  const base = '"${BASE:-HEAD^1}"';
  return `${headerOf(manager, approval)}
name: quorate

# No path filter: a required check that does not run blocks the merge.
on:
  pull_request:
    types: [opened, synchronize, reopened, edited] # edited: the target branch may have changed
  merge_group:${deploy ? `\n${GITHUB_APPROVAL}` : ''}

permissions:
  contents: read

jobs:
  review:
    name: ${deploy ? UNLESS_DEPLOYING : CHECK}
    runs-on: ${host.runner}
    permissions:
      contents: read
      pull-requests: write # read-only for a fork, whose review is in the run's summary
    concurrency:
      group: ${JSON.stringify(`${CHECK}-\${{ github.ref }}${project === '.' ? '' : `-${project}`}`)}
      cancel-in-progress: true
${firstSteps(layout, "${{ github.event_name == 'merge_group' && '0' || '2' }}")}
      # The checkout is a trial merge, whose first parent is the target branch. A merge queue may rebase instead.
      # ${EXIT_CODES}
      - run: |${isOptional ? `\n          ${skipWithoutHolders(base, HOLDERS)}` : ''}
          if [ -n "$NEW_TARGET" ] && [ "$NEW_TARGET" != "$(git rev-parse HEAD^1)" ]; then
            echo '::error::The trial merge does not have the new target branch yet. Close and reopen the pull request.'; exit 1
          fi
          code=0
          ${manager.quorate} review --stack prod --against ${base} --post github ${REPORTS} || code=$?
          case $code in 0 | 2) exit 0 ;; 3) ;; *) exit $code ;; esac
          if grep -qs '^approved_by=.' "$GITHUB_OUTPUT"; then exit 0; fi
          echo '::error::Needs approval. Run this job again once a reviewer with write access has approved the latest commit.'
          exit 3
        env:
          GITHUB_TOKEN: \${{ github.token }}
          BASE: \${{ github.event.merge_group.base_sha }}
          NEW_TARGET: \${{ github.event.changes.base && github.event.pull_request.base.sha || '' }}
      - if: ${host.isEnterpriseServer ? UPLOAD.server : UPLOAD.hosted}
        with:
          name: quorate-review-prod
          path: |
            ${join(project, 'review.json')}
            ${join(project, 'review.html')}
${deploy ? githubDeployJob(deploy, manager, firstSteps(layout, '0')) : ''}`;
}

/**
 * The beginning of a GitHub job's steps: the project, its packages and Terraform.
 *
 * @param depth number of commits to fetch, or an expression; 0 for all
 */
export function firstSteps({ manager: { install, setup, lockFile }, project, packages }: Layout, depth = '1'): string {
  const directory = (path: string) => `working-directory: ${JSON.stringify(path)}`;
  const defaults = project === '.' ? '' : `    defaults:\n      run:\n        ${directory(project)}\n`;
  const cached =
    setup && packages !== '.' ? `\n          cache-dependency-path: ${JSON.stringify(join(packages, lockFile))}` : '';
  return `${defaults}    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
          fetch-depth: ${depth}
      - uses: actions/setup-node@48b55a011bda9f5d6aeb4c2d9c7362e8dae4041e # v6.4.0
        with:
          node-version: 24${setup}${cached}
      # Without the packages' own scripts.
      - run: ${install}${packages === project ? '' : `\n        ${directory(packages)}`}
      - uses: hashicorp/setup-terraform@dfe3c3f87815947d99a8997f908cb6525fc44e9e # v4.0.1
        with:
          terraform_version: 1.17.3
          terraform_wrapper: false # programs read what Terraform prints`;
}
