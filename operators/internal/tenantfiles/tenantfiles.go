// Package tenantfiles reads the Secrets and ConfigMaps from which the files in a tenant's spec come.
package tenantfiles

import (
	"context"
	"maps"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// Read returns the data of an object in the TenantCluster's namespace, or why the tenant's pods cannot have it.
func Read(ctx context.Context, r client.Reader, namespace string, object plan.FileObject, requireLabel bool) (data plan.FileData, err error) {
	if key := (client.ObjectKey{Namespace: namespace, Name: object.Name}); object.Secret {
		data, err = readSecret(ctx, r, key, requireLabel)
	} else {
		data.Data, err = ReadConfigMap(ctx, r, key)
	}
	switch {
	case apierrors.IsNotFound(err):
		return plan.FileData{Unusable: "does not exist in namespace " + namespace + "; create it, or remove the reference"}, nil
	case apierrors.IsForbidden(err):
		return plan.FileData{Unusable: "cannot be read; allow the master-operator to get it in namespace " + namespace}, nil
	}
	return data, err
}

func readSecret(ctx context.Context, r client.Reader, key client.ObjectKey, requireLabel bool) (plan.FileData, error) {
	var secret corev1.Secret
	if err := r.Get(ctx, key, &secret); err != nil {
		return plan.FileData{}, err
	}
	if refusal := tenanttrust.CheckSecret(&secret, requireLabel); refusal != nil {
		return plan.FileData{Unusable: "is not copied, because " + refusal.Error()}, nil
	}
	return plan.FileData{Data: secret.Data}, nil
}

// ReadConfigMap returns the text and the binary entries of a ConfigMap.
func ReadConfigMap(ctx context.Context, r client.Reader, key client.ObjectKey) (map[string][]byte, error) {
	var configMap corev1.ConfigMap
	err := r.Get(ctx, key, &configMap)
	data := map[string][]byte{}
	maps.Copy(data, configMap.BinaryData)
	for name, text := range configMap.Data {
		data[name] = []byte(text)
	}
	return data, err
}
