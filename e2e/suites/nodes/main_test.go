// Package nodes tests how the meta cluster's nodes are drained, added and removed.
package nodes

import (
	"testing"

	"github.com/metapilot/metapilot/e2e/scenario"
)

func TestMain(m *testing.M) { scenario.Main(m) }
