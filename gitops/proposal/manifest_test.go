package proposal

import "testing"

func TestAddResourceKeepsTheOthers(t *testing.T) {
	for text, want := range map[string]string{
		"resources:\n- a.yaml\n":                     "resources:\n- new.yaml\n- a.yaml\n",
		"  namespace: a\n":                           "  resources:\n  - new.yaml\n  namespace: a\n",
		"  resources:\n  namespace: a\n":             "  resources:\n  - new.yaml\n  namespace: a\n",
		"crds: &shared [a.yaml]\nresources: *shared": "", // refused
	} {
		got, err := AddResource([]byte(text), "new.yaml")
		if string(got) != want || (err != nil) != (want == "") {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}
}
