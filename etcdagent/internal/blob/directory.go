package blob

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/writeback"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const partialPrefix = ".partial-"

// directory is a Store in a local directory.
type directory struct{ root string }

func openDirectory(dir, prefix string) (Store, error) {
	if info, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) || err == nil && !info.IsDir() {
		return nil, agentapi.Refuse(agentapi.ReasonBucketNotFound, "there is no directory %s", dir)
	}
	return directory{filepath.Join(dir, prefix)}, nil
}

func (d directory) String() string { return d.root }

func (d directory) Put(_ context.Context, name string, content io.Reader, _ int64) error {
	path := filepath.Join(d.root, name)
	if err := makeDurableDir(filepath.Dir(path)); err != nil {
		return classifyFileError(err)
	}
	file, err := os.CreateTemp(filepath.Dir(path), partialPrefix)
	if err != nil {
		return classifyFileError(err)
	}
	defer writeback.Remove(file.Name())
	_, err = io.Copy(writeback.NewWriter(file), content)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return classifyFileError(err)
	}
	if err = os.Link(file.Name(), path); err != nil && !errors.Is(err, fs.ErrExist) {
		err = os.Rename(file.Name(), path) // Not every file system has hard links.
	}
	if err != nil {
		return classifyFileError(err)
	}
	return classifyFileError(Sync(filepath.Dir(path)))
}

func makeDurableDir(dir string) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := makeDurableDir(filepath.Dir(dir)); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	return Sync(filepath.Dir(dir))
}

// Sync flushes a file or directory to disk.
func Sync(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	return file.Sync()
}

func (d directory) Get(_ context.Context, name string) (io.ReadCloser, error) {
	file, err := os.Open(filepath.Join(d.root, name))
	if err != nil {
		return nil, classifyFileError(err)
	}
	return classifyingReader{file, classifyFileError}, nil
}

func (d directory) Size(_ context.Context, name string) (int64, error) {
	info, err := os.Stat(filepath.Join(d.root, name))
	if err != nil {
		return 0, classifyFileError(err)
	}
	return info.Size(), nil
}

func (d directory) List(_ context.Context, folder, prefix, after string) ([]Object, error) {
	var objects []Object
	err := d.walk(folder, prefix, after, func(info fs.FileInfo) error {
		objects = append(objects, Object{info.Name(), info.Size()})
		return nil
	})
	return objects, err
}

func (d directory) Sweep(_ context.Context, folder string, before time.Time) error {
	return d.walk(folder, partialPrefix, "", func(info fs.FileInfo) error {
		if info.ModTime().After(before) {
			return nil
		}
		return writeback.Remove(filepath.Join(d.root, folder, info.Name()))
	})
}

// walk visits the files of a folder, and tolerates that they or the folder disappear.
func (d directory) walk(folder, prefix, after string, visit func(fs.FileInfo) error) error {
	entries, err := os.ReadDir(filepath.Join(d.root, folder))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return classifyFileError(err)
	}
	for _, entry := range entries {
		if entry.IsDir() || !strings.HasPrefix(entry.Name(), prefix) || entry.Name() <= after {
			continue
		}
		info, err := entry.Info()
		if err == nil {
			err = visit(info)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return classifyFileError(err)
		}
	}
	return nil
}

func (d directory) Delete(_ context.Context, names []string) (refused []string, err error) {
	for _, name := range names {
		switch err := writeback.Remove(filepath.Join(d.root, name)); {
		case errors.Is(err, fs.ErrPermission):
			refused = append(refused, name)
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			return refused, classifyFileError(err)
		}
	}
	return refused, nil
}

func classifyFileError(err error) error {
	err = ClassifyNoSpace(err)
	_, classified := errors.AsType[*agentapi.Refusal](err)
	switch {
	case err == nil, classified, errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrExist):
		return err
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		return agentapi.Refuse(agentapi.ReasonAccessDenied, "%v; check the volume's owner and access mode", err)
	default:
		return agentapi.Refuse(agentapi.ReasonStorageUnreachable, "%v", err)
	}
}
