// The CI job that deploys an approved change with the role of the stack's option `ci` (decision 090).
import { shellWord } from '../../lib/index.js';
import { CI_AUDIENCE, CI_SESSION_SECONDS, type CiBranch, deployerRoleName, partitionOf } from '../../schema/index.js';
import type { PackageManager } from './package-manager.js';

/** Who deploys, and where to. */
export interface Deploy {
  readonly ci: CiBranch;
  readonly account: string;
  readonly region: string;
}

function roleArn({ account, region }: Deploy): string {
  return `arn:${partitionOf(region)}:iam::${account}:role/${deployerRoleName('prod')}`;
}

/** Starting the workflow with a review's fingerprint is the approval: environments need a paid plan, and settings. */
export const GITHUB_APPROVAL = `  workflow_dispatch:
    inputs:
      fingerprint:
        description: Fingerprint of the review that you approve (qrf2:…)
        required: true
      base:
        description: Revision that is deployed now
        default: HEAD^1`;

/**
 * Repeats the review, because the branch of a pull request could have forged its artifact.
 *
 * @param firstSteps check out the whole history, and install the packages and Terraform
 */
export function githubDeployJob(deploy: Deploy, { quorate }: PackageManager, firstSteps: string): string {
  return `
  deploy:
    name: quorate-deploy
    if: github.event_name == 'workflow_dispatch' && github.ref == 'refs/heads/${deploy.ci.branch}'
    runs-on: ubuntu-latest
    timeout-minutes: ${CI_SESSION_SECONDS / 60}
    permissions:
      contents: read
      id-token: write # for the role
      pull-requests: write # for the result
    concurrency:
      group: quorate-deploy-prod-${deploy.account}
      cancel-in-progress: false
${firstSteps}
      - run: |
          found=$(${quorate} review --stack prod --against "$BASE" --out review.json --fingerprint) || true
          if [ -z "$found" ] || [ "$found" != "$APPROVED" ]; then echo "This is not the approved change: $found"; exit 1; fi
        env:
          APPROVED: \${{ inputs.fingerprint }}
          BASE: \${{ inputs.base }}
      - uses: aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c # v6.2.3
        with:
          role-to-assume: ${roleArn(deploy)}
          role-duration-seconds: ${CI_SESSION_SECONDS}
          aws-region: ${deploy.region}
      - run: ${quorate} deploy prod --approved review.json --post github
        env:
          GITHUB_TOKEN: \${{ github.token }}
`;
}

/** The pipelines that the role trusts. */
export function gitlabBranchRule({ ci }: Deploy): string {
  return `$CI_COMMIT_BRANCH == '${ci.branch}' && $CI_PIPELINE_SOURCE =~ /^(push|web)$/`;
}

/**
 * Applies the review that the same pipeline has made, when a person starts it.
 *
 * @param settings lines that all jobs have
 * @param install lines of a script that install the packages, and change to the project
 */
export function gitlabDeployJob(
  deploy: Deploy,
  { quorate }: PackageManager,
  settings: string,
  install: string,
): string {
  return `
quorate-deploy:
${settings}
  rules:
    - if: ${gitlabBranchRule(deploy)}
      when: manual
      allow_failure: true # the pipeline does not wait for the approval
  needs: [quorate-review]
  resource_group: quorate-prod
  interruptible: false
  timeout: 3h # the token lasts as long, and renews the session
  id_tokens:
    QUORATE_ID_TOKEN:
      aud: ${CI_AUDIENCE}
  script: |
${install}
    AWS_WEB_IDENTITY_TOKEN_FILE=$(mktemp)
    trap 'rm -f "$AWS_WEB_IDENTITY_TOKEN_FILE"' EXIT
    printf %s "$QUORATE_ID_TOKEN" > "$AWS_WEB_IDENTITY_TOKEN_FILE"
    # Keys of other jobs would take precedence.
    unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_SESSION_TOKEN AWS_PROFILE
    export AWS_WEB_IDENTITY_TOKEN_FILE AWS_REGION=${shellWord(deploy.region)} AWS_ROLE_SESSION_NAME="gitlab-$CI_JOB_ID"
    export AWS_ROLE_ARN=${shellWord(roleArn(deploy))}
    ${quorate} deploy prod --approved review.json
`;
}
