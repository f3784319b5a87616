package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// checkTenantPolicy warns about missing parts of the chart's tenantPolicy, which keeps the users who write
// TenantClusters from affecting other tenants.
func (c *cluster) checkTenantPolicy(ctx context.Context) (Result, error) {
	operator, err := c.deployment(masterOperator)
	if operator == nil {
		return skip("the master-operator is not installed"), err
	}
	bindings, bindingsErr := c.activeBindings(ctx)
	tenants, tenantsErr := c.tenants()
	required := []requirement{
		{"enabled", bindings.Has("tenants.metapilot.io")},
		{"strict", bindings.HasAll("tenantclusters.strict.metapilot.io", "status.strict.metapilot.io")},
		{"requireSecretLabel", flagValue(operator, "require-secret-label") == "true"},
	}
	withHostnames := sets.New[string]()
	for i := range tenants {
		if t := &tenants[i]; t.Spec.Expose.Hostname != "" && (plan.UsesRoute(t) || t.Spec.Expose.Type == v1alpha1.ExposeLoadBalancer) {
			withHostnames.Insert(t.Namespace)
		}
	}
	for _, namespace := range sets.List(withHostnames) {
		required = append(required, requirement{namespace + " in namespaces", bindings.Has(namespace + ".hostnames.metapilot.io")})
	}
	err = errors.Join(bindingsErr, tenantsErr)
	if gaps := missing(required...); len(gaps) > 0 {
		return warn("tenants' authors can affect their neighbors: the chart's tenantPolicy lacks "+summarize(gaps, ", "),
			"unless you trust every author, set these values (docs/operations/security.md)"), err
	}
	return pass("the strict tenant policy is installed, and Secrets must opt in"), err
}

// activeBindings returns the names of the ValidatingAdmissionPolicyBindings that deny requests and whose policy exists.
func (c *cluster) activeBindings(ctx context.Context) (sets.Set[string], error) {
	var policies admissionregistrationv1.ValidatingAdmissionPolicyList
	var bindings admissionregistrationv1.ValidatingAdmissionPolicyBindingList
	err := errors.Join(c.client.List(ctx, &policies), c.client.List(ctx, &bindings))
	installed, active := sets.New[string](), sets.New[string]()
	for i := range policies.Items {
		installed.Insert(policies.Items[i].Name)
	}
	for _, b := range bindings.Items {
		if installed.Has(b.Spec.PolicyName) && slices.Contains(b.Spec.ValidationActions, admissionregistrationv1.Deny) {
			active.Insert(b.Name)
		}
	}
	return active, err
}

// checkBackupIsolation warns about backup Secrets that contain a private key, and about encryption keys or S3 users
// that are shared between namespaces.
func (c *cluster) checkBackupIsolation(ctx context.Context) (Result, error) {
	keys, err := c.backupSecrets(ctx)
	if len(keys) == 0 {
		return skip("no EtcdBackup refers to a Secret"), err
	}
	var problems []string
	firstSecretWith := map[string]client.ObjectKey{}
	for _, key := range keys {
		secret := &corev1.Secret{}
		if err := c.client.Get(ctx, key, secret); err != nil {
			return Result{}, err
		}
		if len(secret.Data["key"]) > 0 {
			problems = append(problems, "Secret "+key.String()+" has a private key")
		}
		for _, field := range []string{agentapi.AccessKeyIDFile, "recipient"} {
			value := strings.TrimSpace(string(secret.Data[field]))
			firstSecretWith[value] = cmp.Or(firstSecretWith[value], key)
			if value != "" && firstSecretWith[value].Namespace != key.Namespace {
				problems = append(problems, fmt.Sprintf("Secrets %s and %s have the same %s", firstSecretWith[value], key, field))
			}
		}
	}
	if len(problems) > 0 {
		result := warn(summarize(problems, "; "), "give each namespace its own S3 user and key; store the private key outside the "+
			"meta cluster before you remove it from the Secret (docs/guides/backup-keys.md)")
		result.Details = problems
		return result, nil
	}
	return pass("no private key and nothing shared between namespaces in %s", render.Count(len(keys), "Secret")), nil
}

func (c *cluster) backupSecrets(ctx context.Context) (keys []client.ObjectKey, _ error) {
	backups, err := list[v1alpha1.EtcdBackup](ctx, c, &v1alpha1.EtcdBackupList{})
	seen := sets.New[client.ObjectKey]()
	for i := range backups {
		storage := backups[i].Spec.Storage
		for _, ref := range []*v1alpha1.SecretRef{storage.EncryptionSecretRef, cmp.Or(storage.S3, &v1alpha1.S3Storage{}).SecretRef} {
			if ref == nil {
				continue
			}
			if key := (client.ObjectKey{Namespace: backups[i].Namespace, Name: ref.Name}); !seen.Has(key) {
				seen.Insert(key)
				keys = append(keys, key)
			}
		}
	}
	return keys, ignoreMissingKind(err)
}
