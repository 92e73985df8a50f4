name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # The local Kubernetes needs Debian, root, and its own cgroups, mounts and network namespaces.
    container:
      image: rust:1.100-bookworm
      options: --privileged --cgroupns=host --init
    steps:
    - uses: actions/checkout@v5
      with:
        persist-credentials: false
    - uses: actions/setup-go@v6
      with:
        go-version-file: e2e/cluster/go.mod
        cache-dependency-path: e2e/**/go.sum
    # It installs MongoDB.
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    # The checkout belongs to the user of the runner.
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
    - run: rustup component add clippy rustfmt
    - run: .ci/run
    # Also after a success, because the log of a flaky test shows what to mend.
    - if: ${{ !cancelled() }}
      uses: actions/upload-artifact@v4
      with:
        name: logs
        path: |
          target/tests
          target/cluster/logs
        retention-days: 7
