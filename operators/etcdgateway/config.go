package etcdgateway

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcdgatewayapi"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

const (
	// The gateway's ConfigMap has its configuration, and a copy of spec.gateway for the EtcdCluster with this UID.
	configKey, specKey   = "config.json", "spec.json"
	clusterUIDAnnotation = "metapilot.io/etcd-cluster-uid"
)

// desiredConfig keeps the stored routing, and the stored rules unless the spec has valid ones.
func (g *gateway) desiredConfig() etcdgatewayapi.Config {
	config := g.config
	config.Endpoints = g.endpoints()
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

// endpoints leaves out the members that a scale-down is going to remove.
func (g *gateway) endpoints() []string {
	if g.target.Imported {
		return g.target.Endpoints()
	}
	desired := g.target.ClientURLs(g.target.Members)
	staying := slices.DeleteFunc(g.target.Endpoints(), func(u string) bool { return !slices.Contains(desired, u) })
	if len(staying) == 0 { // A restore may have seeded only a later ordinal.
		return g.target.Endpoints()
	}
	return staying
}

func quotaFlag(args []v1alpha1.Arg) *resource.Quantity {
	for _, arg := range args {
		var bytes int64
		if arg.Name == "quota-backend-bytes" && json.Unmarshal([]byte(arg.Value), &bytes) == nil && bytes > 0 {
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
		return problem("ConfigMap " + g.name() + " is missing or invalid, and no replica has responded with its " +
			"content; to start again from spec.gateway alone, delete the gateway's pods")
	}
	g.Routed = hasRouting(g.config)
	return nil
}

func hasRouting(c etcdgatewayapi.Config) bool { return len(c.Routing.Routes)+len(c.Routing.Fences) > 0 }

// storeConfig writes the ConfigMap with an optimistic lock. A changed configuration gets a higher version.
func (r *Reconciler) storeConfig(ctx context.Context, g *gateway, config etcdgatewayapi.Config) error {
	if config.Version == 0 || !equality.Semantic.DeepEqual(config, g.config) {
		config.Version = max(g.config.Version+1, g.Now.UnixMilli())
	}
	configJSON, configErr := json.Marshal(config)
	specJSON, specErr := json.Marshal(g.Cluster.Spec.Gateway)
	if err := errors.Join(configErr, specErr); err != nil {
		return err
	}
	if len(configJSON) > etcdgatewayapi.MaxConfigBytes {
		return problem(fmt.Sprintf("the gateway's configuration exceeds %d bytes; remove some rules", etcdgatewayapi.MaxConfigBytes))
	}
	data := map[string]string{configKey: string(configJSON), specKey: string(specJSON)}
	if err := r.writeConfigMap(ctx, g, data); err != nil {
		return err
	}
	g.config, g.spec = config, cmp.Or(g.Cluster.Spec.Gateway, g.spec)
	return nil
}

func (r *Reconciler) writeConfigMap(ctx context.Context, g *gateway, data map[string]string) error {
	stored, uid := cmp.Or(g.configMap, &corev1.ConfigMap{ObjectMeta: g.meta("")}), string(g.Cluster.UID)
	if maps.Equal(stored.Data, data) && stored.Annotations[clusterUIDAnnotation] == uid {
		return nil
	}
	stored.Data, stored.OwnerReferences = data, g.meta("").OwnerReferences
	metav1.SetMetaDataAnnotation(&stored.ObjectMeta, clusterUIDAnnotation, uid)
	if g.configMap != nil {
		return r.Client.Update(ctx, stored, client.FieldOwner(agentrun.FieldManager))
	}
	if err := r.checkNameIsFree(ctx, g, stored); err != nil {
		return err
	}
	return r.Client.Create(ctx, stored, client.FieldOwner(agentrun.FieldManager))
}

// Route replaces the routes and fences of a cluster's gateway, and returns the response of each pod that may serve,
// also of a terminating one. It reads no cache. Call it again with the same routing to poll; a step of
// etcdgatewayapi.Routing is complete once every Acknowledgement has no error and shows it.
func (r *Reconciler) Route(
	ctx context.Context, ec *v1alpha1.EtcdCluster, routing etcdgatewayapi.Routing,
) ([]Acknowledgement, error) {
	if err := routing.Validate(); err != nil {
		return nil, err
	}
	g, err := r.observe(ctx, ec, r.Direct)
	if err != nil {
		return nil, err
	}
	if g.config.Version == 0 || ec.Spec.Gateway == nil {
		return nil, fmt.Errorf("EtcdCluster %s has no gateway", ec.Name)
	}
	config := g.config
	config.Routing = routing
	if err := r.storeConfig(ctx, g, config); err != nil {
		return nil, err
	}
	// A pod that was created before the write may have mounted the earlier configuration.
	if g, err = r.observe(ctx, ec, r.Direct); err != nil {
		return nil, err
	}
	return r.push(ctx, g), nil
}
