package tenantcluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/credentials/userconfig"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

// issue generates and stores a plan's credentials. A failure blocks only the credentials that depend on it.
func (r *Reconciler) issue(ctx context.Context, tc *v1alpha1.TenantCluster, v *vault, p plan.Plan) (problem error) {
	for _, request := range p.Issue {
		data, err := r.make(tc, v, request, p)
		if err == nil {
			err = r.write(ctx, tc, v, request, data)
		}
		if request.From == plan.SourceKeyring && apierrors.IsConflict(err) { // The cache has not seen the replacement yet.
			continue
		}
		problem = errors.Join(problem, err)
		if err != nil && request.Kind != plan.Leaf {
			return problem
		}
	}
	return problem
}

func (r *Reconciler) make(tc *v1alpha1.TenantCluster, v *vault, request plan.Request, p plan.Plan) (map[string][]byte, error) {
	if request.From == plan.SourceKeyring {
		signer := v.rotation(request.Name).Signer()
		public, private := pairKeys(request.Name)
		return map[string][]byte{public: signer.Public, private: signer.Private}, nil
	}
	if request.From != "" {
		return maps.Clone(v.copies[request.From][request.Name]), nil
	}
	switch request.Kind {
	case plan.Keyring:
		return keyring.New(randomID()).Data()
	case plan.SigningKey:
		pair, err := newSigningKey(tc, v)
		return map[string][]byte{publicKey: pair.Cert, privateKey: pair.Key}, err
	case plan.Authority:
		a, err := pki.NewAuthority(request.CommonName, r.Clock.Now(), request.Validity)
		if err != nil {
			return nil, err
		}
		v.authorities[request.Name] = a
		return map[string][]byte{certKey: a.Cert, keyKey: a.Key}, nil
	default:
		return r.sign(v, request, p.Endpoint)
	}
}

// newSigningKey generates a service account key of the type in the spec, or else of the current one's.
func newSigningKey(tc *v1alpha1.TenantCluster, v *vault) (pki.Pair, error) {
	wanted := tc.Spec.Certificates.ServiceAccountKeyType
	if wanted == v1alpha1.KeyTypeRSA || wanted == "" && pki.IsRSA(v.data(plan.ServiceAccount)[privateKey]) {
		return pki.NewRSASigningKey()
	}
	return pki.NewSigningKey()
}

// sign issues a certificate, and wraps the admin's in a kubeconfig.
func (r *Reconciler) sign(v *vault, request plan.Request, at *v1alpha1.Endpoint) (map[string][]byte, error) {
	authority, err := v.authority(request.Signer)
	if err != nil {
		return nil, err
	}
	pair, err := authority.Issue(pki.Request{
		CommonName: request.CommonName, Organizations: request.Organizations, Hosts: request.Hosts, Client: request.Client,
		Validity: request.Validity,
	}, r.Clock.Now())
	rotation := v.rotation(request.Signer)
	trust := rotation.Trust(authority.Cert)
	pair.Cert = append(pair.Cert, slices.Concat(rotation.Chain(authority.Cert)...)...)
	if err != nil || request.Name != plan.Admin {
		return map[string][]byte{certKey: pair.Cert, keyKey: pair.Key, caKey: trust}, err
	}
	raw, err := userconfig.Admin{Server: server(at), CA: trust, Cert: pair.Cert, Key: pair.Key}.Encode()
	return map[string][]byte{kubeconfigKey: raw}, err
}

// write puts a credential into its Secret.
func (r *Reconciler) write(ctx context.Context, tc *v1alpha1.TenantCluster, v *vault, request plan.Request, data map[string][]byte) error {
	s := r.secret(tc, request)
	s.Data = data
	if have := v.secrets[request.Name]; have != nil && request.From == plan.SourceKeyring {
		// The Secret is immutable. The keyring has both generations, so nothing is lost if no Create follows.
		if err := r.drop(ctx, have); err != nil {
			return fmt.Errorf("replacing Secret %s: %w", client.ObjectKeyFromObject(s), err)
		}
		delete(v.secrets, request.Name)
		delete(v.authorities, request.Name)
	}
	if have := v.secrets[request.Name]; have != nil {
		s.ResourceVersion = have.ResourceVersion
		if err := r.Client.Update(ctx, s, client.FieldOwner(Owner)); err != nil {
			return fmt.Errorf("updating Secret %s: %w", client.ObjectKeyFromObject(s), err)
		}
	} else if err := r.Client.Create(ctx, s, client.FieldOwner(Owner)); apierrors.IsAlreadyExists(err) {
		return r.adoptSecret(ctx, v, s, request)
	} else if err != nil {
		return fmt.Errorf("creating Secret %s: %w", client.ObjectKeyFromObject(s), err)
	}
	v.secrets[request.Name] = s
	return nil
}

func (r *Reconciler) secret(tc *v1alpha1.TenantCluster, request plan.Request) *corev1.Secret {
	s := &corev1.Secret{Type: corev1.SecretTypeTLS}
	s.Name, s.Namespace, s.Labels = request.Name, plan.Namespace(tc), plan.Labels(tc)
	s.Labels[kindLabel] = string(request.Kind)
	s.Annotations = plan.KeepAnnotations()
	s.Annotations[requestAnnotation] = request.Key()
	if request.Kind != plan.Leaf {
		immutable := request.Kind != plan.Keyring
		s.Immutable, s.Finalizers = &immutable, []string{keepFinalizer}
	}
	switch {
	case request.Kind == plan.SigningKey, request.Kind == plan.Keyring:
		s.Type = corev1.SecretTypeOpaque
	case request.Name == plan.Admin:
		s.Name, s.Namespace, s.Type = plan.KubeconfigSecret(tc.Name), tc.Namespace, "cluster.x-k8s.io/secret"
		s.Labels["cluster.x-k8s.io/cluster-name"] = tc.Name
	}
	return s
}
