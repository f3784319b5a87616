name: Nightly

on:
  schedule:
  - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: nightly

jobs:
  e2e:
    name: ${{ matrix.target }} ${{ matrix.suite }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        target: [e2e]
        suite: # The folders of e2e/suites.
        - admin
        - adopt
        - basic
        - clusterapi
        - complete
        - console
        - etcd
        - flux
        - install
        - kvass
        - lifecycle
        - migration
        - mirror
        - nodes
        - overload
        - recommender
        - release
        - scaler
        - shards
        - tenant
        - upgrade
        - workers
        include:
        - {target: conformance, suite: conformance}
        - {target: soak, suite: soak}
    env:
      TARGET: ${{ matrix.target }}
      SUITE: ${{ matrix.suite }}
    steps:
    - uses: actions/checkout@v5
      with:
        fetch-depth: 0 # The upgrade suite builds released commits.
        persist-credentials: false
    - uses: actions/setup-go@v6
      with:
        go-version-file: go.mod
        cache: false # The build runs as root, with root's caches.
    - uses: mamba-org/setup-micromamba@v2 # It installs the S3 server.
      if: matrix.suite == 'etcd' || matrix.suite == 'install' || matrix.suite == 'soak'
      with:
        init-shell: none
    - name: Unpack Debian 12's etcd and HAProxy
      # These rules download Debian packages, which the runner's Ubuntu does not have.
      if: matrix.suite == 'migration' || matrix.suite == 'workers'
      run: |
        docker run --rm --volume "$PWD:/src" --workdir /src debian:12 \
          sh -c 'apt-get update -q && apt-get install -qy make git && make bin/etcd-3.4 bin/haproxy'
    - name: Run the suite
      # The meta cluster needs root, and Git refuses a checkout that belongs to another user.
      run: |
        sudo git config --system --add safe.directory "$GITHUB_WORKSPACE"
        sudo env "PATH=$PATH" make "$TARGET" SUITE="$SUITE"
    - name: Make the logs readable
      if: failure()
      run: test ! -d e2e/artifacts || sudo chown -R "$USER" e2e/artifacts
    - uses: actions/upload-artifact@v4
      if: failure()
      with:
        name: e2e-artifacts-${{ matrix.suite }}
        path: e2e/artifacts
        if-no-files-found: ignore
        retention-days: 7

  long:
    name: ${{ matrix.target }}
    runs-on: ubuntu-24.04
    container: buildpack-deps:bookworm # e2e-migration and test-etcd-clients unpack packages of Debian 12.
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        target: [e2e-kvass, e2e-migration, sim-large, test-discovery, test-etcd-3.5, test-etcd-3.7, test-etcd-clients, test-pairs]
    env:
      TARGET: ${{ matrix.target }}
    steps:
    - uses: actions/checkout@v5
      with:
        persist-credentials: false
    - uses: actions/setup-go@v6
      with:
        go-version-file: go.mod
        cache: false
    - name: Run the target
      run: |
        git config --system --add safe.directory "$GITHUB_WORKSPACE"
        apt-get update -q
        make "$TARGET"

  sim-seeds: # In parts, because all seeds can take longer than a job may run.
    name: sim-seeds from ${{ matrix.first }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        first: [1, 251, 501, 751]
    env:
      FIRST_SEED: ${{ matrix.first }}
    steps:
    - uses: actions/checkout@v5
      with:
        persist-credentials: false
    - uses: actions/setup-go@v6
      with:
        go-version-file: go.mod
        cache: false
    - run: make sim-seeds SEEDS=250
