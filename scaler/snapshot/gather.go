package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/fleetreport"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/report"
)

// Recommender is the workload-recommender, as far as a snapshot needs it. It is asked by several at a time.
type Recommender interface {
	// Remembered is the usage that a checkpoint of a container tells of, in the steps of the snapshot.
	Remembered(h *Header, state []byte) (cpu, memory []int32, err error)
	// Advise is what it would have recommended at each time of advice.
	Advise(h *Header, container string, spec *v1alpha1.WorkloadProfileSpec, algorithm string, cpu, memory []int32) Advice
}

// Usage of containers over time.
type Usage interface {
	Used(ctx context.Context, home string, from, to time.Time, step time.Duration, all []report.History) error
}

// Gatherer takes snapshots. It reads page by page, and keeps of each object only what is in the snapshot.
type Gatherer struct {
	Reader      fleetreport.Reader
	Namespace   string // of the ClusterScalers; all if empty
	Recommender Recommender
	Usage       Usage // nil for what the workload-recommender remembers
	Workers     int   // tenants whose usage is asked for at the same time
	Progress    func(scalers int)
}

// Summary of a snapshot.
type Summary struct {
	Scalers, Components, Unknown int    // components without any usage
	Why                          string // one of them has none
	Partial                      int    // ClusterScalers whose usage came from a partial response
}

// Write takes the snapshot.
func (g *Gatherer) Write(ctx context.Context, out io.Writer, h Header) (s Summary, err error) {
	if h.Usage = "checkpoints"; g.Usage != nil {
		h.Usage = "prometheus"
	}
	if h.NodeGroups, err = g.nodeGroups(ctx); err != nil {
		return s, err
	}
	w, err := NewWriter(out, h)
	if err != nil {
		return s, err
	}
	if err := g.policies(ctx, w); err != nil {
		return s, err
	}
	list, problem, known := &v1alpha1.ClusterScalerList{}, error(nil), map[string]*place{}
	err = g.Reader.Each(ctx, list, func() {
		if problem == nil {
			if known, problem = g.places(ctx, &h, known, list.Items); problem == nil {
				problem = g.page(ctx, w, &h, known, list.Items, &s)
			}
		}
	}, client.InNamespace(g.Namespace))
	switch {
	case err != nil:
		return s, fleetreport.ListError("ClusterScalers", err)
	case problem != nil:
		return s, problem
	}
	return s, w.Close()
}

// nodeGroups returns nil also if they may not be listed, and for a snapshot of one namespace.
func (g *Gatherer) nodeGroups(ctx context.Context) (*[]v1alpha1.ReportNodeGroup, error) {
	if g.Namespace != "" {
		return nil, nil
	}
	var all []v1alpha1.ReportNodeGroup
	list := &v1alpha1.NodeGroupList{}
	err := g.list(ctx, "NodeGroups", "", list, func() {
		for i := range list.Items {
			line := report.NodeGroupLine(&list.Items[i])
			line.State = "" // It is free text.
			all = append(all, line)
		}
	})
	if len(all) == 0 || err != nil {
		if apierrors.IsForbidden(err) {
			err = nil
		}
		return nil, err
	}
	return &all, nil
}

// policies that may reach the ClusterScalers are written first.
func (g *Gatherer) policies(ctx context.Context, w *Writer) error {
	from := []string{g.Namespace}
	if g.Namespace != "" && g.Namespace != v1alpha1.SystemNamespace {
		from = []string{v1alpha1.SystemNamespace, g.Namespace}
	}
	var all []Policy
	list := &v1alpha1.ScalingPolicyList{}
	for _, namespace := range from {
		if err := g.list(ctx, "ScalingPolicies", namespace, list, func() {
			for i := range list.Items {
				all = append(all, policyOf(&list.Items[i]))
			}
		}); err != nil {
			return err
		}
	}
	for i := range all {
		if err := w.Policy(&all[i]); err != nil {
			return err
		}
	}
	return nil
}

// list all of a kind in a namespace, or everywhere. Where the kind is not installed there is nothing.
func (g *Gatherer) list(ctx context.Context, what, namespace string, list client.ObjectList, took func()) error {
	if err := g.Reader.Each(ctx, list, took, client.InNamespace(namespace)); err != nil && !apimeta.IsNoMatchError(err) {
		return fleetreport.ListError(what, err)
	}
	return nil
}

// page of ClusterScalers: what is known of them is looked for by several at a time, and written in their order.
func (g *Gatherer) page(ctx context.Context, w *Writer, h *Header, known map[string]*place, all []v1alpha1.ClusterScaler, s *Summary) error {
	found, problems, homes := make([]*Scaler, len(all)), make([]error, len(all)), g.homes(ctx, known, all)
	workqueue.ParallelizeUntil(context.WithoutCancel(ctx), max(g.Workers, 1), len(all), func(i int) {
		found[i], problems[i] = g.scaler(ctx, h, known[all[i].Namespace], homes[i], &all[i])
		homes[i] = nil // and with the last one of it go its histories
	})
	if err := cmp.Or(problems...); err != nil {
		return err
	}
	for _, one := range found {
		if err := w.Scaler(one); err != nil {
			return err
		}
		s.count(one)
	}
	if g.Progress != nil {
		g.Progress(s.Scalers)
	}
	return nil
}

func (s *Summary) count(one *Scaler) {
	s.Scalers++
	if one.Partial {
		s.Partial++
	}
	for i := range one.Components {
		if s.Components++; one.Components[i].Unknown != "" {
			s.Unknown, s.Why = s.Unknown+1, fmt.Sprintf("%s of %s/%s: %s", one.Components[i].Name, one.Namespace, one.Name, one.Components[i].Unknown)
		}
	}
}

// scaler with all that is known of its components. A Prometheus that does not answer ends the snapshot, for it would be waited for at each of them.
func (g *Gatherer) scaler(ctx context.Context, h *Header, in *place, at *home, cs *v1alpha1.ClusterScaler) (*Scaler, error) {
	s := scalerOf(cs)
	s.Created = in.created[s.Tenant]
	profiles, err := at.profiles()
	if err != nil {
		return nil, err
	}
	asked := make([]report.History, len(cs.Status.Components))
	for i := range cs.Status.Components {
		c := &cs.Status.Components[i]
		asked[i] = report.History{Component: c.Name, Workload: cs.Spec.WorkloadComponent(c.Name).Workload, Container: target.PartOf(cs, c.Name).Container}
		s.Components = append(s.Components, componentOf(h, cs, c, in.past[pastKey{cs.Name, c.Name, c.TargetUID}]))
		s.Components[i].Initial = ptr.Deref(c.Declared.DeepCopy(), in.initial[componentKey{s.Tenant, c.Name}])
	}
	if g.Usage != nil && at.namespace != "" && len(asked) > 0 {
		err := g.Usage.Used(ctx, at.namespace, h.From, h.To, h.Step(), asked)
		s.Partial = errors.Is(err, fleetreport.ErrPartial)
		if err != nil && !s.Partial && !errors.Is(err, fleetreport.ErrNothing) {
			return nil, fmt.Errorf("reading the usage of %s/%s: %w", s.Namespace, s.Name, err)
		}
	}
	for i := range s.Components {
		name := s.Components[i].Name
		of := workload{target.PartOf(cs, name).Kind, target.WorkloadName(cs, name)}
		g.measure(h, s.Created, &s.Components[i], profiles[of], &asked[i])
	}
	return s, ctx.Err()
}
