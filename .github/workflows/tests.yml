name: Tests

on:
  push:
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
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: ./.github/actions/set-up
      - run: .ci/run

  shards:
    if: github.event_name != 'push'
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - id: list
        run: node -e 'import("./scripts/setup/shards.mjs").then(({ SHARDS }) => console.log("names=" + JSON.stringify(SHARDS)))' >> "$GITHUB_OUTPUT"

  long:
    needs: shards
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.shard == 'qemu' && 360 || 90 }}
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
