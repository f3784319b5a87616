package adopt

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/format/render"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// ExportCommand returns metapilot export.
func ExportCommand(o *cli.Options) *cobra.Command {
	var dir string
	var waiting cli.WaitOptions
	cmd := &cobra.Command{
		Use:   "export TENANT",
		Short: "Hibernate a tenant, and write all that metapilot adopt needs to move it",
		Long: `Hibernate a tenant, and write all that metapilot adopt needs to move it to another meta cluster.

The data is read after the API servers have stopped, so no write is lost.
The tenant stays hibernated. The files are not encrypted, and contain its CAs and all Secrets.`,
		Example: "  metapilot export prod -n fleet --dir ./prod-export",
		Args:    cli.ExactArgs("TENANT"),
	}
	cmd.Flags().StringVar(&dir, "dir", "", "Directory to write, which must be new or empty.")
	cli.DurationVar(cmd.Flags(), &waiting.Timeout, "timeout", time.Hour, "How long to wait; 0s means forever.")
	return o.RunWithClient(cmd, func(cmd *cobra.Command, c client.Client, key client.ObjectKey) (cli.Result, error) {
		ctx, cancel := waiting.Context(cmd)
		defer cancel()
		dial, err := o.PortForward()
		if err != nil {
			return cli.Result{}, err
		}
		e := &exporter{client: c, dial: dial, key: key, dir: dir, progress: cli.Progress(cmd)}
		if err := e.run(ctx); err != nil {
			return cli.Result{}, err
		}
		return cli.Result{Data: object{"tenant": key.String(), "directory": dir}, Text: func(out *render.Text) {
			out.Linef("Tenant %s is exported to %s, and hibernates. Do not wake it while a copy of it runs.", key, dir)
		}}, nil
	})
}

// exporter hibernates a tenant, and writes its etcd snapshots, credentials and manifest to a directory.
type exporter struct {
	client   client.Client
	dial     etcdaccess.Dialer
	key      client.ObjectKey
	dir      string
	progress func(string)

	tenant *v1alpha1.TenantCluster
	// etcdVersions are those of the saved snapshots. A migration's target may be newer than the tenant's own etcd.
	etcdVersions []string
}

func (e *exporter) run(ctx context.Context) (err error) {
	if e.tenant, err = cli.GetTenant(ctx, e.client, e.key); err != nil {
		return err
	}
	if e.tenant.Spec.Identity == nil || !e.tenant.DeletionTimestamp.IsZero() {
		return fmt.Errorf("tenant %s has no data yet, or is being deleted", e.key)
	}
	if err := makeEmptyDir(e.dir); err != nil {
		return err
	}
	if err := e.patch(ctx, `{"metadata":{"annotations":{%q:"true"}},"spec":{"hibernate":true}}`); err != nil {
		return err
	}
	err = e.write(ctx)
	if err != nil {
		err = fmt.Errorf("%w; the export is incomplete, and the tenant hibernates until metapilot wake", err)
	}
	return errors.Join(err, e.patch(context.WithoutCancel(ctx), `{"metadata":{"annotations":{%q:null}}}`))
}

func makeEmptyDir(dir string) error {
	if dir == "" {
		return errors.New("--dir is required")
	}
	if entries, _ := os.ReadDir(dir); len(entries) > 0 { // MkdirAll reports any other problem.
		return fmt.Errorf("%s is not empty; choose another --dir", dir)
	}
	return os.MkdirAll(dir, 0o700)
}

// patch merge-patches the tenant. The %q in format stands for the annotation that keeps etcd running in hibernation.
func (e *exporter) patch(ctx context.Context, format string) error {
	patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, format, v1alpha1.ExportAnnotation))
	if err := e.client.Patch(ctx, e.tenant, patch, client.FieldOwner(fieldManager)); err != nil {
		return fmt.Errorf("writing TenantCluster %s: %w", e.key, err)
	}
	return nil
}

// write writes the files of the export. The manifest is written last, so its presence marks the export as complete.
func (e *exporter) write(ctx context.Context) error {
	generation := e.tenant.Generation
	if err := poll(ctx, e.progress, func() (string, error) { return e.checkHibernated(ctx) }); err != nil {
		return err
	}
	secret := &corev1.Secret{}
	if err := e.client.Get(ctx, client.ObjectKey{Namespace: e.tenant.Status.Namespace, Name: v1alpha1.CredentialsBundleSecret}, secret); err != nil {
		return fmt.Errorf("reading the tenant's CAs and keys: %w", err)
	}
	if err := tenanttrust.CheckNamespace(e.tenant, secret); err != nil {
		return fmt.Errorf("reading the tenant's CAs and keys: %w", err)
	}
	bundle, err := parseBundle(secret.Data[v1alpha1.CredentialsBundleKey])
	if err != nil {
		return err
	}
	for _, resource := range storedResources(bundle) {
		if err := poll(ctx, e.progress, func() (string, error) { return e.saveEtcd(ctx, resource) }); err != nil {
			return err
		}
	}
	manifest, err := e.manifest(ctx, generation)
	if err = errors.Join(err, e.saveEncryptionConfig(ctx)); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(e.dir, bundleFile), secret.Data[v1alpha1.CredentialsBundleKey], 0o600); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(e.dir, manifestFile), manifest, 0o600)
}

