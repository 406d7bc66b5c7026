# .ci/run and the parts of .ci/run --nightly. Each has its own job, because GitHub ends a job after six hours.
name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}

jobs:
  run:
    name: ${{ matrix.command }}
    strategy:
      fail-fast: false
      matrix:
        command:
          - .ci/run
          - .ci/run --nightly tests
          - .ci/run --nightly checks
          - .ci/run --nightly faults
          - .ci/run --nightly services
          - .ci/run --nightly containers
          - .ci/run --nightly scenarios
          - .ci/run --nightly search
    runs-on: ubuntu-latest
    container:
      image: debian:12
      # --privileged: tests create network namespaces and mounts, and start Docker and Kubernetes.
      # --cgroupns: with cgroups v2, the container's own group holds processes, and so cannot pass its controllers on to pods.
      # --init: otherwise nobody reaps orphans, and they seem to be still running.
      # --shm-size: browsers need more than the default.
      options: --privileged --cgroupns host --init --shm-size 2g
      # The tests' container engines keep their layers here, and overlayfs cannot write to another overlayfs.
      volumes: [/tmp]
    env:
      DEBIAN_FRONTEND: noninteractive
      LANG: C.UTF-8
    steps:
      # Without git, the checkout would download an archive that has no history.
      - name: Install what the image lacks
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates curl git iproute2 libgssapi-krb5-2 libicu72 openssl procps
      # The runner's user owns both. Git refuses another user's repository, and Firefox another user's home.
      - name: Give the workspace and the home folder to root
        run: chown root "$GITHUB_WORKSPACE" "$HOME"
      - uses: actions/checkout@v7
        with:
          # The version and the released programs come from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 10.0.x
      - uses: actions/setup-node@v7
        with:
          node-version: 20
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: ${{ matrix.command }}
