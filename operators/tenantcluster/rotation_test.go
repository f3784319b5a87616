package tenantcluster

import (
	"bytes"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/tenantbundle"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/secrets"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

const (
	clusterCA     = v1alpha1.CredentialCA
	signingKey    = v1alpha1.CredentialServiceAccount
	encryptionKey = v1alpha1.CredentialEncryptionKey

	certKey, caKey        = corev1.TLSCertKey, corev1.ServiceAccountRootCAKey
	publicKey, privateKey = tenantbundle.PublicKey, tenantbundle.PrivateKey
)

// runOnAPIServer runs tests in parallel on one API server.
func runOnAPIServer(t *testing.T, tests map[string]func(*testing.T, client.WithWatch)) {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}})
	scheme := runtime.NewScheme()
	err := errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme))
	c, clientErr := client.NewWithWatch(env.Config, client.Options{Scheme: scheme})
	if err := errors.Join(err, clientErr); err != nil {
		t.Fatal(err)
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, c)
		})
	}
}

func TestRotation(t *testing.T) {
	runOnAPIServer(t, map[string]func(*testing.T, client.WithWatch){
		"all at once, with the operator killed": rotatesEverything,
		"keys survive deletion and restores":    keepsEncryptionKeys,
		"rebuilt from the middle of a rotation": resumesFromBackup,
		"a foreign backup brings only its keys": takesOnlyForeignEncryptionKeys,
		"a terminating namespace is released":   releasesTerminatingNamespace,
		"clone":                                 givesClonesOwnCredentials,
		"extra components":                      runsExtraComponents,
		"KMS plugins":                           rotatesThroughKMSPlugins,
		"invalid requests":                      refusesInvalidRotations,
	})
}

func (f *rotationFixture) condition(name string) metav1.Condition {
	if c := apimeta.FindStatusCondition(f.tc.Status.Conditions, name); c != nil {
		return *c
	}
	return metav1.Condition{}
}

func (f *rotationFixture) settle() {
	f.t.Helper()
	f.until("a settled tenant", func() bool {
		return f.condition(v1alpha1.ReadyCondition).Status == metav1.ConditionTrue &&
			f.condition(v1alpha1.RollingOutCondition).Status == metav1.ConditionFalse
	})
}

// waits checks that a rotation stays in its phase, and reports why.
func (f *rotationFixture) waits(name v1alpha1.Credential, phase v1alpha1.RotationPhase, why string) {
	f.t.Helper()
	f.until(why, func() bool { return strings.Contains(f.rotation(name).Message, why) })
	f.round()
	f.round()
	if s := f.rotation(name); s.Phase != phase {
		f.t.Fatalf("%s did not wait in %s: %+v", name, phase, s)
	}
}

// encryptionKeys returns the key that an API server writes Secrets with, or "", and all that it can read.
func (f *rotationFixture) encryptionKeys(pod startedPod) (write string, read []string) {
	var config struct {
		Resources []struct {
			Providers []struct{ Secretbox struct{ Keys []keyring.Key } }
		}
	}
	raw := pod.files["encryption-config"]["config.json"]
	if raw == nil {
		return "", nil
	}
	f.must(json.Unmarshal(raw, &config))
	for i, provider := range config.Resources[0].Providers {
		for j, key := range provider.Secretbox.Keys {
			read = append(read, key.Name)
			if i+j == 0 {
				write = key.Name
			}
		}
	}
	return write, read
}

// checkPods fails unless each pod accepts the certificates of every other one.
func (f *rotationFixture) checkPods() {
	signers := map[string]string{}
	for _, request := range plan.Requests(f.tc) {
		signers[request.Name] = request.Signer
	}
	for name, pod := range f.pods {
		for peerName, peer := range f.pods {
			for volume, files := range pod.files {
				for peerVolume, peerFiles := range peer.files {
					if signers[volume] == "" || signers[volume] != signers[peerVolume] {
						continue
					}
					if err := pki.Verify(pki.Split(files[certKey])[0], peerFiles[caKey], f.clock.Now()); err != nil {
						f.t.Fatalf("%s rejects %s of %s: %v; %+v", peerName, volume, name, err, f.tc.Status.Rotations)
					}
				}
			}
			if peer.component == plan.APIServer {
				f.checkAPIServerAccepts(peer, pod)
			}
		}
	}
}

