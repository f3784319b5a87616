// Package kmscheck finds out whether KMS plugins can decrypt the objects of an etcd database.
package kmscheck

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"uuid"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"
	kmstypes "k8s.io/apiserver/pkg/storage/value/encrypt/envelope/kmsv2/v2"
	kmsapi "k8s.io/kms/apis/v2"

	"github.com/metapilot/metapilot/internal/contract/kmsplugin"
)

const (
	// maxPlugins exceeds the number of plugins that a tenant can have, so a truncated list still fails the check.
	maxPlugins = 9
	// maxSampleBytes keeps the encoded samples below Linux's limit of 128 KiB for one argument.
	maxSampleBytes = 64 << 10
)

// sample is an encrypted data encryption key. It reveals nothing to a reader without access to the KMS.
type sample struct {
	Plugin      string            `json:"plugin"`
	KeyID       string            `json:"keyID"`
	Ciphertext  []byte            `json:"ciphertext"`
	Annotations map[string][]byte `json:"annotations,omitempty"`
}

// Collector keeps one sample for each key ID of each plugin. The zero value is ready to use.
type Collector struct {
	plugins, seen, encoded []string
	size                   int
}

// Add takes a stored value, and ignores one that no plugin has encrypted.
func (c *Collector) Add(value []byte) {
	var object kmstypes.EncryptedObject
	plugin, envelope := kmsplugin.Parse(value)
	if plugin == "" || proto.Unmarshal(envelope, &object) != nil {
		return
	}
	if !slices.Contains(c.plugins, plugin) && len(c.plugins) < maxPlugins {
		c.plugins = append(c.plugins, plugin)
	}
	id := plugin + "/" + object.KeyID
	if slices.Contains(c.seen, id) {
		return
	}
	text, _ := json.Marshal(sample{plugin, object.KeyID, object.EncryptedDEKSource, object.Annotations}) // It always encodes.
	if c.size+len(text) <= maxSampleBytes {
		c.seen, c.encoded, c.size = append(c.seen, id), append(c.encoded, string(text)), c.size+len(text)
	}
}

// Result returns the plugins' names, separated by spaces, and the samples for Decrypt. Both are empty without KMS.
func (c *Collector) Result() (plugins, samples string) {
	if len(c.plugins) == 0 {
		return "", ""
	}
	return strings.Join(c.plugins, " "), "[" + strings.Join(c.encoded, ",") + "]"
}

// Decrypt has each sample decrypted by its plugin. It waits for the sockets in dir until the context ends.
func Decrypt(ctx context.Context, dir, samples string) error {
	var all []sample
	if err := json.Unmarshal([]byte(samples), &all); err != nil {
		return fmt.Errorf("reading the samples: %w", err)
	}
	for _, s := range all {
		if err := s.decrypt(ctx, dir); err != nil {
			return fmt.Errorf("KMS plugin %s cannot decrypt objects with the key ID %q: %w", s.Plugin, s.KeyID, err)
		}
	}
	return nil
}

func (s sample) decrypt(ctx context.Context, dir string) error {
	connection, err := grpc.NewClient(kmsplugin.Endpoint(dir, s.Plugin), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return err
	}
	defer connection.Close()
	request := &kmsapi.DecryptRequest{Uid: uuid.NewV4().String(), KeyId: s.KeyID, Ciphertext: s.Ciphertext, Annotations: s.Annotations}
	_, err = kmsapi.NewKeyManagementServiceClient(connection).Decrypt(ctx, request, grpc.WaitForReady(true))
	return err
}
