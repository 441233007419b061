# All of `.ci/run full`, as parallel jobs. The stages with seeds play new ones, and each failure prints the command that repeats it.
name: Nightly

on:
  schedule:
    - cron: '43 2 * * *'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  build:
    uses: ./.github/workflows/build.yml

  further:
    strategy:
      fail-fast: false
      matrix:
        stages:
          - simulations
          - seeds
          - processes capacity
          - soak
          - history
          - native platforms
          - twins
          - oldest
          - behaviour
          - procedures
    runs-on: ubuntu-latest
    timeout-minutes: 120
    env:
      GOSSIP_SEEDS: 100
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # released versions come from the history
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      # Root installs the programs of the tests, and makes the networks.
      - run: sudo -E env "PATH=$PATH" .ci/run ${{ matrix.stages }}
      - name: Make the silos' data directories readable
        if: failure()
        run: sudo chmod -R a+rX artifacts/test-results
      - uses: actions/upload-artifact@v5
        if: failure()
        with:
          name: ${{ matrix.stages }}
          path: artifacts/test-results
