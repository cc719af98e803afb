// The GitLab jobs that review merge requests (decision 093).
import { join } from 'node:path';
import { shellWord } from '../../lib/index.js';
import { type Deploy, gitlabBranchRule, gitlabDeployJob } from './deploy-workflow.js';
import type { Placement } from './gitlab-pipeline.js';
import { HOLDERS } from './prod-stack.js';
import { EXIT_CODES, headerOf, type Layout, REPORTS, skipWithoutHolders } from './review-job.js';

const CODE_QUALITY = 'gl-code-quality-report.json';

const WORKFLOW = `# Jobs that you add run in merge requests too, also without rules.
workflow:
  rules:
    - if: $CI_COMMIT_REF_PROTECTED == 'true'
    - if: $CI_COMMIT_BRANCH && $CI_OPEN_MERGE_REQUESTS && $CI_PIPELINE_SOURCE == 'push'
      when: never
    - when: always
`;

const IN_POST = `# Jobs in .post create no pipeline, so they join yours and never replace it as a merge request's check.
`;

/**
 * @param placement in the existing pipeline; undefined if these jobs are the whole pipeline
 * @param isOptional whether the stack `prod` exists only once it has share holders
 */
export function gitlabJobs(
  layout: Layout,
  placement: Placement | undefined,
  isOptional: boolean,
  deploy?: Deploy,
): string {
  const { manager, project, packages } = layout;
  const inProject = (name: string) => JSON.stringify(join(project, name));
  const install = `    (cd ${shellWord(packages)} && ${manager.install})\n    cd ${shellWord(project)}`;
  const settings = settingsOf(placement, 'fetch');
  const preface = placement ? (placement.stage === '.post' ? IN_POST : '') : WORKFLOW;
  return `${headerOf(manager, deploy && "read the review of the branch's pipeline, and start its job quorate-deploy.")}
# Findings appear in the merge request's code quality widget. A comment needs GITLAB_TOKEN: see reviews.md there.
${preface}
quorate-review:
${settings}
  needs: []
  interruptible: true
  rules:
    - if: $CI_PIPELINE_SOURCE == 'merge_request_event'${deploy ? `\n    - if: ${gitlabBranchRule(deploy)}\n      allow_failure: true` : ''}
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
      when: never
    - if: $CI_COMMIT_BRANCH && $CI_COMMIT_REF_PROTECTED == 'true'
      allow_failure: true # what is merged already must not fail a release
    - if: $CI_COMMIT_BRANCH
  # ${EXIT_CODES}
  allow_failure:
    exit_codes: [3] # a warning
  script: |
${chooseBase(deploy)}
    git cat-file -e "$base" || git fetch --depth=1 origin "$base"${isOptional ? `\n    ${skipWithoutHolders('"$base"', join(project, HOLDERS))}` : ''}
${install}
    code=0
    ${manager.quorate} review --stack prod --against "$base" "$@" ${REPORTS} || code=$?
    case $code in 0 | 2) ;; *) exit $code ;; esac
  artifacts:
    when: always
    paths: [${inProject('review.json')}, ${inProject('review.html')}]
    reports:
      codequality: ${inProject(CODE_QUALITY)}

# The widget shows only how a report differs from that of the target branch.
quorate-baseline:
${settingsOf(placement, 'none')}
  needs: []
  interruptible: true
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  allow_failure: true
  script: echo '[]' > quorate-baseline.json
  artifacts:
    expire_in: never
    reports:
      codequality: quorate-baseline.json
${deploy ? gitlabDeployJob(deploy, manager, settings, install) : ''}`;
}

/** Global variables stay, for proxies and registries, except for those that would leave a job without its files. */
function settingsOf(placement: Placement | undefined, gitStrategy: 'fetch' | 'none'): string {
  return `  stage: ${JSON.stringify(placement?.stage ?? 'test')}
  image: node:24${placement?.tags ? `\n  tags: ${JSON.stringify(placement.tags)}` : ''}
  inherit:
    default: [tags]
  variables:
    GIT_STRATEGY: ${gitStrategy}${gitStrategy === 'fetch' ? "\n    NODE_ENV: '' # production omits development dependencies" : ''}`;
}

/**
 * Sets `base`, and the options for the merge request. With merged results and in a merge train, the checkout is a merge
 * into the target's commit. A branch pipeline does not know its target, and needs the history to find the merge base.
 */
function chooseBase(deploy: Deploy | undefined): string {
  const afterMerge = (branch: string) => `
    if [ -z "$base" ] && [ "$CI_COMMIT_BRANCH" = ${shellWord(branch)} ]; then
      set --
      base=$CI_COMMIT_BEFORE_SHA
      case $base in *[!0]*) ;; *) base=$(git rev-parse --verify --quiet HEAD^1 || git rev-parse HEAD) ;; esac
    fi`;
  return `    set -- --post gitlab --out ${CODE_QUALITY}
    base=\${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-$CI_MERGE_REQUEST_DIFF_BASE_SHA}${deploy ? afterMerge(deploy.ci.branch) : ''}
    if [ -z "$base" ]; then
      base=origin/$CI_DEFAULT_BRANCH
      target=+refs/heads/$CI_DEFAULT_BRANCH:refs/remotes/$base
      if [ "$(git rev-parse --is-shallow-repository)" = true ]; then git fetch --unshallow origin "$target"; else git fetch origin "$target"; fi
    fi`;
}
