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
func Read(ctx context.Context, r client.Reader, namespace string, object plan.FileObject, requireLabel bool) (plan.FileData, error) {
	secret, configMap := &corev1.Secret{}, &corev1.ConfigMap{}
	var source client.Object = configMap
	if object.Secret {
		source = secret
	}
	switch err := r.Get(ctx, client.ObjectKey{Namespace: namespace, Name: object.Name}, source); {
	case apierrors.IsNotFound(err):
		return plan.FileData{Unusable: "does not exist in namespace " + namespace + "; create it, or remove the reference"}, nil
	case apierrors.IsForbidden(err):
		return plan.FileData{Unusable: "cannot be read; allow the master-operator to get it in namespace " + namespace}, nil
	case err != nil:
		return plan.FileData{}, err
	case !object.Secret:
		return plan.FileData{Data: entries(configMap)}, nil
	}
	if refusal := tenanttrust.CheckSecret(secret, requireLabel); refusal != nil {
		return plan.FileData{Unusable: "is not copied, because " + refusal.Error()}, nil
	}
	return plan.FileData{Data: secret.Data}, nil
}

// entries returns the text and the binary entries of a ConfigMap.
func entries(configMap *corev1.ConfigMap) map[string][]byte {
	data := map[string][]byte{}
	maps.Copy(data, configMap.BinaryData)
	for name, text := range configMap.Data {
		data[name] = []byte(text)
	}
	return data
}
