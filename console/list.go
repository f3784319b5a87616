package console

import (
	"cmp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/explain"
)

// listed is an object in a list, with a headline that summarizes its conditions.
type listed[T any] struct {
	Region   string   `json:"region"`
	Object   T        `json:"object"`
	Headline headline `json:"headline"`
}

type objectWithConditions interface {
	client.Object
	GetConditions() []metav1.Condition
}

func withHeadline[T objectWithConditions](reg *region, object T) listed[T] {
	h := conditionsHeadline(object.GetConditions())
	if cluster, ok := any(object).(*v1alpha1.EtcdCluster); ok {
		h = withFailingFeature(h, cluster)
	}
	return listed[T]{reg.Name, object, h}
}

// conditionsHeadline summarizes an object's status from the conditions that all of Metapilot's kinds share.
func conditionsHeadline(conditions []metav1.Condition) headline {
	headlineFrom := func(severity explain.Severity, c *metav1.Condition) headline {
		return headline{Severity: severity, Summary: c.Reason, Reason: c.Message}
	}
	if c := explain.TrueCondition(conditions, v1alpha1.StalledCondition); c != nil {
		return headlineFrom(explain.Critical, c)
	}
	if c := explain.TrueCondition(conditions, v1alpha1.ReconcilingCondition); c != nil {
		return headlineFrom(explain.InProgress, c)
	}
	if abnormal := explain.AbnormalConditions(conditions); len(abnormal) > 0 {
		if abnormal[0].Reason == v1alpha1.HibernatedReason {
			return headlineFrom(explain.Info, &abnormal[0])
		}
		return headlineFrom(explain.Warning, &abnormal[0])
	}
	if len(conditions) == 0 {
		return headline{Severity: explain.Info, Summary: "Not reconciled yet"}
	}
	return headline{Summary: "Ready"}
}

// list returns a page of the cached objects that the viewer may see and that match the search. The most urgent come
// first, and order decides between equally urgent ones.
func list[T objectWithConditions](r *request, storeOf func(*region) *store, order func(a, b T) int) (page[listed[T]], error) {
	var all []listed[T]
	matches := r.matcher()
	err := r.eachRegion(func(reg *region) error {
		s := storeOf(reg)
		if err := r.requireSynced(reg, s); err != nil {
			return err
		}
		visible, err := r.visibleNamespaces(s)
		if err != nil {
			return err
		}
		for o := range objects[T](s, visible) {
			if matches(o.GetNamespace() + "/" + o.GetName()) {
				all = append(all, withHeadline(reg, o))
			}
		}
		return nil
	})
	slices.SortStableFunc(all, func(a, b listed[T]) int {
		return cmp.Or(cmp.Compare(b.Headline.Severity, a.Headline.Severity), order(a.Object, b.Object))
	})
	return pageOf(r, all), err
}

func nameOrder[T client.Object](a, b T) int {
	return cmp.Or(strings.Compare(a.GetNamespace(), b.GetNamespace()), strings.Compare(a.GetName(), b.GetName()))
}

func newestFirst[T client.Object](a, b T) int {
	return cmp.Or(b.GetCreationTimestamp().Compare(a.GetCreationTimestamp().Time), nameOrder(a, b))
}

// get reads the object that the path names, with the viewer's credentials.
func get[T objectWithConditions](r *request, into T) (listed[T], error) {
	err := r.client().Get(r.ctx, r.key, into)
	trimMetadata(into)
	return withHeadline(r.region(), into), err
}
