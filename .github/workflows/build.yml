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
          global-json-file: global.json
      - run: .ci/run audit

  build:
    strategy:
      fail-fast: false
      matrix:
        include:
          # All stages. Root installs the programs of the tests, and cuts networks.
          - { os: ubuntu-latest, command: sudo -E env "PATH=$PATH" .ci/run }
          - { os: windows-latest, command: .ci/run unit sockets pack }
          - { os: macos-latest, command: .ci/run unit sockets pack }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # some tests read released versions from the history
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: ${{ matrix.command }}
      - uses: actions/upload-artifact@v5
        if: failure()
        with:
          name: test-results-${{ matrix.os }}
          path: artifacts/test-results
