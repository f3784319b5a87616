package coordinator

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
)

const secretKey = "config.json.gz"

// SecretStore is a [Store] in an existing Secret, which outlives the coordinator's pods. It needs the RBAC verbs get
// and patch.
type SecretStore struct {
	Client          kubernetes.Interface
	Namespace, Name string
}

// Load implements [Store].
func (s SecretStore) Load(ctx context.Context) ([]byte, error) {
	secret, err := s.Client.CoreV1().Secrets(s.Namespace).Get(ctx, s.Name, metav1.GetOptions{})
	if err != nil || len(secret.Data[secretKey]) == 0 {
		return nil, err
	}
	unzipped, err := gzip.NewReader(bytes.NewReader(secret.Data[secretKey]))
	if err != nil {
		return nil, fmt.Errorf("reading Secret %s/%s: %w", s.Namespace, s.Name, err)
	}
	return io.ReadAll(unzipped)
}

// Save implements [Store].
func (s SecretStore) Save(ctx context.Context, data []byte) error {
	var zipped bytes.Buffer
	w := gzip.NewWriter(&zipped)
	_, err := w.Write(data)
	if err := errors.Join(err, w.Close()); err != nil {
		return err
	}
	if zipped.Len() > corev1.MaxSecretSize {
		return ErrTooLarge
	}
	patch, err := json.Marshal(map[string]map[string][]byte{"data": {secretKey: zipped.Bytes()}})
	if err != nil {
		return err
	}
	_, err = s.Client.CoreV1().Secrets(s.Namespace).Patch(ctx, s.Name, types.MergePatchType, patch,
		metav1.PatchOptions{FieldManager: "kvass"})
	return err
}
