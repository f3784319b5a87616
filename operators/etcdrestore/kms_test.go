package etcdrestore_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kmstypes "k8s.io/apiserver/pkg/storage/value/encrypt/envelope/kmsv2/v2"
	kmsapi "k8s.io/kms/apis/v2"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/kmsplugin"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

// encrypt returns a value as an API server stores it with the plugin a and the key.
func (f *fixture) encrypt(key string) string {
	dir := f.t.TempDir()
	must(f.t, os.WriteFile(filepath.Join(dir, "key"), []byte(key), 0o600))
	plugin := exec.Command(f.node.pluginBinary, "--listen="+filepath.Join(dir, "a.sock"), "--key-file="+filepath.Join(dir, "key"))
	must(f.t, plugin.Start())
	defer kill(plugin)
	connection, err := grpc.NewClient(kmsplugin.Endpoint(dir, "a"), grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(f.t, err)
	defer connection.Close()
	request := &kmsapi.EncryptRequest{Plaintext: []byte("seed")}
	seed, err := kmsapi.NewKeyManagementServiceClient(connection).Encrypt(f.t.Context(), request, grpc.WaitForReady(true))
	must(f.t, err)
	envelope, err := proto.Marshal(&kmstypes.EncryptedObject{KeyID: seed.KeyId, EncryptedDEKSource: seed.Ciphertext})
	must(f.t, err)
	return kmsplugin.StoredPrefix + kmsplugin.ProviderName("a", "key-1", "secrets") + ":" + string(envelope)
}

// deployAPIServers leaves the Deployment of a tenant that has hibernated with the key.
func (f *fixture) deployAPIServers(key string) {
	set := f.statefulSet().Spec
	pod := &set.Template.Spec
	pod.InitContainers = []corev1.Container{{
		Name: "sidecar-a", Image: "plugin", Args: []string{"--listen=/run/metapilot/a.sock", "--key-file=/etc/kms/key"},
		VolumeMounts:    []corev1.VolumeMount{{Name: kmsplugin.SocketVolume, MountPath: kmsplugin.SocketDir}, {Name: "key", MountPath: "/etc/kms"}},
		SecurityContext: pod.Containers[0].SecurityContext,
	}}
	pod.Volumes = []corev1.Volume{podspec.EmptyDir(kmsplugin.SocketVolume), podspec.SecretVolume("key", "deployed")}
	servers := &appsv1.Deployment{
		ObjectMeta: meta(f.names.Namespace, "kube-apiserver"),
		Spec:       appsv1.DeploymentSpec{Replicas: new(int32(0)), Selector: set.Selector, Template: set.Template},
	}
	servers.Labels = map[string]string{v1alpha1.TenantLabel: clusterName, v1alpha1.FleetLabel: fleet}
	f.create(servers, &corev1.Secret{ObjectMeta: meta(f.names.Namespace, "deployed"), StringData: map[string]string{"key": key}})
}

// usePluginKey changes only the spec. No tenant controller runs, so nothing is rolled out, as during a hibernation.
func (f *fixture) usePluginKey(key string) {
	f.patch(&v1alpha1.TenantCluster{ObjectMeta: meta(fleet, clusterName)}, fmt.Sprintf(`{"spec": {"extraComponents": [{
		"name": "a", "sidecar": true, "image": "plugin", "args": ["--listen=/run/metapilot/a.sock", "--key-file=/etc/kms/key"],
		"files": [{"path": "/etc/kms/key", "secret": {"name": "kms", "key": %q}}]}]}}`, key))
}

func (f *fixture) runDrill(backup *v1alpha1.EtcdBackup) v1alpha1.RestoreDrill {
	start := time.Now()
	f.patch(backup, `{"spec": {"drillSchedule": "@every 1s"}}`)
	f.until(backup, func(metav1.Condition) bool {
		return backup.Status.LastDrill != nil && !backup.Status.LastDrill.Time.Time.Before(start.Truncate(time.Second))
	})
	drill := *backup.Status.LastDrill
	f.patch(backup, `{"spec": {"drillSchedule": null}}`)
	return drill
}

func (f *fixture) checkKMS(backup *v1alpha1.EtcdBackup) {
	value := f.encrypt("1")
	f.snapshot(backup, f.put(value))
	keys := &corev1.Secret{ObjectMeta: meta(fleet, "kms"), StringData: map[string]string{"right": "1", "wrong": "2"}}
	f.create(keys)
	f.deployAPIServers("1")
	f.usePluginKey("wrong")
	if drill := f.runDrill(backup); drill.Succeeded || drill.Reason != "KMSDecryptFailed" || !strings.Contains(drill.Message, "unknown key") {
		f.t.Errorf("the drill with the wrong key is %+v", drill)
	}
	before := f.cluster()
	spec := v1alpha1.EtcdRestoreSpec{Backup: &v1alpha1.RestoreFromBackup{Name: backup.Name}, ReplaceClusterID: before.Status.Identity.ClusterID}
	f.finish(f.request("changed-spec", spec), "KMSDecryptFailed")

	f.usePluginKey("right")
	if drill := f.runDrill(backup); !drill.Succeeded || drill.Hash == "" {
		f.t.Errorf("the drill with the right key is %+v", drill)
	}
	f.patch(keys, `{"stringData": {"right": "3"}}`)
	f.finish(f.request("changed-secret", spec), "KMSDecryptFailed")
	if after := f.cluster(); after.ResourceVersion != before.ResourceVersion {
		f.t.Errorf("a refused restore has changed the EtcdCluster to %+v", after.Status)
	}

	// The check must not reveal a Secret that the tenant controller would not mount.
	f.patch(keys, `{"metadata": {"labels": {"`+v1alpha1.TenantLabel+`": "other"}}, "stringData": {"right": "1"}}`)
	restore := f.request("right", spec)
	f.await(restore, v1alpha1.FileMissingReason)
	f.patch(keys, `{"metadata": {"labels": null}}`)
	f.finish(restore, "Restored")
	f.expect(value, restore.Status.Revision)
	if got := f.cluster().Annotations[kmsplugin.RestoredAnnotation]; got != restore.Status.ClusterID+" a" {
		f.t.Errorf("the EtcdCluster records the plugins %q", got)
	}
	var left corev1.SecretList
	must(f.t, f.List(f.t.Context(), &left, client.MatchingLabels{"app.kubernetes.io/instance": restore.Name}))
	if len(left.Items) > 0 {
		f.t.Errorf("the restore has left Secret %s", left.Items[0].Name)
	}
}
