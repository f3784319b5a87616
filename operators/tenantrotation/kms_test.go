package tenantrotation_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/kmscheck"
	"github.com/metapilot/metapilot/internal/testing/kmstest"
	"github.com/metapilot/metapilot/operators/internal/kmshealth"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

const pluginCommand = "kms-plugin"

// TestMain lets the test binary run as a plugin.
func TestMain(m *testing.M) {
	if len(os.Args) == 4 && os.Args[1] == pluginCommand {
		log.Fatal(kmstest.Serve(os.Args[2], os.Args[3]))
	}
	m.Run()
}

func (f *fixture) startPlugin(name, key string) (kill func()) {
	socket, keyFile := filepath.Join(f.dir, name+".sock"), f.file(name+".key", []byte(key))
	plugin := exec.CommandContext(f.t.Context(), os.Args[0], pluginCommand, socket, keyFile)
	plugin.Stderr = os.Stderr
	f.must(plugin.Start())
	kill = func() {
		plugin.Process.Kill()
		plugin.Wait()
	}
	f.t.Cleanup(kill)
	return kill
}

// rewriteWith makes a key of the plugin the current one. The API server keeps the previous one until its next restart.
func (f *fixture) rewriteWith(plugin string) {
	f.k.Encryption = f.k.Encryption.WithNextKey(keyring.Key{Name: "key-" + plugin, Plugin: plugin})
	f.restart(v1alpha1.RotationRewriting)
	f.work(v1alpha1.CredentialEncryptionKey, "")
	f.expectStored(fmt.Sprintf("k8s:enc:kms:v2:%[1]s/key-%[1]s/secrets:", plugin), false)
	f.k.Encryption.Current = f.k.Encryption.Next
}

func (f *fixture) awaitKMSFailure(want string) {
	f.t.Helper()
	api, err := kubernetes.NewForConfig(f.env.Config)
	f.must(err)
	f.eventually(func() error {
		got := kmshealth.Failure(f.t.Context(), api, client.ObjectKey{Namespace: "default", Name: "secret-0"})
		if !strings.Contains(got, want) || want == "" && got != "" {
			return fmt.Errorf("the failure is %q, want %q", got, want)
		}
		return nil
	})
}

// checkLikeARestore decrypts samples of what etcd holds.
func (f *fixture) checkLikeARestore() (plugins string, _ error) {
	var collector kmscheck.Collector
	for _, kv := range f.stored().Kvs {
		collector.Add(kv.Value)
	}
	plugins, samples := collector.Result()
	ctx, cancel := context.WithTimeout(f.t.Context(), time.Minute)
	defer cancel()
	return plugins, kmscheck.Decrypt(ctx, f.dir, samples)
}

func TestKMS(t *testing.T) {
	t.Parallel()
	f := start(t)
	e := &f.k.Encryption
	*e = e.WithResources([]string{"podtemplates", "secrets"})
	f.addKey("local")
	e.Current = e.Next
	f.restart(v1alpha1.RotationCompleted)
	for f.secrets = 0; f.secrets < 3; f.secrets++ {
		f.create(&corev1.Secret{ObjectMeta: named("default", fmt.Sprint("secret-", f.secrets)), StringData: map[string]string{"text": marker}})
	}

	killA, killB := f.startPlugin("a", "first"), f.startPlugin("b", "second")
	f.rewriteWith("a")
	f.rewriteWith("b")
	f.awaitKMSFailure("")

	killA()
	killB()
	killB = f.startPlugin("b", "wrong")
	if _, err := f.checkLikeARestore(); !strings.Contains(fmt.Sprint(err), "unknown key") {
		t.Errorf("the check with the wrong key returns %v", err)
	}
	e.Next = keyring.Layout{}
	f.restart(v1alpha1.RotationRewriting)
	f.awaitKMSFailure("unknown key")
	killB()
	f.awaitKMSFailure("kms-provider-0: rpc error")

	f.startPlugin("b", "second")
	if plugins, err := f.checkLikeARestore(); plugins != "b" || err != nil {
		t.Errorf("the check needs the plugins %q, and returns %v", plugins, err)
	}
	f.awaitKMSFailure("")
	f.work(v1alpha1.CredentialEncryptionKey, "")
	f.expectStored("k8s\x00", true)
}
