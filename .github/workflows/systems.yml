# README's two commands, on each system that developers work on. nightly.yml has the other checks, which need Debian.
name: systems

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

env:
  DOTNET_CLI_TELEMETRY_OPTOUT: 1
  DOTNET_NOLOGO: 1

jobs:
  readme:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
        with:
          # The version comes from the history.
          fetch-depth: 0
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - name: Broadcast a line among 100 peers
        run: |
          echo "süß 茶" | dotnet run --project src/HyperToken.Node -c Release -- up | tee "$RUNNER_TEMP/up.txt"
          grep -q 'delivered "süß 茶" .* to 99 of 99 peers' "$RUNNER_TEMP/up.txt"
      - name: Run all tests but the slow ones
        if: ${{ !cancelled() }}
        run: dotnet test HyperToken.Akka.sln
