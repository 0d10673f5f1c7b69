name: CI

on:
  pull_request:
  push:
    branches: [main]
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    name: test (${{ matrix.part }})
    strategy:
      fail-fast: false
      matrix:
        part: [shared, 0, 1, 2, 3, 4] # together, what ".ci/run all" runs. A tag needs each of them
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      options: --privileged --init # tests make network namespaces and mounts
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v7
        with: {fetch-depth: 0} # earlier releases are built from the history
      - uses: ./.github/actions/toolchain
      - uses: actions/cache@v6
        with:
          path: ~/.cache/ring-daemon/partners
          key: partners-${{ matrix.part }}-${{ hashFiles('scripts/dev/partners/*/go.*', 'scripts/dev/releases.txt') }}
      - run: .ci/run --part=${{ matrix.part }}

  build:
    if: github.ref_type == 'tag'
    needs: test
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    container:
      image: debian:12 # the oldest supported system, because the bundled runtime and the image take its libraries
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v7
        with: {fetch-depth: 0}
      - uses: ./.github/actions/toolchain
      - run: |
          scripts/dev/release "$GITHUB_REF_NAME"
          mv target/release/* files
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.runner }}
          path: files

  publish:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
      - working-directory: ubuntu-24.04
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          cp ../ubuntu-24.04-arm/{*-linux-*,*_arm64.deb} .
          grep -e -linux- -e _arm64.deb ../ubuntu-24.04-arm/SHA256SUMS >>SHA256SUMS
          sha256sum -c SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file RELEASE-NOTES.txt ./*
