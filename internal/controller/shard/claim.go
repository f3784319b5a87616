package shard

import (
	"context"
	"fmt"
	"strings"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordinationclient "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// claimLabel marks a Lease as a shard claim. Its value is the name of the controller binary.
const claimLabel = "metapilot.io/shard-claim"

// claim is the Lease that records which shard owns a tenant. It is never renewed, and is valid while that shard has a
// leader. A tenant without such a Lease belongs to the default shard.
type claim struct {
	lease *coordinationv1.Lease
	// holder is the name of a shard's leader election Lease, or empty if the tenant has been released.
	holder string
}

func (s *Shard) readClaim(ctx context.Context, tenant client.ObjectKey) (claim, error) {
	lease := &coordinationv1.Lease{
		Namespace: s.config.Namespace, Name: s.config.Program + "." + tenant.Namespace + "." + tenant.Name}
	err := s.apiReader.Get(ctx, client.ObjectKeyFromObject(lease), lease)
	if apierrors.IsNotFound(err) {
		return claim{lease, s.config.Program}, nil
	}
	return claim{lease, ptr.Deref(lease.Spec.HolderIdentity, "")}, err
}

// HasClaims reports whether any shard claim exists for a controller. It returns false if listing Leases is forbidden.
func HasClaims(config *rest.Config, namespace, controllerName string) (bool, error) {
	c, err := coordinationclient.NewForConfig(config)
	if err != nil {
		return false, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	list, err := c.Leases(namespace).List(ctx, metav1.ListOptions{LabelSelector: claimLabel + "=" + controllerName, Limit: 1})
	if err != nil && !apierrors.IsForbidden(err) {
		return false, fmt.Errorf("looking for the claims of shards: %w", err)
	}
	return err == nil && len(list.Items) > 0, nil
}

// listClaims returns the holders of all stored claims.
func (s *Shard) listClaims(ctx context.Context) (map[client.ObjectKey]string, error) {
	var list coordinationv1.LeaseList
	err := s.apiReader.List(ctx, &list, client.InNamespace(s.config.Namespace), client.MatchingLabels{claimLabel: s.config.Program})
	if err != nil {
		return nil, fmt.Errorf("listing the claims of shards: %w", err)
	}
	holders := map[client.ObjectKey]string{}
	for i := range list.Items {
		namespace, name, _ := strings.Cut(strings.TrimPrefix(list.Items[i].Name, s.config.Program+"."), ".")
		holders[client.ObjectKey{Namespace: namespace, Name: name}] = ptr.Deref(list.Items[i].Spec.HolderIdentity, "")
	}
	return holders, nil
}

// writeClaim sets the holder, or deletes the Lease for the default shard. It fails if the claim has changed meanwhile.
func (s *Shard) writeClaim(ctx context.Context, c claim, holder string) error {
	lease := c.lease
	if holder == s.config.Program {
		return s.client.Delete(ctx, lease, client.Preconditions{UID: &lease.UID, ResourceVersion: &lease.ResourceVersion})
	}
	lease.Labels, lease.Spec.HolderIdentity = map[string]string{claimLabel: s.config.Program}, &holder
	if lease.ResourceVersion == "" {
		return s.client.Create(ctx, lease)
	}
	return s.client.Update(ctx, lease)
}

// holderObservation records since when the leader election Lease of a claim's holder has been unchanged, and since when
// this shard has waited for the claim. As in leader election, only the local clock is used.
type holderObservation struct {
	name, version                string
	unchangedSince, waitingSince time.Time
}

// leaderVersion returns the resource version of a leader election Lease, or "" if there is none.
func (s *Shard) leaderVersion(ctx context.Context, name string) (string, error) {
	lease := &coordinationv1.Lease{}
	err := s.apiReader.Get(ctx, client.ObjectKey{Namespace: s.config.Namespace, Name: name}, lease)
	return lease.ResourceVersion, client.IgnoreNotFound(err)
}

// tryAcquireClaim acquires a claim that was released, or whose holder has had no leader for a lease duration.
func (s *Shard) tryAcquireClaim(ctx context.Context, tenant client.ObjectKey, c claim, seen *holderObservation) (acquired bool, _ error) {
	if c.holder == "" {
		err := s.writeClaim(ctx, c, s.LeaseName())
		return err == nil, err
	}
	version, err := s.leaderVersion(ctx, c.holder)
	if err != nil {
		return false, err
	}
	if seen.name != c.holder || seen.version != version {
		seen.name, seen.version, seen.unchangedSince = c.holder, version, time.Now()
	}
	if time.Since(seen.unchangedSince) <= s.config.LeaseDuration {
		return false, nil
	}
	if err := s.writeClaim(ctx, c, s.LeaseName()); err != nil {
		return false, err
	}
	return s.confirmTakeover(ctx, tenant, seen)
}

// confirmTakeover gives the claim back if the old shard has since elected a leader, which may think it still holds it.
func (s *Shard) confirmTakeover(ctx context.Context, tenant client.ObjectKey, seen *holderObservation) (acquired bool, _ error) {
	version, err := s.leaderVersion(ctx, seen.name)
	if err != nil || version == seen.version {
		return err == nil, err
	}
	c, err := s.readClaim(ctx, tenant)
	if err != nil || c.holder != s.LeaseName() {
		return false, err
	}
	return false, s.writeClaim(ctx, c, seen.name)
}