func (f *rotationFixture) checkAPIServerAccepts(server, pod startedPod) {
	write, _ := f.encryptionKeys(pod)
	if _, read := f.encryptionKeys(server); write != "" && !slices.Contains(read, write) {
		f.t.Fatalf("one API server writes with %s, and another reads only %v", write, read)
	}
	if key := pod.files[plan.ServiceAccount]; key != nil && !secrets.IsKeyPair(server.files[plan.ServiceAccount][publicKey], key[privateKey]) {
		f.t.Fatalf("an API server rejects the tokens of %s", pod.component)
	}
	if !bytes.Contains(server.files[plan.APIServer][caKey], pod.files[plan.CA][certKey]) {
		f.t.Fatalf("an API server rejects the certificates that %s issues", pod.component)
	}
}

// checkClients fails unless the API servers are trusted by a client with the given root, and etcd by the etcd fleet.
func (f *rotationFixture) checkClients(root []byte) {
	for _, leaf := range []string{plan.APIServer, "kube-apiserver-kubelet-client"} {
		f.must(pki.Verify(f.pods["kube-apiserver-0"].files[leaf][certKey], root, f.clock.Now()))
	}
	ec := &v1alpha1.EtcdCluster{ObjectMeta: f.tc.ObjectMeta, Spec: v1alpha1.EtcdClusterSpec{Tenant: &v1alpha1.TenantEtcd{}}}
	target, err := etcdaccess.Resolve(f.t.Context(), f.c, ec)
	f.must(err)
	credentials, err := etcdaccess.LoadCredentials(f.t.Context(), f.c, target, "test", time.Hour)
	if errors.Is(err, etcdaccess.ErrPending) { // The operator was killed while it replaced the Secret.
		return
	}
	f.must(err)
	f.must(pki.Verify(f.pods["etcd-0"].files["etcd-server"][certKey], credentials.CA, f.clock.Now()))
}

func rotatesEverything(t *testing.T, c client.WithWatch) {
	f := newRotationFixture(t, c, "all", "{version: v1.36.3, replicas: 2, etcd: {members: 3}}")
	f.settle()
	before, root := f.tc.Spec.Identity.Credentials, f.secret(plan.CA).Data[certKey]
	f.kills, f.check = true, func() { f.checkPods(); f.checkClients(root) }
	f.changeSpec(`{"encryption": {}, "rotation": {"requests": [{"name": "ca", "id": "1"}, {"name": "front-proxy-ca", "id": "1"},
		{"name": "etcd-client-ca", "id": "1"}, {"name": "etcd-peer-ca", "id": "1"}, {"name": "service-account", "id": "1"}]}}`)
	f.reach(v1alpha1.RotationRewriting, encryptionKey)
	f.reach(v1alpha1.RotationWaitingForClients, clusterCA, signingKey)
	if got := f.condition(v1alpha1.EncryptedAtRestCondition).Reason; got != v1alpha1.EncryptingReason {
		t.Errorf("before the rewrite EncryptedAtRest has the reason %q", got)
	}
	f.reportDone(clusterCA, signingKey, encryptionKey)
	f.reach(v1alpha1.RotationCompleted, encryptionKey, v1alpha1.CredentialEtcdClientCA, v1alpha1.CredentialEtcdPeerCA)
	f.waits(clusterCA, v1alpha1.RotationWaitingForClients, "metapilot rotate confirm all ca")
	f.waits(signingKey, v1alpha1.RotationWaitingForClients, "for pods to refresh their tokens")

	f.clock.Step(25 * time.Hour)
	f.changeSpec(`{"rotation": {"requests": [{"name": "ca", "id": "1", "confirm": "1"}]}}`)
	f.reach(v1alpha1.RotationCompleted, v1alpha1.Credentials()...)
	f.kills = false
	f.round()
	for name, digest := range before {
		if f.tc.Spec.Identity.Credentials[name] == digest {
			t.Errorf("the identity still has the old %s", name)
		}
	}
	for name, pod := range f.pods {
		for volume, files := range pod.files {
			if n := len(pki.Split(files[caKey])) + len(pki.Split(files[publicKey])); n > 1 {
				t.Errorf("%s still trusts %d generations in %s", name, n, volume)
			}
		}
	}
	var mounted corev1.SecretList
	f.must(c.List(t.Context(), &mounted, client.InNamespace(f.tc.Status.Namespace), client.HasLabels{plan.MountedLabel}))
	if len(mounted.Items) != 3 {
		t.Errorf("%d derived Secrets are left, want 3", len(mounted.Items))
	}
}

func (f *rotationFixture) finishEncryption() {
	f.t.Helper()
	f.reach(v1alpha1.RotationRewriting, encryptionKey)
	f.reportDone(encryptionKey)
	f.reach(v1alpha1.RotationCompleted, encryptionKey)
}

func (f *rotationFixture) patchStatus(o client.Object, status string) {
	f.t.Helper()
	f.must(f.c.Status().Patch(f.t.Context(), o, client.RawPatch(types.MergePatchType, []byte(`{"status":`+status+`}`))))
}

