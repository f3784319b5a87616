// Package stormrig creates the tenants that benchmarks overload, in a namespace of the local meta cluster.
package stormrig

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

const readyTimeout = 4 * time.Minute

// Rig is a benchmark's namespace in the local meta cluster, with an uncached client.
type Rig struct {
	client.Client
	Cluster                *cluster.Cluster
	Namespace, NodeAddress string
}

// Open connects to the meta cluster, and changes nothing.
func Open(ctx context.Context, namespace string) (*Rig, error) {
	c, err := cluster.OpenOwn()
	if err != nil {
		return nil, err
	}
	config, err := c.REST()
	scheme := runtime.NewScheme()
	if err := errors.Join(err, clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)); err != nil {
		return nil, err
	}
	r := &Rig{Cluster: c, Namespace: namespace}
	r.Client, err = client.New(config, client.Options{Scheme: scheme})
	if err != nil {
		return nil, err
	}
	r.NodeAddress, err = r.Kubectl(ctx, "get", "nodes", "-o", `jsonpath={.items[0].status.addresses[?(@.type=="InternalIP")].address}`)
	return r, err
}

// Reset recreates the namespace, because the tenants of an interrupted run are scaled up already.
func (r *Rig) Reset(ctx context.Context) error {
	if err := r.Remove(ctx, "namespace", r.Namespace); err != nil {
		return err
	}
	return r.Create(ctx, &corev1.Namespace{Name: r.Namespace})
}

// Kubectl runs kubectl in the namespace, and returns its output.
func (r *Rig) Kubectl(ctx context.Context, args ...string) (string, error) {
	out, err := r.Cluster.Kubectl(ctx, append([]string{"--namespace", r.Namespace}, args...)...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("kubectl %s: %w: %s", strings.Join(args, " "), err, exit.Stderr)
	}
	return string(out), err
}

// Remove deletes objects, and waits until they are gone.
func (r *Rig) Remove(ctx context.Context, kinds, name string) error {
	_, err := r.Kubectl(ctx, "delete", kinds, name, "--ignore-not-found", "--timeout=3m")
	return err
}

// Key names an object in the namespace.
func (r *Rig) Key(name string) client.ObjectKey {
	return client.ObjectKey{Namespace: r.Namespace, Name: name}
}

// Kubeconfig reads a kubeconfig from a Secret.
func (r *Rig) Kubeconfig(ctx context.Context, name, key string) (*rest.Config, error) {
	var secret corev1.Secret
	if err := r.Get(ctx, r.Key(name), &secret); err != nil {
		return nil, err
	}
	return clientcmd.RESTConfigFromKubeConfig(secret.Data[key])
}

// CreateTenant creates a tenant of the default size, with a ClusterScaler unless scalerSpec is empty. Fields such as
// "apiGateway: {}" are added to its spec. When the tenant is Ready, it returns its admin's configuration and the
// namespace of its pods.
func (r *Rig) CreateTenant(ctx context.Context, name, scalerSpec string, fields ...string) (*rest.Config, string, error) {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	const object = "---\napiVersion: metapilot.io/v1alpha1\nkind: %s\nmetadata: {name: %s}\nspec: %s\n"
	spec := fmt.Sprintf("{version: %s, expose: {type: NodePort, hostname: %q}, %s}",
		component.DefaultVersion, r.NodeAddress, strings.Join(fields, ", "))
	manifests := fmt.Sprintf(object, "TenantCluster", name, spec)
	if scalerSpec != "" {
		manifests += fmt.Sprintf(object, "ClusterScaler", name, scalerSpec)
	}
	if err := r.Cluster.Apply(ctx, r.Namespace, manifests); err != nil {
		return nil, "", err
	}
	var tc v1alpha1.TenantCluster
	if err := cluster.Poll(ctx, func(ctx context.Context) (bool, string) {
		err := r.Get(ctx, r.Key(name), &tc)
		return apimeta.IsStatusConditionTrue(tc.Status.Conditions, v1alpha1.ReadyCondition), fmt.Sprint(tc.Status.Conditions, err)
	}); err != nil {
		return nil, "", fmt.Errorf("tenant %s is not Ready: %w", name, err)
	}
	config, err := r.Kubeconfig(ctx, name+"-kubeconfig", "value")
	return config, tc.Status.Namespace, err
}

// RunKamajiScript runs a verb of bench/tenant/kamaji.sh, whose header describes the arguments.
func RunKamajiScript(ctx context.Context, c *cluster.Cluster, checkout, verb, peer, work, node, address string) error {
	cmd := exec.CommandContext(ctx, "bash", filepath.Join(checkout, "e2e", "bench", "tenant", "kamaji.sh"),
		verb, peer, c.Kubeconfig(), work, node, address, component.DefaultVersion)
	cmd.Env = append(os.Environ(), "PATH="+c.Tools+":"+os.Getenv("PATH"))
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("kamaji.sh %s: %w", verb, err)
	}
	return nil
}
