package tenants

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	promconfig "github.com/prometheus/prometheus/config"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/relabel"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/kvass/config"
	_ "github.com/metapilot/metapilot/kvass/coordinator/discovery" // which discoveries a configuration may have
)

// secret of a tenant, as the master-operator makes it.
func secret(t *testing.T, home, tenant string) *corev1.Secret {
	t.Helper()
	ca, err := pki.NewAuthority(tenant+" ca", time.Now(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := ca.Issue(pki.Request{CommonName: "cluster-scaler", Organizations: []string{"system:monitoring"}, Client: true, Validity: time.Hour}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return &corev1.Secret{
		Name: Secret, Namespace: home, Labels: map[string]string{v1alpha1.TenantLabel: tenant, v1alpha1.FleetLabel: "fleet"},
		Type: corev1.SecretTypeTLS, Data: map[string][]byte{"tls.crt": pair.Cert, "tls.key": pair.Key, "ca.crt": ca.Cert},
	}
}

// read the folder as kvass and Prometheus do.
func read(t *testing.T, folder string) (map[string]*promconfig.ScrapeConfig, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "prometheus.yml")
	if err := os.WriteFile(path, fmt.Appendf(nil, "scrape_config_files: [%q]\n", filepath.Join(folder, "*.yml")), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := config.Read(path)
	if err != nil {
		return nil, err
	}
	if len(f.Warnings) > 0 {
		t.Errorf("warnings: %q", f.Warnings)
	}
	all := map[string]*promconfig.ScrapeConfig{}
	for _, job := range f.Jobs {
		all[job.JobName] = job
	}
	return all, nil
}

// written are the jobs of a tenant with the Secret.
func written(t *testing.T, s *corev1.Secret) map[string]*promconfig.ScrapeConfig {
	t.Helper()
	folder := Folder{Path: t.TempDir(), Log: slog.New(slog.DiscardHandler)}
	if err := folder.write(s.Namespace, s); err != nil {
		t.Fatal(err)
	}
	jobs, err := read(t, folder.Path)
	if err != nil {
		t.Fatal(err)
	}
	return jobs
}

// TestEachComponentIsScrapedByOneJob: with the ports that the master-operator gives the pods.
func TestEachComponentIsScrapedByOneJob(t *testing.T) {
	jobs := written(t, secret(t, "tc-a-1", "a"))
	for _, tc := range []struct{ component, port, phase, want string }{
		{"kube-apiserver", "api", "Running", "tc-a-1/kube-apiserver https"},
		{"etcd", "metrics", "Running", "tc-a-1/others http"},
		{"etcd-events", "metrics", "Running", "tc-a-1/others http"},
		{"etcd", "client", "Running", ""},
		{"etcd", "peer", "Running", ""},
		{"kube-controller-manager", "metrics", "Running", "tc-a-1/others https"},
		{"kube-scheduler", "metrics", "Running", "tc-a-1/others https"},
		{"kube-scheduler", "metrics", "Failed", ""}, // evicted; its successor is another pod
	} {
		var got []string
		for name, job := range jobs {
			b := labels.NewBuilder(labels.FromStrings("job", name, model.SchemeLabel, job.Scheme, "__meta_kubernetes_namespace", "tc-a-1",
				"__meta_kubernetes_pod_name", "pod", "__meta_kubernetes_pod_phase", tc.phase, "__meta_kubernetes_pod_container_port_name", tc.port,
				"__meta_kubernetes_pod_label_metapilot_io_component", tc.component))
			if !relabel.ProcessBuilder(b, job.RelabelConfigs...) {
				continue
			}
			got = append(got, name+" "+b.Get(model.SchemeLabel))
			want := map[string]string{"job": tc.component, "tenant": "a", "fleet": "fleet", "namespace": "tc-a-1", "pod": "pod"}
			for label, value := range want {
				if b.Get(label) != value {
					t.Errorf("%v: label %s is %q, want %q", tc, label, b.Get(label), value)
				}
			}
		}
		if strings.Join(got, ", ") != tc.want {
			t.Errorf("%v: scraped by %q", tc, got)
		}
	}
}

// TestServersAreCheckedWhereTheyCanBe, and never get a token: what they could use elsewhere.
func TestServersAreCheckedWhereTheyCanBe(t *testing.T) {
	s := secret(t, "tc-a-1", "a")
	jobs := written(t, s)
	for name, job := range jobs {
		c := job.HTTPClientConfig
		if c.TLSConfig.InsecureSkipVerify != (name == "tc-a-1/others") || c.Authorization != nil || c.BasicAuth != nil || string(c.TLSConfig.Key) != string(s.Data["tls.key"]) {
			t.Errorf("%s: %+v", name, c)
		}
	}
	if got := jobs["tc-a-1/kube-apiserver"].HTTPClientConfig.TLSConfig; got.CA != string(s.Data["ca.crt"]) || got.ServerName != "kube-apiserver" {
		t.Errorf("%+v", got)
	}
}

// rights are those that the documentation gives it, and no more.
var rights = rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"secrets"}, ResourceNames: []string{Secret}, Verbs: []string{"list", "watch"}}

// asReader is a client with these rights alone.
func asReader(t *testing.T, env *testenv.Env, admin kubernetes.Interface) kubernetes.Interface {
	t.Helper()
	role := &rbacv1.ClusterRole{Name: "kvass", Rules: []rbacv1.PolicyRule{rights}}
	binding := &rbacv1.ClusterRoleBinding{
		Name: "kvass", RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "kvass"},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.UserKind, APIGroup: rbacv1.GroupName, Name: "kvass"}},
	}
	_, err := admin.RbacV1().ClusterRoles().Create(t.Context(), role, metav1.CreateOptions{})
	_, bound := admin.RbacV1().ClusterRoleBindings().Create(t.Context(), binding, metav1.CreateOptions{})
	user, known := env.AddUser(envtest.User{Name: "kvass"}, nil)
	if err := errors.Join(err, bound, known); err != nil {
		t.Fatal(err)
	}
	client, err := kubernetes.NewForConfig(user.Config())
	if err != nil {
		t.Fatal(err)
	}
	return client
}

