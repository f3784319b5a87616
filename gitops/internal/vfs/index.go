// Package vfs has the read-only file systems that rendering uses.
package vfs

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"
)

// Content supplies a file on demand. Callers must not modify its bytes.
type Content interface {
	Size() int64
	Bytes() ([]byte, error)
}

// Bytes is a Content in memory.
type Bytes []byte

// Size implements Content.
func (b Bytes) Size() int64 { return int64(len(b)) }

// Bytes implements Content.
func (b Bytes) Bytes() ([]byte, error) { return b, nil }

// Index is an in-memory file tree whose contents are read on demand. It follows symbolic links only within itself.
type Index struct{ entries map[string]*entry }

// NewIndex returns an empty Index.
func NewIndex() *Index {
	return &Index{entries: map[string]*entry{".": {name: ".", mode: fs.ModeDir}}}
}

// Add adds or replaces a file, and creates its folders. The content of a link is its target.
func (x *Index) Add(name string, mode fs.FileMode, content Content) {
	if e := x.entries[name]; e != nil {
		e.mode, e.content = mode, content
		return
	}
	if x.entries[path.Dir(name)] == nil {
		x.Add(path.Dir(name), fs.ModeDir, nil)
	}
	parent, e := x.entries[path.Dir(name)], &entry{name: path.Base(name), mode: mode, content: content}
	x.entries[name], parent.children = e, append(parent.children, e)
}

// find returns the entry of a name. It follows up to 40 symbolic links, as Linux does.
func (x *Index) find(op, name string) (*entry, error) {
	current := name
	for links := 0; fs.ValidPath(current) && links < 40; links++ {
		existingPrefix := current
		for x.entries[existingPrefix] == nil {
			existingPrefix = path.Dir(existingPrefix)
		}
		e := x.entries[existingPrefix]
		if e.mode&fs.ModeSymlink == 0 {
			if existingPrefix == current {
				return e, nil
			}
			break
		}
		target, err := e.content.Bytes()
		if err != nil || path.IsAbs(string(target)) {
			return nil, &fs.PathError{Op: op, Path: name, Err: cmp.Or(err, fs.ErrNotExist)}
		}
		current = path.Join(path.Dir(existingPrefix), string(target), strings.TrimPrefix(current, existingPrefix))
	}
	return nil, &fs.PathError{Op: op, Path: name, Err: fs.ErrNotExist}
}

// Stat implements fs.StatFS.
func (x *Index) Stat(name string) (fs.FileInfo, error) {
	e, err := x.find("stat", name)
	if err != nil {
		return nil, err
	}
	return e.named(name), nil
}

// Open implements fs.FS.
func (x *Index) Open(name string) (fs.File, error) {
	e, err := x.find("open", name)
	if err != nil {
		return nil, err
	}
	f := &file{entry: e.named(name)}
	if e.IsDir() {
		f.unread = slices.SortedFunc(slices.Values(e.children), func(a, b fs.DirEntry) int { return cmp.Compare(a.Name(), b.Name()) })
		return f, nil
	}
	text, err := e.content.Bytes()
	if err != nil {
		return nil, &fs.PathError{Op: "read", Path: name, Err: err}
	}
	f.text.Reset(text)
	return f, nil
}

// Lstat implements fs.ReadLinkFS for a path that contains no other link.
func (x *Index) Lstat(name string) (fs.FileInfo, error) {
	if e := x.entries[name]; e != nil {
		return e, nil
	}
	return x.Stat(name)
}

// ReadLink implements fs.ReadLinkFS for a path that contains no other link.
func (x *Index) ReadLink(name string) (string, error) {
	e := x.entries[name]
	if e == nil || e.mode&fs.ModeSymlink == 0 {
		return "", &fs.PathError{Op: "readlink", Path: name, Err: fs.ErrInvalid}
	}
	target, err := e.content.Bytes()
	return string(target), err
}

// entry is a file, folder or link.
type entry struct {
	name     string
	mode     fs.FileMode
	content  Content
	children []fs.DirEntry
}

func (e entry) named(name string) *entry {
	e.name = path.Base(name)
	return &e
}

func (e entry) Name() string               { return e.name }
func (e entry) Mode() fs.FileMode          { return e.mode | 0o644 }
func (e entry) Type() fs.FileMode          { return e.mode.Type() }
func (e entry) IsDir() bool                { return e.mode.IsDir() }
func (e entry) ModTime() time.Time         { return time.Time{} }
func (e entry) Sys() any                   { return nil }
func (e entry) Info() (fs.FileInfo, error) { return e, nil }

func (e entry) Size() int64 {
	if e.content == nil {
		return 0
	}
	return e.content.Size()
}

// file is an open entry.
type file struct {
	entry  *entry
	text   bytes.Reader
	unread []fs.DirEntry
}

func (f *file) Stat() (fs.FileInfo, error) { return f.entry, nil }
func (f *file) Close() error               { return nil }

func (f *file) Read(p []byte) (int, error) {
	if f.entry.IsDir() {
		return 0, &fs.PathError{Op: "read", Path: f.entry.name, Err: errors.New("is a directory")}
	}
	return f.text.Read(p)
}

func (f *file) ReadDir(n int) ([]fs.DirEntry, error) {
	if n > 0 && len(f.unread) == 0 {
		return nil, io.EOF
	}
	if n <= 0 || n > len(f.unread) {
		n = len(f.unread)
	}
	some := f.unread[:n]
	f.unread = f.unread[n:]
	return some, nil
}
