name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false

      - id: list
        run: echo "names=$(.ci/run --list | jq -cnR '[inputs]')" >> "$GITHUB_OUTPUT"

  ci:
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.list.outputs.names) }}
    container:
      # The differential specs expect Debian 12's etcd and client libraries.
      image: buildpack-deps:bookworm
      # Some specs create user namespaces and mount small file systems in them, which Docker forbids by default.
      options: --init --privileged --shm-size 1g
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false

      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json

      - name: Create a user with sudo
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends sudo procps libicu72
          useradd --create-home ci
          echo 'ci ALL=(root) NOPASSWD: ALL' > /etc/sudoers.d/ci
          chown -R ci: .

      - name: Allow user namespaces in the runner's kernel
        run: sysctl --ignore -w kernel.apparmor_restrict_unprivileged_userns=0

      - name: .ci/run
        run: setpriv --reuid ci --regid ci --init-groups env HOME=/home/ci .ci/run "$STEP"
        env:
          STEP: ${{ matrix.step }}

      - name: Keep the log of the specs
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: log-${{ matrix.step }}
          path: .cache/specs.log
          include-hidden-files: true
