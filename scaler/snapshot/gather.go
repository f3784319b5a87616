package snapshot

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/fleetreport"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/report"
)

// Recommender runs the workload-recommender's algorithms. It must be safe for concurrent use.
type Recommender interface {
	// Remembered decodes a container's checkpoint, and returns its usage in each time step of the snapshot.
	Remembered(h *Header, checkpoint []byte) (cpu, memory []int32, err error)
	// Advise returns the recommendations that this usage would have produced, one for every h.AdviceSeconds.
	Advise(h *Header, container string, spec *v1alpha1.WorkloadProfileSpec, algorithm string, cpu, memory []int32) Advice
}

// Usage is a source of containers' usage history. Used adds the usage of a period to the given histories.
type Usage interface {
	Used(ctx context.Context, namespace string, from, to time.Time, step time.Duration, histories []report.History) error
}

// Gatherer reads a fleet and writes a snapshot of it. It reads page by page, and keeps only the fields that it needs.
type Gatherer struct {
	Reader      fleetreport.Reader
	Namespace   string // namespace of the ClusterScalers; empty for all
	Recommender Recommender
	Usage       Usage // nil to use the workload-recommender's checkpoints
	Workers     int   // concurrent usage queries
	Progress    func(scalers int)
}

// Summary counts what a snapshot contains.
type Summary struct {
	Scalers, Components, Unknown int    // Unknown counts the components without usage data
	Why                          string // why one of those components has no usage data
	Partial                      int    // ClusterScalers whose usage came from a partial response
}

// Write takes the snapshot.
func (g *Gatherer) Write(ctx context.Context, out io.Writer, h Header) (s Summary, err error) {
	h.Usage = "checkpoints"
	if g.Usage != nil {
		h.Usage = "prometheus"
	}
	h.NodeGroups, err = g.nodeGroups(ctx)
	if err != nil {
		return s, err
	}
	w, err := NewWriter(out, h)
	if err != nil {
		return s, err
	}
	if err := g.writePolicies(ctx, w); err != nil {
		return s, err
	}
	list, pageErr, byNamespace := &v1alpha1.ClusterScalerList{}, error(nil), map[string]*scalerNamespace{}
	err = g.Reader.Each(ctx, list, func() {
		if pageErr == nil {
			byNamespace, pageErr = g.loadNamespaces(ctx, &h, byNamespace, list.Items)
			if pageErr == nil {
				pageErr = g.writePage(ctx, w, &h, byNamespace, list.Items, &s)
			}
		}
	}, client.InNamespace(g.Namespace))
	switch {
	case err != nil:
		return s, fleetreport.ListError("ClusterScalers", err)
	case pageErr != nil:
		return s, pageErr
	}
	return s, w.Close()
}

// nodeGroups summarizes the NodeGroups. It returns nil if there are none, listing is forbidden, or Namespace is set.
func (g *Gatherer) nodeGroups(ctx context.Context) (*[]v1alpha1.ReportNodeGroup, error) {
	if g.Namespace != "" {
		return nil, nil
	}
	var all []v1alpha1.ReportNodeGroup
	list := &v1alpha1.NodeGroupList{}
	err := g.list(ctx, "NodeGroups", "", list, func() {
		for i := range list.Items {
			group := report.NodeGroupLine(&list.Items[i])
			group.State = "" // Snapshots contain no free text.
			all = append(all, group)
		}
	})
	if apierrors.IsForbidden(err) {
		return nil, nil
	}
	if len(all) == 0 || err != nil {
		return nil, err
	}
	return &all, nil
}

