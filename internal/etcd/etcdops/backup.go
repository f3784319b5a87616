package etcdops

import (
	"context"
	"fmt"
	"strings"
	"time"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// FindBackup returns the named EtcdBackup in the cluster's namespace, which may be another cluster's. Without a name it
// returns the cluster's only one.
func FindBackup(ctx context.Context, c client.Reader, ec *v1alpha1.EtcdCluster, name string) (*v1alpha1.EtcdBackup, error) {
	if name != "" {
		eb := &v1alpha1.EtcdBackup{}
		if err := c.Get(ctx, client.ObjectKey{Namespace: ec.Namespace, Name: name}, eb); apierrors.IsNotFound(err) {
			return nil, fmt.Errorf("%w in namespace %s; metapilot etcd status %s lists the cluster's backups", err, ec.Namespace, ec.Name)
		} else if err != nil {
			return nil, fmt.Errorf("reading EtcdBackup %s/%s: %w", ec.Namespace, name, err)
		}
		return eb, nil
	}
	backups, err := listBackups(ctx, c, ec)
	switch {
	case err != nil:
		return nil, fmt.Errorf("listing EtcdBackups: %w", err)
	case len(backups) == 0:
		return nil, fmt.Errorf("no EtcdBackup in namespace %s refers to %s; create one", ec.Namespace, ec.Name)
	case len(backups) == 1:
		return &backups[0], nil
	}
	var names []string
	for i := range backups {
		names = append(names, backups[i].Name)
	}
	return nil, fmt.Errorf("%s has several EtcdBackups; select one with --backup: %s", ec.Name, strings.Join(names, ", "))
}

// RequestSnapshot requests a full snapshot of a cluster from one of its EtcdBackups; see FindBackup.
func RequestSnapshot(
	ctx context.Context, c client.Client, ec *v1alpha1.EtcdCluster, backup string,
) (*v1alpha1.EtcdBackup, error) {
	if moved := ec.RoutedTo(""); moved != "" {
		return nil, fmt.Errorf("a migration has moved the data of %s to EtcdCluster %s; back up that one", ec.Name, moved)
	}
	eb, err := FindBackup(ctx, c, ec, backup)
	switch {
	case err != nil:
		return nil, err
	case eb.Spec.ClusterRef.Name != ec.Name:
		return nil, fmt.Errorf("EtcdBackup %s backs up %s, not %s", eb.Name, eb.Spec.ClusterRef.Name, ec.Name)
	case ec.Status.Hibernated:
		return nil, hibernatedError(ec)
	case eb.Spec.Suspend:
		return nil, fmt.Errorf("EtcdBackup %s is suspended; set spec.suspend to false", eb.Name)
	}
	patch := client.MergeFrom(eb.DeepCopy())
	metav1.SetMetaDataAnnotation(&eb.ObjectMeta, fluxmeta.ReconcileRequestAnnotation, time.Now().Format(time.RFC3339Nano))
	if err := c.Patch(ctx, eb, patch); err != nil {
		return nil, fmt.Errorf("requesting a snapshot from EtcdBackup %s: %w", eb.Name, err)
	}
	return eb, nil
}

// AwaitSnapshot waits until the snapshot that RequestSnapshot requested is stored, or one that was requested later.
func AwaitSnapshot(
	ctx context.Context, c client.Reader, requested *v1alpha1.EtcdBackup, progress Progress,
) (*v1alpha1.EtcdBackup, error) {
	name := "EtcdBackup " + requested.Name
	return await(ctx, c, requested, name, progress, func(eb *v1alpha1.EtcdBackup) (bool, error) {
		handled := eb.Status.LastHandledReconcileAt
		requestHandled := handled == requested.Annotations[fluxmeta.ReconcileRequestAnnotation] ||
			handled != requested.Status.LastHandledReconcileAt && handled == eb.Annotations[fluxmeta.ReconcileRequestAnnotation]
		switch cause := stalledMessage(eb); {
		case eb.Spec.Suspend:
			return false, fmt.Errorf("%s has been suspended", name)
		case cause != "":
			return false, fmt.Errorf("%s is stalled: %s", name, cause)
		}
		return requestHandled && eb.Status.LastSnapshot != nil, nil
	})
}
