# "Releasing" in CONTRIBUTING.md says how to tag, and which variable and secret this needs.
name: Publish

on:
  push:
    tags: ['v*']

permissions:
  contents: read

env:
  DOTNET_CLI_TELEMETRY_OPTOUT: 1
  DOTNET_NOLOGO: 1

defaults:
  run:
    shell: bash

jobs:
  # All machines pack with the tag's number, so the tool's packages find each other.
  version:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      number: ${{ steps.tag.outputs.number }}
    steps:
      - uses: actions/checkout@v5
      - id: tag
        name: Check that the tag has the commit's version
        run: |
          number=$(sed -n 's/.*<VersionPrefix>\(.*\)\.0<.*/\1/p' Directory.Build.props).$(git log -1 --format=%ct)
          if [[ $GITHUB_REF_NAME != "v$number" ]]; then
            echo "::error::The tag of this commit must be v$number."
            exit 1
          fi
          echo "number=$number" >> "$GITHUB_OUTPUT"

  full:
    needs: version
    uses: ./.github/workflows/nightly.yml

  audit:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - run: .ci/audit
        env:
          GOSSIP_REQUIRE_AUDIT: 1

  # On Linux x64, because only there the library's package gets native code.
  libraries:
    needs: version
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - run: dotnet pack Orleans.Gossip.sln -c Release -o packages -p:GossipStrict=true -p:Version=${{ needs.version.outputs.number }}
        env:
          # With this list, the tool's package only points to those of the next job. On the command line, semicolons would separate properties.
          ToolPackageRuntimeIdentifiers: linux-x64;linux-arm64;osx-arm64;win-x64;any
      - uses: actions/upload-artifact@v5
        with:
          name: libraries
          path: packages
          if-no-files-found: error

  # Native AOT compiles only for the operating system that it runs on. All other platforms get the portable package, "any".
  tool:
    needs: version
    strategy:
      matrix:
        include:
          - { rid: any, os: ubuntu-latest }
          - { rid: linux-x64, os: ubuntu-22.04 } # a native program needs a C library at least as new as the one it was linked with
          - { rid: linux-arm64, os: ubuntu-22.04-arm }
          - { rid: osx-arm64, os: macos-latest }
          - { rid: win-x64, os: windows-latest }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - run: dotnet pack src/Gossip.Tool -c Release -r ${{ matrix.rid }} -o packages -p:GossipStrict=true -p:Version=${{ needs.version.outputs.number }}
      - uses: actions/upload-artifact@v5
        with:
          name: tool-${{ matrix.rid }}
          path: packages
          if-no-files-found: error

  push:
    needs: [full, audit, libraries, tool]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - uses: actions/download-artifact@v6
        with:
          pattern: tool-*
          path: tool
          merge-multiple: true
      - uses: actions/download-artifact@v6
        with:
          name: libraries
          path: libraries
      # The tool's platforms go first: the package that points to them cannot be installed without them.
      - name: Push the packages and their symbols
        env:
          NUGET_SOURCE: ${{ vars.NUGET_SOURCE }}
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
        run: |
          for package in tool/*.nupkg libraries/*.nupkg; do
            dotnet nuget push "$package" --skip-duplicate \
              --source "${NUGET_SOURCE:?Set the repository variable NUGET_SOURCE}" --api-key "${NUGET_API_KEY:?Set the secret NUGET_API_KEY}"
          done
