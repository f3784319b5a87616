name: Tutorial

on:
  push:
    branches: [main]
  pull_request:
    paths: [docs/tutorial.md, .github/workflows/tutorial.yaml, "charts/**", "cmd/metapilot/**", "e2e/release/**"]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: tutorial-${{ github.ref }}
  cancel-in-progress: true

jobs:
  kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
    - uses: actions/checkout@v5
      with:
        persist-credentials: false
    - uses: actions/setup-go@v6
      with:
        go-version-file: go.mod
    - name: Install kind and Helm
      # The runner has Docker and kubectl.
      run: |
        GOBIN="$PWD/bin" go install sigs.k8s.io/kind@v0.32.0
        make bin/helm
        echo "$PWD/bin" >>"$GITHUB_PATH"
    - name: Run every command of the tutorial
      run: |
        awk '/^```/ { inside = ($0 == "```sh"); next } inside' docs/tutorial.md >"$RUNNER_TEMP/tutorial.sh"
        bash -euxo pipefail "$RUNNER_TEMP/tutorial.sh"
    - name: Collect the logs
      if: failure()
      run: |
        kind export logs kind-logs
        kubectl get tenantclusters,clusterscalers,scalingrecords,pods,events --all-namespaces -o yaml >kind-logs/objects.yaml
    - uses: actions/upload-artifact@v4
      if: failure()
      with:
        name: kind-logs
        path: kind-logs
        if-no-files-found: ignore
        retention-days: 7
