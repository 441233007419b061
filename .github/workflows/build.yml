name: Build

on:
  push:
    branches: [main]
  pull_request:
  # An advisory can appear without a commit.
  schedule:
    - cron: '17 4 * * 1'
  workflow_call:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  # A job of its own, so that an advisory does not hide the results of the tests.
  audit:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - run: .ci/run audit

  build:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - run: .ci/run format build precompile
      # An artifact of single files would lose their permissions.
      - name: Pack the built programs
        run: find src test samples bench -type d -name bin -prune -print | tar --zstd -cf built.tar.zst -T -
      - uses: actions/upload-artifact@v5
        with:
          name: built
          path: built.tar.zst
          compression-level: 0
          retention-days: 1

  linux:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        stages:
          - unit slow virtual
          - sockets
          - silos scenes
          - releases
          - containers
          - pack packages
    runs-on: ubuntu-latest
    timeout-minutes: 30
    env:
      GOSSIP_NO_BUILD: 1
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # some tests read released versions from the history
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - uses: actions/download-artifact@v6
        with:
          name: built
      - run: tar --zstd -xf built.tar.zst && rm built.tar.zst
      # Root installs the programs of the tests, and cuts networks.
      - run: sudo -E env "PATH=$PATH" .ci/run ${{ matrix.stages }}
      - uses: actions/upload-artifact@v5
        if: failure()
        with:
          name: test-results-${{ matrix.stages }}
          path: artifacts/test-results

  # Each of these systems needs a build of its own.
  portable:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - run: .ci/run unit slow virtual sockets native
      - uses: actions/upload-artifact@v5
        if: failure()
        with:
          name: test-results-${{ matrix.os }}
          path: artifacts/test-results
