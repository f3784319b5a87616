// Package complete tests the optional features of tenants that need no worker node.
package complete

import (
	"testing"

	"github.com/metapilot/metapilot/e2e/scenario"
)

func TestMain(m *testing.M) { scenario.Main(m) }
