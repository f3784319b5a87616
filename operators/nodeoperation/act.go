package nodeoperation

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/operators/nodeoperation/plan"
)

const (
	parallelRequests = 16
	// requestTimeout bounds how long the client follows a budget's Retry-After. It must not cut off a slow API server:
	// an eviction that is aborted after it has spent the budget blocks that budget for two minutes.
	requestTimeout = 30 * time.Second
)

type action struct {
	name   string
	object client.Object
	run    func(context.Context) error
}

// act makes the planned changes. It returns errors by object UID instead of failing the reconcile, because the back-off
// for one refused eviction would delay all other moves.
func (r *Reconciler) act(ctx context.Context, p plan.Plan) map[types.UID]string {
	var mutex sync.Mutex
	actions, failures := r.actionsOf(p), map[types.UID]string{}
	workqueue.ParallelizeUntil(ctx, parallelRequests, len(actions), func(i int) {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		a := actions[i]
		log := ctrl.LoggerFrom(ctx).WithValues("action", a.name, "object", client.ObjectKeyFromObject(a.object))
		switch err := a.run(ctx); {
		case err == nil:
			log.Info("Changed an object for a NodeOperation")
		case apierrors.IsNotFound(err), apierrors.IsConflict(err): // The next reconcile sees the current object.
		default:
			if !apierrors.IsTooManyRequests(err) && r.errors[a.object.GetUID()] != err.Error() {
				log.Error(err, "Failed to change an object for a NodeOperation")
			}
			mutex.Lock()
			defer mutex.Unlock()
			failures[a.object.GetUID()] = err.Error()
		}
	})
	return failures
}

func (r *Reconciler) actionsOf(p plan.Plan) (actions []action) {
	for _, c := range p.Nodes {
		name := "Uncordon"
		if c.Unschedulable {
			name = "Cordon"
		}
		metadata := annotationPatch(c.Node, map[string]string{drainapi.CordonAnnotation: c.Operation})
		metadata["resourceVersion"] = c.Node.ResourceVersion
		actions = append(actions, r.patch(name, c.Node,
			map[string]any{"metadata": metadata, "spec": map[string]any{"unschedulable": c.Unschedulable}}))
	}
	for _, c := range p.Pods {
		actions = append(actions,
			r.patch("AnnotatePod", c.Object, map[string]any{"metadata": annotationPatch(c.Object, c.Annotations)}))
	}
	for _, c := range p.EtcdClusters {
		actions = append(actions,
			r.patch("AnnotateEtcdCluster", c.Object, map[string]any{"metadata": annotationPatch(c.Object, c.Annotations)}))
	}
	for _, pod := range p.Readmissions {
		cordon := corev1.Toleration{Key: corev1.TaintNodeUnschedulable, Operator: corev1.TolerationOpExists, Effect: corev1.TaintEffectNoSchedule}
		actions = append(actions, r.patch("Readmit", pod, map[string]any{
			"metadata": annotationPatch(pod, map[string]string{drainapi.ReadmittedAnnotation: "true"}),
			"spec":     map[string]any{"tolerations": append(slices.Clone(pod.Spec.Tolerations), cordon)},
		}))
	}
	for _, pod := range p.Evictions {
		actions = append(actions, action{"Evict", pod, func(ctx context.Context) error {
			options := &metav1.DeleteOptions{Preconditions: metav1.NewUIDPreconditions(string(pod.UID))}
			return r.Client.SubResource("eviction").Create(ctx, pod.DeepCopy(), &policyv1.Eviction{DeleteOptions: options})
		}})
	}
	return actions
}

func annotationPatch(o metav1.Object, changes map[string]string) map[string]any {
	annotations := map[string]any{}
	for name, value := range changes {
		annotations[name] = nil
		if value != "" {
			annotations[name] = value
		}
	}
	return map[string]any{"uid": o.GetUID(), "annotations": annotations}
}

// patch sends a copy of the cached object, because the response overwrites it.
func (r *Reconciler) patch(name string, object client.Object, patch map[string]any) action {
	return action{name, object, func(ctx context.Context) error {
		body, err := json.Marshal(patch)
		if err != nil {
			return err
		}
		return r.Client.Patch(ctx, object.DeepCopyObject().(client.Object), client.RawPatch(types.MergePatchType, body))
	}}
}
