package scaler

import (
	"cmp"
	"context"
	"errors"
	"runtime"

	"github.com/fluxcd/pkg/runtime/predicates"
	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/predicate"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/internal/access"
	"github.com/metapilot/metapilot/scaler/internal/admission"
	"github.com/metapilot/metapilot/scaler/internal/budget"
	"github.com/metapilot/metapilot/scaler/internal/cache"
	"github.com/metapilot/metapilot/scaler/internal/cleanup"
	"github.com/metapilot/metapilot/scaler/internal/discovery"
	"github.com/metapilot/metapilot/scaler/internal/enqueue"
	"github.com/metapilot/metapilot/scaler/internal/history"
	"github.com/metapilot/metapilot/scaler/internal/hpa"
	"github.com/metapilot/metapilot/scaler/internal/observe"
	"github.com/metapilot/metapilot/scaler/internal/overload"
	"github.com/metapilot/metapilot/scaler/internal/policystatus"
	"github.com/metapilot/metapilot/scaler/internal/sizemodel"
	"github.com/metapilot/metapilot/scaler/internal/status"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/internal/telemetry"
	"github.com/metapilot/metapilot/scaler/internal/uptime"
	"github.com/metapilot/metapilot/scaler/internal/vpa"
)

// SetupWithManager builds the parts of the controller and registers them, together with the sources.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) error {
	ctx := context.Background() // registering informers and indexes does not block
	installed, err := cache.Discover(m.GetRESTMapper())
	if err != nil {
		return err
	}
	store, err := cache.Setup(ctx, m, installed)
	if err != nil {
		return err
	}
	index, err := target.NewIndex(store)
	if err != nil {
		return err
	}

	vpas, err := vpa.NewWatcher(m.GetConfig())
	if err != nil {
		return err
	}
	mapper := enqueue.NewMapper(r.Client, index, r.Clock)
	profiles := observe.NewProfiles(r.Client, installed.WorkloadProfile)
	sizes := sizemodel.New(r.Sizes, r.Client, index, profiles, r.Clock)
	r.cpu = enqueue.NewCPULimiter(runtime.GOMAXPROCS(0))
	r.checker = enqueue.NewChecker(r.check, cmp.Or(r.checkPeriod, enqueue.CheckPeriod), r.cpu)
	alarms := enqueue.NewAlarms(mapper, r.checker, r.Sources)
	r.uptime = uptime.NewTracker(r.Client, r.Live, r.LeaseNamespace)
	r.access = access.NewReviewer(m.GetConfig(), index)
	r.writes = target.NewWrites(r.Clock)
	r.targets = target.NewResolver(r.Client, index, r.writes, vpas, r.Clock, installed.ScalingPolicy)
	r.observer = observe.New(r.Client, r.Clock, r.Sources, profiles, sizes)
	r.observer.SizeInTemplate = r.SizeInTemplate
	r.budgets = budget.NewTracker(r.Budget.policy())
	r.ledger = budget.NewLedger(r.budgets, r.Client, r.Live)
	r.history = history.NewStore(r.Client, r.Clock, r.Records, alarms.ScalerCount)
	r.status = status.NewWriter(r.Client, r.Clock)
	r.reporter = telemetry.NewReporter(r.Recorder)
	r.booster, err = observe.NewBoostAllocator(ctx, m.GetCache())
	if err != nil {
		return err
	}
	scheduler, err := budget.NewScheduler(ctx, r.budgets, m.GetCache(), installed.ScalingPolicy, r.Clock, r.Recorder)
	if err != nil {
		return err
	}

	errs := []error{telemetry.AddIndex(ctx, m.GetFieldIndexer()), m.Add(sizes), m.Add(scheduler), m.Add(vpas)}
	listStorms := overload.New(r.Client, r.Live, r.Recorder, r.Clock, r.targets, r.history)
	errs = append(errs, listStorms.SetupWithManager(m, mapper.ForTenant), cleanup.Setup(m, index, r.targets, vpas))
	for _, s := range r.Sources {
		start := func(ctx context.Context) error { return s.Start(ctx, alarms.Trigger) }
		errs = append(errs, m.Add(manager.RunnableFunc(start)))
	}
	if installed.ScalingPolicy {
		errs = append(errs, policystatus.New(r.Client, index, r.Clock).SetupWithManager(m),
			discovery.New(r.Client, r.Recorder, installed.WorkloadProfile).SetupWithManager(m))
	} else {
		ctrl.Log.WithName("policies").Info("The ScalingPolicy CRD is not installed, so only ClusterScaler settings " +
			"apply; install it and restart the cluster-scaler to use policies")
	}
	gate := target.NewGate(r.Client)
	b := watches(m, mapper, r.checker, installed).
		WatchesRawSource(alarms.Source()).WatchesRawSource(scheduler.Source()).WatchesRawSource(gate).WatchesRawSource(r.uptime).
		WatchesRawSource(r.checker.Source()).WatchesRawSource(vpas.Source(mapper.ForWorkload)).WatchesRawSource(r.access.Source()).
		WithOptions(controller.Options{MaxConcurrentReconciles: r.Workers, NewQueue: r.cpu.NewQueue})
	return errors.Join(append(errs, b.Complete(gate.Wrap(r)))...)
}

