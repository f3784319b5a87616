package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"

	"github.com/metapilot/metapilot/e2e/charts"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	_ "github.com/metapilot/metapilot/e2e/metacluster/reentry" // images are loaded into nodes
	"github.com/metapilot/metapilot/internal/sleep"
)

// releaseCommit is the baseline of the ratios.
const releaseCommit = "2732e4818058ebb8f5408b7c6817f7f5f9341679"

var controllers = []string{component.MasterOperator, component.ClusterScaler, component.WorkloadRecommender}

// installShards runs the controllers of the checkout and of the earlier release side by side, as two shards.
func (b *benchmark) installShards(ctx context.Context) error {
	tree, err := os.MkdirTemp("", "metapilot-release-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(tree)
	fmt.Println("building", b.release.name)
	reporter := progress.New(os.Stderr)
	built, err := install.LoadRelease(ctx, b.c, reporter, releaseCommit, tree, append([]string{component.APIGateway}, controllers...)...)
	if err != nil {
		return err
	}
	helm, err := install.NewHelm(ctx, b.c, reporter)
	if err != nil {
		return err
	}
	values, err := helm.Values(ctx, install.Namespace, charts.Metapilot)
	if err != nil {
		return err
	}
	values["shards"] = []string{b.current.id(), b.release.id()}
	if recommender, ok := values["workloadRecommender"].(map[string]any); ok {
		delete(recommender, "args") // Tests sample more often than the default.
	}
	if err := helm.Upgrade(ctx, install.Namespace, charts.Metapilot, charts.Metapilot, values); err != nil {
		return err
	}
	for _, name := range controllers {
		if err := b.runRelease(ctx, name, built); err != nil {
			return fmt.Errorf("starting %s of %s: %w", name, b.release.name, err)
		}
	}
	// Wait for the new pods to win their leader elections, so that this does not count as creation time.
	return errors.Join(sleep.For(ctx, 20*time.Second),
		b.c.Apply(ctx, namespace, "apiVersion: v1\nkind: Namespace\nmetadata: {name: "+namespace+"}\n"))
}

// runRelease switches one controller of the release's shard to the release's image, without the flags that it lacks.
func (b *benchmark) runRelease(ctx context.Context, name string, built map[string]component.Built) error {
	help, err := exec.CommandContext(ctx, built[name].Path(name), "--help").CombinedOutput()
	if err != nil {
		return fmt.Errorf("reading its flags: %w: %s", err, help)
	}
	deployments, deployment := b.meta.AppsV1().Deployments(install.Namespace), name+"-shard-"+b.release.id()
	err = retry.RetryOnConflict(retry.DefaultBackoff, func() error {
		d, err := deployments.Get(ctx, deployment, metav1.GetOptions{})
		if err != nil {
			return err
		}
		c := &d.Spec.Template.Spec.Containers[0]
		c.Image = built[name].ImageRef()
		c.Args = slices.DeleteFunc(append(c.Args, "--api-gateway-image="+built[component.APIGateway].ImageRef()), func(arg string) bool {
			flag, _, _ := strings.Cut(arg, "=")
			return !strings.Contains(string(help), flag+" ")
		})
		_, err = deployments.Update(ctx, d, metav1.UpdateOptions{})
		return err
	})
	if err != nil {
		return err
	}
	return b.kubectl(ctx, "--namespace", install.Namespace, "rollout", "status", "deployment/"+deployment, "--timeout=3m")
}
