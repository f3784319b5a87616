package adopt

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
)

// Keys of a cluster's etcd that describe it.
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

// revisionSize is the size of a key in etcd's database. That of a deletion is longer.
const revisionSize = 17

// content is what adoption needs to know of a cluster's data.
type content struct {
	// values has the current values of the keys above, decrypted.
	values map[string][]byte
	// unreadable has the current keys that cannot be decrypted.
	unreadable map[string]bool
}

// readContent scans a verified snapshot.
func readContent(ctx context.Context, file string, keys decrypter) (content, error) {
	c := content{values: map[string][]byte{}, unreadable: map[string]bool{}}
	db, err := bolt.Open(file, 0o600, &bolt.Options{ReadOnly: true})
	if err != nil {
		return c, err
	}
	defer db.Close()
	return c, db.View(func(tx *bolt.Tx) error {
		return tx.Bucket([]byte("key")).ForEach(func(revision, raw []byte) error {
			var kv mvccpb.KeyValue
			if err := kv.Unmarshal(raw); err != nil {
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

// below lists the current keys with a prefix, in order.
func (c content) below(prefix string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.values)), func(key string) bool { return !strings.HasPrefix(key, prefix) })
}

// decode leaves the object as it is if the key does not exist.
func (c content) decode(key string, into runtime.Object) error {
	raw, exists := c.values[key]
	if !exists {
		return nil
	}
	if err := runtime.DecodeInto(clientgoscheme.Codecs.UniversalDeserializer(), raw, into); err != nil {
		return fmt.Errorf("decoding %q: %w", key, err)
	}
	return nil
}

func (c content) configMap(key string) (map[string]string, error) {
	var configMap corev1.ConfigMap
	err := c.decode(key, &configMap)
	return configMap.Data, err
}
