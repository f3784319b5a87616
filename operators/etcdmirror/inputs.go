package etcdmirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/etcdmirror/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

// The agents' Secret has the files of their own API, and those for each cluster under a prefix.
const (
	sourcePrefix = "source-"
	targetPrefix = "target-"
	endpointsKey = "endpoints"
	// issuedKey marks a certificate that the operator renews, which the agents reload without a restart.
	issuedKey = "issued"
)

var tlsFiles = []string{agentapi.CAFile, agentapi.CertFile, agentapi.KeyFile}

// section returns the entries with a prefix, without it.
func section(data map[string][]byte, prefix string) map[string][]byte {
	files := map[string][]byte{}
	for key, value := range data {
		if file, found := strings.CutPrefix(key, prefix); found {
			files[file] = value
		}
	}
	return files
}

func (r *Reconciler) observeInputs(ctx context.Context, s *state) (err error) {
	if s.inputs, err = agentrun.ReadInputs(ctx, r.Direct, r.Config, s.Mirror.Namespace, v1alpha1.BackupStorage{}); err != nil {
		return err
	}
	s.SetupProblem = cmp.Or(s.SetupProblem, s.inputs.Problem)
	stored := cmp.Or(s.secret, &corev1.Secret{}).Data
	s.secretData = map[string][]byte{}
	for _, file := range tlsFiles {
		s.secretData[file] = stored[file]
	}
	if len(stored[agentapi.KeyFile]) == 0 {
		if s.secretData, err = agentrun.NewTLS(s.Now); err != nil {
			return err
		}
	}
	return errors.Join(r.addAccess(ctx, s, sourcePrefix, s.Source, stored), r.addAccess(ctx, s, targetPrefix, s.Target, stored))
}

// addAccess adds the endpoints and credentials of a cluster to the Secret. Once the mirror has started, it falls back
// on the stored ones: a promotion must work although the source's objects were lost with the source.
func (r *Reconciler) addAccess(
	ctx context.Context, s *state, prefix string, ec *v1alpha1.EtcdCluster, stored map[string][]byte,
) error {
	previous := section(stored, prefix)
	files, err := r.access(ctx, s, ec, previous)
	switch {
	case err == nil:
	case !errors.Is(err, etcdaccess.ErrPending) && !errors.Is(err, etcdaccess.ErrInvalid):
		return err
	case len(previous) > 0 && s.Mirror.Status.Phase != v1alpha1.MirrorPreflight:
		files = previous
	default:
		s.SetupProblem = cmp.Or(s.SetupProblem, agentpod.Problem{
			Reason: plan.ClusterUnavailableReason, Message: err.Error() + "; see the status of the EtcdCluster",
			Transient: ec != nil && ec.Spec.Imported == nil && ec.Status.Identity == nil,
		})
	}
	for file, value := range files {
		s.secretData[prefix+file] = value
	}
	return nil
}

func (r *Reconciler) access(
	ctx context.Context, s *state, ec *v1alpha1.EtcdCluster, previous map[string][]byte,
) (map[string][]byte, error) {
	if ec == nil {
		return nil, fmt.Errorf("the source or the target is %w: not found", etcdaccess.ErrPending)
	}
	target, err := etcdaccess.Resolve(ctx, r.Client, ec)
	if err != nil {
		return nil, err
	}
	reader := r.Direct
	if target.Tenant != nil {
		reader = r.Client
	}
	files, err := agentrun.EtcdCredentials(ctx, reader, target, previous, s.Now)
	if err != nil {
		return nil, err
	}
	endpoints := target.Endpoints()
	if !target.Imported { // The desired members, unlike the voters, do not change and restart the agents in a repair.
		endpoints, files[issuedKey] = target.ClientURLs(target.Members), []byte("true")
	}
	files[endpointsKey] = []byte(strings.Join(endpoints, ","))
	return files, nil
}

// restartingData returns the part of the Secret whose change restarts the agents.
func restartingData(data map[string][]byte) map[string][]byte {
	data = maps.Clone(data)
	for _, prefix := range []string{sourcePrefix, targetPrefix} {
		if data[prefix+issuedKey] != nil {
			delete(data, prefix+agentapi.CertFile)
			delete(data, prefix+agentapi.KeyFile)
		}
	}
	return data
}

// observeLearnerInputs checks what the learner's etcd needs, which a promotion no longer runs.
func (r *Reconciler) observeLearnerInputs(ctx context.Context, s *state) (err error) {
	spec := s.Mirror.Spec.Learner
	switch {
	case spec == nil, s.Mirror.Status.Phase == v1alpha1.MirrorPromoting:
		return nil
	case s.Target == nil || s.Target.Spec.Managed == nil:
		s.reject(plan.ClusterUnavailableReason, "the target must be a standalone EtcdCluster; create %s", s.Mirror.Spec.Target.Name)
		return nil
	}
	if s.etcdImage = s.Target.Spec.Managed.Image; s.etcdImage == "" {
		if s.etcdImage, err = r.Images.Etcd(s.Target.Spec.Managed.Version); err != nil {
			s.reject(v1alpha1.ImagePullFailedReason, "%v, or set spec.managed.image of the target", err)
		}
	}
	if strings.HasPrefix(peerURL(s.Mirror), "https:") != (spec.PeerSecretRef != nil) {
		s.reject(agentpod.SecretInvalidReason, "set spec.learner.peerSecretRef if, and only if, the peer URL uses https")
	}
	return r.checkPeerSecret(ctx, s, spec.PeerSecretRef)
}

func (r *Reconciler) checkPeerSecret(ctx context.Context, s *state, ref *v1alpha1.SecretRef) error {
	if ref == nil {
		return nil
	}
	secret, err := agentrun.Find[corev1.Secret](ctx, r.Direct, s.key(ref.Name))
	for _, file := range tlsFiles {
		if secret == nil || len(secret.Data[file]) == 0 {
			s.reject(agentpod.SecretInvalidReason, "the learner needs a Secret %s with the keys %v; create it", ref.Name, tlsFiles)
		}
	}
	return err
}
