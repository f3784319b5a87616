name: CI

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
    - uses: actions/checkout@v5
      with:
        fetch-depth: 0 # The upgrade suite builds released commits.
        persist-credentials: false
    - uses: actions/setup-go@v6
      with:
        go-version-file: go.mod
        cache: false # The build runs as root, with root's caches.
    - uses: actions/setup-node@v5
      with:
        node-version: 26
    - name: Run .ci/run
      # The meta cluster needs root, and Git refuses a checkout that belongs to another user.
      run: |
        sudo git config --system --add safe.directory "$GITHUB_WORKSPACE"
        sudo env "PATH=$PATH" bash .ci/run
    - name: Make the logs readable
      if: failure()
      run: test ! -d e2e/artifacts || sudo chown -R "$USER" e2e/artifacts
    - uses: actions/upload-artifact@v4
      if: failure()
      with:
        name: e2e-artifacts
        path: e2e/artifacts
        if-no-files-found: ignore
        retention-days: 7

  macos:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
    - uses: actions/checkout@v5
      with:
        persist-credentials: false
    - uses: actions/setup-go@v6
      with:
        go-version-file: go.mod
    - run: make build-macos
