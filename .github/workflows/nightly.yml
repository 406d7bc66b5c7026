# .ci/run --nightly, and on Sundays also the parts of .ci/run --weekly. Each has its own job, because GitHub ends a job after six hours.
name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
    - cron: "17 8 * * 0"
  workflow_dispatch:
    inputs:
      weekly:
        description: Run the weekly checks instead
        type: boolean

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}-${{ github.event.schedule }}

jobs:
  run:
    name: .ci/run ${{ matrix.loop }}
    strategy:
      fail-fast: false
      matrix:
        loop: >-
          ${{ fromJSON((inputs.weekly || github.event.schedule == '17 8 * * 0')
          && '["--weekly containers", "--weekly kills", "--weekly scenarios", "--weekly search"]' || '["--nightly"]') }}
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
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: .ci/run ${{ matrix.loop }}
