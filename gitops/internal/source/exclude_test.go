package source

import (
	"testing"
	"testing/fstest"
)

func TestAnyIgnoreRuleReplacesTheDefaultsOfFlux(t *testing.T) {
	for name, c := range map[string]struct {
		spec, file, content string
		kept                bool
	}{
		"no rules":                  {file: "README.md"},
		"only a comment":            {file: ".sourceignore", content: "# none"},
		"spec.ignore":               {file: "README.md", spec: "*.md", kept: true},
		"a rule at the top":         {file: ".sourceignore", content: "*.md", kept: true},
		"a rule in another folder":  {file: "docs/.sourceignore", content: "*.md", kept: true},
		"a rule that names the PNG": {file: ".sourceignore", content: "*.png"},
	} {
		files := New(fstest.MapFS{"app/logo.png": {}, ".gitignore": {}, c.file: {Data: []byte(c.content)}})
		artifact := files.WithSourceIgnore(c.spec)
		if got := artifact.Exists("app/logo.png"); got != c.kept || artifact.Exists(".gitignore") {
			t.Errorf("%s: the PNG is kept: %t; .gitignore is kept: %t", name, got, artifact.Exists(".gitignore"))
		}
	}
}
