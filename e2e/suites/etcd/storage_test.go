package etcd

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"filippo.io/age"
	"github.com/minio/minio-go/v7"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/network"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/s3server"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// bucket is a real S3 server on this machine's link to the meta cluster.
type bucket struct {
	*scenario.Scenario
	server   *s3server.Server
	endpoint string // the URL that pods use
}

// newBucket starts the server, and creates the Secrets s3 and backup-key.
func newBucket(s *scenario.Scenario) bucket {
	s.Helper()
	server, err := s3server.Start(s.Context(), s.TempDir(), net.JoinHostPort(network.HostAddress.String(), "0"))
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(server.Stop)
	s.LetPodsReach(strings.TrimPrefix(server.URL, "http://"))
	s.Kubectl("create", "secret", "generic", "s3",
		"--from-literal=accessKeyID="+server.AccessKeyID, "--from-literal=secretAccessKey="+server.SecretAccessKey)
	newKey(s, "backup-key")
	return bucket{s, server, server.URL}
}

// behindProxy returns the same bucket, reached through a proxy.
func (b bucket) behindProxy() (bucket, *s3server.Proxy) {
	b.Helper()
	proxy, err := b.server.StartProxy()
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(proxy.Stop)
	b.LetPodsReach(strings.TrimPrefix(proxy.URL, "http://"))
	b.endpoint = proxy.URL
	return b, proxy
}

func newKey(s *scenario.Scenario, secret string) {
	s.Helper()
	key, err := age.GenerateX25519Identity()
	if err != nil {
		s.Fatal(err)
	}
	s.Kubectl("create", "secret", "generic", secret, "--from-literal=key="+key.String())
}

// storage returns the storage field of a backup or restore.
func (b bucket) storage() string {
	return fmt.Sprintf(`{s3: {bucket: %s, endpoint: %q, region: %s, secretRef: {name: s3}}, encryptionSecretRef: {name: backup-key}}`,
		s3server.Bucket, b.endpoint, s3server.Region)
}

// objects returns the names that end in a suffix, in order.
func (b bucket) objects(suffix string) (names []string) {
	b.Helper()
	for object := range b.server.Client.ListObjectsIter(b.Context(), s3server.Bucket, minio.ListObjectsOptions{Recursive: true}) {
		if object.Err != nil {
			b.Fatal(object.Err)
		}
		if strings.HasSuffix(object.Key, suffix) {
			names = append(names, object.Key)
		}
	}
	return names
}

// change replaces an object with what edit returns, or deletes it if that is nil.
func (b bucket) change(name string, edit func([]byte) []byte) (undo func()) {
	b.Helper()
	object, err := b.server.Client.GetObject(b.Context(), s3server.Bucket, name, minio.GetObjectOptions{})
	if err != nil {
		b.Fatal(err)
	}
	defer object.Close()
	original, err := io.ReadAll(object)
	if err != nil {
		b.Fatal(err)
	}
	b.put(name, edit(bytes.Clone(original)))
	return func() { b.put(name, original) }
}

func (b bucket) put(name string, data []byte) {
	b.Helper()
	var err error
	if data == nil {
		err = b.server.Client.RemoveObject(b.Context(), s3server.Bucket, name, minio.RemoveObjectOptions{})
	} else {
		_, err = b.server.Client.PutObject(b.Context(), s3server.Bucket, name, bytes.NewReader(data), int64(len(data)), minio.PutObjectOptions{})
	}
	if err != nil {
		b.Fatal(err)
	}
}

// newVolume creates a claim and returns the storage field that uses it.
func newVolume(s *scenario.Scenario) string {
	s.Helper()
	s.Apply(`
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: backups}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}`)
	return "{volume: {claimName: backups}}"
}

// backUpTo creates an EtcdBackup with the cluster's name and waits for its first snapshot.
func (e etcd) backUpTo(storage, spec string) {
	e.Helper()
	e.Apply(fmt.Sprintf(`
apiVersion: metapilot.io/v1alpha1
kind: EtcdBackup
metadata: {name: %[1]s}
spec:
  clusterRef: {name: %[1]s}
  storage: %s
  %s`, e.name, storage, spec))
	await(e.Scenario, e.backup(), "has a snapshot", func(b v1alpha1.EtcdBackup) bool { return b.Status.LastSnapshot != nil })
}

func (e etcd) backup() string { return "etcdbackup/" + e.name }

// awaitBackedUp waits until the agent reports a revision as stored, and returns the time up to which it claims to have
// every write. It reads the agent's metrics, because the status follows only every few minutes.
func (e etcd) awaitBackedUp(revision int64) (until time.Time) {
	e.Helper()
	pods := e.Client.CoreV1().Pods(e.Namespace)
	e.Eventually(fmt.Sprint("the backup has revision ", revision), limit, func(ctx context.Context) (bool, string) {
		list, err := pods.List(ctx, metav1.ListOptions{})
		if err != nil {
			return false, err.Error()
		}
		i := slices.IndexFunc(list.Items, func(p corev1.Pod) bool { return strings.HasPrefix(p.Name, e.name+"-backup-") })
		if i < 0 {
			return false, "there is no agent"
		}
		metrics, err := pods.ProxyGet("http", list.Items[i].Name, fmt.Sprint(agentapi.MetricsPort), agentapi.MetricsPath, nil).DoRaw(ctx)
		stored := gauge(metrics, "metapilot_etcd_agent_stored_revision")
		until = time.UnixMilli(int64(1000 * gauge(metrics, "metapilot_etcd_agent_backed_up_until_timestamp_seconds")))
		return int64(stored) >= revision, fmt.Sprint(int64(stored), " ", err)
	})
	return until
}

// gauge returns 0 for a metric that is missing.
func gauge(metrics []byte, name string) (value float64) {
	_, rest, _ := strings.Cut(string(metrics), "\n"+name+"{")
	_, rest, _ = strings.Cut(rest, "} ")
	_, _ = fmt.Sscan(rest, &value)
	return value
}

func (e etcd) requestSnapshot() {
	e.Helper()
	e.Kubectl("annotate", "--overwrite", e.backup(), "reconcile.fluxcd.io/requestedAt="+time.Now().Format(time.RFC3339Nano))
}

func (e etcd) killAgents() {
	e.Helper()
	e.Kubectl("delete", "pods", "-l", "app.kubernetes.io/name=etcd-agent", "--grace-period=0", "--force")
}

// startRestore creates an EtcdRestore with the given lines in its spec.
func (e etcd) startRestore(name, spec string) {
	e.Helper()
	e.Apply(fmt.Sprintf(`
apiVersion: metapilot.io/v1alpha1
kind: EtcdRestore
metadata: {name: %s}
spec:
  clusterRef: {name: %s}
  %s`, name, e.name, spec))
}

func (e etcd) awaitRestored(name string) v1alpha1.EtcdRestoreStatus {
	e.Helper()
	status := await(e.Scenario, "etcdrestore/"+name, "has finished", func(r v1alpha1.EtcdRestore) bool {
		return r.Status.Phase == "Succeeded" || r.Status.Phase == "Failed"
	}).Status
	if status.Phase != "Succeeded" {
		e.Fatalf("restore %s has failed: %+v", name, status.Conditions)
	}
	awaitCondition(e.Scenario, "etcdrestore/"+name, v1alpha1.ReadyCondition, metav1.ConditionTrue, "")
	return status
}
