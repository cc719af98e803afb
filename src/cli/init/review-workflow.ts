// The CI job that reviews pull requests. A test holds its actions to the commits of docs/examples/workflow.yml.
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { join, relative } from 'node:path';
import { isSeq, parseDocument } from 'yaml';
import * as z from 'zod';
import { shellWord } from '../../lib/index.js';
import { deployerRoleName, forgeOf } from '../../schema/index.js';
import { repositoryOf } from '../repository.js';
import { type Deploy, GITHUB_APPROVAL, githubDeployJob, gitlabBranchRule, gitlabDeployJob } from './deploy-workflow.js';
import { lockDirectoryOf, type PackageManager, packageManagerOf } from './package-manager.js';
import { HOLDERS } from './prod-stack.js';
import { remoteOf } from './repository-identity.js';

/** Where a project is in its repository. Paths are relative, and `.` for the same directory. */
export interface Layout {
  /** From the project to the root. */
  readonly root: string;
  /** From the root to the project. */
  readonly project: string;
  /** From the root to the directory of the lock file. */
  readonly packages: string;
  readonly manager: PackageManager;
}

/** A project that is in no repository yet is taken for the root of one. */
export function layoutOf(dir: string): Layout {
  const project = realpathSync(dir);
  const root = repositoryOf(project) ?? project;
  const locked = lockDirectoryOf(project);
  return {
    root: relative(project, root) || '.',
    project: relative(root, project) || '.',
    packages: relative(root, locked?.startsWith(root) ? locked : project) || '.',
    manager: packageManagerOf(project),
  };
}

interface Workflow {
  /** Relative to the project. */
  readonly path: string;
  readonly text: string;
  /** What the user has to do, because `init` changes no existing file. */
  readonly advice: readonly string[];
}

/**
 * The workflow for GitLab if the repository's remote or pipeline is there, and for GitHub otherwise.
 *
 * @param isOptional whether the stack `prod` exists only once it has share holders
 * @param deploy adds a job that deploys what a person has approved
 */
export function reviewWorkflow(dir: string, isOptional = false, deploy?: Deploy): Workflow {
  const layout = layoutOf(dir);
  const textOf = (path: string) => (existsSync(join(dir, path)) ? readFileSync(join(dir, path), 'utf8') : undefined);
  /** `init` keeps a file that exists. */
  const adviceOnDeploy = (path: string) =>
    deploy && textOf(path)?.includes(deployerRoleName('prod')) === false
      ? [`\n${path} has no job that deploys. To get one, remove Quorate's jobs or the file, and run init again.`]
      : [];
  if (deploy ? forgeOf(deploy.ci).isGitHub : !remoteOf(dir).isGitLab) {
    const path = join(layout.root, '.github/workflows/quorate.yml');
    const text = githubWorkflow(layout, isOptional, deploy);
    const kept = textOf(path) ?? text;
    const isOther = !kept.includes('--against') || !kept.includes(layout.project);
    const advice = `\n${path} exists. For a review of this project that needs no credentials, rename it and run init again.`;
    return { path, text, advice: isOther ? [advice] : adviceOnDeploy(path) };
  }
  const pipeline = join(layout.root, '.gitlab-ci.yml');
  const existing = textOf(pipeline);
  const text = gitlabJobs(layout, isOptional, stageIn(existing ?? ''), deploy);
  if (existing === undefined || existing.includes('quorate-review:'))
    return { path: pipeline, text, advice: adviceOnDeploy(pipeline) };
  const included = '.gitlab/quorate.yml';
  const path = join(layout.root, included);
  const inclusion = `\nAdd to ${pipeline}:\ninclude:\n  - local: ${included}\nIf an included file sets \`stages\`, check \`stage\` in ${path}.`;
  return { path, text, advice: [...(existing.includes(included) ? [] : [inclusion]), ...adviceOnDeploy(path)] };
}

const pipelineStages = z.object({ stages: z.array(z.string()) });

/** A stage that the pipeline has. `.pre` and `.post` always exist, but a pipeline with only their jobs does not run. */
function stageIn(pipeline: string): string {
  const document = parseDocument(pipeline, { logLevel: 'silent' });
  const listed = document.get('stages');
  const { data } = pipelineStages.safeParse({ stages: isSeq(listed) ? listed.toJSON() : undefined });
  const stages = data?.stages.filter((name) => name !== '.pre' && name !== '.post') ?? [];
  return stages.includes('test') ? 'test' : (stages[0] ?? 'test');
}

const REPORTS = '--out review.json --out review.html';
const EXIT_CODES =
  'Exit codes: 0 nothing to do, 2 changes, 3 needs approval, 4 blocked; 1 when the review could not be made.';

