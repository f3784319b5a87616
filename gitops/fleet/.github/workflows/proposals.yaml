# Opens a pull request for each cell whose bounds block scaling, at most one per cell.
name: proposals
on:
  schedule: [{cron: "0 6 * * 1"}]
  workflow_dispatch: {}
permissions: {contents: write, pull-requests: write}
jobs:
  propose:
    runs-on: ubuntu-latest
    steps:
    - uses: actions/checkout@v4
      with: {fetch-depth: 0}
    - uses: actions/setup-go@v5
      with: {go-version: "1.26"}
    - run: ci/install
      env: {METAPILOT_VERSION: "${{ vars.METAPILOT_VERSION }}", METAPILOT_MODULE: "${{ vars.METAPILOT_MODULE }}"}
    - run: ci/propose
      env: {GH_TOKEN: "${{ github.token }}"}