// ShardRules returns the rules for what a shard caches of the tenants of other shards.
func ShardRules() []shard.CacheRule { return cache.ShardRules() }

// watches lists the objects whose changes trigger a reconcile or a check.
func watches(m ctrl.Manager, mapper *enqueue.Mapper, checker *enqueue.Checker, installed cache.Installed) *builder.Builder {
	mapTo, when := handler.EnqueueRequestsFromMapFunc, builder.WithPredicates
	specChanged := predicate.GenerationChangedPredicate{}
	hpaChanged := predicate.Funcs{UpdateFunc: hpa.Changed}
	// ScalingPolicies select ClusterScalers by label.
	scalerChanged := predicate.Or(specChanged, predicate.LabelChangedPredicate{}, predicates.ReconcileRequestedPredicate{})
	b := ctrl.NewControllerManagedBy(m).Named("clusterscaler").
		For(&v1alpha1.ClusterScaler{}, when(scalerChanged)).
		Watches(&v1alpha1.ClusterScaler{}, mapTo(mapper.ForCompetitor), when(specChanged)).
		Watches(&v1alpha1.TenantCluster{}, mapTo(mapper.ForTenant)).
		Watches(&corev1.Pod{}, mapper.Pods()).
		Watches(&appsv1.Deployment{}, mapTo(mapper.ForNamed)).
		Watches(&appsv1.StatefulSet{}, mapTo(mapper.ForNamed)).
		Watches(&corev1.ResourceQuota{}, mapTo(mapper.ForNamespace), when(admission.Changed)).
		Watches(&corev1.LimitRange{}, mapTo(mapper.ForNamespace), when(admission.Changed)).
		Watches(&autoscalingv2.HorizontalPodAutoscaler{}, mapTo(mapper.ForWorkload), when(hpaChanged)).
		WithEventFilter(predicate.ResourceVersionChangedPredicate{}) // otherwise a relist reconciles every tenant
	if installed.WorkloadProfile {
		b.Watches(&v1alpha1.WorkloadProfile{}, checker.OnUpdate(mapper.ForLabels), when(enqueue.ProfileChanged))
	}
	if installed.ScalingPolicy {
		b.Watches(&v1alpha1.ScalingPolicy{}, mapper.Policies(), when(specChanged))
	}
	return b
}

// policy returns the fleet policy that applies where no ScalingPolicy sets a value.
func (b Budget) policy() fleet.Policy {
	moves := v1alpha1.FleetBudget{Count: int32(b.Moves), Within: metav1.Duration{Duration: b.Within}}
	return fleet.Defaults().With(&v1alpha1.FleetPolicy{Moves: &moves})
}
