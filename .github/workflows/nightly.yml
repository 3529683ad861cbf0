name: Nightly

on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:

permissions:
  contents: read

# ci.yml explains the options of the containers.
jobs:
  list:
    runs-on: ubuntu-latest
    container: node:26-bookworm # Not Debian 13: the tests have run only with the packages of 12.
    timeout-minutes: 15
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: node deploy/ensure-built.mjs
      - id: list
        run: |
          parts=$(node test/long.mjs --json)
          echo "parts=$parts" >> "$GITHUB_OUTPUT"

  long:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    runs-on: ubuntu-latest
    container:
      image: node:26-bookworm # Not Debian 13: the tests have run only with the packages of 12.
      # The last two options let bubblewrap make a root and a network.
      options: --init --cap-add SYS_ADMIN --cap-add SYS_PTRACE --security-opt apparmor=unconfined --cap-add NET_ADMIN --security-opt seccomp=unconfined
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # The upgrade tests build former releases from the history.
          fetch-depth: 0
      - run: git config --global --add safe.directory '*'
      - if: matrix.part == 'deploy'
        uses: mamba-org/setup-micromamba@v3
        with:
          environment-name: deploy
          create-args: -c conda-forge kubernetes-helm kubernetes-server kubernetes-client etcd docker-compose grpcurl actionlint
      - if: matrix.part == 'deploy'
        run: echo "$MAMBA_ROOT_PREFIX/envs/deploy/bin" >> "$GITHUB_PATH"
      - if: matrix.part != 'deploy'
        uses: mamba-org/setup-micromamba@v3
      - uses: actions/setup-go@v7
        with: { go-version: stable, cache: false }
      - uses: ./.github/actions/java
      # Each night plays other seeds. The log names the first.
      - run: npm run test:long -- "$PART" --from "$((GITHUB_RUN_NUMBER * 5000 + 1))"
        env:
          PART: ${{ matrix.part }}

  postgres:
    strategy:
      fail-fast: false
      matrix:
        # The oldest supported version, and the package that depends on the newest.
        package: [postgresql-14, postgresql]
    runs-on: ubuntu-latest
    container:
      image: node:26-bookworm # Not Debian 13: the tests have run only with the packages of 12.
      options: --init --cap-add SYS_ADMIN --cap-add SYS_PTRACE --security-opt apparmor=unconfined
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Install PostgreSQL from the repository of its makers
        run: |
          apt-get update
          apt-get install -y postgresql-common
          /usr/share/postgresql-common/pgdg/apt.postgresql.org.sh -y
          apt-get install -y "$PACKAGE"
          /usr/lib/postgresql/*/bin/postgres --version
        env:
          DEBIAN_FRONTEND: noninteractive
          PACKAGE: ${{ matrix.package }}
      - uses: mamba-org/setup-micromamba@v3
      - uses: actions/setup-go@v7
        with: { go-version: stable, cache: false }
      - uses: ./.github/actions/java
      - run: npm test -- --project system test/conformance test/upgrade test/features
