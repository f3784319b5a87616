package vfs

import (
	"io/fs"
	"testing"
	"testing/fstest"
)

func TestIndexIsAFileSystem(t *testing.T) {
	x := NewIndex()
	for _, name := range []string{"b/two", "b/one", "a", "b/c/three"} {
		x.Add(name, 0, Bytes(name))
	}
	if err := fstest.TestFS(x, "a", "b/one", "b/two", "b/c/three"); err != nil {
		t.Error(err)
	}
	x.Add("link", fs.ModeSymlink, Bytes("b/c"))
	m := &Mounts{Base: NewIndex()}
	if text, err := fs.ReadFile(m, m.Mount("https://example.org/a", x)+"/link/three"); err != nil || string(text) != "b/c/three" {
		t.Errorf("a link in a mounted index leads to %q, %v", text, err)
	}
}
