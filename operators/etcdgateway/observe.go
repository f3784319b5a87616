package etcdgateway

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/operators/etcdgateway/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// gateway is what one reconcile knows about a gateway.
type gateway struct {
	plan.Observed
	// target is the zero value if the cluster cannot be located yet.
	target etcdaccess.Target
	// reader is the cache for the controller, and the API server for a Router.
	reader client.Reader

	// These are nil if the gateway has no such object.
	configMap          *corev1.ConfigMap
	deployment         *appsv1.Deployment
	admin, credentials *corev1.Secret

	pods []corev1.Pod
	// config is the stored configuration, and spec the spec.gateway from which it was made.
	config etcdgatewayapi.Config
	spec   *v1alpha1.EtcdGateway

	// backends are the resolved clusters of config.Routing, by backend name. backendProblem is why one is missing.
	backends       map[string]etcdaccess.Target
	backendProblem string
	targetMissing  bool // clients are routed to a backend that cannot be resolved
}

func (g *gateway) name() string  { return tenantplan.EtcdGatewayName(g.target.Cluster) }
func (g *gateway) located() bool { return g.target.Namespace != "" }

func (g *gateway) isWantedOrExists() bool {
	return g.Cluster.Spec.Gateway != nil || g.Cluster.Status.Gateway != nil || g.configMap != nil || g.deployment != nil
}

// lostSpec reports whether a tenant's EtcdCluster was deleted, and recreated by the tenant controller without a gateway.
func (g *gateway) lostSpec() bool {
	return g.target.Tenant != nil && g.Cluster.Spec.Gateway == nil && g.spec != nil &&
		g.configMap.Annotations[clusterUIDAnnotation] != string(g.Cluster.UID)
}

// getOwned reads one of the gateway's objects. It ignores another object that has the same name.
func getOwned[T any, P agentrun.Object[T]](ctx context.Context, reader client.Reader, g *gateway, suffix string, errs *error) *T {
	found, err := agentrun.Find[T, P](ctx, reader, client.ObjectKey{Namespace: g.target.Namespace, Name: g.name() + suffix})
	*errs = errors.Join(*errs, err)
	if found == nil || !g.owns(P(found)) {
		return nil
	}
	return found
}

func (g *gateway) owns(o client.Object) bool {
	return o.GetLabels()[agentrun.NameLabel] == appName && o.GetLabels()[v1alpha1.EtcdClusterLabel] == g.Cluster.Name
}

func (r *Reconciler) observe(ctx context.Context, ec *v1alpha1.EtcdCluster, reader client.Reader) (*gateway, error) {
	g := &gateway{Now: r.Clock.Now(), Cluster: ec, reader: reader}
	var err error
	if g.target, err = etcdaccess.Resolve(ctx, r.Client, ec); err != nil {
		return g, g.recordProblem(err)
	}
	g.configMap = getOwned[corev1.ConfigMap](ctx, reader, g, "", &err)
	g.deployment = getOwned[appsv1.Deployment](ctx, reader, g, "", &err)
	if err != nil || !g.isWantedOrExists() {
		return g, err
	}
	g.admin = getOwned[corev1.Secret](ctx, reader, g, adminSuffix, &err)
	g.credentials = getOwned[corev1.Secret](ctx, reader, g, credentialsSuffix, &err)
	g.Endpoint, g.Members = g.url(), g.target.Members
	g.readConfigMap()
	err = errors.Join(err, g.listPods(ctx, reader))
	if err == nil && g.config.Version == 0 {
		err = g.recordProblem(r.recoverConfig(ctx, g))
	}
	if ec.Spec.Gateway == nil && g.target.Tenant != nil {
		err = errors.Join(err, r.observeClients(ctx, g))
	}
	return g, err
}

func (g *gateway) listPods(ctx context.Context, reader client.Reader) error {
	var pods corev1.PodList
	err := reader.List(ctx, &pods, client.InNamespace(g.target.Namespace), client.MatchingLabels(g.selector()))
	g.pods = slices.DeleteFunc(pods.Items, func(p corev1.Pod) bool { return nodefit.IsFinished(&p) })
	return err
}

// readConfigMap treats invalid content like a missing ConfigMap: it is rebuilt from the spec and the replicas.
func (g *gateway) readConfigMap() {
	if g.configMap == nil {
		return
	}
	if config, err := etcdgatewayapi.Parse([]byte(g.configMap.Data[configKey])); err == nil {
		g.config, g.Routed = config, hasRouting(config)
	}
	if g.target.Tenant == nil && hasMovedKeys(g.config) && g.mayBeOfAnotherEtcd() {
		g.Problem = "ConfigMap " + g.name() + " has the routes of a migrated etcd with other endpoints; delete it if that " +
			"was another etcd, or else remove its annotation " + clusterUIDAnnotation + " to keep the routes"
	}
	if err := json.Unmarshal([]byte(g.configMap.Data[specKey]), &g.spec); err != nil {
		g.spec = nil
	}
}

// mayBeOfAnotherEtcd reports whether the stored configuration is left from an EtcdCluster with this name and other members.
func (g *gateway) mayBeOfAnotherEtcd() bool {
	uid, members := g.configMap.Annotations[clusterUIDAnnotation], g.target.StableEndpoints()
	return uid != "" && uid != string(g.Cluster.UID) &&
		!slices.ContainsFunc(g.config.Endpoints, func(endpoint string) bool { return slices.Contains(members, endpoint) })
}

// observeClients finds out whether an API server uses the gateway, or may yet be created from a template that does.
func (r *Reconciler) observeClients(ctx context.Context, g *gateway) (err error) {
	g.InUse, err = anyAPIServer(ctx, r.Client, g.target.Namespace, func(pod corev1.PodSpec) bool { return hasArg(pod, g.url()) })
	return err
}

// hasArg reports whether an API server flag contains text. It picks the container by name, as a proxy may come first.
func hasArg(pod corev1.PodSpec, text string) bool {
	return slices.ContainsFunc(pod.Containers, func(c corev1.Container) bool {
		return c.Name == tenantplan.APIServer && slices.ContainsFunc(c.Args, func(arg string) bool { return strings.Contains(arg, text) })
	})
}

// anyAPIServer reports whether a tenant has an API server that matches, or may yet create one.
func anyAPIServer(ctx context.Context, r client.Reader, namespace string, matches func(corev1.PodSpec) bool) (bool, error) {
	key := client.ObjectKey{Namespace: namespace, Name: tenantplan.APIServer}
	d, err := agentrun.Find[appsv1.Deployment](ctx, r, key)
	if err != nil || d != nil && (matches(d.Spec.Template.Spec) || d.Status.Replicas > d.Status.UpdatedReplicas) {
		return true, err
	}
	var pods corev1.PodList
	err = r.List(ctx, &pods, client.InNamespace(key.Namespace), client.MatchingLabels{v1alpha1.ComponentLabel: key.Name})
	return slices.ContainsFunc(pods.Items, func(p corev1.Pod) bool { return !nodefit.IsFinished(&p) && matches(p.Spec) }), err
}