func (f *rotationFixture) setClusterID(id string) {
	f.patchStatus(&v1alpha1.EtcdCluster{ObjectMeta: f.tc.ObjectMeta},
		`{"identity": {"id": "`+f.tc.Status.Namespace+`", "clusterID": "`+id+`", "revision": 1}}`)
}

func (f *rotationFixture) expectKeys(step string, write string, read int) {
	f.t.Helper()
	if gotWrite, gotRead := f.encryptionKeys(f.pods["kube-apiserver-0"]); gotWrite != write || len(gotRead) != read {
		f.t.Fatalf("%s: the API server writes with %q and reads %v; want %q and %d keys", step, gotWrite, gotRead, write, read)
	}
}

func keepsEncryptionKeys(t *testing.T, c client.WithWatch) {
	f := newRotationFixture(t, c, "keys", `{version: v1.36.3, encryption: {}, rotation: {requests: [{name: ca, id: "1"}]}}`)
	f.until("the first API server", func() bool { return f.pods["kube-apiserver-0"].hash != "" })
	f.expectKeys("new tenant", f.keyring().Encryption.Keys[0].Name, 1)
	f.setClusterID("a1")
	f.finishEncryption()
	if ca := f.keyring().Rotation(clusterCA); ca.Running() || ca.Newest() != "" {
		t.Errorf("the CA of a new tenant was rotated: %s", ca.Phase)
	}

	backup := &v1alpha1.EtcdBackup{Namespace: "default", Name: "keys"}
	f.must(c.Patch(t.Context(), backup, client.RawPatch(types.ApplyPatchType, []byte(`{apiVersion: metapilot.io/v1alpha1,
  kind: EtcdBackup, metadata: {name: keys}, spec: {clusterRef: {name: keys},
  storage: {volume: {claimName: backups}, encryptionSecretRef: {name: age}}}}`)), client.FieldOwner("test")))
	f.changeSpec(`{"rotation": {"requests": [{"name": "encryption-key", "id": "2"}]}}`)
	f.waits(encryptionKey, v1alpha1.RotationPreparing, "waiting for EtcdBackup keys")
	stored := f.secret(v1alpha1.CredentialsBundleSecret).Data[v1alpha1.CredentialsBundleKey]
	f.patchStatus(backup, `{"credentialsDigest": "`+v1alpha1.CredentialsDigest(stored)+`"}`)
	f.finishEncryption()
	f.must(c.Delete(t.Context(), backup))
	second := f.keyring().Encryption.Keys[1].Name
	f.expectKeys("rotated", second, 1)

	f.must(c.Delete(t.Context(), f.secret(v1alpha1.KeyringSecret)))
	for range 4 {
		f.round()
	}
	f.lose(v1alpha1.KeyringSecret)
	f.round()
	f.setClusterID("b2") // An EtcdRestore has brought back data with the first key.
	f.reach(v1alpha1.RotationRewriting, encryptionKey)
	f.expectKeys("restored", second, 2)
	f.finishEncryption()
	f.expectKeys("rewritten", second, 1)

	f.changeSpec(`{"encryption": null}`)
	f.reach(v1alpha1.RotationRewriting, encryptionKey)
	f.expectKeys("decrypting", "", 1)
	f.finishEncryption()
	f.expectKeys("decrypted", "", 0)

	f.lose(v1alpha1.KeyringSecret, v1alpha1.CredentialsBundleSecret)
	f.round()
	if stalled := f.condition(v1alpha1.StalledCondition); stalled.Reason != v1alpha1.CredentialsLostReason {
		t.Errorf("without its keyring and any copy the tenant has %+v", stalled)
	}
}

func resumesFromBackup(t *testing.T, c client.WithWatch) {
	f := newRotationFixture(t, c, "rebuilt", "{version: v1.36.3}")
	f.settle()
	f.check = f.checkPods
	f.changeSpec(`{"rotation": {"requests": [{"name": "ca", "id": "1", "force": "1"}]}}`)
	f.waits(clusterCA, v1alpha1.RotationPreparing, "for clients to reload")
	backedUp := f.secret(v1alpha1.CredentialsBundleSecret).Data
	f.reach(v1alpha1.RotationWaitingForClients, clusterCA)
	rotated := f.secret(plan.CA).Data[certKey]

	f.check = func() {} // The backup is more than one phase behind the pods.
	f.lose(append(plan.AuthorityNames(), v1alpha1.KeyringSecret, v1alpha1.CredentialsBundleSecret)...)
	f.must(c.Create(t.Context(), &corev1.Secret{
		Namespace: "default", Name: v1alpha1.RestoredCredentialsSecret("rebuilt"), Data: backedUp,
	}))
	f.reach(v1alpha1.RotationCompleted, clusterCA)
	f.checkPods()
	if !bytes.Equal(f.secret(plan.APIServer).Data[caKey], rotated) {
		t.Error("the rebuilt tenant does not trust exactly the CA that the rotation had generated")
	}
}