/** @param approval how a person starts the job that deploys, if there is one */
function headerOf({ run }: PackageManager, approval: string | undefined): string {
  const byHand = `download review.json from the job's artifacts, and run: ${run} quorate deploy prod --approved review.json`;
  return `# Reviews every change of prod and its configuration stacks. The review has no access to the cluster.
# After the merge, ${approval ?? byHand}
# See node_modules/quorate/docs/guides/${approval ? 'ci-security' : 'reviews'}.md.`;
}

/** Asks the base too: otherwise a branch could skip its review by moving the key files. */
function skipWithoutHolders(base: string, holders: string): string {
  const listed = (revision: string) => `git ls-tree ${revision} -- ${shellWord(holders)}`;
  return `holders=$(${listed(base)} && ${listed('HEAD')}); [ -n "$holders" ] || exit 0 # there is no stack prod yet`;
}

function githubWorkflow(layout: Layout, isOptional: boolean, deploy: Deploy | undefined): string {
  const { manager, project } = layout;
  const approval = deploy && "deploy with the review's fingerprint: gh workflow run quorate.yml -f fingerprint=qrf2:…";
  return `${headerOf(manager, approval)}
name: quorate

on:${deploy ? `\n  pull_request:\n${GITHUB_APPROVAL}` : ' pull_request'}

permissions:
  contents: read

jobs:
  review:${deploy ? "\n    if: github.event_name == 'pull_request'" : ''}
    runs-on: ubuntu-latest
    permissions:
      contents: read
      pull-requests: write # read-only for a fork, whose review is in the run's summary
    concurrency:
      group: ${JSON.stringify(`review-\${{ github.ref }}${project === '.' ? '' : `-${project}`}`)}
      cancel-in-progress: true
${firstSteps(layout, 2)}
      # The checkout is a trial merge, whose first parent is the target branch.
      # ${EXIT_CODES}
      - run: |${isOptional ? `\n          ${skipWithoutHolders('HEAD^1', HOLDERS)}` : ''}
          code=0
          ${manager.quorate} review --stack prod --against HEAD^1 --post github ${REPORTS} || code=$?
          case $code in 0 | 2 | 3) ;; *) exit $code ;; esac
        env:
          GITHUB_TOKEN: \${{ github.token }}
      - if: always()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: quorate-review-prod
          path: |
            ${join(project, 'review.json')}
            ${join(project, 'review.html')}
${deploy ? githubDeployJob(deploy, manager, firstSteps(layout, 0)) : ''}`;
}

function gitlabJobs(layout: Layout, isOptional: boolean, stage: string, deploy: Deploy | undefined): string {
  const { manager, project, packages } = layout;
  const inProject = (name: string) => JSON.stringify(join(project, name));
  const settings = `  stage: ${JSON.stringify(stage)}\n  image: node:24\n  inherit:\n    default: [tags]`;
  const install = `    (cd ${shellWord(packages)} && ${manager.install})\n    cd ${shellWord(project)}`;
  const afterMerge = `
    base=\${base:-$CI_COMMIT_BEFORE_SHA} # after the merge
    case $base in *[!0]*) ;; *) base=$(git rev-parse --verify --quiet HEAD^1 || git rev-parse HEAD) ;; esac`;
  const post = deploy ? '${CI_MERGE_REQUEST_IID:+--post gitlab}' : '--post gitlab';
  return `${headerOf(manager, deploy && "read the review of the branch's pipeline, and start its job quorate-deploy.")}
# Findings appear in the merge request's code quality widget. A comment needs GITLAB_TOKEN: see reviews.md there.
quorate-review:
${settings}
  rules:
    - if: $CI_PIPELINE_SOURCE == 'merge_request_event'${deploy ? `\n    - if: ${gitlabBranchRule(deploy)}` : ''}
  # ${EXIT_CODES}
  script: |
    base=\${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-$CI_MERGE_REQUEST_DIFF_BASE_SHA}${deploy ? afterMerge : ''}
    git cat-file -e "$base" || git fetch --depth=1 origin "$base"${isOptional ? `\n    ${skipWithoutHolders('"$base"', join(project, HOLDERS))}` : ''}
${install}
    code=0
    ${manager.quorate} review --stack prod --against "$base" ${post} ${REPORTS} --out gl-code-quality-report.json || code=$?
    case $code in 0 | 2 | 3) ;; *) exit $code ;; esac
  artifacts:
    when: always
    paths: [${inProject('review.json')}, ${inProject('review.html')}]
    reports:
      codequality: ${inProject('gl-code-quality-report.json')}
${deploy ? gitlabDeployJob(deploy, manager, settings, install) : ''}`;
}

/**
 * The beginning of a GitHub job's steps: the project, its packages and Terraform.
 *
 * @param depth number of commits to fetch; 0 for all
 */
export function firstSteps({ manager: { install, setup, lockFile }, project, packages }: Layout, depth = 1): string {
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
