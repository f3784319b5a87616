package coordinator

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/google/renameio/v2"

	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/internal/jobfiles"
)

// Store keeps the last good configuration across restarts. The data may contain secrets.
type Store interface {
	// Load returns nil if nothing was saved.
	Load(ctx context.Context) ([]byte, error)
	// Save returns [ErrTooLarge] if the data does not fit.
	Save(ctx context.Context, data []byte) error
}

// ErrTooLarge means that a [Store] cannot hold a configuration.
var ErrTooLarge = errors.New("the configuration is too large to save")

const storeTimeout = 10 * time.Second

// savedConfig is the stored form of a configuration.
type savedConfig struct {
	Raw   []byte        `json:"raw"`
	Parts []config.Part `json:"parts"`
	// PartsOmitted means that the files of scrape_config_files did not fit. Their current content is used.
	PartsOmitted bool `json:"partsOmitted,omitempty"`
}

// fileStore is the path of a file. If it is empty, nothing is saved.
type fileStore string

func (s fileStore) Load(context.Context) ([]byte, error) {
	data, err := os.ReadFile(string(s))
	if s == "" || errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return data, err
}

func (s fileStore) Save(_ context.Context, data []byte) error {
	if s == "" {
		return nil
	}
	return renameio.WriteFile(string(s), data, 0o600)
}

func (c *Coordinator) store() Store {
	return cmp.Or[Store](c.LastGood, fileStore(c.Kept)) // Kept is the path from --config.last-good-file.
}

// saveLastGood stores a configuration, without its included files if they do not fit.
func (c *Coordinator) saveLastGood(f *config.File) error {
	save := func(saved savedConfig) error {
		data, err := json.Marshal(saved)
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(context.Background(), storeTimeout)
		defer cancel()
		return c.store().Save(ctx, data)
	}
	err := save(savedConfig{Raw: f.Raw, Parts: f.Parts})
	if errors.Is(err, ErrTooLarge) {
		err = save(savedConfig{Raw: f.Raw, PartsOmitted: true})
	}
	return err
}

// loadLastGood returns nil if no usable configuration was saved.
func (c *Coordinator) loadLastGood(ctx context.Context, loader *config.Loader, path string) *config.File {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	f, err := load(ctx, c.store(), loader, path)
	if err != nil {
		c.Log.Error("Failed to load the last good configuration", "error", err)
		return nil
	}
	return f
}

func load(ctx context.Context, store Store, loader *config.Loader, path string) (*config.File, error) {
	data, err := store.Load(ctx)
	if err != nil || data == nil {
		return nil, err
	}
	var saved savedConfig
	if err := json.Unmarshal(data, &saved); err != nil {
		return nil, err
	}
	if saved.PartsOmitted {
		return loader.FromText(path, saved.Raw)
	}
	// Earlier releases saved generated files too.
	saved.Parts = slices.DeleteFunc(saved.Parts, func(part config.Part) bool {
		jobs, err := jobfiles.GeneratedJobs(part.Raw)
		return err == nil && len(jobs) > 0
	})
	return loader.Parse(path, saved.Raw, saved.Parts)
}
