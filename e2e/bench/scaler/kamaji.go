package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/bench/internal/stormrig"
	"github.com/metapilot/metapilot/e2e/bench/rival"
	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
)

// The names that bench/tenant/kamaji.sh uses.
const kamajiNamespace, kamajiTenant = "kamaji", "peer"

// kamajiBench times the rescue of a real Kamaji's API server. Every storm gets a new control plane.
type kamajiBench struct {
	*benchmark
	checkout, work string
}

// rescues holds one autoscaler's results over all storms.
type rescues struct {
	seconds                             []float64
	unrescued, templateWrites, rollouts float64
}

func (b *benchmark) measureKamaji(ctx context.Context, checkout string) (err error) {
	work, err := os.MkdirTemp("", "metapilot-kamaji-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	k := &kamajiBench{benchmark: b, checkout: checkout, work: work}
	defer func() { err = errors.Join(err, k.script(context.WithoutCancel(ctx), "down")) }()
	if err := k.script(ctx, "up"); err != nil {
		return err
	}
	err = k.run(ctx, "create rolebinding cluster-scaler --clusterrole=metapilot:cluster-scaler-pods --serviceaccount=metapilot-system:cluster-scaler")
	if err != nil {
		return err
	}
	ours, err := k.storms(ctx, k.attachMetapilot, "scalingpolicies")
	if err != nil {
		return err
	}
	how := fmt.Sprintf("%d list storms against Kamaji's API server at 512Mi; VPA in mode %s", b.o.storms, b.o.vpaMode)
	rows := []bench.Row{
		bench.AtMost("oom_to_larger_limit_p50_seconds", "s", bench.Median(ours.seconds), 2, how),
		bench.AtMost("template_writes", "", ours.templateWrites, 0, "new generations of the Deployment"),
		bench.AtMost("rollouts", "", ours.rollouts, 0, "new revisions of the Deployment"),
		bench.AtMost("unrescued_storms", "", ours.unrescued, 0, fmt.Sprintf("within %s; each counts with the time waited", b.o.limit)),
	}
	if b.o.vpa {
		err = k.addVPA(ctx, rows)
	}
	return errors.Join(err, bench.Write(os.Stdout, filepath.Join(checkout, "bench"), "foreign", rows))
}

func (k *kamajiBench) addVPA(ctx context.Context, rows []bench.Row) (err error) {
	defer func() { err = errors.Join(err, rival.Remove(context.WithoutCancel(ctx), k.Cluster)) }()
	if err := rival.Install(ctx, k.Cluster, progress.New(os.Stdout)); err != nil {
		return err
	}
	theirs, err := k.storms(ctx, func(ctx context.Context) error {
		return rival.AttachOwner(ctx, k.Cluster, rival.Mode(k.o.vpaMode), kamajiNamespace, "kamaji.clastix.io/v1alpha1", "TenantControlPlane", kamajiTenant)
	}, "verticalpodautoscalers,verticalpodautoscalercheckpoints")
	if err != nil {
		return err
	}
	for i, value := range []float64{bench.Median(theirs.seconds), theirs.templateWrites, theirs.rollouts, theirs.unrescued} {
		rows[i] = rows[i].Beside("vpa", value)
	}
	return nil
}

func (k *kamajiBench) attachMetapilot(ctx context.Context) error {
	example, err := os.ReadFile(filepath.Join(k.checkout, "docs", "examples", "kamaji.yaml"))
	if err != nil {
		return err
	}
	policy := strings.NewReplacer("metapilot-system", kamajiNamespace, "up: DryRun", "up: Auto").Replace(string(example))
	if err := k.Cluster.Apply(ctx, kamajiNamespace, policy); err != nil {
		return err
	}
	return k.run(ctx, "wait clusterscaler/peer --for=create", "wait clusterscaler/peer --for=condition=Ready")
}

// storms runs each storm against a new control plane, and deletes the autoscaler's objects (resources) after each.
func (k *kamajiBench) storms(ctx context.Context, attach func(context.Context) error, resources string) (r rescues, err error) {
	for range k.o.storms {
		t, err := k.createTenant(ctx)
		if err != nil {
			return r, err
		}
		err = errors.Join(k.storm(ctx, t, attach, &r), k.run(ctx, "delete --all --timeout=2m "+resources+",tenantcontrolplanes",
			"delete deployment/peer service/peer --ignore-not-found --cascade=foreground --timeout=2m"))
		if err != nil {
			return r, err
		}
		fmt.Printf("seconds from the kill to a larger limit: %.2f\n", r.seconds)
	}
	return r, nil
}

// createTenant creates a Kamaji control plane. Only its API server gets a memory limit, by which the watcher finds its
// cgroup.
func (k *kamajiBench) createTenant(ctx context.Context) (*tenant, error) {
	ctx, cancel := context.WithTimeout(ctx, 8*time.Minute)
	defer cancel()
	if err := k.script(ctx, "tenant"); err != nil {
		return nil, err
	}
	config, err := k.Kubeconfig(ctx, kamajiTenant+"-admin-kubeconfig", "super-admin.conf")
	if err != nil {
		return nil, err
	}
	if err := load.Fill(ctx, config, load.APIServer, stormObjects/2, objectBytes); err != nil {
		return nil, err
	}
	// On a saturated machine, Kamaji's probe timeout of 1 s would restart the container, which would count as a kill.
	const deployment = `{"resources":{"apiServer":{"requests":{"cpu":"250m","memory":"256Mi"},"limits":{"memory":"512Mi"}}},` +
		`"probes":{"liveness":{"failureThreshold":30},"startup":{"failureThreshold":30}}}`
	err = k.run(ctx, `patch tenantcontrolplane/peer --type=merge -p {"spec":{"controlPlane":{"deployment":`+deployment+`}}}`,
		"wait deployment/peer --for=jsonpath={.spec.template.spec.containers[0].resources.limits.memory}=512Mi",
		"rollout status deployment/peer")
	if err != nil {
		return nil, err
	}
	t := &tenant{b: k.benchmark, namespace: kamajiNamespace, config: config}
	t.selector = client.MatchingLabels{"kamaji.clastix.io/name": kamajiTenant}
	return t, cluster.Poll(ctx, func(ctx context.Context) (bool, string) {
		pods, err := t.listPods(ctx, t.selector)
		return err == nil && len(pods) == 1, fmt.Sprint("waiting for the pod without a limit to end: ", err)
	})
}

// storm runs a list storm until the API server has been OOM-killed and runs with a larger limit, and adds the result to
// r.
func (k *kamajiBench) storm(ctx context.Context, t *tenant, attach func(context.Context) error, r *rescues) error {
	generation, revision, err := k.versions(ctx)
	if err := errors.Join(err, attach(ctx)); err != nil {
		return err
	}
	stormCtx, stop := context.WithTimeout(ctx, k.o.limit)
	defer stop()
	w, end := t.watch(stormCtx, "kube-apiserver")
	time.Sleep(time.Second) // for the watcher to find the container before it is killed
	if _, err := load.Storm(stormCtx, t.config, load.APIServer, 2*stormClients); err != nil {
		return err
	}
	for stormCtx.Err() == nil && !w.hasRecovered(1) {
		time.Sleep(100 * time.Millisecond)
	}
	stop()
	kills := end()
	if len(kills) == 0 {
		return errors.New("the storm did not kill Kamaji's API server")
	}
	if kills[0].recovered == 0 {
		r.unrescued++
	}
	r.seconds = append(r.seconds, recoverySeconds(kills)[0])
	time.Sleep(5 * time.Second) // for Kamaji to react
	newGeneration, newRevision, err := k.versions(ctx)
	r.templateWrites += newGeneration - generation
	r.rollouts += newRevision - revision
	return err
}

func (k *kamajiBench) versions(ctx context.Context) (generation, revision float64, err error) {
	var d appsv1.Deployment
	if err := k.Get(ctx, k.Key(kamajiTenant), &d); err != nil {
		return 0, 0, err
	}
	revision, err = strconv.ParseFloat(d.Annotations["deployment.kubernetes.io/revision"], 64)
	return float64(d.Generation), revision, err
}

// run runs kubectl commands in Kamaji's namespace.
func (k *kamajiBench) run(ctx context.Context, commands ...string) error {
	for _, command := range commands {
		if _, err := k.Kubectl(ctx, strings.Fields(command)...); err != nil {
			return err
		}
	}
	return nil
}

func (k *kamajiBench) script(ctx context.Context, verb string) error {
	return stormrig.RunKamajiScript(ctx, k.Cluster, k.checkout, verb, k.o.peer, k.work, "node-1", k.NodeAddress)
}
