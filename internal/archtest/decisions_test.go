package archtest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Parallel branches can pick the same number.
func TestADRNumbersAreUnique(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(findRoot(t), "docs/adr/*.md"))
	if err != nil || len(files) == 0 {
		t.Fatalf("there are %d decisions: %v", len(files), err)
	}
	has := map[int]string{}
	for _, path := range files {
		if filepath.Base(path) == "README.md" { // the index
			continue
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		name, number := filepath.Base(path), 0
		if _, err := fmt.Sscanf(name, "%04d-", &number); err != nil {
			t.Errorf("%s: call it NNNN-title.md", name)
		}
		if other := has[number]; other != "" {
			t.Errorf("%s and %s have the same number: give the newer one the next that is free", other, name)
		}
		has[number] = name
		if !strings.HasPrefix(string(text), fmt.Sprintf("# %d. ", number)) {
			t.Errorf("%s: begin it with \"# %d. \" and its title", name, number)
		}
	}
}
