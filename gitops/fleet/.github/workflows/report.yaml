# Reports the impact of a pull request on tenants, in one comment that is kept up to date. Needs no cluster access.
name: report
on: pull_request
permissions: {contents: read, pull-requests: write}
concurrency: {group: "report-${{ github.event.number }}", cancel-in-progress: true}
jobs:
  report:
    runs-on: ubuntu-latest
    steps:
    - uses: actions/checkout@v4
      with: {fetch-depth: 2} # the merge commit and its base
    - uses: actions/setup-go@v5
      with: {go-version: "1.26"}
    - run: ci/install
      env: {METAPILOT_VERSION: "${{ vars.METAPILOT_VERSION }}", METAPILOT_MODULE: "${{ vars.METAPILOT_MODULE }}"}
    - run: ci/report HEAD^1 HEAD
    - if: ${{ !cancelled() }}
      run: cat report.md >> "$GITHUB_STEP_SUMMARY"
    - if: ${{ !cancelled() && github.event.pull_request.head.repo.full_name == github.repository }} # a fork's token is read-only
      run: ci/comment "${{ github.event.number }}" report.md
      env: {GH_TOKEN: "${{ github.token }}"}
    - if: ${{ !cancelled() }}
      uses: actions/upload-artifact@v4
      with: {name: report, path: report.html}