func create(t *testing.T, admin kubernetes.Interface, s *corev1.Secret) {
	t.Helper()
	namespace := &corev1.Namespace{Name: s.Namespace}
	_, err := admin.CoreV1().Namespaces().Create(t.Context(), namespace, metav1.CreateOptions{})
	if err == nil {
		_, err = admin.CoreV1().Secrets(s.Namespace).Create(t.Context(), s, metav1.CreateOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
}

func testTenantsComeAndGo(t *testing.T, env *testenv.Env) {
	admin, err := kubernetes.NewForConfig(env.Config)
	if err != nil {
		t.Fatal(err)
	}
	reader := asReader(t, env, admin)
	folder := Folder{Path: filepath.Join(t.TempDir(), "tenants"), Log: slog.New(slog.DiscardHandler)}
	create(t, admin, secret(t, "tc-a-1", "a"))
	stranger := secret(t, "stranger", "")
	stranger.Labels = nil
	create(t, admin, stranger)
	if err := folder.Follow(t.Context(), reader, true); err != nil {
		t.Fatal(err)
	}
	jobs, err := read(t, folder.Path)
	if err != nil || len(jobs) != 2 || jobs["tc-a-1/kube-apiserver"] == nil {
		t.Fatalf("after the first time there are %v, %v", jobs, err)
	}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- folder.Follow(ctx, reader, false) }()

	create(t, admin, secret(t, "tc-b-1", "b"))
	await(t, folder.Path, 4, "tc-b-1/others")
	broken := secret(t, "tc-a-1", "a")
	broken.Data["tls.key"] = []byte("no key")
	if _, err := admin.CoreV1().Secrets("tc-a-1").Update(t.Context(), broken, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	create(t, admin, secret(t, "tc-c-1", "c"))
	await(t, folder.Path, 6, "tc-a-1/others") // also the one whose new certificate is broken
	if err := admin.CoreV1().Secrets("tc-a-1").Delete(t.Context(), Secret, metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	await(t, folder.Path, 4, "tc-c-1/others")
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// await so many jobs, one of which has the name.
func await(t *testing.T, folder string, n int, name string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for {
		jobs, err := read(t, folder)
		if err == nil && len(jobs) == n && jobs[name] != nil {
			return
		}
		select {
		case <-ctx.Done():
			t.Fatalf("never %d jobs with %s among them; last seen: %v, %v", n, name, jobs, err)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// What somebody else has written is neither removed nor overwritten.
func TestFolderOfOthersIsRefused(t *testing.T) {
	folder := t.TempDir()
	path := filepath.Join(folder, "prometheus.yml")
	if err := os.WriteFile(path, []byte("global: {}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	err := (&Folder{Path: folder, Log: slog.New(slog.DiscardHandler)}).Follow(t.Context(), nil, true)
	if err == nil || !strings.Contains(err.Error(), path) {
		t.Errorf("got %v, want an error that names the file", err)
	}
	if _, err := os.Stat(path); err != nil {
		t.Error(err)
	}
}
