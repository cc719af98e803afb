name: Quorate review
description: Review a Terraform or OpenTofu plan in a pull request, with a verdict on security and on quorum
branding:
  icon: shield
  color: green
inputs:
  plan:
    description: Plan as JSON (`terraform show -json`), a plan file, or a review.json of an earlier job; several, one a line, get one comment
    required: false
  stack:
    description: Stack of the project to plan instead; needs the project's dependencies and credentials
    required: false
  environment:
    description: Name of the environment; one comment is kept for each
    required: false
  acknowledgements:
    description: File with acknowledged findings; only its version in the target branch counts, so check out with fetch-depth 2
    required: false
  base-config:
    description: cdk.tf.json of the base branch, to see whether prevent_destroy was removed
    required: false
  config:
    description: cdk.tf.json that the plan was made from, for base-config (known with stack, and beside a plan file)
    required: false
  approval-key:
    description: Secret that lets an approval cover masked values; only for jobs whose review is approved
    required: false
  security-only:
    description: Only what weakens security
    default: 'false'
  pull-request:
    description: Pull request to post to, when the event does not name it
    required: false
  token:
    description: Token that may write comments; a read-only one leaves an artifact instead
    default: ${{ github.token }}
  artifact-name:
    description: Name of the artifact with the whole report (default, quorate-review-ENVIRONMENT)
    required: false
  fail-on:
    description: Lowest decision that fails the job (blocked, approval, changes, never); approval passes once a reviewer has approved the commit
    default: approval
outputs:
  decision:
    description: nothing, changes, approval, unclear or blocked
    value: ${{ steps.review.outputs.decision }}
  exit-code:
    description: Exit code of the review (0, 2, 3, 4)
    value: ${{ steps.review.outputs.exit_code }}
  fingerprint:
    description: Fingerprint of what the plan does
    value: ${{ steps.review.outputs.fingerprint }}
  approved-by:
    description: With exit code 3, the reviewer with write access who has approved the pull request's head commit
    value: ${{ steps.review.outputs.approved_by }}
  posted:
    description: Whether the comment was posted
    value: ${{ steps.review.outputs.posted }}
  reports:
    description: Directory with the whole report; on GitHub Enterprise Server, upload it in a step of your own
    value: ${{ steps.review.outputs.reports }}
runs:
  using: composite
  steps:
    - id: install
      shell: bash
      env:
        ACTION: ${{ github.action_path }}
      run: |
        # The installed package is built, and has no lock file.
        if [ -f "$ACTION/package-lock.json" ] && [ ! -d "$ACTION/node_modules" ]; then npm ci --prefix "$ACTION" --ignore-scripts --no-audit --no-fund; fi
    - id: review
      shell: bash
      env:
        # Values reach the script through the environment only: text of a pull request must never become shell code.
        ACTION: ${{ github.action_path }}
        GITHUB_TOKEN: ${{ inputs.token }}
        PLAN: ${{ inputs.plan }}
        STACK: ${{ inputs.stack }}
        ENVIRONMENT: ${{ inputs.environment }}
        ACKNOWLEDGEMENTS: ${{ inputs.acknowledgements }}
        BASE_CONFIG: ${{ inputs.base-config }}
        CONFIG: ${{ inputs.config }}
        APPROVAL_KEY: ${{ inputs.approval-key }}
        ARTIFACT_NAME: ${{ inputs.artifact-name }}
        SECURITY_ONLY: ${{ inputs.security-only }}
        PULL_REQUEST: ${{ inputs.pull-request }}
        REPORTS: ${{ runner.temp }}/quorate-review
      run: |
        mkdir -p "$REPORTS"
        arguments=(--post github --artifact "$REPORTS" --out "$REPORTS/review.html" --out "$REPORTS/review.json" --out "$REPORTS/review.sarif")
        if [ -n "$STACK" ]; then arguments+=(--stack "$STACK"); else
          while IFS= read -r plan; do arguments+=("$plan"); done <<< "${PLAN%$'\n'}"
        fi
        if [ -n "$ENVIRONMENT" ]; then arguments+=(--environment "$ENVIRONMENT"); fi
        if [ -n "$ACKNOWLEDGEMENTS" ]; then arguments+=(--ack "$ACKNOWLEDGEMENTS"); fi
        if [ -n "$BASE_CONFIG" ]; then arguments+=(--base-config "$BASE_CONFIG"); fi
        if [ -n "$CONFIG" ]; then arguments+=(--config "$CONFIG"); fi
        if [ -n "$APPROVAL_KEY" ]; then export QUORATE_APPROVAL_KEY="$APPROVAL_KEY"; fi
        if [ "$SECURITY_ONLY" = true ]; then arguments+=(--security-only); fi
        if [ -n "$PULL_REQUEST" ]; then arguments+=(--pull-request "$PULL_REQUEST"); fi
        status=0
        node "$ACTION/bin/quorate.mjs" review "${arguments[@]}" || status=$?
        # 0, 2, 3 and 4 are verdicts; anything else is a review that did not happen.
        case "$status" in 0 | 2 | 3 | 4) ;; *) exit "$status" ;; esac
        # Two artifacts of one run may not share a name.
        name=quorate-review${ENVIRONMENT:+-${ENVIRONMENT//[^A-Za-z0-9._-]/-}}
        echo "artifact_name=${ARTIFACT_NAME:-$name}" >>"$GITHUB_OUTPUT"
        echo "reports=$REPORTS" >>"$GITHUB_OUTPUT"
    - if: ${{ always() && steps.review.outputs.artifact_name != '' && (github.server_url == 'https://github.com' || endsWith(github.server_url, '.ghe.com')) }}
      uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
      with:
        name: ${{ steps.review.outputs.artifact_name }}
        path: ${{ runner.temp }}/quorate-review
    # Workflows that look for the name without an environment find the first report of the run.
    - if: ${{ always() && inputs.artifact-name == '' && inputs.environment != '' && steps.review.outputs.artifact_name != '' && github.server_url == 'https://github.com' }}
      continue-on-error: true
      uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
      with:
        name: quorate-review
        path: ${{ runner.temp }}/quorate-review
    # No upload for GitHub Enterprise Server, which needs version 3: github.com fails every job that mentions that
    # version, whatever the step's condition.
    - shell: bash
      env:
        EXIT_CODE: ${{ steps.review.outputs.exit_code }}
        APPROVED_BY: ${{ steps.review.outputs.approved_by }}
        FAIL_ON: ${{ inputs.fail-on }}
      run: |
        case "$FAIL_ON" in
          never) exit 0 ;;
          changes) lowest=2 ;;
          approval) if [ -n "$APPROVED_BY" ]; then lowest=4; else lowest=3; fi ;;
          blocked) lowest=4 ;;
          *) echo "fail-on is one of blocked, approval, changes, never; received: $FAIL_ON" >&2; exit 1 ;;
        esac
        if [ "$EXIT_CODE$lowest" = 33 ]; then
          echo '::error::Needs approval. In a pull request, run this job again once a reviewer with write access has approved the latest commit.'
        fi
        if [ "$EXIT_CODE" -ge "$lowest" ]; then exit "$EXIT_CODE"; fi
