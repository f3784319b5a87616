package main

import (
	"context"
	"encoding/base64"
	"encoding/json"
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
	"k8s.io/client-go/tools/clientcmd"

	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

const oomNamespace = "bench-overload"

// stormTenant is a tenant with 50 MB of events and 10 MB of ConfigMaps.
type stormTenant struct {
	cluster            *cluster.Cluster
	name, podNamespace string
	admin              caller
	users              []*rest.Config
	killed             map[string]bool // by container ID
}

func (t *stormTenant) kubectl(ctx context.Context, args ...string) (string, error) {
	return t.cluster.RunKubectl(ctx, append([]string{"--namespace", oomNamespace}, args...)...)
}

func (t *stormTenant) start(ctx context.Context, spec string) (*rest.Config, error) {
	node, err := t.kubectl(ctx, "get", "nodes", "-o", `jsonpath={.items[0].status.addresses[?(@.type=="InternalIP")].address}`)
	if err != nil {
		return nil, err
	}
	if err := t.cluster.Apply(ctx, oomNamespace, fmt.Sprintf(`
apiVersion: v1
kind: Namespace
metadata: {name: %s}
---
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: %s}
spec: {version: %s, expose: {type: NodePort, hostname: %q}%s}
`, oomNamespace, t.name, component.DefaultVersion, node, spec)); err != nil {
		return nil, err
	}
	if _, err := t.kubectl(ctx, "wait", "--for=condition=Ready", "tenantcluster", t.name, "--timeout=3m"); err != nil {
		return nil, err
	}
	encoded, readErr := t.kubectl(ctx, "get", "secret", t.name+"-kubeconfig", "-o", "jsonpath={.data.value}")
	kubeconfig, err := base64.StdEncoding.DecodeString(encoded)
	if err := errors.Join(readErr, err); err != nil {
		return nil, err
	}
	return clientcmd.RESTConfigFromKubeConfig(kubeconfig)
}

func (t *stormTenant) create(ctx context.Context, spec string) error {
	config, err := t.start(ctx, spec)
	if err != nil {
		return err
	}
	t.admin.config, t.killed = config, map[string]bool{}
	t.admin.client, err = rest.HTTPClientFor(config)
	if err != nil {
		return err
	}
	t.podNamespace, err = t.kubectl(ctx, "get", "tenantcluster", t.name, "-o", "jsonpath={.status.namespace}")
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
		ObjectMeta: metav1.ObjectMeta{Name: "storm"}, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.GroupKind, Name: "system:serviceaccounts:default"}},
	}, metav1.CreateOptions{})
	return err
}

func (t *stormTenant) delete(ctx context.Context) {
	if _, err := t.kubectl(ctx, "delete", "tenantcluster", t.name, "--ignore-not-found"); err != nil {
		fmt.Println(err)
	}
}

// settle waits until the tenant serves again, and returns the OOM kills since the last call. It replaces the pods that
// were killed, which would otherwise wait in back-off.
func (t *stormTenant) settle(ctx context.Context) (kills int, err error) {
	before := len(t.killed)
	time.Sleep(2 * time.Second) // for the kubelet to report a late kill
	err = cluster.Poll(ctx, func(ctx context.Context) (bool, string) {
		pods, err := t.killedPods(ctx)
		if err == nil && len(pods) > 0 {
			_, err = t.kubectl(ctx, append([]string{"--namespace", t.podNamespace, "delete", "pod", "--grace-period=1"}, pods...)...)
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

// killedPods counts the OOM kills in the pods' statuses, and returns the pods that have one.
func (t *stormTenant) killedPods(ctx context.Context) (names []string, _ error) {
	out, err := t.kubectl(ctx, "--namespace", t.podNamespace, "get", "pods", "-o", "json")
	var pods corev1.PodList
	if err == nil {
		err = json.Unmarshal([]byte(out), &pods)
	}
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