// writePolicies writes the ScalingPolicies that may select the ClusterScalers.
func (g *Gatherer) writePolicies(ctx context.Context, w *Writer) error {
	namespaces := []string{g.Namespace}
	if g.Namespace != "" && g.Namespace != v1alpha1.SystemNamespace {
		namespaces = []string{v1alpha1.SystemNamespace, g.Namespace}
	}
	var all []Policy
	list := &v1alpha1.ScalingPolicyList{}
	for _, namespace := range namespaces {
		err := g.list(ctx, "ScalingPolicies", namespace, list, func() {
			for i := range list.Items {
				all = append(all, policyOf(&list.Items[i]))
			}
		})
		if err != nil {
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

// list calls onPage for each page of a list. A missing CRD counts as an empty list.
func (g *Gatherer) list(ctx context.Context, kind, namespace string, list client.ObjectList, onPage func()) error {
	if err := g.Reader.Each(ctx, list, onPage, client.InNamespace(namespace)); err != nil && !apimeta.IsNoMatchError(err) {
		return fleetreport.ListError(kind, err)
	}
	return nil
}

// writePage gathers a page of ClusterScalers concurrently, and writes them in order.
func (g *Gatherer) writePage(
	ctx context.Context, w *Writer, h *Header, byNamespace map[string]*scalerNamespace,
	all []v1alpha1.ClusterScaler, s *Summary,
) error {
	queries, ctx := errgroup.WithContext(ctx)
	queries.SetLimit(max(g.Workers, 1))
	found, locations := make([]*Scaler, len(all)), g.locations(ctx, byNamespace, all)
	for i := range all {
		queries.Go(func() (err error) {
			found[i], err = g.gatherScaler(ctx, h, byNamespace[all[i].Namespace], locations[i], &all[i])
			locations[i] = nil // Release the checkpoints after the namespace's last ClusterScaler.
			return err
		})
	}
	if err := queries.Wait(); err != nil {
		return err
	}
	for _, scaler := range found {
		if err := w.Scaler(scaler); err != nil {
			return err
		}
		s.count(scaler)
	}
	if g.Progress != nil {
		g.Progress(s.Scalers)
	}
	return nil
}

func (s *Summary) count(scaler *Scaler) {
	s.Scalers++
	if scaler.Partial {
		s.Partial++
	}
	for _, c := range scaler.Components {
		s.Components++
		if noUsageReason := c.Unknown; noUsageReason != "" {
			s.Unknown++
			s.Why = fmt.Sprintf("%s of %s/%s: %s", c.Name, scaler.Namespace, scaler.Name, noUsageReason)
		}
	}
}

// gatherScaler collects the data of one ClusterScaler. A failed usage query aborts the snapshot, because every other
// query would wait for the same timeout.
func (g *Gatherer) gatherScaler(
	ctx context.Context, h *Header, scalerNS *scalerNamespace, locations []location, cs *v1alpha1.ClusterScaler,
) (*Scaler, error) {
	s := scalerOf(cs)
	owner := scalerNS.tenants[s.Tenant]
	s.Created = owner.created
	histories, namespaces := make([]report.History, len(locations)), make([]string, len(locations))
	for i, at := range locations {
		c := &cs.Status.Components[i]
		histories[i] = report.History{Component: c.Name, Workload: cs.Spec.WorkloadComponent(c.Name).Workload, Container: target.PropertiesOf(cs, c.Name).Container}
		s.Components = append(s.Components, newComponent(h, cs, c, scalerNS.histories[historyKey{cs.Name, c.Name, c.TargetUID}]))
		s.Components[i].Initial, namespaces[i] = ptr.Deref(c.Declared.DeepCopy(), owner.initial[c.Name]), at.namespace
		if at.isTarget {
			histories[i].Workload, histories[i].Container = at.workload.name, target.Etcd
			s.Components[i].Initial, s.Components[i].Replaced = v1alpha1.Size{}, true
		}
	}
	if err := g.readUsage(ctx, h, s, histories, namespaces); err != nil {
		return nil, err
	}
	for i := range s.Components {
		if owner.namespaceErr != nil { // The error may name the user, so it is not stored.
			s.Components[i].Unknown = "the tenant's status.namespace cannot be read, or lacks the tenant's labels"
			continue
		}
		profiles, err := locations[i].profiles()
		if err != nil {
			return nil, err
		}
		g.fillUsage(h, s.Created, &s.Components[i], profiles[locations[i].workload], &histories[i])
	}
	return s, ctx.Err()
}

// readUsage adds the usage from Prometheus, if there is one, to histories whose pods run in the given namespaces.
func (g *Gatherer) readUsage(ctx context.Context, h *Header, s *Scaler, histories []report.History, namespaces []string) error {
	if g.Usage == nil {
		return nil
	}
	for namespace, some := range report.ByNamespace(histories, namespaces) {
		switch err := g.Usage.Used(ctx, namespace, h.From, h.To, h.Step(), some); {
		case errors.Is(err, fleetreport.ErrPartial):
			s.Partial = true
		case err != nil && !errors.Is(err, fleetreport.ErrNoUsage):
			return fmt.Errorf("reading the usage of %s/%s: %w", s.Namespace, s.Name, err)
		}
	}
	return nil
}
