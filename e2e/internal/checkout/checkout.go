// Package checkout finds the source tree, on any operating system.
package checkout

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// Dir returns the top folder of the checkout: that of the program, or else that of the working directory.
func Dir() (string, error) {
	var starts []string
	if program, err := os.Executable(); err == nil {
		starts = append(starts, filepath.Dir(program))
	}
	if dir, err := os.Getwd(); err == nil {
		starts = append(starts, dir)
	}
	for _, dir := range starts {
		for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
			if _, err := os.Stat(filepath.Join(dir, "e2e", "components", "kubernetes", "go.mod")); err == nil {
				return dir, nil
			}
		}
	}
	return "", fmt.Errorf("no metapilot checkout at or above %s; run this from a checkout", strings.Join(starts, " or "))
}
