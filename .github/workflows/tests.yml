name: Tests

on:
  push:
    branches: ["**"]
  # For the tag of a release, which needs every job.
  workflow_call:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  ci:
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tests install Debian's packages, and boot machines as root.
    container: &debian
      image: node:20-bookworm
      options: --privileged --cgroupns=host --init
      # Test machines keep their changes here. Linux refuses that on the container's own root, which is an overlay.
      volumes:
        - /tmp
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: ./.github/actions/set-up
      - run: .ci/run

  macos:
    if: github.event_name == 'push'
    runs-on: macos-15
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: 22
      - run: brew install opentofu
      - run: npm ci
      - run: npm run build
      - run: node bin/quorate.mjs engine fetch openbao@2.6.2 openbao@2.7.2
      # On macOS these tests use the host itself instead of the simulated Mac.
      - run: npx vitest run test/e2e/mac.test.ts test/e2e/parts/os.test.ts

  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - run: npm run audit

  shards:
    if: github.event_name != 'push' || github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - id: list
        run: npm run --silent test:long -- --json | jq -r '"names=\(map(.name))"' >> "$GITHUB_OUTPUT"
        shell: bash

  long:
    needs: shards
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ startsWith(matrix.shard, 'qemu') && 360 || 90 }}
    container: *debian
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.shards.outputs.names) }}
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
        with:
          # The shard `released` checks out earlier commits.
          fetch-depth: 0
      - uses: ./.github/actions/set-up
      - run: npm run test:long "$SHARD"
        env:
          SHARD: ${{ matrix.shard }}
