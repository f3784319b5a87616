// Package controlplane runs etcd and kube-apiserver on loopback, with Metapilot's CRDs, for benchmarks that need no kubelet.
package controlplane

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/internal/process"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

const timeout = 3 * time.Minute

// Plane is a running etcd and kube-apiserver. Its client has no cache and no rate limit. The directory of its Group
// holds the admin's kubeconfig in the file "kubeconfig".
type Plane struct {
	client.Client
	process.Group
	Env      *envtest.Environment
	Etcd     *clientv3.Client
	Checkout string
}

// New prepares a control plane. The caller can change Env before Start, and must call Stop even if Start fails.
func New() (*Plane, error) {
	checkout, err := component.Checkout()
	if err != nil {
		return nil, err
	}
	env := &envtest.Environment{
		BinaryAssetsDirectory:    filepath.Join(checkout, "bin", "assets"),
		CRDDirectoryPaths:        []string{filepath.Join(checkout, "charts", "metapilot-crds", "templates")},
		CRDInstallOptions:        envtest.CRDInstallOptions{MaxTime: timeout},
		ErrorIfCRDPathMissing:    true,
		UseExistingCluster:       new(false),
		ControlPlane:             envtest.ControlPlane{Etcd: &envtest.Etcd{}},
		ControlPlaneStartTimeout: timeout,
		ControlPlaneStopTimeout:  timeout,
	}
	group, err := process.NewGroup()
	return &Plane{Group: group, Env: env, Checkout: checkout}, err
}

// Start returns when the API server serves the CRDs.
func (p *Plane) Start() error {
	config, err := p.Env.Start()
	if err != nil {
		return fmt.Errorf("starting etcd and kube-apiserver, which make assets builds: %w", err)
	}
	config.QPS, config.DisableCompression = -1, true
	scheme := runtime.NewScheme()
	if err := errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)); err != nil {
		return err
	}
	p.Client, err = client.New(config, client.Options{Scheme: scheme})
	if err != nil {
		return err
	}
	p.Etcd, err = clientv3.NewFromURL(p.Env.ControlPlane.Etcd.URL.String())
	return errors.Join(err, p.Write("kubeconfig", string(p.Env.KubeConfig)))
}

// Stop ends the group's processes first, because their watches would delay the API server's exit.
func (p *Plane) Stop() error {
	p.Kill()
	if p.Etcd != nil {
		p.Etcd.Close()
	}
	return errors.Join(p.Env.Stop(), p.Close())
}

// Asset returns the path of a Kubernetes binary.
func (p *Plane) Asset(name string) string { return filepath.Join(p.Env.BinaryAssetsDirectory, name) }

// Kubeconfig returns the credentials of a ServiceAccount in Metapilot's namespace.
func (p *Plane) Kubeconfig(serviceAccount string) ([]byte, error) {
	user, err := p.Env.AddUser(envtest.User{
		Name:   "system:serviceaccount:" + v1alpha1.SystemNamespace + ":" + serviceAccount,
		Groups: []string{"system:serviceaccounts", "system:serviceaccounts:" + v1alpha1.SystemNamespace},
	}, nil)
	if err != nil {
		return nil, err
	}
	return user.KubeConfig()
}

// Scrape returns the metrics of kube-apiserver and etcd.
func (p *Plane) Scrape(ctx context.Context) (apiServer, etcd []byte, _ error) {
	c, err := rest.HTTPClientFor(p.Env.Config)
	if err != nil {
		return nil, nil, err
	}
	if apiServer, err = process.Get(ctx, c, strings.TrimSuffix(p.Env.Config.Host, "/")+"/metrics"); err != nil {
		return nil, nil, err
	}
	etcd, err = process.Get(ctx, http.DefaultClient, p.Env.ControlPlane.Etcd.URL.String()+"/metrics")
	return apiServer, etcd, err
}

// CreateManifests creates or updates the objects of a multi-document YAML text, except those of the skipped kinds.
func (p *Plane) CreateManifests(ctx context.Context, manifests string, skippedKinds ...string) error {
	for document := range strings.SplitSeq(manifests, "\n---\n") {
		o := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(document), &o.Object); err != nil {
			return err
		}
		if o.GetKind() == "" || slices.Contains(skippedKinds, o.GetKind()) {
			continue
		}
		err := p.Create(ctx, o)
		if apierrors.IsAlreadyExists(err) { // An object from a restored snapshot may be out of date.
			err = p.Apply(ctx, client.ApplyConfigurationFromUnstructured(o), client.FieldOwner("bench"), client.ForceOwnership)
		}
		if err != nil {
			return fmt.Errorf("creating %s %s: %w", o.GetKind(), o.GetName(), err)
		}
	}
	return nil
}
