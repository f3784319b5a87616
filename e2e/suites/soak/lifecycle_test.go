package soak

import (
	"context"
	"fmt"
	"slices"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/soak"
	"github.com/metapilot/metapilot/e2e/soak/check"
)

func (tc *tenant) upgrade(ctx context.Context, _ soak.Operation) error {
	// The controller manager requests every API that is enabled, so the guide has this check skipped.
	spec := fmt.Sprintf(`{"version": %q, "upgrade": {"requireBackup": true, "skipChecks": ["RemovedAPIs"]}}`, component.DefaultVersion)
	if err := tc.patch(ctx, "tenantcluster/"+tc.Name, spec); err != nil {
		return err
	}
	return tc.await(ctx, "the upgrade", func(t *v1alpha1.TenantCluster) bool {
		return t.Status.Version == component.DefaultVersion && t.Status.Upgrade != nil && t.Status.Upgrade.Phase == v1alpha1.UpgradeCompleted
	})
}

// rollout changes a flag, and waits until every pod has it.
func (tc *tenant) rollout(ctx context.Context, o soak.Operation) error {
	object, field, name, value := "tenantcluster/"+tc.Name, "apiServer", "max-requests-inflight", 400+tc.fleet.next()
	if o.Variant == "etcd" {
		field, name = "etcd", "max-txn-ops"
	}
	args := fmt.Sprintf(`{"extraArgs": [{"name": %q, "value": "%d"}]}`, name, value)
	if err := tc.patch(ctx, object, fmt.Sprintf(`{%q: %s}`, field, args)); err != nil {
		return err
	}
	flag, patched := fmt.Sprintf("--%s=%d", name, value), map[string]bool{tc.Name: true}
	return retry(ctx, "the rollout", func() error {
		// The target of a migration, which may be under way, has flags of its own.
		if t, err := tc.object(ctx); err == nil && o.Variant == "etcd" && !patched[t.ServingEtcdCluster("")] {
			target := t.ServingEtcdCluster("")
			_, err := tc.TryKubectl(ctx, "patch", "etcdcluster", target, "--type=merge", `--patch={"spec": {"managed": `+args+`}}`)
			patched[target] = err == nil
		}
		return tc.everyPod(ctx, o.Variant, func(pod *corev1.Pod) error {
			has := func(c corev1.Container) bool { return slices.Contains(c.Args, flag) }
			return expect(slices.ContainsFunc(pod.Spec.Containers, has), "pod %s lacks %s", pod.Name, flag)
		})
	})
}

// everyPod fails if the component has no pod.
func (tc *tenant) everyPod(ctx context.Context, name string, verify func(*corev1.Pod) error) error {
	pods, err := tc.podsOf(ctx, name)
	if err == nil && len(pods) == 0 {
		err = fmt.Errorf("%s has no pod", name)
	}
	for i := 0; err == nil && i < len(pods); i++ {
		err = verify(&pods[i])
	}
	return err
}

// resize raises a memory limit by an override.
func (tc *tenant) resize(ctx context.Context, o soak.Operation) error {
	const increase = 32 << 20
	var want int64
	eachLimit := func(visit func(limit int64) error) func() error {
		return func() error {
			return retry(ctx, "the memory limits of "+o.Variant, func() error {
				return tc.everyPod(ctx, o.Variant, func(pod *corev1.Pod) error {
					for _, s := range pod.Status.ContainerStatuses {
						if s.Name == o.Variant && s.Resources != nil {
							return visit(s.Resources.Limits.Memory().Value())
						}
					}
					return fmt.Errorf("pod %s does not run %s", pod.Name, o.Variant)
				})
			})
		}
	}
	return steps(
		eachLimit(func(limit int64) error { want = max(want, (limit+increase)>>20<<20); return nil }),
		func() error {
			return tc.metapilot(ctx, "override", tc.Name, o.Variant, fmt.Sprintf("--memory=%dMi", want>>20), "--reason=soak")
		},
		eachLimit(func(limit int64) error { return expect(limit >= want, "a pod has %dMi of %dMi", limit>>20, want>>20) }),
	)
}

func (tc *tenant) hibernate(ctx context.Context, _ soak.Operation) error {
	return steps(
		func() error { return tc.metapilot(ctx, "hibernate", tc.Name) },
		func() error { return pause(ctx, 15*time.Second) },
		// This fails while the tenant is stalled, such as by a mistake that is yet to be undone.
		func() error { return tc.metapilot(ctx, "wake", tc.Name) },
	)
}

