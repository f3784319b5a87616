package etcdgateway

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdflags"
)

const (
	// The gateway's ConfigMap has its configuration, and a copy of spec.gateway for the EtcdCluster with this UID.
	configKey, specKey   = "config.json", "spec.json"
	clusterUIDAnnotation = "metapilot.io/etcd-cluster-uid"
)

// desiredConfig returns the stored configuration with the current endpoints, and the spec's rules if they are valid.
func (g *gateway) desiredConfig() etcdgatewayapi.Config {
	config := g.config
	config.Endpoints = endpointsOf(g.target)
	if spec := g.Cluster.Spec.Gateway; spec != nil {
		if err := etcdgatewayapi.ValidateQoS(spec.EtcdQoS); err != nil {
			g.InvalidRules = fmt.Sprintf("spec.gateway is invalid, so the previous rules stay in effect: %v", err)
		} else {
			config.EtcdQoS = spec.EtcdQoS
			config.Quota = cmp.Or(spec.Quota, quotaFlag(g.target.ExtraArgs))
		}
	}
	return config
}

// endpointsOf returns the members' client URLs, without those of members that a scale-down is going to remove.
func endpointsOf(t etcdaccess.Target) []string {
	stable := t.StableEndpoints()
	return slices.DeleteFunc(t.Endpoints(), func(u string) bool { return !slices.Contains(stable, u) })
}

// QuotaBytes returns the quota that a cluster's spec states, or 0. Members before etcd 3.6 do not report theirs.
func QuotaBytes(ec *v1alpha1.EtcdCluster, t etcdaccess.Target) int64 {
	spec := cmp.Or(ec.Spec.Gateway, &v1alpha1.EtcdGateway{})
	return cmp.Or(spec.Quota, quotaFlag(t.ExtraArgs), &resource.Quantity{}).Value()
}

func quotaFlag(args []v1alpha1.Arg) *resource.Quantity {
	for _, arg := range args {
		if bytes := etcdflags.ParseQuota(arg.Value); arg.Name == etcdflags.QuotaFlag && bytes != etcdflags.NoQuota {
			return resource.NewQuantity(min(bytes, 1<<50), resource.BinarySI)
		}
	}
	return nil
}

// recoverConfig asks the replicas for the content of a lost ConfigMap. They ignore the empty configuration that it
// pushes, because its version is older than theirs.
func (r *Reconciler) recoverConfig(ctx context.Context, g *gateway) error {
	for _, ack := range r.push(ctx, g) {
		if ack.Status.Version > g.config.Version {
			g.config = ack.Status.Config
		}
	}
	if g.config.Version == 0 && slices.ContainsFunc(g.pods, func(p corev1.Pod) bool { return isRunning(&p) }) {
		return userError("ConfigMap " + g.name() + " is missing or invalid, and no replica has responded with its " +
			"content; to start again from spec.gateway and status.gateway.routes, delete the gateway's pods")
	}
	if g.config.Version == 0 {
		g.config.Routing = g.lastReportedRouting()
	}
	g.Routed = hasRouting(g.config)
	return nil
}

// hasRouting reports whether clients depend on the gateway, because it pauses them or routes them to another cluster.
func hasRouting(c etcdgatewayapi.Config) bool { return len(c.Routing.Fences) > 0 || hasMovedKeys(c) }

func hasMovedKeys(c etcdgatewayapi.Config) bool {
	return slices.ContainsFunc(c.Routing.Routes, func(r etcdgatewayapi.Route) bool { return r.Backend != etcdgatewayapi.DefaultBackend })
}

// storeConfig writes the ConfigMap with an optimistic lock. A changed configuration gets a higher version.
func (r *Reconciler) storeConfig(ctx context.Context, g *gateway, config etcdgatewayapi.Config) error {
	if config.Version == 0 || agentrun.Digest(config) != agentrun.Digest(g.config) { // Semantic equality panics on a time.Time.
		config.Version = max(g.config.Version+1, g.Now.UnixMilli())
	}
	configJSON, configErr := json.Marshal(config)
	specJSON, specErr := json.Marshal(g.Cluster.Spec.Gateway)
	if err := errors.Join(configErr, specErr); err != nil {
		return err
	}
	if len(configJSON) > etcdgatewayapi.MaxConfigBytes {
		return userError(fmt.Sprintf("the gateway's configuration exceeds %d bytes; remove some rules", etcdgatewayapi.MaxConfigBytes))
	}
	data := map[string]string{configKey: string(configJSON), specKey: string(specJSON)}
	owners, err := r.configOwners(ctx, g, config)
	if err != nil {
		return err
	}
	if err = r.writeConfigMap(ctx, g, data, owners); err == nil {
		g.config = config
	}
	return err
}

// configOwners makes routes last as long as the outdated data that they bypass, which a recreated EtcdCluster would
// otherwise serve. A standalone cluster's CA is kept and deleted with its volumes, and imported data is never deleted.
func (r *Reconciler) configOwners(ctx context.Context, g *gateway, c etcdgatewayapi.Config) ([]metav1.OwnerReference, error) {
	owners := g.meta("").OwnerReferences
	switch {
	case g.target.Tenant != nil || !hasMovedKeys(c):
		return owners, nil
	case g.target.Imported:
		return nil, nil
	}
	ca, err := agentrun.Find[corev1.Secret](ctx, g.reader, client.ObjectKey{Namespace: g.target.Namespace, Name: g.target.ClientCASecret()})
	if ca != nil {
		owners = append(owners, metav1.OwnerReference{APIVersion: "v1", Kind: "Secret", Name: ca.Name, UID: ca.UID})
	}
	return owners, err
}

func (r *Reconciler) writeConfigMap(ctx context.Context, g *gateway, data map[string]string, owners []metav1.OwnerReference) (err error) {
	stored, uid := cmp.Or(g.configMap, &corev1.ConfigMap{ObjectMeta: g.meta("")}), string(g.Cluster.UID)
	if maps.Equal(stored.Data, data) && stored.Annotations[clusterUIDAnnotation] == uid && reflect.DeepEqual(stored.OwnerReferences, owners) {
		return nil
	}
	stored = stored.DeepCopy() // After a failed write, g must still show what is stored.
	stored.Data, stored.OwnerReferences = data, owners
	metav1.SetMetaDataAnnotation(&stored.ObjectMeta, clusterUIDAnnotation, uid)
	if g.configMap != nil {
		err = r.Client.Update(ctx, stored, client.FieldOwner(agentrun.FieldManager))
	} else if err = r.checkNameIsFree(ctx, g, stored); err == nil {
		err = r.Client.Create(ctx, stored, client.FieldOwner(agentrun.FieldManager))
	}
	if err == nil {
		g.configMap = stored
	}
	return err
}
