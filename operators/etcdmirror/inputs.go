package etcdmirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/etcdmirror/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/tenantgate"
)

// Keys in a cluster's section of the agents' Secret, besides its credentials.
const (
	endpointsKey = "endpoints"
	// issuedKey marks a certificate that the operator renews, which the agents reload without a restart.
	issuedKey = "issued"
)

func (r *Reconciler) observeInputs(ctx context.Context, s *state) (err error) {
	if s.inputs, err = agentrun.ReadInputs(ctx, r.Direct, r.Config, s.Mirror.Namespace, v1alpha1.BackupStorage{}); err != nil {
		return err
	}
	s.SetupProblem = cmp.Or(s.SetupProblem, s.inputs.Problem)
	if s.secretData, err = agentrun.NewFiles(agentrun.Stored(s.secret), "", s.Now); err != nil {
		return err
	}
	return errors.Join(r.addAccess(ctx, s, agentrun.SourcePrefix, s.Source), r.addAccess(ctx, s, agentrun.TargetPrefix, s.Target))
}

// addAccess adds the endpoints and credentials of a cluster to the Secret. Once the mirror has started, it falls back
// on the stored ones: a promotion must work although the source's objects were lost with the source.
func (r *Reconciler) addAccess(ctx context.Context, s *state, prefix string, ec *v1alpha1.EtcdCluster) error {
	switch err, previous := r.addCurrentAccess(ctx, s, prefix, ec), agentrun.Stored(s.secret).Section(prefix); {
	case !etcdaccess.IsUnresolved(err):
		return err
	case len(previous) > 0 && s.Mirror.Status.Phase != v1alpha1.MirrorPreflight:
		s.secretData.Add(prefix, previous)
	default:
		s.SetupProblem = cmp.Or(s.SetupProblem, agentpod.Problem{
			Reason: plan.ClusterUnavailableReason, Message: err.Error() + "; see the status of the EtcdCluster",
			Transient: ec != nil && ec.Spec.Imported == nil && ec.Status.Identity == nil,
		})
	}
	return nil
}

func (r *Reconciler) addCurrentAccess(ctx context.Context, s *state, prefix string, ec *v1alpha1.EtcdCluster) error {
	if ec == nil {
		return fmt.Errorf("the source or the target is %w: not found", etcdaccess.ErrPending)
	}
	target, err := etcdaccess.Resolve(ctx, r.Client, ec)
	if err != nil {
		return err
	}
	reader := tenantgate.Reader(ctx, target.Tenant, r.Client, r.Direct)
	if err := s.secretData.AddCluster(ctx, reader, prefix, target, agentrun.Stored(s.secret), s.Now); err != nil {
		return err
	}
	s.secretData[prefix+endpointsKey] = []byte(strings.Join(target.StableEndpoints(), ","))
	if !target.Imported {
		s.secretData[prefix+issuedKey] = []byte("true")
	}
	return nil
}

// restartingData returns the part of the Secret whose change restarts the agents.
func restartingData(data agentrun.Files) agentrun.Files {
	return data.WithoutCertificates(slices.DeleteFunc([]string{agentrun.SourcePrefix, agentrun.TargetPrefix},
		func(prefix string) bool { return data[prefix+issuedKey] == nil })...)
}

// observeLearnerInputs picks the learner's etcd image and checks its peer Secret. A promotion needs neither.
func (r *Reconciler) observeLearnerInputs(ctx context.Context, s *state) (err error) {
	spec := s.Mirror.Spec.Learner
	switch {
	case spec == nil, s.Mirror.Status.Phase == v1alpha1.MirrorPromoting:
		return nil
	case s.Target == nil || s.Target.Spec.Managed == nil:
		s.reject(plan.ClusterUnavailableReason, "the target must be a standalone EtcdCluster; create %s", s.Mirror.Spec.Target.Name)
		return nil
	}
	s.etcdVersion = s.Target.Spec.Managed.Version
	if s.learner != nil && len(s.learner.Spec.Template.Spec.Containers) > 1 && !s.targetRunsItsSpec() {
		// etcd is the second container, after the agent. It keeps its image until the target runs the new one.
		s.etcdImage = s.learner.Spec.Template.Spec.Containers[1].Image
		s.etcdVersion = cmp.Or(s.Target.Status.Version, s.etcdVersion)
	} else if image := s.Target.Spec.Managed.Image; image != "" {
		s.etcdImage = image
	} else if s.etcdImage, err = r.Images.Etcd(s.Target.Spec.Managed.Version); err != nil {
		s.reject(v1alpha1.ImagePullFailedReason, "%v, or set spec.managed.image of the target", err)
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
	for _, file := range agentrun.TLSFiles {
		if secret == nil || len(secret.Data[file]) == 0 {
			s.reject(agentpod.SecretInvalidReason, "the learner needs a Secret %s with the keys %v; create it", ref.Name, agentrun.TLSFiles)
		}
	}
	return err
}

func (s *state) targetRunsItsSpec() bool {
	c := apimeta.FindStatusCondition(s.Target.Status.Conditions, v1alpha1.WorkloadReadyCondition)
	return c != nil && c.Status == metav1.ConditionTrue && c.ObservedGeneration == s.Target.Generation
}