func takesOnlyForeignEncryptionKeys(t *testing.T, c client.WithWatch) {
	source := newRotationFixture(t, c, "source", "{version: v1.36.3, encryption: {}}")
	f := newRotationFixture(t, c, "target", "{version: v1.36.3}")
	source.settle()
	f.settle()
	ca := f.secret(plan.CA).UID
	restored := &corev1.Secret{Data: source.secret(v1alpha1.CredentialsBundleSecret).Data}
	restored.Namespace, restored.Name = "default", v1alpha1.RestoredCredentialsSecret("target")
	f.must(c.Create(t.Context(), restored))
	f.reach(v1alpha1.RotationRewriting, encryptionKey)
	f.expectKeys("foreign backup", "", 1)
	if f.secret(plan.CA).UID != ca || f.keyring().ID == source.keyring().ID {
		t.Error("the tenant has taken the CA or the keyring of another one")
	}
	if err := c.Get(t.Context(), client.ObjectKeyFromObject(restored), restored); err == nil {
		t.Error("the other tenant's credentials were not deleted")
	}
}

func givesClonesOwnCredentials(t *testing.T, c client.WithWatch) {
	source := newRotationFixture(t, c, "original", "{version: v1.36.3, encryption: {}}")
	source.settle()
	for name, own := range map[string]string{"clone": "true", "twin": ""} {
		f := newRotationFixture(t, c, name, "{version: v1.36.3, initialData: Restore}")
		restored := &corev1.Secret{Data: source.secret(v1alpha1.CredentialsBundleSecret).Data}
		restored.Namespace, restored.Name = "default", v1alpha1.RestoredCredentialsSecret(name)
		restored.Annotations = map[string]string{v1alpha1.OwnCredentialsAnnotation: own}
		f.must(c.Create(t.Context(), restored))
		f.until("the bundle to be installed and deleted", func() bool {
			return c.Get(t.Context(), client.ObjectKeyFromObject(restored), restored) != nil
		})
		for _, authority := range plan.AuthorityNames() {
			if shared := reflect.DeepEqual(f.secret(authority).Data, source.secret(authority).Data); shared != (own == "") {
				t.Errorf("%s shares %s with its source: %t", name, authority, shared)
			}
		}
		if got, want := f.keyring().Encryption.Keys, source.keyring().Encryption.Keys; !reflect.DeepEqual(got, want) {
			t.Errorf("%s has %d encryption keys, which are not the source's %d", name, len(got), len(want))
		}
	}
}

func refusesInvalidRotations(t *testing.T, c client.WithWatch) {
	f := newRotationFixture(t, c, "invalid", "{version: v1.36.3}")
	for spec, want := range map[string]string{
		`{"encryption": {"resources": ["*.*"]}}`:                   "wildcards are not supported",
		`{"encryption": {"resources": ["ConfigMaps"]}}`:            "must be a lowercase plural",
		`{"encryption": {"resources": ["events.events.k8s.io"]}}`:  "for Events, use events",
		`{"rotation": {"requests": [{"name": "tls", "id": "1"}]}}`: "Unsupported value",
		`{"rotation": {"serviceAccountKeyOverlap": "5m"}}`:         "at least 1h",
		`{"rotation": {"serviceAccountKeyOverlap": "1d"}}`:         "at least 1h",
	} {
		err := c.Patch(t.Context(), f.tc, client.RawPatch(types.MergePatchType, []byte(`{"spec":`+spec+`}`)))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", spec, err, want)
		}
	}
}

func releasesTerminatingNamespace(t *testing.T, c client.WithWatch) {
	f := newRotationFixture(t, c, "terminating", "{version: v1.36.3}")
	f.settle()
	if len(f.secret(plan.CA).Finalizers) == 0 {
		t.Fatal("the CA is not protected")
	}
	f.must(c.Delete(t.Context(), &corev1.Namespace{Name: f.tc.Status.Namespace}))
	f.must(f.reconcile(t.Context()))
	var all corev1.SecretList
	f.must(c.List(t.Context(), &all, client.InNamespace(f.tc.Status.Namespace)))
	for _, s := range all.Items {
		if len(s.Finalizers) > 0 {
			t.Errorf("Secret %s keeps the namespace from being deleted", s.Name)
		}
	}
}
