package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"os"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/etcdagent/backup"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// backUp runs a backup agent on the cluster "main" until it has stored a snapshot and then one more write.
func (f etcdFixture) backUp(t *testing.T, storage agentapi.Storage) (revision int64) {
	agent, err := backup.New(backup.Options{
		Storage: storage, Owner: "main", Cluster: "default/main", Endpoints: f.main.Endpoints(),
		EtcdCredentialsDir: f.main.CredentialsDir, ScratchDir: t.TempDir(), DeltaInterval: 50 * time.Millisecond,
	}, slog.New(slog.DiscardHandler))
	must(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	stopped := make(chan error)
	go func() { stopped <- agent.Run(ctx) }()
	defer func() {
		cancel()
		must(t, <-stopped)
	}()
	for _, value := range []string{"old-value", "new-value"} {
		response, err := f.main.Client().Put(ctx, "/exported", value)
		must(t, err)
		revision = response.Header.Revision
		etcdtest.Eventually(t, func(context.Context) error {
			if status := agent.Status(); status.Revision < revision {
				return fmt.Errorf("revision %d is not stored: %+v", revision, status)
			}
			return nil
		})
	}
	return revision
}

func (f etcdFixture) testExport(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, os.Mkdir("store", 0o700))
	key, err := f.run(t, "", "keygen")
	must(t, err)
	must(t, os.WriteFile("age.key", []byte(key), 0o600))
	revision := f.backUp(t, agentapi.Storage{Dir: "store", Prefix: "default/main", KeyFile: "age.key"})
	meta := metav1.ObjectMeta{Namespace: "default", Name: "encrypted"}
	must(t, f.Create(t.Context(), &corev1.Secret{ObjectMeta: meta, StringData: map[string]string{"key": key}}))
	must(t, f.Create(t.Context(), &v1alpha1.EtcdBackup{ObjectMeta: meta, Spec: v1alpha1.EtcdBackupSpec{
		ClusterRef: v1alpha1.EtcdClusterRef{Name: "main"},
		Storage: v1alpha1.BackupStorage{
			Volume: &v1alpha1.VolumeStorage{ClaimName: "backups"}, EncryptionSecretRef: &v1alpha1.SecretRef{Name: meta.Name},
		},
	}}))
	const named, located = "export main --backup encrypted --dir store ", "export --dir store --prefix default/main "
	f.check(t, map[string]string{
		named + "--list":                fmt.Sprint("-", revision, " "),
		named + "--file new.db -o yaml": fmt.Sprint("revision: ", revision),
		located + fmt.Sprint("--key-file age.key --file old.db --revision ", revision-1): "default/main",
		located + "--file refused.db":                                  "error: MissingKey",
		"export meta --backup encrypted --dir store --file refused.db": "error: Foreign",
		"export main --backup encrypted --list":                        "error: stored on a volume",
		"export main --list":                                           "error: several EtcdBackups",
		"export --list":                                                "error: pass the name",
	})
	if _, err := os.Stat("refused.db"); err == nil {
		t.Error("a refused export wrote a file")
	}
	for name, hasNew := range map[string]bool{"old.db": false, "new.db": true} {
		file, err := os.ReadFile(name)
		must(t, err)
		db := file[:len(file)-sha256.Size]
		if sum := sha256.Sum256(db); !bytes.HasSuffix(file, sum[:]) || bytes.Contains(db, []byte("new-value")) != hasNew {
			t.Errorf("%s has the wrong checksum or content", name)
		}
	}
}
