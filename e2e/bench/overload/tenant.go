package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/e2e/bench/internal/stormrig"
	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
)

// stormTenant is a tenant with 50 MB of events and 10 MB of ConfigMaps.
type stormTenant struct {
	rig                *stormrig.Rig
	name, podNamespace string
	admin              caller
	users              []*rest.Config
	killed             map[string]bool // by container ID
}

func (t *stormTenant) create(ctx context.Context, fields ...string) error {
	config, namespace, err := t.rig.CreateTenant(ctx, t.name, "", fields...)
	if err != nil {
		return err
	}
	t.admin.config, t.podNamespace, t.killed = config, namespace, map[string]bool{}
	t.admin.client, err = rest.HTTPClientFor(config)
	if err != nil {
		return err
	}
	return errors.Join(t.createUsers(ctx), load.Fill(ctx, config, load.Etcd, 1000, 50_000), load.Fill(ctx, config, load.APIServer, 500, 20_000))
}

func (t *stormTenant) createUsers(ctx context.Context) error {
	config := rest.CopyConfig(t.admin.config)
	config.QPS = -1
	api := kubernetes.NewForConfigOrDie(config)
	accounts := api.CoreV1().ServiceAccounts(metav1.NamespaceDefault)
	for i := range slices.MaxFunc(load.Patterns, func(a, b load.Pattern) int { return a.Users - b.Users }).Users {
		meta := metav1.ObjectMeta{Name: fmt.Sprint("storm-", i)}
		if _, err := accounts.Create(ctx, &corev1.ServiceAccount{ObjectMeta: meta}, metav1.CreateOptions{}); err != nil {
			return err
		}
		token, err := accounts.CreateToken(ctx, meta.Name, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
		if err != nil {
			return err
		}
		user := rest.AnonymousClientConfig(config)
		user.BearerToken = token.Status.Token
		t.users = append(t.users, user)
	}
	_, err := api.RbacV1().ClusterRoleBindings().Create(ctx, &rbacv1.ClusterRoleBinding{
		Name: "storm", RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.GroupKind, Name: "system:serviceaccounts:default"}},
	}, metav1.CreateOptions{})
	return err
}

func (t *stormTenant) delete(ctx context.Context) {
	if err := t.rig.Remove(ctx, "tenantcluster", t.name); err != nil {
		fmt.Println(err)
	}
}

// settle waits until the tenant serves again, and returns the OOM kills since the last call. It replaces the pods that
// were killed, which would otherwise wait in back-off.
func (t *stormTenant) settle(ctx context.Context) (kills int, err error) {
	before := len(t.killed)
	time.Sleep(2 * time.Second) // for the kubelet to report a late kill
	err = cluster.Poll(ctx, func(ctx context.Context) (bool, string) {
		pods, err := t.recordOOMKills(ctx)
		if err == nil && len(pods) > 0 {
			_, err = t.rig.Kubectl(ctx, append([]string{"--namespace", t.podNamespace, "delete", "pod", "--grace-period=1"}, pods...)...)
		}
		if err == nil {
			bounded, cancel := context.WithTimeout(ctx, bystanderTimeout)
			defer cancel()
			_, err = t.admin.get(bounded, "/api/v1/events?limit=1")
		}
		return err == nil && len(pods) == 0, fmt.Sprint(err)
	})
	return len(t.killed) - before, err
}

// recordOOMKills adds the OOM-killed containers to t.killed, and returns the names of their pods.
func (t *stormTenant) recordOOMKills(ctx context.Context) (names []string, _ error) {
	var pods corev1.PodList
	err := t.rig.List(ctx, &pods, client.InNamespace(t.podNamespace))
	for _, pod := range pods.Items {
		for _, s := range pod.Status.ContainerStatuses {
			for _, end := range []*corev1.ContainerStateTerminated{s.State.Terminated, s.LastTerminationState.Terminated} {
				if end != nil && end.Reason == "OOMKilled" {
					t.killed[end.ContainerID], names = true, append(names, pod.Name)
				}
			}
		}
	}
	return slices.Compact(names), err
}
