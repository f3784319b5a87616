package kustomize

import (
	"io"
	"log"
	"os"

	"sigs.k8s.io/kustomize/api/types"
)

func (c *References) hasDeprecatedFields() bool {
	for file := range c.kustomizations {
		var written types.Kustomization
		if written.Unmarshal(c.Text(file)) == nil && len(*written.CheckDeprecatedFields()) > 0 {
			return true
		}
	}
	return false
}

// muteNotices discards the standard error. Kustomize writes its deprecation notices there and has no option against
// it, and not all deprecated fields can be rewritten without changing the result.
func muteNotices() (restore func()) {
	stderr, logged := os.Stderr, log.Writer()
	os.Stderr = nil // Writes to a nil file fail, which kustomize ignores.
	log.SetOutput(io.Discard)
	return func() {
		os.Stderr = stderr
		log.SetOutput(logged)
	}
}
