package doctor

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/controller/shardlease"
)

// clockSkew is how far this machine's clock may be ahead of the leader's.
const clockSkew = time.Minute

func (c *cluster) checkLeases(ctx context.Context) (Result, error) {
	var held, problems []string
	for _, name := range []string{masterOperator, workloadRecommender, clusterScaler, kvass} {
		shards, err := c.shardsOf(name)
		if err != nil {
			return Result{}, err
		}
		for _, s := range shards {
			if flagValue(s.Deployment, "leader-elect") == "false" {
				continue
			}
			namespace := cmp.Or(flagValue(s.Deployment, "leader-namespace"), c.namespace)
			switch problem, err := c.leaseProblem(ctx, client.ObjectKey{Namespace: namespace, Name: shardlease.ForSelector(name, s.selector)}); {
			case err != nil:
				return Result{}, err
			case problem != "":
				problems = append(problems, s.Name+" has no leader: "+problem)
			default:
				held = append(held, s.Name)
			}
		}
	}
	if len(problems) > 0 {
		return fail(strings.Join(problems, "; "), "right after a rollout, retry in a minute; otherwise search the "+
			"controller's logs for leader election errors, and check this machine's clock"), nil
	}
	if len(held) == 0 {
		return skip("no controller with leader election is installed"), nil
	}
	return pass("held by a leader: %s", strings.Join(held, ", ")), nil
}

func (c *cluster) leaseProblem(ctx context.Context, key client.ObjectKey) (string, error) {
	var lease coordinationv1.Lease
	switch err := c.client.Get(ctx, key, &lease); {
	case apierrors.IsNotFound(err):
		return "its Lease does not exist", nil
	case err != nil:
		return "", err
	case ptr.Deref(lease.Spec.HolderIdentity, "") == "" || lease.Spec.RenewTime == nil:
		return "its Lease has no holder", nil
	}
	age := time.Since(lease.Spec.RenewTime.Time)
	if age > time.Duration(ptr.Deref(lease.Spec.LeaseDurationSeconds, 0))*time.Second+clockSkew {
		return fmt.Sprintf("its Lease was last renewed %s ago", age.Round(time.Second)), nil
	}
	return "", nil
}
