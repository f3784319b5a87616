package etcdcluster_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/testseed"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

var allPairs = flag.Bool("all-pairs", false, "test every pair of operations, instead of a sample that the seed picks")

// parallelPairs run at once, because most of a subtest is waiting. It is also the size of the sample.
const parallelPairs = 6

// Each subtest keeps one operation running on an etcd of its own, and then requests a second one.
func TestOverlappingOperations(t *testing.T) {
	t.Parallel()
	f, kubelet := startOperator(t)
	kubelet.Hold(func(pod *corev1.Pod) bool { // A mirror's other end is down, and a split would need a gateway next.
		role := pod.Labels[agentrun.RoleLabel]
		return pod.Labels[agentrun.NameLabel] == agentrun.Name && (role == "mirror" || role == "preflight")
	})
	for i := range drainapi.GrownMembers {
		f.must(kubelet.AddNode(t.Context(), fmt.Sprint("spare-", i)))
	}
	pairs := testablePairs()
	if !*allPairs {
		rand.New(rand.NewPCG(testseed.Get(t), 0)).Shuffle(len(pairs), reflect.Swapper(pairs))
		pairs = pairs[:parallelPairs]
	}
	var subtests errgroup.Group
	subtests.SetLimit(parallelPairs)
	for i, p := range pairs {
		s := &subject{fixture: f, kubelet: kubelet}
		s.key = client.ObjectKey{Namespace: fleet, Name: fmt.Sprint("pair", i)}
		subtests.Go(func() error {
			t.Run(fmt.Sprint(p.second, " during ", p.first), func(t *testing.T) { s.t = t; p.check(s) })
			return nil
		})
	}
	f.must(subtests.Wait())
}

type pair struct {
	first, second disruption.Operation
	excluded      bool
}

// canBeSetUp reports whether one cluster can be asked for both operations.
func (p pair) canBeSetUp() bool {
	first, second := operations[p.first], operations[p.second]
	switch {
	case first.description == nil || second.request == nil, first.stopsMembers && second.needsPod:
		return false
	case (p.first == disruption.Mirror || p.second == disruption.Mirror) && (first.needsTenant || second.needsTenant):
		return false // A tenant's etcd is never a target.
	case p.first == disruption.Hibernation && p.second == disruption.Rollout: // No pod is left, and the tenant cannot wake.
		return false
	}
	return first.members == 0 || second.members == 0 || second.isRepair // Two drains would need two nodes.
}

// isTestable reports whether the outcome can be seen without a tenant's API servers.
func (p pair) isTestable() bool {
	first, second := operations[p.first], operations[p.second]
	return p.canBeSetUp() && (first.keepsMembers || p.excluded && !second.needsMembers || first.keepsFirstMember && second.isRepair)
}

func testablePairs() (pairs []pair) {
	for _, running := range disruption.Table {
		for _, rule := range disruption.Table {
			p := pair{first: running.Operation, second: rule.Operation, excluded: slices.Contains(rule.WaitsFor, running.Operation)}
			if p.isTestable() {
				pairs = append(pairs, p)
			}
		}
	}
	return pairs
}

// check requires that an excluded operation names the first one, and starts only once that has ended. Others start at once.
func (p pair) check(s *subject) {
	first, second := operations[p.first], operations[p.second]
	s.createFor(first, second)
	release := s.kubelet.Hold(func(pod *corev1.Pod) bool { return first.holds != nil && first.holds(s, pod) })
	defer release()
	running := first.request(s, "first")
	s.awaitStart(p.first, running)
	requested := second.request(s, "second")
	defer s.discard(requested, running, s.owner)
	if p.excluded {
		s.awaitBlocked(p.second, requested, first.description(s))
		if first.endless || hasFailed(requested) {
			return
		}
		release()
		if first.keepsMembers {
			s.must(s.client.Delete(s.t.Context(), running))
		}
	}
	s.awaitStart(p.second, requested)
}

