# Opens a pull request for each cell whose bounds block scaling, at most one per cell.
# Allow GitHub Actions to create pull requests in the repository's settings. A pull request that this workflow opens
# does not start the report by itself: close and reopen it, or set GH_TOKEN to the token of a GitHub App.
name: proposals
on:
  schedule: [{cron: "0 6 * * 1"}]
  workflow_dispatch: {}
permissions: {contents: write, pull-requests: write}
jobs:
  propose:
    runs-on: ubuntu-latest
    steps:
    - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
      with: {fetch-depth: 0}
    - uses: actions/setup-go@d35c59abb061a4a6fb18e82ac0862c26744d6ab5 # v5.5.0
      with: {go-version: "1.27"}
    - run: ci/install
      env: {METAPILOT_VERSION: "${{ vars.METAPILOT_VERSION }}", METAPILOT_MODULE: "${{ vars.METAPILOT_MODULE }}"}
    - run: ci/propose
      env: {GH_TOKEN: "${{ github.token }}"}
