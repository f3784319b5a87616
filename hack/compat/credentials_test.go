package compat

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/operators/tenantcluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

// The keys in these files were generated for them, and protect nothing.
const (
	tenantFile       = "credentials/tenant.yaml"
	tenantBundleFile = "credentials/tenant-bundle.json"
	// etcdBundleFile is read by a test of operators/internal/agentrun, which this package cannot import.
	etcdBundleFile = "credentials/etcd-bundle.json"
	keyringFile    = "credentials/keyring.json"
)

func etcdClientCA(cluster string) *corev1.Secret {
	return &corev1.Secret{ObjectMeta: named(cluster + "-client-ca")}
}

func etcdPeerCA(cluster string) *corev1.Secret {
	return &corev1.Secret{ObjectMeta: named(cluster + "-peer-ca")}
}

// reconcileTenant runs the tenant controller until the check passes.
func (c metaCluster) reconcileTenant(tc *v1alpha1.TenantCluster, check func(context.Context) error) {
	c.t.Helper()
	r := &tenantcluster.Reconciler{
		Client: c, Direct: c, Recorder: &events.FakeRecorder{}, Clock: clocktesting.NewFakePassiveClock(recordedAt),
	}
	r.Config.Images.Repository = "registry.k8s.io"
	etcdtest.Eventually(c.t, func(context.Context) error {
		ctx, key := c.t.Context(), client.ObjectKeyFromObject(tc) // Generating keys can outlast the context of one attempt.
		_, err := r.Reconcile(ctx, reconcile.Request{NamespacedName: key})
		*tc = v1alpha1.TenantCluster{}
		must(c.t, c.Get(ctx, key, tc))
		if err = errors.Join(err, check(ctx)); err != nil {
			return fmt.Errorf("%w; conditions: %s", err, compact(tc.Status.Conditions))
		}
		return nil
	})
}

func (c metaCluster) tenantSecret(ctx context.Context, tc *v1alpha1.TenantCluster, name string) (map[string][]byte, error) {
	secret := &corev1.Secret{}
	err := c.Get(ctx, types.NamespacedName{Namespace: tc.Status.Namespace, Name: name}, secret)
	return secret.Data, err
}

// awaitBundle returns the credentials bundle that the tenant controller writes.
func (c metaCluster) awaitBundle(tc *v1alpha1.TenantCluster) (bundle []byte) {
	c.t.Helper()
	c.reconcileTenant(tc, func(ctx context.Context) error {
		data, err := c.tenantSecret(ctx, tc, v1alpha1.CredentialsBundleSecret)
		if bundle = data[v1alpha1.CredentialsBundleKey]; err == nil && tc.Spec.Identity == nil {
			return errors.New("the tenant has no identity")
		}
		return err
	})
	return bundle
}

// recordCredentials stores the bundles of a tenant with encryption at rest, and of a standalone etcd.
func recordCredentials(t *testing.T, r release) {
	c, tc := startMetaCluster(t), &v1alpha1.TenantCluster{ObjectMeta: named("released")}
	must(t, c.Patch(t.Context(), tc, client.RawPatch(types.ApplyPatchType, []byte(`{apiVersion: metapilot.io/v1alpha1,
  kind: TenantCluster, metadata: {name: released}, spec: {version: v1.36.3, encryption: {}}}`)), client.FieldOwner("compat")))
	c.reconcileTenant(tc, func(ctx context.Context) error {
		data, err := c.tenantSecret(ctx, tc, v1alpha1.KeyringSecret)
		if k, _ := keyring.Parse(data); err == nil && (k == nil || len(k.Encryption.Keys) == 0) {
			return errors.New("the keyring has no encryption key")
		}
		return err
	})
	c.patchStatus(tc, `{"initialization": {"controlPlaneInitialized": true}}`)
	r.write(t, tenantBundleFile, c.awaitBundle(tc))
	tc.Status = v1alpha1.TenantClusterStatus{}
	r.writeObject(t, tenantFile, tc)

	c.runEtcdControllers()
	c.createEtcdCluster("locks", "{managed: {version: v3.6.14, members: 1, storage: {size: 1Gi}}}")
	must(t, c.Create(t.Context(), &corev1.Secret{ObjectMeta: named("key"), StringData: map[string]string{"key": newAgeKey(t)}}))
	c.create(&corev1.PersistentVolumeClaim{ObjectMeta: named("backups")},
		"spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}")
	c.create(&v1alpha1.EtcdBackup{ObjectMeta: named("locks")},
		"spec: {clusterRef: {name: locks}, storage: {volume: {claimName: backups}, encryptionSecretRef: {name: key}}}")
	agent := &corev1.Secret{ObjectMeta: named("locks-backup-agent")}
	c.await(agent)
	r.write(t, etcdBundleFile, agent.Data[v1alpha1.CredentialsBundleKey])
}