// rotate follows docs/guides/rotate-credentials.md.
func (tc *tenant) rotate(ctx context.Context, o soak.Operation) error {
	name := o.Variant
	awaitPhase := func(phase v1alpha1.RotationPhase) func() error {
		return func() error { return tc.awaitRotation(ctx, v1alpha1.Credential(name), phase) }
	}
	if err := tc.metapilot(ctx, "rotate", "start", tc.Name, name); err != nil {
		return err
	}
	var before, after func() error
	confirm := []string{"rotate", "confirm", tc.Name, name}
	switch name {
	case "ca":
		before = func() error { return tc.runNodeScript(ctx) }
		after = before
	case "service-account": // As for a leaked key, because the overlap is longer than a run.
		confirm = append(confirm, "--force")
		before = func() error { return nil }
		after = func() error {
			return tc.asAdmin(ctx, "", "delete", "pods", "--namespace=kube-system", "--all", "--wait=false")
		}
	default:
		return awaitPhase(v1alpha1.RotationCompleted)()
	}
	return steps(
		awaitPhase(v1alpha1.RotationWaitingForClients),
		before,
		func() error {
			tc.checker.Forget(credentialName(name))
			return tc.metapilot(ctx, confirm...)
		},
		awaitPhase(v1alpha1.RotationCompleted),
		func() error { return tc.replaceCredential(ctx, name) },
		after,
	)
}

func (tc *tenant) awaitRotation(ctx context.Context, name v1alpha1.Credential, phase v1alpha1.RotationPhase) error {
	return retry(ctx, fmt.Sprintf("phase %s of the rotation", phase), func() error {
		t, err := tc.object(ctx)
		if err != nil {
			return err
		}
		return expect(slices.ContainsFunc(t.Status.Rotations, func(s v1alpha1.RotationStatus) bool {
			return s.Name == name && s.ID == t.RotationRequest(name).ID && s.Phase == phase
		}), "%+v; %s", t.Status.Rotations, describe(t.Status.Conditions))
	})
}

func (tc *tenant) runNodeScript(ctx context.Context) error {
	return retry(ctx, "the node script", func() error {
		out, err := hosted.Metapilot(ctx, tc.Scenario, "rotate", "node-script", tc.Name)
		if err == nil {
			out, err = tc.Worker.Shell(ctx, out)
		}
		return expect(err == nil, "%v: %s", err, out)
	})
}

func credentialName(signer string) string { return "the current credential of " + signer }

func (tc *tenant) expectValid(signer string, credential check.Credential) {
	tc.credentials.Store(signer, credential)
	tc.checker.ExpectValid(credentialName(signer), credential)
}

func (tc *tenant) replaceCredential(ctx context.Context, signer string) error {
	old, _ := tc.credentials.Load(signer)
	tc.checker.ExpectRetired(fmt.Sprintf("the credential of %s that was retired at %s", signer, time.Now().Format(time.TimeOnly)),
		old.(check.Credential))
	credential, err := tc.issue(ctx, signer)
	if err == nil {
		tc.expectValid(signer, credential)
	}
	return err
}

// issue returns the admin's certificate for "ca", and a token for "service-account".
func (tc *tenant) issue(ctx context.Context, signer string) (check.Credential, error) {
	if signer == "service-account" {
		token, err := tc.token(ctx, "client")
		return check.Credential{Token: token}, err
	}
	_, config, err := tc.adminKubeconfig(ctx)
	if err != nil {
		return check.Credential{}, err
	}
	return check.Credential{Cert: config.CertData, Key: config.KeyData}, nil
}

func (tc *tenant) token(ctx context.Context, account string) (token string, err error) {
	request := &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{ExpirationSeconds: new(int64(7 * 24 * 3600))}}
	err = retry(ctx, "a token of "+account, func() error {
		_, config, err := tc.adminKubeconfig(ctx)
		if err != nil {
			return err
		}
		config.Timeout = 20 * time.Second
		issued, err := kubernetes.NewForConfigOrDie(config).CoreV1().ServiceAccounts("default").
			CreateToken(ctx, account, request, metav1.CreateOptions{})
		if err == nil {
			token = issued.Status.Token
		}
		return err
	})
	return token, err
}
