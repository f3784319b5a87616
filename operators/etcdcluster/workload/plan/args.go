package plan

import (
	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdflags"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/versions"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// versionProblem rejects an unsupported version change. It compares with the version that all members have run, not
// with the previous spec, so that an incomplete upgrade can be reverted.
func versionProblem(o Observed) problem {
	current := o.Cluster.Status.Version
	if good := etcdset.ReadDeployed(o.StatefulSet).History.Good; good != nil && versions.Minor(good.Annotations[tenantplan.VersionAnnotation]) >= versions.Minor(current) {
		current = good.Annotations[tenantplan.VersionAnnotation]
	}
	if message := etcdset.CheckVersionChange(current, o.Cluster.Spec.Managed.Version); message != "" {
		return problem{Reason: UnsupportedVersionChangeReason, Message: "spec.managed.version: " + message}
	}
	return problem{}
}

func args(ec *v1alpha1.EtcdCluster, r revision) ([]string, problem) {
	flags := etcdflags.Member{
		Names: Names(ec), Version: ec.Spec.Managed.Version, ServerDir: serverDir, PeerDir: peerDir, Standalone: true,
		Extra: ec.Spec.Managed.ExtraArgs,
		Without: etcdflags.Without{
			HashChecks: r < revisionIntegrity, Merging: r < revisionIdle, SlowProgress: r < revisionIdle, UniqueToken: r < revisionIdle,
		},
	}
	if message := flags.Check(); message != "" {
		return nil, problem{Reason: InvalidExtraArgsReason, Message: "spec.managed.extraArgs: " + message}
	}
	return flags.Args(), problem{}
}
