name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3]
    runs-on: ubuntu-latest
    # .ci/run installs the servers that the tests start, which needs root on Debian. The tests also need an init to reap
    # orphaned processes, and the capabilities to mount a small disk and to run strace.
    container:
      image: node:26-bookworm # Not Debian 13: the tests have run only with the packages of 12.
      options: --init --cap-add SYS_ADMIN --cap-add SYS_PTRACE --security-opt apparmor=unconfined
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # For grpcurl and the required Python, which Debian does not have.
      - uses: mamba-org/setup-micromamba@v3
      # Debian's Go is older than the library needs.
      - uses: actions/setup-go@v7
        with: { go-version: stable, cache: false }
      - uses: ./.github/actions/java
      - run: .ci/run --shard=${{ matrix.shard }}/3

  # The commands of the README that need only Node.js. `npm test` names the files that need another system.
  other-systems:
    strategy:
      fail-fast: false
      matrix:
        system: [macos-latest, windows-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm run demo
      - run: npm test

  # Not part of .ci/run, which must also pass with a registry mirror that serves no advisories.
  audit:
    runs-on: ubuntu-latest
    container: node:26-bookworm # Not Debian 13: the tests have run only with the packages of 12.
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: npm audit --omit=dev --audit-level=high
