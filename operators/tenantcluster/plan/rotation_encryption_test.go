package plan

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/finalbackup"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

// encryptingWorld is a serving tenant with spec.encryption. It has rotated through the keys, and writes with the last.
func encryptingWorld(keys ...string) *world {
	w, k := servingWorld(1), keyring.New("id")
	for _, name := range keys {
		k.Encryption = k.Encryption.WithResources([]string{"secrets"}).
			WithNextKey(keyring.Key{Name: name, Secret: make([]byte, keyring.KeySize)})
		k.Encryption.Current = k.Encryption.Next
	}
	w.o.Tenant.Spec.Encryption, w.o.Tenant.Status.Initialization.ControlPlaneInitialized = &v1alpha1.Encryption{}, true
	w.o.Credentials[v1alpha1.KeyringSecret], w.o.Rotation.Keyring = Credential{Digest: k.ID}, k
	return w
}

// advance decides, and stores the keyring as the controller would.
func (w *world) advance() Plan {
	p := Decide(w.o, w.c)
	if p.Rotation.Keyring != nil {
		w.o.Rotation.Keyring = p.Rotation.Keyring
	}
	return p
}

func TestEncryptionKeysReturnAfterAnAcceptedLoss(t *testing.T) {
	w := encryptingWorld("old-key", "new-key")
	readsOldKey := func() bool {
		w.advance()
		return strings.Contains(string(w.o.Rotation.Keyring.EncryptionConfiguration()), "old-key")
	}
	if readsOldKey() {
		t.Fatal("API servers keep the retired key")
	}
	w.o.EtcdCluster.Annotations[v1alpha1.AcceptDataLossAnnotation] = "c1-500"
	if !readsOldKey() {
		t.Error("API servers cannot read volumes from before the rotation")
	}
	if w.advance().Rotation.Keyring != nil {
		t.Error("the same loss starts the rewrite over")
	}
}

func TestEncryptionKeysOfRestoredDataAreRolledOutDuringTheWake(t *testing.T) {
	for _, restored := range []bool{false, true} {
		w := encryptingWorld("old-key", "new-key")
		w.o.Rotation.Keyring.Encryption.Restored = restored
		w.o.Tenant.Status.Hibernation = &v1alpha1.HibernationStatus{Phase: v1alpha1.PhaseWaking}
		updated := slices.ContainsFunc(Decide(w.o, w.c).Objects, func(o metav1.Object) bool {
			_, isDeployment := o.(*appsv1.Deployment)
			return isDeployment && o.GetName() == APIServer
		})
		if updated != restored {
			t.Errorf("restored: %t; the API servers' template is updated: %t", restored, updated)
		}
	}
}

func TestEncryptionWaitsForTheEndOfTheUsersOwn(t *testing.T) {
	w := encryptingWorld()
	w.o.Configuration.Pods = []ConfiguredPod{{Component: APIServer, Args: []string{"--" + config.EncryptionFlag + "=/kms.yaml"}}}
	if p := w.advance(); len(p.Rotation.Generate) > 0 || !strings.Contains(p.Status.Rotations[0].Message, config.EncryptionFlag) {
		t.Errorf("it generates %v, and reports %+v", p.Rotation.Generate, p.Status.Rotations)
	}
	w.o.Configuration.Pods = nil
	if p := w.advance(); len(p.Rotation.Generate) != 1 {
		t.Errorf("it does not start without the flag: %+v", p.Status.Rotations)
	}
}

func TestEncryptionKeysArePartOfTheFinalBackup(t *testing.T) {
	o := encryptingWorld("key").o
	tc := o.Tenant
	tc.DeletionTimestamp, tc.Spec.DeletionPolicy = &metav1.Time{Time: start}, v1alpha1.DeletionPolicyBackupAndDelete
	o.Backups = []v1alpha1.EtcdBackup{{Spec: v1alpha1.EtcdBackupSpec{ClusterRef: v1alpha1.EtcdClusterRef{Name: tc.Name}}}}
	b := &o.Backups[0]
	b.Status.LastHandledReconcileAt, b.Status.LastSnapshot = FinalBackupRequest(tc), &v1alpha1.BackupSnapshot{}
	if f := finalbackup.Fault(tc, o.Backups, o.Now); FinalBackupStored(tc, o.Backups) || !strings.Contains(f.Message, "encryptionSecretRef") {
		t.Errorf("the only keys are deleted, or the remedy is missing: %+v", f)
	}
	b.Spec.Storage.EncryptionSecretRef = &v1alpha1.SecretRef{Name: "age"}
	if FinalBackupStored(tc, o.Backups) {
		t.Error("the keys are deleted before they are stored")
	}
	b.Status.IncludesCredentials = true
	if f := finalbackup.Fault(tc, o.Backups, o.Now); !FinalBackupStored(tc, o.Backups) || f != (tenant.Fault{}) {
		t.Errorf("the deletion waits although the keys are stored: %+v", f)
	}
}

func TestEncryptionWaitsForBackupsThatStoreKeys(t *testing.T) {
	w := encryptingWorld()
	w.o.Rotation.BackupsWithoutKeys = []string{"nightly"}
	if p := w.advance(); len(p.Rotation.Generate) > 0 || !strings.Contains(p.Status.Rotations[0].Message, "EtcdBackup nightly") {
		t.Errorf("it generates %v, and reports %+v", p.Rotation.Generate, p.Status.Rotations)
	}
}

func TestUpgradeDoesNotStartWithARotation(t *testing.T) {
	w := newUpgradeWorld(t, "v1.35.4")
	w.spec().Version = "v1.36.3"
	w.step()
	k := keyring.New("id")
	w.o.Credentials[v1alpha1.KeyringSecret], w.o.Rotation.Keyring = Credential{Digest: k.ID}, k
	w.spec().Rotation = &v1alpha1.Rotation{Requests: []v1alpha1.RotationRequest{{Name: v1alpha1.CredentialCA, ID: "1"}}}
	p := Decide(w.o, w.c)
	blocked := slices.ContainsFunc(p.Status.Upgrade.BlockedBy, func(b v1alpha1.UpgradeBlocker) bool { return b.Name == v1alpha1.CheckRotation })
	if len(p.Rotation.Generate) != 1 || !blocked {
		t.Errorf("it generates %v, and the upgrade is %+v", p.Rotation.Generate, p.Status.Upgrade)
	}
}
