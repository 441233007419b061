# The tests always play the same seeds of the world, and the same scenes of the twin test. This plays new ones, and each failure prints the command that repeats it.
name: Fresh seeds

on:
  schedule:
    - cron: '43 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  seeds:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: .ci/run seeds

  twins:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    env:
      GOSSIP_SEEDS: 100
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      # Root makes the networks.
      - run: sudo -E env "PATH=$PATH" .ci/run twins
      - name: Make the silos' data directories readable
        if: failure()
        run: sudo chmod -R a+rX artifacts/test-results
      - uses: actions/upload-artifact@v5
        if: failure()
        with:
          name: twins
          path: artifacts/test-results
