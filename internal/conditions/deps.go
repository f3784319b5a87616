//go:build deps

package conditions

// Pins the libraries that the controllers are moving to.
import (
	_ "github.com/fluxcd/pkg/apis/meta"
	_ "github.com/fluxcd/pkg/runtime/conditions"
	_ "github.com/fluxcd/pkg/runtime/conditions/check"
	_ "github.com/fluxcd/pkg/runtime/jitter"
	_ "github.com/fluxcd/pkg/runtime/leaderelection"
	_ "github.com/fluxcd/pkg/runtime/logger"
	_ "github.com/fluxcd/pkg/runtime/patch"
	_ "github.com/fluxcd/pkg/runtime/predicates"
	_ "golang.org/x/term"
)
