import type { PackageManager } from './package-manager.js';

/** The stack is planned only once there are people to hold its keys: before, the project has no stack `prod`. */
const HAS_STACK = "if: hashFiles('stacks/holders/**') != ''";

/**
 * The GitHub workflow of a new project. It keeps to the rules of docs/guides/ci-security.md, since planning runs code of the
 * branch beside credentials: a test holds it to them, and its actions to the commits of docs/examples/workflow.yml.
 */
export function reviewWorkflow(manager: PackageManager): string {
  const { run, quorate } = manager;
  return `# Plans production for every pull request and comments what would change, and whether quorum is kept.
#
# Once, in the settings of the repository: a variable AWS_ROLE, the ARN of a role with the policies of \`reviewer\` that
# \`${run} quorate permissions prod\` prints. It must trust the subject repo:OWNER@OWNER_ID/NAME@ID:pull_request, or in
# repositories created before 2026-07-15 repo:OWNER/NAME:pull_request. See docs/guides/ci-security.md in the package.
name: quorate

on: pull_request

permissions:
  contents: read

jobs:
  review:
    # Branches of this repository only: planning runs code of the pull request with credentials that can read the state.
    if: github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-latest
    permissions:
      contents: read
      pull-requests: write
      id-token: write # credentials for an hour instead of stored ones
    concurrency:
      group: review-\${{ github.head_ref }}
      cancel-in-progress: true
    steps:
${setUpSteps(manager)}
      - ${HAS_STACK}
        uses: aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c # v6.2.3
        with:
          role-to-assume: \${{ vars.AWS_ROLE }}
          aws-region: eu-west-1
      # Exit codes: 0 nothing to do, 2 changes, 3 needs approval, 4 blocked; 1 when the review could not be made.
      - ${HAS_STACK}
        run: |
          code=0
          ${quorate} review --stack prod --post github || code=$?
          case $code in 0 | 2 | 3) ;; *) exit $code ;; esac
        env:
          GITHUB_TOKEN: \${{ github.token }}
      - if: always() # a plan holds secrets in clear text
        run: git clean -ffdxq
`;
}

/** The first steps of a job: the project, its packages and Terraform. */
export function setUpSteps({ install, setup }: PackageManager): string {
  return `      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: 22${setup}
      # Before there are credentials, and without the packages' own scripts.
      - run: ${install}
      - uses: hashicorp/setup-terraform@dfe3c3f87815947d99a8997f908cb6525fc44e9e # v4.0.1
        with:
          terraform_version: 1.11.4
          terraform_wrapper: false # programs read what Terraform prints`;
}
