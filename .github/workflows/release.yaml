name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+", "v[0-9]+.[0-9]+.[0-9]+-*"]

permissions: {}

env:
  TAG: ${{ github.ref_name }}

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
      packages: write
    steps:
    - name: Derive the version and the registry
      env:
        OWN_REGISTRY: ${{ vars.REGISTRY }}
      # make expands the version in its recipes, so reject all characters that a version does not need.
      run: |
        if [[ ! $TAG =~ ^v[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?$ ]]; then
          echo "the tag must be a semantic version, such as v1.2.3 or v1.2.3-rc.1" >&2
          exit 1
        fi
        echo "VERSION=${TAG#v}" >>"$GITHUB_ENV"
        echo "REGISTRY=${OWN_REGISTRY:-ghcr.io/${GITHUB_REPOSITORY,,}}" >>"$GITHUB_ENV"
    - uses: actions/checkout@v5
      with:
        persist-credentials: false
    - uses: actions/setup-go@v6
      with:
        go-version-file: go.mod
        cache: false # A release must not depend on a cache that another workflow wrote.
    - name: Package the CLI and the charts
      run: make release REGISTRY="$REGISTRY" VERSION="$VERSION"
    - name: Log in to the registry
      env:
        LOGIN: ${{ !vars.REGISTRY && github.actor || secrets.REGISTRY_USERNAME }}
        TOKEN: ${{ !vars.REGISTRY && github.token || secrets.REGISTRY_PASSWORD }}
      run: docker login "${REGISTRY%%/*}" --username "$LOGIN" --password-stdin <<<"$TOKEN"
    - name: Push the images
      run: make images REGISTRY="$REGISTRY" VERSION="$VERSION"
    - name: Push the charts
      # Helm falls back on Docker's credentials.
      run: |
        make bin/helm
        for chart in dist/*.tgz; do bin/helm push "$chart" "oci://$REGISTRY/charts"; done
    - uses: actions/upload-artifact@v4
      with:
        name: dist
        path: dist
        if-no-files-found: error

  draft:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
    - uses: actions/download-artifact@v5
      with:
        name: dist
        path: dist
    - name: Attach dist/ to a draft release
      env:
        GH_TOKEN: ${{ github.token }}
        GH_REPO: ${{ github.repository }}
      run: gh release create "$TAG" dist/* --draft --verify-tag --title "$TAG" --notes "See CHANGELOG.md."
