package component

import (
	"archive/tar"
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"maps"
	"os"
	"testing"
)

// capabilities maps the files and links of an image's layer to their file capabilities, in hex.
func capabilities(t *testing.T, b Built) map[string]string {
	t.Helper()
	if err := os.WriteFile(b.Path(b.Name), []byte("binary"), 0o600); err != nil {
		t.Fatal(err)
	}
	layer, err := b.layer()
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	for r := tar.NewReader(bytes.NewReader(layer)); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		if h.Typeflag != tar.TypeDir {
			all[h.Name] = hex.EncodeToString([]byte(h.PAXRecords["SCHILY.xattr.security.capability"]))
		}
	}
}

func TestOnlyTheAPIServerHasAFileCapability(t *testing.T) {
	b := Built{Component: Component{Name: Kubernetes, Programs: []string{APIServer, "kube-scheduler"}}, Dir: t.TempDir()}
	shared := map[string]string{"usr/local/bin/kubernetes": "", "usr/local/bin/kube-apiserver": "", "usr/local/bin/kube-scheduler": ""}
	if got := capabilities(t, b); !maps.Equal(got, shared) {
		t.Errorf("the shared image has %v", got)
	}
	// Revision 2 with the effective flag; bit 10 of the permitted set.
	own := map[string]string{"usr/local/bin/kube-apiserver": "0100000200040000000000000000000000000000"}
	if got := capabilities(t, b.APIServerImage()); !maps.Equal(got, own) {
		t.Errorf("the image of kube-apiserver has %v", got)
	}
}
