package etcdcluster_test

import (
	"context"
	"errors"
	"fmt"
	"strings"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// An outage has to raise its alert also while the status cannot be stored, as when a webhook on all resources is down.
func testRejectedStatus(f *fixture) {
	etcd := etcdtest.Start(f.t, etcdtest.Options{})
	member := etcd.Members[0]
	address := strings.TrimPrefix(member.ClientURL, "http://")
	f.addresses.Store(address, address)
	f.create(&v1alpha1.EtcdCluster{ObjectMeta: f.objectMeta(), Spec: v1alpha1.EtcdClusterSpec{
		Imported: &v1alpha1.ImportedEtcd{Endpoints: []string{member.ClientURL}},
	}})
	f.awaitRest("the member", hasMembers("1/1"))
	f.awaitSample("metapilot_etcd_cluster_has_quorum", 1)

	f.rejectStatusWrites()
	member.Kill()
	f.awaitSample("metapilot_etcd_cluster_has_quorum", 0)
	if stored := f.cluster().Status.ReadyMembers; stored != "1/1" {
		f.t.Errorf("the status was written: %s members are ready", stored)
	}
	member.Start()
	f.awaitSample("metapilot_etcd_cluster_has_quorum", 1)
}

func (f *fixture) awaitSample(name string, want float64) {
	f.t.Helper()
	etcdtest.Eventually(f.t, func(context.Context) error {
		if got, exists := f.samples()[name]; !exists || got != want {
			return fmt.Errorf("%s is %v (exists: %t), want %v", name, got, exists, want)
		}
		return nil
	})
}

// rejectStatusWrites makes the API server refuse to change the status of EtcdClusters in the test's namespace.
func (f *fixture) rejectStatusWrites() {
	meta := metav1.ObjectMeta{Name: f.key.Namespace}
	policy := &admissionregistrationv1.ValidatingAdmissionPolicy{ObjectMeta: meta}
	f.must(yaml.UnmarshalStrict(fmt.Appendf(nil, `
matchConstraints: {resourceRules: [{apiGroups: [metapilot.io], apiVersions: ["*"], resources: [etcdclusters/status], operations: [UPDATE]}]}
validations: [{expression: "request.namespace != '%s'", reason: Forbidden}]`, f.key.Namespace), &policy.Spec))
	f.create(policy)
	f.create(&admissionregistrationv1.ValidatingAdmissionPolicyBinding{
		ObjectMeta: meta,
		Spec: admissionregistrationv1.ValidatingAdmissionPolicyBindingSpec{
			PolicyName: meta.Name, ValidationActions: []admissionregistrationv1.ValidationAction{admissionregistrationv1.Deny},
		},
	})
	ec := f.cluster()
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		if err := f.client.Status().Update(ctx, ec.DeepCopy(), client.DryRunAll); !apierrors.IsForbidden(err) {
			ec = f.cluster()
			return errors.Join(err, errors.New("the policy does not apply yet"))
		}
		return nil
	})
}
