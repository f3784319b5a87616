package status

import (
	"context"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"
	"k8s.io/apimachinery/pkg/api/equality"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/actuator"
)

// Updates that change only informational fields are rate-limited across the fleet. One event, such as an outage of the
// metrics API, changes the message of every tenant, and an overloaded API server must not get 10,000 writes about it.
const (
	informationalRate  = 5 // per second
	informationalBurst = 200
)

var skippedUpdates = prometheus.NewCounter(prometheus.CounterOpts{
	Name: "metapilot_scaler_words_late_total",
	Help: "ClusterScaler status updates skipped by the rate limit (5/s, burst 200) because only informational " +
		"fields changed.",
})

func init() { metrics.Registry.MustRegister(skippedUpdates) }

// Writer writes the statuses of ClusterScalers. It is safe for concurrent use.
type Writer struct {
	client  client.StatusClient
	clock   clock.PassiveClock
	limiter *rate.Limiter
}

// NewWriter returns a Writer.
func NewWriter(c client.StatusClient, clock clock.PassiveClock) *Writer {
	return &Writer{client: c, clock: clock, limiter: rate.NewLimiter(informationalRate, informationalBurst)}
}

// Write replaces the status of cs on the API server, unless it is unchanged or rate-limited. It returns a conflict error
// if cs is stale.
//
// It does not use Flux's patch helper, which writes conditions in a second request.
func (w *Writer) Write(
	ctx context.Context, cs *v1alpha1.ClusterScaler, status *v1alpha1.ClusterScalerStatus,
) (written bool, err error) {
	if !w.shouldWrite(&cs.Status, status) {
		return false, nil
	}
	updated := new(*cs)
	updated.Status = *status
	data, err := client.MergeFromWithOptions(cs, client.MergeFromWithOptimisticLock{}).Data(updated)
	if err != nil {
		return false, err
	}
	// Request only metadata in the response; the watch delivers the rest.
	ref := &metav1.PartialObjectMetadata{Namespace: cs.Namespace, Name: cs.Name}
	ref.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("ClusterScaler"))
	err = w.client.Status().Patch(ctx, ref, client.RawPatch(types.MergePatchType, data), client.FieldOwner(actuator.Owner))
	return err == nil, client.IgnoreNotFound(err)
}

func (w *Writer) shouldWrite(old, next *v1alpha1.ClusterScalerStatus) bool {
	if equality.Semantic.DeepEqual(old, next) {
		return false
	}
	onlyInformational := equality.Semantic.DeepEqual(withoutInformational(*old), withoutInformational(*next))
	if onlyInformational && !w.limiter.AllowN(w.clock.Now(), 1) {
		skippedUpdates.Inc()
		return false
	}
	return true
}

// withoutInformational clears the fields whose update can wait. OOM kills, sizes and blocked scale-ups are kept.
func withoutInformational(s v1alpha1.ClusterScalerStatus) v1alpha1.ClusterScalerStatus {
	s.Components, s.Conditions = slices.Clone(s.Components), slices.Clone(s.Conditions)
	apimeta.RemoveStatusCondition(&s.Conditions, v1alpha1.UsageKnownCondition)
	if c := apimeta.FindStatusCondition(s.Conditions, v1alpha1.NodesFitCondition); c != nil {
		c.Message = "" // the CPU in it changes with every sample
	}
	for i := range s.Components {
		c := &s.Components[i]
		if ScaleUpBlocked(c) {
			c.Held = &v1alpha1.HeldChange{Guard: c.Held.Guard, Wants: c.Held.Wants}
		} else {
			c.Held = nil
		}
		c.LeastRequests = v1alpha1.Quantities{}
		c.Says, c.Would, c.WhyNotSmaller, c.Turn, c.UsageUnknown = "", nil, "", nil, ""
	}
	return s
}
