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

env:
  DOTNET_CLI_TELEMETRY_OPTOUT: 1
  DOTNET_NOLOGO: 1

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
      - run: dotnet restore Orleans.Gossip.sln -p:StrictAudit=true

  build:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # some tests read released versions from the history
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: dotnet format whitespace . --folder --verify-no-changes
        if: runner.os == 'Linux'
      - run: dotnet build Orleans.Gossip.sln
      - run: dotnet test Orleans.Gossip.sln --no-build --logger trx --results-directory artifacts/test-results
      - run: dotnet test Orleans.Gossip.sln --no-build --filter "Tier=Real&Category!=Long" --logger trx --results-directory artifacts/test-results
      - run: dotnet pack Orleans.Gossip.sln -c Release -o packages
      - uses: actions/upload-artifact@v5
        if: failure()
        with:
          name: test-results-${{ matrix.os }}
          path: artifacts/test-results
