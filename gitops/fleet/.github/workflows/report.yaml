# Reports the impact of a pull request on tenants, in one comment that is kept up to date. Needs no cluster access.
name: report
on: pull_request
permissions: {contents: read, pull-requests: write}
concurrency: {group: "report-${{ github.event.number }}", cancel-in-progress: true}
jobs:
  report:
    runs-on: ubuntu-latest
    steps:
    - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
      with: {fetch-depth: 2} # the merge commit and its base
    - uses: actions/setup-go@d35c59abb061a4a6fb18e82ac0862c26744d6ab5 # v5.5.0
      with: {go-version: "1.27"}
    - run: ci/install
      env: {METAPILOT_VERSION: "${{ vars.METAPILOT_VERSION }}", METAPILOT_MODULE: "${{ vars.METAPILOT_MODULE }}"}
    - run: ci/report HEAD^1 HEAD
    - if: ${{ !cancelled() }}
      run: cat report.md >> "$GITHUB_STEP_SUMMARY"
    - if: ${{ !cancelled() && github.event.pull_request.head.repo.full_name == github.repository }} # a fork's token is read-only
      run: ci/comment "${{ github.event.number }}" report.md
      env: {GH_TOKEN: "${{ github.token }}"}
    - if: ${{ !cancelled() }}
      uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
      with: {name: report, path: report.html}
