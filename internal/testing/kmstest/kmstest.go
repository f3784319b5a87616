// Package kmstest is a KMS v2 plugin for tests. Its key comes from a local file, so it protects nothing.
package kmstest

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"k8s.io/kms/pkg/service"
)

// Serve listens on a Unix socket until the process ends.
func Serve(socket, keyFile string) error {
	secret, err := os.ReadFile(keyFile)
	if err != nil {
		return err
	}
	key := sha256.Sum256(secret)
	block, err := aes.NewCipher(key[:])
	if err != nil {
		return err
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		return err
	}
	if err := os.Remove(socket); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return service.NewGRPCService(socket, time.Minute, plugin{aead, fmt.Sprintf("%.4x", sha256.Sum256(key[:]))}).ListenAndServe()
}

type plugin struct {
	aead  cipher.AEAD
	keyID string
}

func (p plugin) Status(context.Context) (*service.StatusResponse, error) {
	return &service.StatusResponse{Version: "v2", Healthz: "ok", KeyID: p.keyID}, nil
}

func (p plugin) Encrypt(_ context.Context, _ string, data []byte) (*service.EncryptResponse, error) {
	return &service.EncryptResponse{Ciphertext: p.aead.Seal(nil, nil, data, nil), KeyID: p.keyID}, nil
}

func (p plugin) Decrypt(_ context.Context, _ string, request *service.DecryptRequest) ([]byte, error) {
	if request.KeyID != p.keyID {
		return nil, fmt.Errorf("unknown key %s", request.KeyID)
	}
	return p.aead.Open(nil, nil, request.Ciphertext, nil)
}
