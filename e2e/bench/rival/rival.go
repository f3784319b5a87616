// Package rival installs the Vertical Pod Autoscaler (VPA) in the local meta cluster, for comparisons.
//
// It uses VPA's own manifests and defaults, with three differences: images are built locally, the webhook's certificates
// are generated in Go, and VerticalPodAutoscalers have minReplicas: 1.
package rival

import (
	"context"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	_ "github.com/metapilot/metapilot/e2e/metacluster/reentry" // needed to load images into nodes
	"github.com/metapilot/metapilot/internal/credentials/pki"
)

// Names that VPA's manifests and binaries use.
const (
	Namespace = "kube-system" // where VPA's controllers run

	certificates = "vpa-tls-certs"            // the Secret that the admission controller mounts
	service      = "vpa-webhook"              // the Service under which it registers itself
	webhook      = "vpa-webhook-config"       // its MutatingWebhookConfiguration
	lease        = "vpa-admission-controller" // the Lease that it renews once it is registered
	kind         = "verticalpodautoscalers"   // the resource name of VPA objects
	checkpoints  = "verticalpodautoscalercheckpoints"
	group        = ".autoscaling.k8s.io"
)

const (
	installTimeout = 3 * time.Minute
	validity       = 365 * 24 * time.Hour // of certificates: longer than any meta cluster lives
)

// controllers are the names of VPA's binaries and Deployments.
var controllers = []string{component.VPARecommender, component.VPAUpdater, component.VPAAdmission}

// Install builds and deploys VPA, and returns when its webhook is registered, which the updater requires. It is
// idempotent.
func Install(ctx context.Context, c *cluster.Cluster, r *progress.Reporter) error {
	store, err := component.NewStore()
	if err != nil {
		return err
	}
	built, err := cluster.Build(ctx, store, r, controllers...)
	if err != nil {
		return err
	}
	for _, name := range controllers {
		if err := c.Load(ctx, r, built[name]); err != nil {
			return err
		}
	}
	return r.Step("Vertical Pod Autoscaler installed", "", func() (string, error) { return "", start(ctx, c, built) })
}

func start(ctx context.Context, c *cluster.Cluster, built map[string]component.Built) error {
	ctx, cancel := context.WithTimeoutCause(ctx, installTimeout, fmt.Errorf("VPA was not ready after %s", installTimeout))
	defer cancel()
	client, err := c.Client()
	if err != nil {
		return err
	}
	m, err := readManifests(ctx)
	if err != nil {
		return err
	}
	workloads, err := withImages(m.workloads, built)
	if err != nil {
		return err
	}
	if err := applyCRDs(ctx, c, m.crds); err != nil {
		return err
	}
	if err := ensureCertificates(ctx, client, time.Now()); err != nil {
		return err
	}
	if err := c.Apply(ctx, Namespace, workloads); err != nil {
		return err
	}
	return awaitReady(ctx, c, client)
}

func applyCRDs(ctx context.Context, c *cluster.Cluster, crds string) error {
	if err := c.Apply(ctx, Namespace, crds); err != nil {
		return err
	}
	_, err := c.RunKubectl(ctx, "wait", "--for=condition=Established", "--timeout=30s", "crd/"+kind+group, "crd/"+checkpoints+group)
	return err
}

// ensureCertificates keeps an existing Secret, because the registered webhook trusts its CA.
func ensureCertificates(ctx context.Context, client kubernetes.Interface, now time.Time) error {
	files, err := newCertificates(now)
	if err != nil {
		return err
	}
	_, err = client.CoreV1().Secrets(Namespace).Create(ctx, &corev1.Secret{
		Name: certificates, Data: files,
	}, metav1.CreateOptions{})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("storing the certificates of VPA's admission controller: %w", err)
	}
	return nil
}

// newCertificates generates the webhook's certificates, keyed by the admission controller's default file names.
func newCertificates(now time.Time) (map[string][]byte, error) {
	ca, err := pki.NewAuthority("vpa webhook", now, validity)
	if err != nil {
		return nil, err
	}
	host := service + "." + Namespace + ".svc"
	server, err := ca.Issue(pki.Request{CommonName: host, Hosts: []string{host}, Validity: validity}, now)
	if err != nil {
		return nil, err
	}
	return map[string][]byte{"caCert.pem": ca.Cert, "serverCert.pem": server.Cert, "serverKey.pem": server.Key}, nil
}

// awaitReady waits for the rollouts, and then for a renewal of the Lease. The admission controller registers its webhook
// 10 s after it starts, and renews the Lease only after that.
func awaitReady(ctx context.Context, c *cluster.Cluster, client kubernetes.Interface) error {
	for _, name := range controllers {
		if _, err := c.RunKubectl(ctx, "--namespace", Namespace, "rollout", "status", "deployment/"+name, "--timeout=2m"); err != nil {
			return err
		}
	}
	rolledOut := time.Now()
	return cluster.Poll(ctx, func(ctx context.Context) (bool, string) {
		l, err := client.CoordinationV1().Leases(Namespace).Get(ctx, lease, metav1.GetOptions{})
		if err != nil {
			return false, err.Error()
		}
		renewed := l.Spec.RenewTime
		return renewed != nil && renewed.After(rolledOut), fmt.Sprintf("the admission controller last renewed its Lease at %s", renewed)
	})
}

// Remove uninstalls VPA with its CRDs, also after a partial installation. Pods keep their sizes.
func Remove(ctx context.Context, c *cluster.Cluster) error {
	m, err := readManifests(ctx)
	if err != nil {
		return err
	}
	// The pods must be gone first, or a starting admission controller would register its webhook again.
	deployments := append([]string{"deployment", "--cascade=foreground"}, controllers...)
	for _, args := range [][]string{
		deployments,
		{"mutatingwebhookconfiguration", webhook},
		{"secret", certificates},
		{"lease", lease},
	} {
		if err := remove(ctx, c, "", args...); err != nil {
			return err
		}
	}
	return remove(ctx, c, m.workloads+"\n---\n"+m.crds, "-f", "-")
}

// remove runs kubectl delete, and waits until the objects are gone.
func remove(ctx context.Context, c *cluster.Cluster, manifests string, what ...string) error {
	cmd := c.Kubectl(ctx, append([]string{"--namespace", Namespace, "delete", "--ignore-not-found", "--timeout=2m"}, what...)...)
	cmd.Stdin = strings.NewReader(manifests)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("removing %s of VPA: %w: %s", strings.Join(what, " "), err, out)
	}
	return nil
}
