// Package tenants keeps a folder of scrape configurations for the control planes of all tenants, each with the tenant's own certificate, for Prometheus's
// scrape_config_files.
//
// It owns the files in that folder. It scrapes nothing, and reads no other Secret than the one that may read metrics.
package tenants

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/google/renameio/v2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Folder of scrape configurations.
type Folder struct {
	Path string
	Log  *slog.Logger

	faults map[string]string // last said, by namespace
}

// together is how long a change waits for others: each makes every Prometheus read its configuration anew.
const together = time.Second

// Follow the tenants until the context ends, or until all are written once.
func (f *Folder) Follow(ctx context.Context, client kubernetes.Interface, once bool) error {
	if err := errors.Join(os.MkdirAll(f.Path, 0o700), f.own()); err != nil {
		return err
	}
	// The Secrets are asked for by name, so that no other can be read with the same right.
	factory := informers.NewSharedInformerFactoryWithOptions(client, 0, informers.WithTweakListOptions(func(o *metav1.ListOptions) {
		o.FieldSelector = fields.OneTermEqualSelector(metav1.ObjectNameField, Secret).String()
		o.LabelSelector = v1alpha1.TenantLabel
	}))
	secrets := factory.Core().V1().Secrets()
	changed := make(chan struct{}, 1)
	changes := func() {
		select {
		case changed <- struct{}{}:
		default:
		}
	}
	if _, err := secrets.Informer().AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc: func(any) { changes() }, UpdateFunc: func(any, any) { changes() }, DeleteFunc: func(any) { changes() },
	}); err != nil {
		return err
	}
	factory.StartWithContext(ctx)
	if !cache.WaitForCacheSync(ctx.Done(), secrets.Informer().HasSynced) {
		return ctx.Err()
	}
	for {
		if err := f.write(secrets.Informer().GetStore().List()); err != nil || once {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-changed:
		}
		select {
		case <-ctx.Done():
		case <-time.After(together):
		}
	}
}

// mark is how a file begins that was written here. No other is removed or overwritten.
const mark = "# Written by kvass tenants, and removed with its tenant.\n"

// own says what is wrong with a folder that has configurations of others.
func (f *Folder) own() error {
	there, err := filepath.Glob(filepath.Join(f.Path, "*.yml"))
	for _, path := range there {
		raw, problem := os.ReadFile(path)
		if err = errors.Join(err, problem); problem == nil && !bytes.HasPrefix(raw, []byte(mark)) {
			return fmt.Errorf("%s was not written by kvass tenants, which deletes files that belong to no tenant; "+
				"set --output-dir to a dedicated directory", path)
		}
	}
	return err
}

// write the jobs of all tenants that there are, and remove those of others. A tenant whose certificate cannot be used keeps the jobs that it has.
func (f *Folder) write(secrets []any) error {
	there, err := filepath.Glob(filepath.Join(f.Path, "*.yml"))
	if err != nil {
		return err
	}
	gone, faults := map[string]bool{}, map[string]string{}
	for _, path := range there {
		gone[path] = true
	}
	for _, one := range secrets {
		s := one.(*corev1.Secret)
		path := filepath.Join(f.Path, s.Namespace+".yml")
		delete(gone, path)
		raw, err := jobs(s)
		if err != nil {
			faults[s.Namespace] = err.Error()
			if f.faults[s.Namespace] != err.Error() {
				f.Log.Error("Failed to update the scrape configuration of a tenant", "error", err)
			}
			continue
		}
		if err := put(path, append([]byte(mark), raw...)); err != nil {
			return err
		}
	}
	f.faults = faults
	for path := range gone {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	f.Log.Info("Updated tenant scrape configurations", "folder", f.Path, "tenants", len(secrets), "gone", len(gone))
	return nil
}

func put(path string, raw []byte) error {
	if had, err := os.ReadFile(path); err == nil && bytes.Equal(had, raw) {
		return nil
	}
	return renameio.WriteFile(path, raw, 0o600, renameio.WithTempDir(filepath.Dir(path)))
}
