package adopt

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
)

// These etcd keys hold the objects from which the source cluster's configuration is read.
const (
	kubeadmConfigKey  = "/registry/configmaps/kube-system/kubeadm-config"
	kubeletConfigKey  = "/registry/configmaps/kube-system/kubelet-config"
	clusterInfoKey    = "/registry/configmaps/kube-public/cluster-info"
	authenticationKey = "/registry/configmaps/kube-system/extension-apiserver-authentication"
	serviceCIDRKey    = "/registry/servicecidrs/kubernetes"
	nodePrefix        = "/registry/minions/"
	// An API server deletes its key below this prefix when it stops, and otherwise the key expires after 15 seconds.
	apiServerPrefix = "/registry/masterleases/"
)

// revisionSize is the length of a revision key in etcd's bbolt database. The key of a tombstone is longer.
const revisionSize = 17

// snapshotContent holds the parts of an etcd snapshot that the adoption needs.
type snapshotContent struct {
	// values maps each key that describes the cluster to its current, decrypted value.
	values map[string][]byte
	// unreadable is the set of keys whose current value cannot be decrypted.
	unreadable map[string]bool
}

// readContent replays all revisions in a verified snapshot file to find the current value of each key.
func readContent(ctx context.Context, file string, keys decrypter) (snapshotContent, error) {
	c := snapshotContent{values: map[string][]byte{}, unreadable: map[string]bool{}}
	db, err := bolt.Open(file, 0o600, &bolt.Options{ReadOnly: true})
	if err != nil {
		return c, err
	}
	defer db.Close()
	return c, db.View(func(tx *bolt.Tx) error {
		return tx.Bucket([]byte("key")).ForEach(func(revision, raw []byte) error {
			var kv mvccpb.KeyValue
			if err := proto.Unmarshal(raw, &kv); err != nil {
				return err
			}
			key := string(kv.Key)
			delete(c.values, key)
			delete(c.unreadable, key)
			if len(revision) > revisionSize {
				return nil
			}
			if plain, ok := keys.decrypt(ctx, kv.Key, kv.Value); !ok {
				c.unreadable[key] = true
			} else if describesCluster(key) {
				c.values[key] = plain
			}
			return ctx.Err()
		})
	})
}

func describesCluster(key string) bool {
	return slices.Contains([]string{kubeadmConfigKey, kubeletConfigKey, clusterInfoKey, authenticationKey, serviceCIDRKey}, key) ||
		strings.HasPrefix(key, nodePrefix) || strings.HasPrefix(key, apiServerPrefix)
}

// keysWithPrefix returns the keys in values that have the prefix, sorted.
func (c snapshotContent) keysWithPrefix(prefix string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.values)), func(key string) bool { return !strings.HasPrefix(key, prefix) })
}

// decode decodes the value of a key into an object. It leaves the object unchanged if the key does not exist.
func (c snapshotContent) decode(key string, into runtime.Object) error {
	raw, exists := c.values[key]
	if !exists {
		return nil
	}
	if err := runtime.DecodeInto(clientgoscheme.Codecs.UniversalDeserializer(), raw, into); err != nil {
		return fmt.Errorf("decoding %q: %w", key, err)
	}
	return nil
}

func (c snapshotContent) configMap(key string) (map[string]string, error) {
	var configMap corev1.ConfigMap
	err := c.decode(key, &configMap)
	return configMap.Data, err
}
