module github.com/metapilot/metapilot/e2e/components/pause

go 1.27.0