// discard deletes objects without waiting, so that their etcds leave the CPU to the next pairs.
func (s *subject) discard(objects ...client.Object) {
	for _, o := range objects {
		s.must(client.IgnoreNotFound(s.client.Delete(s.t.Context(), o)))
	}
}

// createFor creates the smallest cluster on which both operations can run.
func (s *subject) createFor(first, second operation) {
	ec, ofTenant := &v1alpha1.EtcdCluster{ObjectMeta: s.objectMeta()}, first.needsTenant || second.needsTenant
	s.members = cmp.Or(first.heldMembers, first.members, second.members, 1)
	etcd := fmt.Sprintf(`"version": %q, "members": %d, "extraArgs": [%s]`, etcdtest.Version(s.t), s.members, second.extraArgs)
	if ofTenant {
		s.owner, s.field = &v1alpha1.TenantCluster{ObjectMeta: s.objectMeta()}, "etcd"
		s.apply(s.owner, "TenantCluster", `{"version": "v1.36.2", "etcd": {`+etcd+`, "dedicated": [`+dedicatedFor(first, second)+`]}}`)
	} else {
		s.owner, s.field = ec, "managed"
		s.apply(s.owner, "EtcdCluster", `{"managed": {`+etcd+`}}`)
	}
	s.awaitCondition(ec, v1alpha1.ReadyCondition, plan.ServingReason)
	s.awaitServing(s.members)
	if ofTenant {
		s.eventually(func(ctx context.Context) error { // An upgrade starts from its version.
			return s.client.Get(ctx, client.ObjectKey{Namespace: s.names.Namespace, Name: "kube-apiserver"}, &appsv1.Deployment{})
		})
		s.patchStatus(s.owner, `{"initialization": {"controlPlaneInitialized": true}}`)
	}
}

// dedicatedFor returns the resources that the operations move, in JSON.
func dedicatedFor(first, second operation) string {
	var resources []string
	for name, op := range map[string]operation{"first": first, "second": second} {
		if op.needsDedicated {
			resources = append(resources, fmt.Sprintf("%q", splitResources[name]))
		}
	}
	return strings.Join(resources, ", ")
}

// read updates an object, and returns as JSON the part of its status that reports on the operation.
func (s *subject) read(op disruption.Operation, o client.Object) string {
	s.must(s.client.Get(s.t.Context(), client.ObjectKeyFromObject(o), o))
	var parts struct{ Status map[string]json.RawMessage }
	text, err := json.Marshal(o)
	s.must(errors.Join(err, json.Unmarshal(text, &parts)))
	return string(parts.Status[cmp.Or(operations[op].statusField, "conditions")])
}

func (s *subject) awaitStart(op disruption.Operation, o client.Object) {
	s.t.Helper()
	s.eventually(func(context.Context) error {
		if status := s.read(op, o); !operations[op].started(s, o) {
			return fmt.Errorf("%s has not started: %s", op, status)
		}
		return nil
	})
}

func (s *subject) awaitBlocked(op disruption.Operation, o client.Object, blocker string) {
	s.t.Helper()
	s.eventually(func(context.Context) error {
		status := s.read(op, o)
		if operations[op].started(s, o) {
			s.t.Fatalf("%s has started: %s", op, status)
		}
		if !strings.Contains(status, blocker) {
			return fmt.Errorf("the status of %s does not name %s: %s", o.GetName(), blocker, status)
		}
		return nil
	})
}

// hasFailed reports a restore or a migration that was refused, because it was requested for data that the other one changes.
func hasFailed(o client.Object) bool {
	switch o := o.(type) {
	case *v1alpha1.EtcdRestore:
		return o.Status.Phase == v1alpha1.RestoreFailed
	case *v1alpha1.EtcdMigration:
		return o.Status.Phase == v1alpha1.MigrationFailed
	}
	return false
}
