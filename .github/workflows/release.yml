name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        include:
        - {architecture: amd64, runner: ubuntu-24.04}
        - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    # Images are made of Debian packages.
    container:
      image: rust:1.100-bookworm
    steps:
    - uses: actions/checkout@v5
      with:
        persist-credentials: false
    # It installs MongoDB's tools into the image for backups.
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - run: apt-get update && apt-get install -y --no-install-recommends jq
    - run: cargo xtask images
    - run: .github/scripts/collect.sh target/images/images.json dist
    - run: cargo build --locked --release --package orlop-cli --bin orlop
    - run: cp target/release/orlop "dist/orlop-linux-$ARCHITECTURE"
      env:
        ARCHITECTURE: ${{ matrix.architecture }}
    - uses: actions/upload-artifact@v4
      with:
        name: dist-${{ matrix.architecture }}
        path: dist
        retention-days: 7

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
    outputs:
      subjects: ${{ steps.publish.outputs.subjects }}
    steps:
    - uses: actions/checkout@v5
      with:
        persist-credentials: false
    - uses: actions/download-artifact@v5
      with: {pattern: dist-*, path: dist, merge-multiple: true}
    # skopeo, buildah and helm also read the credentials of Docker.
    - uses: docker/login-action@v3
      with:
        registry: ghcr.io
        username: ${{ github.actor }}
        password: ${{ github.token }}
    - id: publish
      run: .github/scripts/publish.sh dist "ghcr.io/$GITHUB_REPOSITORY" "$GITHUB_REF_NAME"
    - uses: actions/upload-artifact@v4
      with:
        name: files
        path: |
          dist/*.cdx.json
          dist/*.tgz
          dist/orlop-linux-*
        retention-days: 7

  # Only GitHub Enterprise Cloud stores attestations of repositories that are not public.
  attest:
    needs: publish
    if: ${{ !github.event.repository.private || vars.ATTEST == 'true' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      attestations: write
      id-token: write
    strategy:
      matrix:
        subject: ${{ fromJSON(needs.publish.outputs.subjects) }}
    steps:
    - uses: actions/attest-build-provenance@v3
      with:
        subject-name: ${{ matrix.subject.name }}
        subject-digest: ${{ matrix.subject.digest }}
    - if: matrix.subject.sbom
      uses: actions/download-artifact@v5
      with: {name: files}
    - if: matrix.subject.sbom
      uses: actions/attest-sbom@v3
      with:
        subject-name: ${{ matrix.subject.name }}
        subject-digest: ${{ matrix.subject.digest }}
        sbom-path: ${{ matrix.subject.sbom }}

  attest-programs:
    needs: publish
    if: ${{ !github.event.repository.private || vars.ATTEST == 'true' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      attestations: write
      id-token: write
    steps:
    - uses: actions/download-artifact@v5
      with: {name: files, path: files}
    - uses: actions/attest-build-provenance@v3
      with:
        subject-path: files/orlop-linux-*

  # Images and chart are already published, so a failed attestation must not hold back the rest.
  release:
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
    - uses: actions/download-artifact@v5
      with: {name: files, path: files}
    - run: gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes files/*
      env:
        GH_REPO: ${{ github.repository }}
        GH_TOKEN: ${{ github.token }}