func (e *exporter) saveEncryptionConfig(ctx context.Context) error {
	ref, secret := ownEncryptionConfig(e.tenant.Spec), &corev1.Secret{}
	if ref == nil {
		return nil
	}
	if err := e.client.Get(ctx, client.ObjectKey{Namespace: e.key.Namespace, Name: ref.Name}, secret); err != nil {
		return fmt.Errorf("reading the encryption configuration: %w", err)
	}
	if len(secret.Data[ref.Key]) == 0 {
		return fmt.Errorf("reading the encryption configuration: Secret %s lacks the key %s", ref.Name, ref.Key)
	}
	// The tenant's author could name any Secret here and may receive the export, so check that it may be disclosed.
	requireLabel := !bytes.Contains(secret.Data[ref.Key], []byte("EncryptionConfiguration"))
	if err := tenanttrust.CheckSecret(secret, requireLabel); err != nil {
		return fmt.Errorf("the Secret %s is not exported as the encryption configuration, because %w", ref.Name, err)
	}
	return os.WriteFile(filepath.Join(e.dir, encryptionKey), secret.Data[ref.Key], 0o600)
}

func (e *exporter) checkHibernated(ctx context.Context) (waitReason string, _ error) {
	var pods corev1.PodList
	current := &v1alpha1.TenantCluster{}
	if err := errors.Join(e.client.Get(ctx, e.key, current), e.client.List(ctx, &pods, client.InNamespace(e.tenant.Status.Namespace),
		client.MatchingLabels{v1alpha1.ComponentLabel: tenantplan.APIServer})); err != nil {
		return "", err
	}
	e.tenant = current
	if !current.Spec.Hibernate {
		return "", errors.New("spec.hibernate was changed back; if Git sets it, change it there")
	}
	for _, pod := range pods.Items {
		if pod.Status.Phase != corev1.PodFailed && pod.Status.Phase != corev1.PodSucceeded {
			return "Waiting for the API servers to stop.", nil
		}
	}
	if !current.Asleep() {
		return "Waiting for the hibernation to begin.", nil
	}
	return "", nil
}

// saveEtcd saves a snapshot of the etcd that stores a resource. If that etcd is not ready, for example because the
// tenant was already hibernated, it returns the reason to wait instead.
func (e *exporter) saveEtcd(ctx context.Context, resource v1alpha1.DedicatedResource) (waitReason string, _ error) {
	ec, err := etcdops.GetCluster(ctx, e.client, client.ObjectKey{Namespace: e.key.Namespace, Name: e.tenant.ServingEtcdCluster(resource)})
	if err != nil {
		return "", err
	}
	session, err := etcdops.Connect(ctx, e.client, ec, e.dial, "")
	if err != nil && ec.Status.Hibernated {
		return "Waiting for " + ec.Name + " to start.", nil
	} else if err != nil {
		return "Waiting: " + err.Error(), nil
	}
	defer session.Close()
	if session.Stale {
		return "Waiting for " + ec.Name + " to have quorum.", nil
	}
	e.etcdVersions = append(e.etcdVersions, ec.Status.Version)
	e.progress("Saving a snapshot of " + ec.Name + ".")
	return "", saveSnapshot(ctx, session.Client, filepath.Join(e.dir, snapshotFile(resource)))
}

// manifest returns the TenantCluster as YAML, without the fields that are specific to this meta cluster.
func (e *exporter) manifest(ctx context.Context, generation int64) ([]byte, error) {
	tc := &unstructured.Unstructured{}
	tc.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("TenantCluster"))
	if err := e.client.Get(ctx, e.key, tc); err != nil {
		return nil, err
	}
	if tc.GetGeneration() != generation {
		return nil, errors.New("the spec has changed during the export, so the tenant may have served requests since; export it again")
	}
	dropped := []string{"identity", "hibernate", "hibernationSchedule", "sizing"}
	if !tenantplan.IsExposed(e.tenant) || e.tenant.Spec.Expose.Hostname == "" {
		dropped = append(dropped, "controlPlaneEndpoint")
	}
	for _, field := range dropped {
		unstructured.RemoveNestedField(tc.Object, "spec", field)
	}
	if e.etcdVersion() != e.tenant.Status.Etcd.Version && e.tenant.Spec.Etcd.Image != "" {
		e.progress("Warning: spec.etcd.image is not exported, because the data needs etcd " + e.etcdVersion() + ".")
		unstructured.RemoveNestedField(tc.Object, "spec", "etcd", "image")
	}
	// Export the running versions: a pending upgrade is left to the user, and etcd must be able to read the snapshots.
	spec := tc.Object["spec"].(object)
	merge(spec, object{"version": e.tenant.Status.Version, "etcd": object{"version": e.etcdVersion()}})
	exported := &unstructured.Unstructured{Object: object{"spec": spec}}
	exported.SetGroupVersionKind(tc.GroupVersionKind())
	exported.SetName(tc.GetName())
	exported.SetLabels(tc.GetLabels())
	return yaml.Marshal(exported.Object)
}

// etcdVersion returns the version of the tenant's own etcd, unless a snapshot has a newer minor version.
func (e *exporter) etcdVersion() string {
	newest := e.tenant.Status.Etcd.Version
	for _, saved := range e.etcdVersions {
		have, haveErr := version.ParseGeneric(newest)
		if need, err := version.ParseGeneric(saved); err == nil && haveErr == nil && need.Minor() > have.Minor() {
			newest = "v" + need.String()
		}
	}
	return newest
}
