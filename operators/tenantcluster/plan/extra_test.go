package plan

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/kmsplugin"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

func TestExtraComponentStopsBeforeTheAPIServerAndStartsAfterIt(t *testing.T) {
	const name = "extra-ccm"
	w := encryptingWorld("key")
	w.o.Tenant.Spec.ExtraComponents, w.o.Tenant.Spec.Hibernate = []v1alpha1.ExtraComponent{{Name: "ccm", Image: "ccm:1"}}, true
	stopped, running := Deployment{Current: true}, w.o.Deployments[APIServer]
	w.o.Pods = append(controlPlaneOf(w.o).ActivePods(Etcd), controlPlaneOf(w.o).ActivePods(APIServer)...)
	w.o.Deployments[ControllerManager], w.o.Deployments[Scheduler], w.o.Deployments[name] = stopped, stopped, running
	for _, next := range []string{name, APIServer} {
		p := Decide(w.o, w.c)
		if replicas, found := p.Hibernation.Scale[next]; !found || replicas != 0 || len(p.Hibernation.Scale) != 1 || appliesDeployment(p, name) {
			t.Fatalf("want only %s stopped: %v", next, p.Hibernation.Scale)
		}
		w.o.Deployments[next] = stopped
	}
	w.o.Tenant.Spec.Hibernate, w.o.Tenant.Status.Hibernation = false, &v1alpha1.HibernationStatus{Phase: v1alpha1.PhaseWaking}
	for _, server := range []Deployment{stopped, running} {
		w.o.Deployments[APIServer] = server
		if started := appliesDeployment(Decide(w.o, w.c), name); started != (server.Ready > 0) {
			t.Errorf("started: %t, with %d ready API servers", started, server.Ready)
		}
	}
}

func TestFailingExtraComponentsAreReported(t *testing.T) {
	for name, c := range map[string]struct{ component, condition, stalled string }{
		"plugin's image":     {"sidecar-kms", v1alpha1.KMSReadyCondition, kmsPluginFailedReason},
		"plugin's health":    {APIServer, v1alpha1.KMSReadyCondition, kmsPluginFailedReason},
		"controller's image": {"extra-ccm", v1alpha1.ExtraComponentsReadyCondition, v1alpha1.ImagePullFailedReason},
	} {
		w := encryptingWorld("key")
		w.o.Rotation.Keyring.Encryption.Keys[0].Plugin, w.o.Tenant.Spec.Encryption.KMS = "kms", &v1alpha1.KMS{Component: "kms"}
		w.o.Tenant.Spec.ExtraComponents = []v1alpha1.ExtraComponent{{Name: "kms", Sidecar: true}, {Name: "ccm"}}
		pod := Pod{Name: "pod", Component: c.component, Waiting: "ErrImagePull", Why: "the cause", Since: w.o.Now.Add(-time.Minute)}
		switch c.component {
		case "sidecar-kms":
			w.o.Extra.Sidecars = []Pod{pod}
		case APIServer:
			w.o.Extra.KMSFailure = &pod
		default:
			w.o.Pods = append(w.o.Pods, pod)
		}
		conditions := Decide(w.o, w.c).Status.Conditions
		stalled := tenant.FindCondition(conditions, v1alpha1.StalledCondition)
		if !tenant.IsFalse(conditions, c.condition) || stalled == nil || stalled.Reason != c.stalled || !strings.Contains(stalled.Message, pod.Why) {
			t.Errorf("%s: %+v", name, conditions)
		}
	}
}

func TestRestoredDataGetsOnlyThePluginsThatTheTenantHas(t *testing.T) {
	k := encryptingWorld("gone", "kept", "current").o.Rotation.Keyring
	for i := range k.Encryption.Keys {
		k.Encryption.Keys[i].Plugin = k.Encryption.Keys[i].Name
	}
	k.Encryption.Restored = true
	config := string(k.ForPlugins([]string{"kept"}).EncryptionConfiguration())
	if _, readers, _ := strings.Cut(config, "current.sock"); strings.Contains(config, "gone") || !strings.Contains(readers, "kept.sock") {
		t.Errorf("want current to write and kept to read: %s", config)
	}
}

func TestRetiredPluginStaysUntilRestoredDataIsRewritten(t *testing.T) {
	for _, c := range []struct{ restored, works bool }{{true, true}, {true, false}, {false, true}} {
		w := encryptingWorld("retired", "current")
		e := &w.o.Rotation.Keyring.Encryption
		e.Keys[0].Plugin, e.Restored = "kms", c.restored
		w.o.Extra.Sidecars = []Pod{{Component: "sidecar-kms", Ready: c.works}}
		p := Decide(w.o, w.c)
		stalled := tenant.FindCondition(p.Status.Conditions, v1alpha1.StalledCondition)
		held := stalled != nil && stalled.Reason == kmsPluginMissingReason
		if held != (c.restored && c.works) || held && appliesDeployment(p, APIServer) {
			t.Errorf("%+v: stalled by %+v; applies the template: %t", c, stalled, appliesDeployment(p, APIServer))
		}
	}
}

func TestFailingPluginStaysOnlyWhileRestoredObjectsNeedIt(t *testing.T) {
	w := encryptingWorld("retired", "current")
	w.o.Rotation.Keyring.Encryption.Keys[0].Plugin = "kms"
	w.o.Extra.Sidecars = []Pod{{Component: "sidecar-kms", Waiting: "CrashLoopBackOff"}}
	w.advance()
	expect := func(step string, want bool) {
		t.Helper()
		w.advance()
		p := w.advance()
		stalled := tenant.FindCondition(p.Status.Conditions, v1alpha1.StalledCondition)
		if held := stalled != nil && stalled.Reason == kmsPluginMissingReason; held != want || appliesDeployment(p, APIServer) == want {
			t.Errorf("%s: stalled by %+v; applies the template: %t", step, stalled, appliesDeployment(p, APIServer))
		}
	}
	restore := func(clusterID uint64, annotation string) {
		w.o.EtcdCluster.Status.Identity.ClusterID, w.o.Function.Members[0].ClusterID = fmt.Sprintf("%x", clusterID), clusterID
		w.o.EtcdCluster.Annotations[kmsplugin.RestoredAnnotation] = annotation
	}
	restore(0xb2, "b2 kms")
	expect("the restored objects need it", true)
	restore(0xb3, "b2 kms")
	expect("those of the next restore do not", false)
	restore(0xb4, "b4 kms")
	expect("those of a third one do", true)

	k := w.o.Rotation.Keyring
	k.Encryption = k.Encryption.Rewritten(nil)
	expect("they are rewritten", false)
	w.o.EtcdCluster.Annotations[v1alpha1.AcceptDataLossAnnotation] = "b4-500"
	expect("a later loss does not bring the need back", false)
}
