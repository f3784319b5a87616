package etcdkeys

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"unicode/utf8"

	"go.etcd.io/etcd/api/v3/mvccpb"
	cbor "k8s.io/apimachinery/pkg/runtime/serializer/cbor/direct"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/client-go/kubernetes/scheme"
)

// Encodings of a stored value.
const (
	Protobuf  = "protobuf"
	JSON      = "json"
	CBOR      = "cbor"
	Encrypted = "encrypted"
	Text      = "text"
	Binary    = "binary"
)

// Prefixes that kube-apiserver puts before a stored object.
const (
	protobufPrefix  = "k8s\x00"
	cborPrefix      = "\xd9\xd9\xf7"
	encryptedPrefix = "k8s:enc:"
)

// Entry is a key with its decoded value.
type Entry struct {
	Key
	Encoding string `json:"encoding"`
	// Note explains why the value is absent or differs from what is stored.
	Note string `json:"note,omitempty"`
	// Value has only the types that JSON decodes to, with numbers as json.Number.
	Value any `json:"value,omitempty"`
}

// Decode decodes a value and hides the values of Secrets in it. What may be a Secret but cannot be decoded is left out.
func Decode(kv *mvccpb.KeyValue) Entry {
	entry := Entry{Key: keyOf(kv), Encoding: encodingOf(kv.Value)}
	if entry.Encoding == Encrypted {
		provider, _, _ := strings.Cut(string(kv.Value[len(encryptedPrefix):]), ":")
		entry.Note = fmt.Sprintf("the value is encrypted at rest (provider %.20q); only the API server can decrypt it",
			provider)
		return entry
	}
	value, err := decodeValue(entry.Encoding, kv.Value)
	if err != nil {
		entry.Note = "the value is not shown: " + err.Error()
		return entry
	}
	if mayBeSecret(string(kv.Key), kv.Value, value) {
		entry.Note = "the value is hidden: it is not a Kubernetes object, and may be a Secret"
		return entry
	}
	var r redactor
	entry.Value = r.redact(value)
	switch {
	case r.changed:
		entry.Note = "the values of Secrets are hidden"
	case entry.Encoding == Binary:
		entry.Note = "the value is shown in base64"
	}
	return entry
}

func encodingOf(raw []byte) string {
	switch {
	case bytes.HasPrefix(raw, []byte(encryptedPrefix)):
		return Encrypted
	case bytes.HasPrefix(raw, []byte(protobufPrefix)):
		return Protobuf
	case bytes.HasPrefix(raw, []byte(cborPrefix)):
		return CBOR
	case !utf8.Valid(raw):
		return Binary
	case bytes.HasPrefix(bytes.TrimSpace(raw), []byte("{")) && json.Valid(raw):
		return JSON
	}
	return Text
}

// decodeValue does not pass on the errors of decoders, because they may quote the value.
func decodeValue(encoding string, raw []byte) (any, error) {
	switch encoding {
	case Protobuf:
		object, kind, err := protobuf.NewSerializer(scheme.Scheme, scheme.Scheme).Decode(raw, nil, nil)
		if err != nil && kind != nil {
			return nil, fmt.Errorf("cannot decode protobuf of kind %.80q: it is damaged or unknown to this version",
				kind.GroupVersion().String()+" "+kind.Kind)
		}
		if err != nil {
			return nil, fmt.Errorf("it is not valid %s", encoding)
		}
		object.GetObjectKind().SetGroupVersionKind(*kind)
		return toJSONValue(object)
	case CBOR:
		var object map[string]any
		if cbor.Unmarshal(raw, &object) != nil {
			return nil, fmt.Errorf("it is not valid %s", encoding)
		}
		return toJSONValue(object)
	case JSON:
		return parseJSON(raw)
	case Binary:
		return base64.StdEncoding.EncodeToString(raw), nil
	}
	return string(raw), nil
}

func toJSONValue(object any) (any, error) {
	raw, err := json.Marshal(object)
	if err != nil {
		return nil, err
	}
	return parseJSON(raw)
}

func parseJSON(raw []byte) (value any, err error) {
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	err = decoder.Decode(&value)
	return value, err
}