// compareCredentials rebuilds the tenant in an empty meta cluster, from its manifest and the bundle that an EtcdRestore
// hands over. It reports the CAs and keys that the tenant does not get back, and what its next bundle lacks.
func compareCredentials(t *testing.T, r release) []string {
	c, tc, bundle := startMetaCluster(t), &v1alpha1.TenantCluster{}, r.read(t, tenantBundleFile)
	c.create(tc, string(r.read(t, tenantFile)))
	must(t, c.Create(t.Context(), &corev1.Secret{
		Namespace: tc.Namespace, Name: v1alpha1.RestoredCredentialsSecret(tc.Name),
		Data: map[string][]byte{v1alpha1.CredentialsBundleKey: bundle},
	}))
	next := c.awaitBundle(tc)
	var stored struct{ Secrets map[string]map[string][]byte }
	must(t, json.Unmarshal(bundle, &stored))
	installed := map[string]map[string][]byte{}
	for name := range stored.Secrets {
		data, err := c.tenantSecret(t.Context(), tc, name)
		must(t, client.IgnoreNotFound(err))
		installed[name] = data
	}
	return slices.Concat(lost(secretFacts(t, stored.Secrets), secretFacts(t, installed)),
		lost(bundleFacts(t, bundle), bundleFacts(t, next)))
}

// secretFacts decodes the keyring, to which a later version may add fields.
func secretFacts(t *testing.T, secrets map[string]map[string][]byte) (facts []string) {
	for name, data := range secrets {
		for key, value := range data {
			if path := "Secret " + name + "." + key; key == keyring.DataKey {
				facts = append(facts, storedFacts(t, path, value)...)
			} else {
				facts = append(facts, path+" has the digest "+keyring.Digest(value))
			}
		}
	}
	return facts
}

func bundleFacts(t *testing.T, bundle []byte) []string {
	var stored struct{ Secrets map[string]map[string][]byte }
	must(t, json.Unmarshal(bundle, &stored))
	isSecret := func(fact string) bool { return strings.HasPrefix(fact, "bundle.secrets.") }
	facts := slices.DeleteFunc(storedFacts(t, "bundle", bundle), isSecret)
	for _, fact := range secretFacts(t, stored.Secrets) {
		facts = append(facts, "in the bundle: "+fact)
	}
	return facts
}

// recordKeyring stores a keyring that has every field set, in the middle of rotations of the CA and the encryption key.
func recordKeyring(t *testing.T, r release) {
	generate := func() keyring.Pair {
		ca, err := pki.NewAuthority("released", recordedAt, 24*time.Hour)
		must(t, err)
		return keyring.Pair{Public: ca.Cert, Private: ca.Key}
	}
	key := func(name string) keyring.Key {
		return keyring.Key{Name: name, Secret: []byte(strings.Repeat(name, keyring.KeySize)[:keyring.KeySize])}
	}
	k := keyring.New("released")
	k.Rotations[v1alpha1.CredentialCA] = keyring.Rotation{ID: "1"}.
		WithPairs(generate(), generate(), generate().Public).Enter(v1alpha1.RotationSwitching, recordedAt)
	k.Rotations[v1alpha1.CredentialEncryptionKey] = keyring.Rotation{ID: "2"}.Enter(v1alpha1.RotationRewriting, recordedAt)
	fill(&k.Encryption)
	k.Encryption.Keys, k.Encryption.Resources = nil, nil
	k.Encryption = k.Encryption.WithNextKey(key("retired")).WithNextKey(key("current")).WithResources([]string{"secrets"})
	k.Encryption.Current = k.Encryption.Next
	k.Encryption = k.Encryption.WithNextKey(key("next")).WithResources([]string{"configmaps", "secrets"})
	for _, part := range []any{*k, k.Encryption, k.Rotations[v1alpha1.CredentialCA]} {
		for field, value := range reflect.ValueOf(part).Fields() {
			if value.IsZero() {
				t.Errorf("the fixture does not set %T.%s", part, field.Name)
			}
		}
	}
	data, err := k.Data()
	must(t, err)
	r.write(t, keyringFile, data[keyring.DataKey])
}

func keyringFacts(t *testing.T, r release) []string {
	return parsedKeyringFacts(t, r.read(t, keyringFile))
}

// parsedKeyringFacts describes what pods get from the keyring, and whether writing it back keeps every field.
func parsedKeyringFacts(t *testing.T, stored []byte) []string {
	k, err := keyring.Parse(map[string][]byte{keyring.DataKey: stored})
	if err != nil {
		t.Log("parsing the keyring:", err)
		return nil
	}
	data, err := k.Data()
	must(t, err)
	dropped := lost(storedFacts(t, "keyring", stored), storedFacts(t, "keyring", data[keyring.DataKey]))
	if len(dropped) > 0 {
		t.Log("writing the keyring back:", dropped)
	}
	ca := k.Rotation(v1alpha1.CredentialCA)
	signer := ca.Signer().Public
	return []string{
		fmt.Sprintf("%d fields are lost when it is written back", len(dropped)),
		"encryption configuration: " + string(k.EncryptionConfiguration()),
		fmt.Sprintf("ca: step %s, signer %s, trust %s, chain %s", ca.Step(), keyring.Digest(signer),
			keyring.Digest(ca.Trust(signer)), keyring.Digest(slices.Concat(ca.Chain(signer)...))),
	}
}

func TestKeyringBreaksAreReported(t *testing.T) {
	r := newest(t)
	released, stored := lines(r.read(t, "keyring.txt")), r.read(t, keyringFile)
	for field, want := range map[string]string{"clusterIDs": "written back", "restored": "encryption", "crossSigned": "chain"} {
		mustReport(t, lost(released, parsedKeyringFacts(t, replaced(t, stored, `"`+field+`":`, `"dropped":`))), want)
	}
}
