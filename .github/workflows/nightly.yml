# `.ci/run full`, `.ci/run search` and the stage `kubernetes`, as parallel jobs. Each find of the search prints the command that repeats it.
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
          - processes capacity failures
          - teams
          - native platforms
          - twins procedures
          - search
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # released versions come from the history
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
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

  # The runner comes with Docker, kind and kubectl.
  kubernetes:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
        env:
          DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet
      - name: Put that SDK into an image
        run: |
          docker build -t dotnet-sdk -f - "$RUNNER_TEMP/dotnet" <<'END'
          FROM ubuntu:24.04
          RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates libicu74
          COPY . /usr/share/dotnet
          RUN ln -s /usr/share/dotnet/dotnet /usr/bin/dotnet
          END
      - run: docker build -f samples/Kubernetes/Dockerfile --build-arg DOTNET_SDK=dotnet-sdk -t gossip-silo:1 .
      - run: kind create cluster --kubeconfig "$RUNNER_TEMP/kubeconfig" --wait 3m
      - run: kind load docker-image gossip-silo:1
      - run: GOSSIP_KUBECONFIG="$RUNNER_TEMP/kubeconfig" .ci/run kubernetes
      - uses: actions/upload-artifact@v5
        if: failure()
        with:
          name: kubernetes
          path: artifacts/test-results
