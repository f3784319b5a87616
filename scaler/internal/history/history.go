// Package history stores the ScalingRecords of a ClusterScaler: it lists and creates them, updates their status as
// decisions take effect, and prunes old ones.
//
// What a record contains, which phase it is in and when it expires is decided by the pure package scaler/record.
package history

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/internal/cache"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/record"
)

// defaultMaxAge applies if spec.records.maxAge is not set.
const defaultMaxAge = 30 * 24 * time.Hour

// Store reads ScalingRecords from the cache and writes them to the API server.
type Store struct {
	client      client.Client
	clock       clock.PassiveClock
	fleetLimit  int
	scalerCount func() int
}

// NewStore returns a Store that keeps about fleetLimit records in all. scalerCount estimates the number of
// ClusterScalers that share this limit.
func NewStore(c client.Client, clock clock.PassiveClock, fleetLimit int, scalerCount func() int) *Store {
	return &Store{client: c, clock: clock, fleetLimit: fleetLimit, scalerCount: scalerCount}
}

// List returns the records of a ClusterScaler, newest first. Callers must not modify them.
func (s *Store) List(ctx context.Context, cs *v1alpha1.ClusterScaler) ([]*v1alpha1.ScalingRecord, error) {
	var list v1alpha1.ScalingRecordList
	err := s.client.List(ctx, &list, client.InNamespace(cs.Namespace), cache.RecordsOf(cs.Name), client.UnsafeDisableDeepCopy)
	if err != nil {
		return nil, err
	}
	records := make([]*v1alpha1.ScalingRecord, len(list.Items))
	for i := range list.Items {
		records[i] = &list.Items[i]
	}
	slices.SortFunc(records, func(a, b *v1alpha1.ScalingRecord) int {
		return b.Spec.DecidedAt.Compare(a.Spec.DecidedAt.Time)
	})
	return records, nil
}

// Create stores a record and reports whether it is new. Names are deterministic, so a repeated decision already exists.
func (s *Store) Create(ctx context.Context, r *v1alpha1.ScalingRecord) (created bool, err error) {
	err = s.client.Create(ctx, r, client.FieldOwner(actuator.Owner))
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return false, fmt.Errorf("creating ScalingRecord %s: %w", r.Name, err)
	}
	return err == nil, nil
}

// SetStatus patches the status of a record, unless the record has been deleted.
func (s *Store) SetStatus(ctx context.Context, r *v1alpha1.ScalingRecord, status v1alpha1.ScalingRecordStatus) error {
	data, err := json.Marshal(map[string]any{"status": status})
	if err != nil {
		return err
	}
	ref := &v1alpha1.ScalingRecord{Namespace: r.Namespace, Name: r.Name}
	err = s.client.Status().Patch(ctx, ref, client.RawPatch(types.MergePatchType, data), client.FieldOwner(actuator.Owner))
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("updating the status of ScalingRecord %s: %w", r.Name, err)
	}
	return nil
}

// SyncStatuses updates a component's records to match its observed state, and calls onChange before each update.
// It returns the time until they need another check; zero means never.
func (s *Store) SyncStatuses(
	ctx context.Context, records []*v1alpha1.ScalingRecord, state *model.Observed, p *model.Policy,
	onChange func(*v1alpha1.ScalingRecord, *v1alpha1.ScalingRecordStatus),
) (recheck time.Duration, err error) {
	for _, r := range records {
		status, after := record.NextStatus(r, state, p)
		recheck = podresize.Sooner(recheck, after)
		if hasStatus(r, &status) {
			continue
		}
		onChange(r, &status)
		err = errors.Join(err, s.SetStatus(ctx, r, status))
	}
	return recheck, err
}

// UpToDate reports whether SyncStatuses would change nothing.
func UpToDate(records []*v1alpha1.ScalingRecord, state *model.Observed, p *model.Policy) bool {
	return !slices.ContainsFunc(records, func(r *v1alpha1.ScalingRecord) bool {
		status, _ := record.NextStatus(r, state, p)
		return !hasStatus(r, &status)
	})
}

func hasStatus(r *v1alpha1.ScalingRecord, status *v1alpha1.ScalingRecordStatus) bool {
	// reflect.DeepEqual is much cheaper, and nearly always enough.
	return reflect.DeepEqual(status, &r.Status) || equality.Semantic.DeepEqual(status, &r.Status)
}

// Prune deletes the expired ones among a ClusterScaler's records, including those of components that no longer exist.
func (s *Store) Prune(ctx context.Context, cs *v1alpha1.ClusterScaler, records []*v1alpha1.ScalingRecord) (err error) {
	for _, r := range s.Expired(cs, records) {
		err = errors.Join(err, client.IgnoreNotFound(s.client.Delete(ctx, r.DeepCopy())))
	}
	return err
}

// Expired returns the records that Prune would delete.
func (s *Store) Expired(cs *v1alpha1.ClusterScaler, records []*v1alpha1.ScalingRecord) []*v1alpha1.ScalingRecord {
	retention := record.Retention{Keep: int(cs.Spec.Records.Keep), Share: s.limitPerComponent(), MaxAge: defaultMaxAge}
	if maxAge := cs.Spec.Records.MaxAge; maxAge != nil {
		retention.MaxAge = maxAge.Duration
	}
	return retention.Expired(records, s.clock.Now())
}

func (s *Store) limitPerComponent() int {
	return s.fleetLimit / (len(target.Components) * max(s.scalerCount(), 1))
}
