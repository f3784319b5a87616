package migrate

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// Field numbers of runtime.Unknown, of every built-in object, and of ObjectMeta.
const (
	rawField, metadataField             = 2, 1
	nameField, namespaceField, uidField = 1, 3, 5
)

var protobufMagic = []byte("k8s\x00")

// objects returns the identities of the Kubernetes objects under a prefix when the copy was made final (sealed). It
// reads the source, so that comparing the result with an API server on the target checks the migration end to end.
func (a *agent) objects(ctx context.Context, prefix string) (set agentapi.ObjectSet, err error) {
	seal := a.currentStatus().Seal
	switch {
	case seal == nil:
		return set, agentapi.Refuse(agentapi.ReasonNotSealed, "the target is not sealed")
	case !strings.HasSuffix(prefix, "/") || !strings.HasPrefix(prefix, a.Prefix):
		return set, invalid("the prefix of a resource must end with a slash, and be within the migration's prefix")
	}
	add := func(kv *mvccpb.KeyValue) { set.Add(identify(strings.TrimPrefix(string(kv.Key), prefix), kv.Value)) }
	if a.FromV2 { // The v2 store has no history, but it has no writers either.
		store, err := connectV2(ctx, a.Source)
		if err == nil {
			_, err = store.walk(ctx, scope(prefix), func(n v2Node) error { add(n.keyValue()); return nil })
		}
		return set, err
	}
	from, err := connect(ctx, "source", a.Source)
	if err != nil {
		return set, err
	}
	defer from.Close()
	err = from.Scan(ctx, scope(prefix), seal.SourceRevision, func(kv *mvccpb.KeyValue) error { add(kv); return nil })
	return set, err
}

// identify returns the identity of a stored object. For an encrypted value, it takes the namespace and name from path.
func identify(path string, value []byte) (namespace, name, uid string) {
	if envelope, found := bytes.CutPrefix(value, protobufMagic); found {
		meta := field(field(envelope, rawField), metadataField)
		return string(field(meta, namespaceField)), string(field(meta, nameField)), string(field(meta, uidField))
	}
	var object struct {
		Metadata struct{ Namespace, Name, UID string }
	}
	if json.Unmarshal(value, &object) == nil && object.Metadata.Name != "" {
		return object.Metadata.Namespace, object.Metadata.Name, object.Metadata.UID
	}
	if namespace, name, namespaced := strings.Cut(path, "/"); namespaced {
		return namespace, name, ""
	}
	return "", path, ""
}

// field returns the first length-delimited protobuf field with the wanted number, or nil.
func field(message []byte, wanted protowire.Number) []byte {
	for {
		number, kind, length := protowire.ConsumeField(message)
		if length < 0 {
			return nil
		}
		if number == wanted && kind == protowire.BytesType {
			_, _, tagLength := protowire.ConsumeTag(message)
			value, _ := protowire.ConsumeBytes(message[tagLength:])
			return value
		}
		message = message[length:]
	}
}
