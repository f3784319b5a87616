package vfs

import (
	"io/fs"
	"strings"
	"sync"
)

// MountFolder holds the mount points. Listing its parent does not show it.
const MountFolder = "(mounted)"

// Mounts is a file system to which others can be added while it is in use.
type Mounts struct {
	Base    fs.FS
	mounted sync.Map
}

// Mount adds a file system, unless one has that name already, and returns its folder.
func (m *Mounts) Mount(name string, files fs.FS) string {
	name = strings.NewReplacer("://", "_", "/", "_", ":", "_", "@", "_", "?", "_").Replace(name)
	m.mounted.LoadOrStore(name, files)
	return MountFolder + "/" + name
}

func (m *Mounts) route(name string) (fs.FS, string) {
	if rest, found := strings.CutPrefix(name, MountFolder+"/"); found {
		point, inside, below := strings.Cut(rest, "/")
		if !below {
			inside = "."
		}
		if files, mounted := m.mounted.Load(point); mounted {
			return files.(fs.FS), inside
		}
	}
	return m.Base, name
}

// Open implements fs.FS.
func (m *Mounts) Open(name string) (fs.File, error) {
	files, inside := m.route(name)
	return files.Open(inside)
}

// Stat implements fs.StatFS.
func (m *Mounts) Stat(name string) (fs.FileInfo, error) { return fs.Stat(m.route(name)) }

// Lstat implements fs.ReadLinkFS.
func (m *Mounts) Lstat(name string) (fs.FileInfo, error) { return fs.Lstat(m.route(name)) }

// ReadLink implements fs.ReadLinkFS.
func (m *Mounts) ReadLink(name string) (string, error) { return fs.ReadLink(m.route(name)) }
