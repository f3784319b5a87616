// Package remote serves the charts, Git repositories and files that a GitOps repository refers to from a local cache
// directory. It uses the network only if fetching is enabled.
package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/google/renameio/v2"
)

const (
	maxDownload  = 256 << 20
	fetchTimeout = 5 * time.Minute
)

// Cache is a directory with charts/REPOSITORY/NAME-VERSION.tgz, git/REPOSITORY@REF and files/URL. Chart archives may
// also be directly in the directory, where helm pull puts them.
type Cache struct {
	ctx     context.Context //nolint:containedctx // Rendering has no context, and the cache lives for one command.
	folder  string
	fetch   bool
	fetched sync.Map // A sync.OnceValue for each key, so that the revisions being compared see the same content.
}

// New returns the cache in a directory. With fetch, it adds what is missing and refreshes what may have changed.
func New(ctx context.Context, folder string, fetch bool) (*Cache, error) {
	if fetch {
		if err := os.MkdirAll(folder, 0o755); err != nil {
			return nil, err
		}
	}
	if info, err := os.Stat(folder); err != nil || !info.IsDir() {
		return nil, fmt.Errorf("%s is not a directory", folder)
	}
	return &Cache{ctx: ctx, folder: folder, fetch: fetch}, nil
}

// schemeAndUser matches up to the last "@" before the path, because a password may contain one.
var schemeAndUser = regexp.MustCompile(`^([a-z+]+://)?([^/]+@)?`)

// pathOf returns the cache path of a URL. The result is always inside the cache directory.
func (c *Cache) pathOf(section, url string) string {
	name := strings.NewReplacer(":", "_", "?", "_", `\`, "_").Replace(schemeAndUser.ReplaceAllString(url, ""))
	return filepath.Join(c.folder, section, filepath.FromSlash(path.Clean("/"+name)))
}

// fetchOnce runs a fetch once, if fetching is enabled.
func (c *Cache) fetchOnce(key string, fetch func(context.Context) error) error {
	if !c.fetch {
		return nil
	}
	once, _ := c.fetched.LoadOrStore(key, sync.OnceValue(func() error {
		ctx, cancel := context.WithTimeout(c.ctx, fetchTimeout)
		defer cancel()
		return fetch(ctx)
	}))
	return once.(func() error)()
}

func notCached(name string) error {
	return fmt.Errorf("%s does not exist; add it, or use --fetch-remote", name)
}

// File returns the content of an HTTP URL.
func (c *Cache) File(url string) ([]byte, error) {
	name := c.pathOf("files", url)
	if err := c.fetchOnce(name, func(ctx context.Context) error { return download(ctx, url, name) }); err != nil {
		return nil, err
	}
	text, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, notCached(name)
	}
	return text, err
}

func download(ctx context.Context, url, name string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("GET %s: %s", request.URL.Redacted(), response.Status)
	}
	return save(name, response.Body)
}

func save(name string, content io.Reader) error {
	text, err := io.ReadAll(io.LimitReader(content, maxDownload+1))
	if err != nil {
		return err
	}
	if len(text) > maxDownload {
		return fmt.Errorf("%s is larger than %d MiB", filepath.Base(name), maxDownload>>20)
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	return renameio.WriteFile(name, text, 0o644)
}
