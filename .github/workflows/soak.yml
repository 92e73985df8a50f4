name: Soak

on:
  schedule:
  - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency: soak

jobs:
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    container: rust:1.100-bookworm
    steps:
    - uses: actions/checkout@v5
      with:
        persist-credentials: false
    # It installs cargo-deny and Node.
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - run: cargo xtask lint --advisories

  soak:
    strategy:
      fail-fast: false
      matrix:
        # A test of xtask compares this list with the names of `cargo xtask soak`.
        name:
        - api
        - apps
        - brokers
        - cache
        - cache-faults
        - clusters
        - complete
        - database
        - delivery
        - documents
        - dumps
        - environments
        - fleet
        - jobs
        - laptop
        - lives
        - logs
        - manual
        - monitoring
        - outages
        - plans
        - queues
        - releases
        - reshard
        - schema
        - simulator
        - sizes
        - speed
        - storefront
        - upgrade
        - variants
    runs-on: ubuntu-24.04
    # The most that GitHub allows. The soak ends earlier, so that its logs are uploaded.
    timeout-minutes: 360
    # The local Kubernetes needs Debian, root, and its own cgroups, mounts and network namespaces.
    container:
      image: rust:1.100-bookworm
      options: --privileged --cgroupns=host --init
    steps:
    - uses: actions/checkout@v5
      with:
        persist-credentials: false
        # `upgrade` builds the released commits.
        fetch-depth: 0
    - uses: actions/setup-go@v6
      with:
        go-version-file: e2e/cluster/go.mod
        cache-dependency-path: e2e/**/go.sum
    # It installs MongoDB, and for `database`, `delivery` and `logs` SeaweedFS, OpenTofu and OpenSearch.
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    # The checkout belongs to the user of the runner.
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
    - run: cargo xtask soak "$NAME"
      timeout-minutes: 345
      env:
        NAME: ${{ matrix.name }}
    # Also after a success, because the log of a flaky test shows what to mend.
    - if: ${{ !cancelled() }}
      uses: actions/upload-artifact@v4
      with:
        name: logs-${{ matrix.name }}
        path: |
          target/soak
          target/cluster/logs
        if-no-files-found: ignore
        retention-days: 7
