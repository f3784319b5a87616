// Package sizemodel estimates what a component needs from the scale of its tenant's cluster. It combines a static table
// with regression models that it trains in the background on the fleet's own profiles.
package sizemodel

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
	"github.com/metapilot/metapilot/scaler/fit"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/internal/observe"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/sizetable"
)

// trainingPeriod is how often the models are trained. Profiles take days to change.
const trainingPeriod = 10 * time.Minute

var resources = [...]model.Resource{model.CPU, model.Memory}

var (
	fitError = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_scaler_fit_error_percent",
		Help: "90th percentile of the error, in percent, of the model that estimates a component's size from cluster " +
			"scale, measured on tenants that it was not trained on.",
	}, []string{"component", "resource"})
	fitTenants = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_scaler_fit_tenants",
		Help: "Number of tenants used to train the model that estimates a component's size from cluster scale.",
	}, []string{"component", "resource"})
)

func init() { metrics.Registry.MustRegister(fitError, fitTenants) }

type modelKey struct {
	component string
	resource  model.Resource
}

// Estimator holds the table and the latest models. It is safe for concurrent use.
type Estimator struct {
	table    sizetable.Table
	cache    client.Reader
	index    target.Index
	profiles observe.Profiles
	clock    clock.PassiveClock
	models   atomic.Pointer[map[modelKey]fit.Model]
}

// New returns an Estimator that uses only the table until Start has trained the models.
func New(
	table sizetable.Table, cache client.Reader, index target.Index, profiles observe.Profiles, clock clock.PassiveClock,
) *Estimator {
	return &Estimator{table: table, cache: cache, index: index, profiles: profiles, clock: clock}
}

// Estimate returns what a component needs in a cluster of the given scale.
func (e *Estimator) Estimate(component string, scale *model.Scale) model.BySize {
	if scale.Unknown != "" {
		return model.BySize{Unknown: scale.Unknown}
	}
	var estimate model.BySize
	estimate.Floor, estimate.Row = e.table.Floor(component, scale)
	models := e.models.Load()
	if models == nil {
		return estimate
	}
	for _, r := range resources {
		if m, ok := (*models)[modelKey{component, r}]; ok {
			*estimate.Fleet.Of(r) = model.Estimate{Amount: m.Need(scale), Error: m.Error, Tenants: m.Tenants}
		}
	}
	return estimate
}

// Start trains the models periodically until the context ends.
func (e *Estimator) Start(ctx context.Context) error {
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		if err := e.train(ctx); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "Failed to train the size model; keeping the previous one")
		}
	}, trainingPeriod)
	return nil
}

func (e *Estimator) train(ctx context.Context) error {
	samples := map[modelKey][]fit.Tenant{}
	for _, cs := range e.index.All() {
		if cs.Status.Scale == nil {
			continue
		}
		if err := e.addSamples(ctx, cs, samples); err != nil {
			return err
		}
	}
	models := map[modelKey]fit.Model{}
	for key, tenants := range samples {
		if m, ok := fit.Of(tenants); ok {
			models[key] = m
		}
	}
	e.models.Store(&models)
	if shard.From(ctx).IsDefault() { // every shard trains the same models
		updateMetrics(models)
	}
	return nil
}

func updateMetrics(models map[modelKey]fit.Model) {
	fitError.Reset()
	fitTenants.Reset()
	for key, m := range models {
		fitError.WithLabelValues(key.component, string(key.resource)).Set(float64(m.Error))
		fitTenants.WithLabelValues(key.component, string(key.resource)).Set(float64(m.Tenants))
	}
}

// addSamples adds those profiles of one tenant that are current and have enough history.
func (e *Estimator) addSamples(ctx context.Context, cs *v1alpha1.ClusterScaler, samples map[modelKey][]fit.Tenant) error {
	tc, key := &v1alpha1.TenantCluster{}, client.ObjectKey{Namespace: cs.Namespace, Name: target.TenantOf(cs)}
	if err := e.cache.Get(ctx, key, tc, client.UnsafeDisableDeepCopy); err != nil {
		return client.IgnoreNotFound(err)
	}
	namespace, err := tenanttrust.Namespace(ctx, e.cache, tc)
	if err != nil || namespace == "" {
		return nil // one invalid status must not stop the training
	}
	profiles, err := e.profiles.List(ctx, namespace)
	if err != nil {
		return err
	}
	now, minHistory, scale := e.clock.Now(), plan.Defaults().History, convert.ScaleFromAPI(cs.Status.Scale)
	scale.Requests = 0 // Ignore the request rate: a startup or a list storm must not become a lasting size.
	for _, name := range target.ComponentsOf(tc) {
		if tc.MigrationTargetOf(name) != "" { // Its profile is that of an idle etcd.
			continue
		}
		part := target.PropertiesOf(cs, name)
		profile := e.profiles.Select(profiles, part.Kind, target.WorkloadName(cs, name), part.Container)
		for _, r := range resources {
			if profile.Problem(now) == "" && profile.HistoryProblem(r, now, minHistory) == "" {
				key := modelKey{name, r}
				samples[key] = append(samples[key], fit.Tenant{Scale: scale, Need: profile.Of(r).SafeSize()})
			}
		}
	}
	return nil
}
