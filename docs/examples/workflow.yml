# Reviews every pull request and every merge. Nothing is applied until a person starts the job `apply` with the
# fingerprint of a review, so it is safe on every plan of GitHub. Copy to .github/workflows/infrastructure.yml.
# Replace `main` if your default branch has another name. Forks and merge queues get no plan, so require the check of
# the workflow from `quorate init` instead of this one.
#
# Settings of the repository (docs/guides/ci-security.md explains SUBJECT and forks):
#   variable AWS_REVIEWER_ROLE   ARN of a role that trusts SUBJECT:pull_request and SUBJECT:ref:refs/heads/main
#   variable AWS_DEPLOYER_ROLE   ARN of quorate-prod-deployer, which the stack's option `ci` creates
#   secret QUORATE_APPROVAL_KEY  openssl rand -hex 32
# `quorate permissions prod` prints the reviewer's policies. The runner reaches the machines by a network, or by
# `instanceConnect: true` in the stack.
#
# For OpenTofu: opentofu/setup-opentofu@a1320f892987e89d278cc92dc5adc984fb93aca4 # v2.0.2, and TERRAFORM_BINARY_NAME: tofu.
name: infrastructure

on:
  pull_request:
    types: [opened, synchronize, reopened, edited] # edited: the target branch may have changed
  push:
    branches: [main]
  workflow_dispatch:
    inputs:
      run:
        description: Id of the run whose review you approve
        required: true
      fingerprint:
        description: Fingerprint of that review (qrf2:…)
        required: true

permissions:
  contents: read

jobs:
  review:
    name: quorate-plan-review
    # Branches of this repository only: planning runs code of the pull request with credentials that can read the state.
    if: github.event_name == 'pull_request' && github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-latest
    permissions:
      contents: read
      pull-requests: write
      id-token: write # credentials for an hour instead of stored ones
    concurrency:
      group: quorate-plan-${{ github.ref }}
      cancel-in-progress: true
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
          fetch-depth: 2 # only the acknowledgements of the target branch count
      - uses: actions/setup-node@48b55a011bda9f5d6aeb4c2d9c7362e8dae4041e # v6.4.0
        with:
          node-version: 24
          cache: npm
      - run: npm ci --ignore-scripts
      - uses: hashicorp/setup-terraform@dfe3c3f87815947d99a8997f908cb6525fc44e9e # v4.0.1
        with:
          terraform_version: 1.17.3
          terraform_wrapper: false # programs read what Terraform prints
      - uses: aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c # v6.2.3
        with:
          role-to-assume: ${{ vars.AWS_REVIEWER_ROLE }}
          aws-region: eu-west-1
      - uses: ./node_modules/quorate
        with:
          stack: prod
          environment: prod
      - if: always() # a plan holds secrets in clear text
        run: git clean -ffdxq

  plan:
    name: quorate-plan
    if: github.event_name == 'push'
    runs-on: ubuntu-latest
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - uses: actions/setup-node@48b55a011bda9f5d6aeb4c2d9c7362e8dae4041e # v6.4.0
        with:
          node-version: 24
          cache: npm
      - run: npm ci --ignore-scripts
      - uses: hashicorp/setup-terraform@dfe3c3f87815947d99a8997f908cb6525fc44e9e # v4.0.1
        with:
          terraform_version: 1.17.3
          terraform_wrapper: false # programs read what Terraform prints
      - uses: aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c # v6.2.3
        with:
          role-to-assume: ${{ vars.AWS_REVIEWER_ROLE }}
          aws-region: eu-west-1
      - id: review
        uses: ./node_modules/quorate
        with:
          stack: prod
          environment: prod
          approval-key: ${{ secrets.QUORATE_APPROVAL_KEY }} # so that the approval covers masked values
          artifact-name: to-approve # holds review.json: this is what is approved, and what may be applied
      - if: always() && (steps.review.outputs.exit-code == '2' || steps.review.outputs.exit-code == '3')
        run: |
          printf '\nTo approve and apply this plan:\n\n    gh workflow run infrastructure.yml -f run=%s -f fingerprint=%s\n' \
            "$GITHUB_RUN_ID" "$FINGERPRINT" >>"$GITHUB_STEP_SUMMARY"
        env:
          FINGERPRINT: ${{ steps.review.outputs.fingerprint }}
      - if: always() # a plan holds secrets in clear text
        run: git clean -ffdxq

  apply:
    name: quorate-apply
    # Never on a push: an environment without required reviewers would not stop it.
    if: github.event_name == 'workflow_dispatch' && github.ref == 'refs/heads/main'
    runs-on: ubuntu-latest
    permissions:
      actions: read # the artifact of the other run
      contents: read
      pull-requests: write
      id-token: write
    concurrency: quorate-prod
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - uses: actions/setup-node@48b55a011bda9f5d6aeb4c2d9c7362e8dae4041e # v6.4.0
        with:
          node-version: 24
          cache: npm
      - run: npm ci --ignore-scripts
      - uses: hashicorp/setup-terraform@dfe3c3f87815947d99a8997f908cb6525fc44e9e # v4.0.1
        with:
          terraform_version: 1.17.3
          terraform_wrapper: false # programs read what Terraform prints
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: to-approve
          path: approved
          run-id: ${{ inputs.run }}
          github-token: ${{ github.token }}
      - id: approval
        run: |
          reviewed=$(node --print 'require("./approved/review.json").fingerprint')
          [ "$reviewed" = "$FINGERPRINT" ] || { echo "That run reviewed another plan. Nothing was applied." >&2; exit 1; }
        env:
          FINGERPRINT: ${{ inputs.fingerprint }}
      - uses: aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c # v6.2.3
        with:
          role-to-assume: ${{ vars.AWS_DEPLOYER_ROLE }}
          role-duration-seconds: 21600 # an upgrade can take longer than the default hour
          aws-region: eu-west-1
      - run: npm exec --offline --no -- quorate deploy prod --approved approved/review.json --post github
        env:
          GITHUB_TOKEN: ${{ github.token }}
          QUORATE_APPROVAL_KEY: ${{ secrets.QUORATE_APPROVAL_KEY }}
      - if: always() # a plan holds secrets in clear text
        run: git clean -ffdxq
