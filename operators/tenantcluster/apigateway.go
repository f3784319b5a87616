package tenantcluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// apiGatewayTimeout bounds reading the status of all of a tenant's gateways.
const apiGatewayTimeout = time.Second

func (r *Reconciler) observeAPIGateways(ctx context.Context, obs *plan.Observed, v *vault) error {
	var list corev1.PodList
	err := r.Client.List(ctx, &list, client.InNamespace(plan.Namespace(obs.Tenant)),
		client.MatchingLabels{v1alpha1.ComponentLabel: plan.APIServer}, client.UnsafeDisableDeepCopy)
	if err != nil {
		return err
	}
	pods := slices.DeleteFunc(list.Items, func(pod corev1.Pod) bool { return !gatewayapi.HasGateway(&pod) })
	ctx, cancel := context.WithTimeout(ctx, apiGatewayTimeout)
	defer cancel()
	var reads sync.WaitGroup
	obs.APIGateway.Pods = make([]plan.APIGatewayPod, len(pods))
	for i := range pods {
		pod, state := &pods[i], &obs.APIGateway.Pods[i]
		state.Name, state.Rules = pod.Name, pod.Annotations[plan.APIGatewayRulesAnnotation]
		state.Running = gatewayapi.Running(pod) && pod.DeletionTimestamp.IsZero()
		if state.Running {
			reads.Go(func() { readAPIGateway(ctx, obs.Tenant, v.secrets[plan.APIGatewayReader], pod, state) })
		}
	}
	reads.Wait()
	return nil
}

func readAPIGateway(
	ctx context.Context, tc *v1alpha1.TenantCluster, secret *corev1.Secret, pod *corev1.Pod, state *plan.APIGatewayPod,
) {
	if secret == nil {
		state.Unreachable = "Secret " + plan.APIGatewayReader + " does not exist yet"
		return
	}
	c, err := gatewayapi.NewClient(secret)
	var report gatewayapi.Report
	if err == nil {
		report, err = gatewayapi.Get(ctx, c, gatewayapi.URL(pod, gatewayapi.StatusPath))
	}
	if failed, ok := errors.AsType[*net.OpError](err); ok {
		err = failed.Err // without the ephemeral port, which would change the status every time
	}
	if err != nil {
		state.Unreachable = err.Error()
		return
	}
	rules, err := plan.APIGatewayRules(tc)
	state.Updated, state.Errors = err == nil && report.Digest == gatewayapi.Digest([]byte(rules)), report.Errors
}

func (r *Reconciler) deliverAPIGatewayRules(
	ctx context.Context, _ *v1alpha1.TenantCluster, _ *vault, p plan.Plan,
) (changed bool, problem error) {
	for _, name := range p.APIGateway.Annotate {
		annotations := map[string]string{plan.APIGatewayRulesAnnotation: p.APIGateway.Rules}
		patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": annotations}})
		if err == nil {
			pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: p.Namespace, Name: name}}
			err = r.Client.Patch(ctx, pod, client.RawPatch(types.MergePatchType, patch), client.FieldOwner(Owner))
		}
		if client.IgnoreNotFound(err) != nil {
			problem = errors.Join(problem, fmt.Errorf("passing the API gateway's rules to pod %s: %w", name, err))
		}
	}
	return len(p.APIGateway.Annotate) > 0, problem
}
