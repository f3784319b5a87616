// Package tenants maintains a directory for scrape_config_files, with the jobs and metrics certificate of each tenant.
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
	"strings"

	"github.com/google/renameio/v2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	coreinformers "k8s.io/client-go/informers/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/util/workqueue"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/kvass/internal/jobfiles"
)

// Folder is a directory with one file of scrape jobs for each tenant.
type Folder struct {
	Path    string
	Log     *slog.Logger
	Metrics Metrics
}

// Follow writes the files of all tenants. Unless once is set, it then updates those that change until the context ends.
func (f *Folder) Follow(ctx context.Context, client kubernetes.Interface, once bool) error {
	existing, err := f.existing()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// Selecting by name lets RBAC deny all other Secrets.
	secrets := coreinformers.NewFilteredSecretInformer(client, metav1.NamespaceAll, 0, nil, func(o *metav1.ListOptions) {
		o.FieldSelector = fields.OneTermEqualSelector(metav1.ObjectNameField, Secret).String()
		o.LabelSelector = v1alpha1.TenantLabel
	})
	queue := workqueue.NewTyped[string]() // of namespaces
	context.AfterFunc(ctx, queue.ShutDown)
	handler, err := secrets.AddEventHandler(enqueueNamespace(queue))
	if err != nil {
		return err
	}
	go secrets.RunWithContext(ctx)
	if !cache.WaitForCacheSync(ctx.Done(), handler.HasSynced) {
		return ctx.Err()
	}
	for _, namespace := range existing {
		queue.Add(namespace)
	}
	f.Log.Info("Writing tenant scrape configurations", "folder", f.Path, "tenants", len(secrets.GetStore().ListKeys()))
	if once {
		queue.ShutDown() // Queued items are still returned.
	}
	for {
		namespace, done := queue.Get()
		if done {
			return nil
		}
		object, _, _ := secrets.GetStore().GetByKey(namespace + "/" + Secret) // An informer's store does not fail.
		secret, _ := object.(*corev1.Secret)
		if err := f.write(namespace, secret); err != nil {
			return err
		}
		queue.Done(namespace)
	}
}

func enqueueNamespace(queue workqueue.TypedInterface[string]) cache.ResourceEventHandler {
	add := func(object any) {
		if name, err := cache.DeletionHandlingObjectToName(object); err == nil {
			queue.Add(name.Namespace)
		}
	}
	return cache.ResourceEventHandlerFuncs{AddFunc: add, DeleteFunc: add, UpdateFunc: func(_, object any) { add(object) }}
}

// existing creates the directory, and returns the namespaces that have a file in it. Any other file is an error.
func (f *Folder) existing() (namespaces []string, err error) {
	if err := os.MkdirAll(f.Path, 0o700); err != nil {
		return nil, err
	}
	paths, err := filepath.Glob(filepath.Join(f.Path, "*.yml"))
	for _, path := range paths {
		raw, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		if !bytes.HasPrefix(raw, []byte(jobfiles.TenantHeader)) {
			return nil, fmt.Errorf("%s was not written by kvass tenants, which deletes files that belong to no tenant; "+
				"set --output-dir to a dedicated directory", path)
		}
		namespaces = append(namespaces, strings.TrimSuffix(filepath.Base(path), ".yml"))
	}
	return namespaces, err
}

// write updates a tenant's file, or removes it if secret is nil. With an invalid certificate, the file stays as it is.
func (f *Folder) write(namespace string, secret *corev1.Secret) error {
	path := filepath.Join(f.Path, namespace+".yml")
	if secret == nil {
		if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	raw, err := Render(secret, f.Metrics)
	if err != nil {
		f.Log.Error("Failed to update the scrape configuration of a tenant", "error", err)
		return nil
	}
	if existing, err := os.ReadFile(path); err == nil && bytes.Equal(existing, raw) {
		return nil
	}
	return renameio.WriteFile(path, raw, 0o600, renameio.WithTempDir(f.Path))
}
