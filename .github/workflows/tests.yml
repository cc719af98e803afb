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
      image: node:24-bookworm
      options: --privileged --cgroupns=host --init
      # Test machines keep their changes here. Linux refuses that on the container's own root, which is an overlay.
      volumes:
        - /tmp
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
      - uses: ./.github/actions/set-up
      - run: .ci/run

  macos:
    if: github.event_name == 'push'
    runs-on: macos-15
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
      - uses: actions/setup-node@48b55a011bda9f5d6aeb4c2d9c7362e8dae4041e # v6.4.0
        with:
          node-version: 24
      - run: brew install opentofu
      - run: npm ci
      - run: npm run build
      - run: node bin/quorate.mjs engine fetch openbao@2.6.2 openbao@2.7.2
      # On macOS these tests use the host itself instead of the simulated Mac.
      - run: QUORATE_TEST_ALL=1 QUORATE_TEST_ENGINE=openbao npx vitest run test/long/mac/upgrade.test.ts test/e2e/parts/os.test.ts

  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
      - run: npm run audit

  shards:
    if: github.event_name != 'push' || github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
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
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          # The shard `released` checks out earlier commits.
          fetch-depth: 0
      - uses: ./.github/actions/set-up
      - run: npm run test:long "$SHARD"
        env:
          SHARD: ${{ matrix.shard }}
