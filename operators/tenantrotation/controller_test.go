package tenantrotation_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	authenticationv1 "k8s.io/api/authentication/v1"
	certificatesv1 "k8s.io/api/certificates/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/util/cert"
	"k8s.io/client-go/util/keyutil"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/kmsplugin"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
	"github.com/metapilot/metapilot/operators/tenantrotation"
)

const (
	home   = "tc-demo-0123abcd"
	marker = "marker-text-7f3a"
	// manySecrets is more than a page.
	manySecrets = 260
)

// fixture has one real API server, which is both the meta cluster and the tenant.
type fixture struct {
	t       *testing.T
	env     *testenv.Env
	c       client.Client
	dir     string
	tc      *v1alpha1.TenantCluster
	ca      *pki.Authority
	signing pki.Pair
	k       *keyring.Keyring
	secrets int // in the namespace default
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) file(name string, content []byte) string {
	path := filepath.Join(f.dir, name)
	f.must(os.WriteFile(path, content, 0o600))
	return path
}

func named(namespace, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: namespace, Name: name}
}

func (f *fixture) create(objects ...client.Object) {
	f.t.Helper()
	for _, o := range objects {
		f.must(f.c.Create(f.t.Context(), o))
	}
}

func start(t *testing.T) *fixture {
	f := &fixture{t: t, dir: t.TempDir(), k: keyring.New("test"), secrets: manySecrets}
	var err error
	f.ca, err = pki.NewAuthority("ca", time.Now(), time.Hour)
	f.must(err)
	f.signing, err = pki.NewSigningKey()
	f.must(err)
	f.tc = &v1alpha1.TenantCluster{ObjectMeta: named("default", "demo"), Spec: v1alpha1.TenantClusterSpec{Version: "v1.36.3"}}
	f.env = testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}, APIServer: map[string]string{
		"service-account-key-file":         f.file("sa.pub", f.signing.Cert),
		"service-account-signing-key-file": f.file("sa.key", f.signing.Key),
	}})
	scheme := runtime.NewScheme()
	f.must(errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)))
	f.c, err = client.New(f.env.Config, client.Options{Scheme: scheme})
	f.must(err)
	f.must(f.c.Patch(t.Context(), f.tc, client.RawPatch("application/apply-patch+yaml", []byte(
		"{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster, metadata: {name: demo}, spec: {version: v1.36.3}}",
	)), client.FieldOwner("test")))
	f.create(
		&corev1.Namespace{Name: home, Labels: plan.Labels(f.tc)},
		&corev1.Secret{ObjectMeta: named(home, plan.CA), Data: map[string][]byte{"tls.crt": f.ca.Cert, "tls.key": f.ca.Key}},
		&corev1.Secret{ObjectMeta: named(home, plan.APIServer), Data: map[string][]byte{"ca.crt": f.ca.Cert}},
		&corev1.Secret{ObjectMeta: named(home, v1alpha1.KeyringSecret)},
		&rbacv1.ClusterRoleBinding{
			ObjectMeta: named("", "admins"), RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "cluster-admin"},
			Subjects: []rbacv1.Subject{{Kind: rbacv1.GroupKind, Name: plan.AdminGroup}},
		})
	f.serveAsTenant()
	return f
}

// serveAsTenant makes the API server accept the tenant's CA, and serve its name, from its next start.
func (f *fixture) serveAsTenant() {
	host := plan.APIServer + "." + home + ".svc"
	serving, err := f.ca.Issue(pki.Request{CommonName: "tenant", Hosts: []string{host}, Validity: time.Hour}, time.Now())
	f.must(err)
	server := f.env.ControlPlane.GetAPIServer()
	server.Configure().Set("tls-sni-cert-key", f.file("tls.crt", serving.Cert)+","+f.file("tls.key", serving.Key))
	f.must(os.CopyFS(filepath.Join(f.dir, "certs"), os.DirFS(server.CertDir))) // Stop deletes the original.
	server.Authn = tenantAuthn{server.Authn, f}
}

// tenantAuthn adds the tenant's CA to envtest's client CA, which is written before each start.
type tenantAuthn struct {
	envtest.Authn
	f *fixture
}

func (a tenantAuthn) Start() error {
	a.f.must(a.Authn.Start())
	path := a.f.env.ControlPlane.GetAPIServer().Configure().Get("client-ca-file").Get(nil)[0]
	own, err := os.ReadFile(path)
	a.f.must(err)
	return os.WriteFile(path, append(own, a.f.ca.Cert...), 0o600)
}

// restart gives the API server the encryption configuration of a phase.
func (f *fixture) restart(phase v1alpha1.RotationPhase) {
	f.k.Rotations[v1alpha1.CredentialEncryptionKey] = keyring.Rotation{}.Enter(phase, time.Now())
	server := f.env.ControlPlane.GetAPIServer()
	server.Configure().Disable("encryption-provider-config")
	if config := f.k.EncryptionConfiguration(); config != nil {
		config = bytes.ReplaceAll(config, []byte(kmsplugin.SocketDir), []byte(f.dir))
		server.Configure().Set("encryption-provider-config", f.file("encryption.json", config))
	}
	f.must(server.Stop())
	server.CertDir = filepath.Join(f.dir, "certs")
	f.must(server.Start())
}

// work reconciles until the phase is done, or reports the given text.
func (f *fixture) work(name v1alpha1.Credential, until string) keyring.Progress {
	f.t.Helper()
	ctx := f.t.Context()
	data, err := f.k.Data()
	f.must(err)
	f.must(f.c.Update(ctx, &corev1.Secret{ObjectMeta: named(home, v1alpha1.KeyringSecret), Data: data}))
	f.tc.Status.Namespace = home
	f.tc.Status.Rotations = []v1alpha1.RotationStatus{{Name: name, Phase: f.k.Rotation(name).Phase}}
	f.must(f.c.Status().Update(ctx, f.tc))
	address, err := url.Parse(f.env.Config.Host)
	f.must(err)
	var progress keyring.Progress
	for deadline := time.Now().Add(2 * time.Minute); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		// Each step has a new reconciler, as after a restart of the operator.
		r := &tenantrotation.Reconciler{Client: f.c, Direct: f.c, Dialer: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, network, address.Host)
		}}
		_, err := r.Reconcile(ctx, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(f.tc)})
		f.must(err)
		stored := &corev1.ConfigMap{}
		f.must(f.c.Get(ctx, client.ObjectKey{Namespace: home, Name: keyring.ProgressConfigMap}, stored))
		if progress = f.k.Progress(name, stored.Data); progress.Done && until == "" || until != "" && strings.Contains(progress.Message, until) {
			return progress
		}
	}
	f.t.Fatalf("waited for %q, and the progress is %+v", until, progress)
	return progress
}

func (f *fixture) stored() *clientv3.GetResponse {
	f.t.Helper()
	etcd, err := clientv3.New(clientv3.Config{Endpoints: []string{f.env.ControlPlane.Etcd.URL.String()}, Logger: zap.NewNop()})
	f.must(err)
	defer etcd.Close()
	stored, err := etcd.Get(f.t.Context(), "/registry/secrets/default/", clientv3.WithPrefix())
	f.must(err)
	return stored
}

// expectStored checks how etcd holds the test's Secrets, and that the API server returns them.
func (f *fixture) expectStored(prefix string, inClear bool) {
	f.t.Helper()
	stored := f.stored()
	for _, kv := range stored.Kvs {
		if !bytes.HasPrefix(kv.Value, []byte(prefix)) || bytes.Contains(kv.Value, []byte(marker)) != inClear {
			f.t.Fatalf("%s is stored as %.60q, want the prefix %q", kv.Key, kv.Value, prefix)
		}
	}
	var list corev1.SecretList
	f.must(f.c.List(f.t.Context(), &list, client.InNamespace("default")))
	if len(stored.Kvs) != f.secrets || len(list.Items) != f.secrets || string(list.Items[0].Data["text"]) != marker {
		f.t.Fatalf("etcd has %d Secrets, and the API server returns %d", len(stored.Kvs), len(list.Items))
	}
}

func (f *fixture) addKey(name string) {
	f.k.Encryption = f.k.Encryption.WithNextKey(keyring.Key{Name: name, Secret: []byte(rand.Text() + rand.Text())[:keyring.KeySize]})
}

func (f *fixture) serveWidgets(served bool) {
	crd := &unstructured.Unstructured{}
	crd.SetAPIVersion("apiextensions.k8s.io/v1")
	crd.SetKind("CustomResourceDefinition")
	crd.SetName("widgets.example.com")
	f.must(f.c.Patch(f.t.Context(), crd, client.RawPatch("application/apply-patch+yaml", fmt.Appendf(nil,
		`{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: widgets.example.com},
		spec: {group: example.com, scope: Cluster, names: {plural: widgets, kind: Widget},
		versions: [{name: v1, served: %t, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}`, served,
	)), client.FieldOwner("test")))
}

func widget() *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "example.com/v1", "kind": "Widget", "metadata": map[string]any{"name": "a"},
	}}
}

func (f *fixture) eventually(try func() error) {
	f.t.Helper()
	require.Eventually(f.t, time.Minute, try)
}

func TestOnAPIServer(t *testing.T) {
	t.Parallel()
	f := start(t)
	for i := range manySecrets {
		f.create(&corev1.Secret{
			ObjectMeta: named("default", fmt.Sprint("secret-", i)), StringData: map[string]string{"text": marker}, Immutable: new(i%2 == 0),
		})
	}
	f.expectStored("k8s\x00", true)

	e := &f.k.Encryption
	*e = e.WithResources([]string{"deployments", "leases.coordination.k8s.io", "secrets", "widgets.example.com"})
	f.addKey("first")
	f.restart(v1alpha1.RotationRewriting)
	if p := f.work(v1alpha1.CredentialEncryptionKey, ""); fmt.Sprint(p.Unserved) != "[deployments widgets.example.com]" {
		t.Errorf("the unserved resources are %v", p.Unserved)
	}
	f.expectStored("k8s:enc:secretbox:v1:first:", false)
	f.serveWidgets(true)
	f.eventually(func() error { return f.c.Create(t.Context(), widget()) })
	f.serveWidgets(false)

	e.Current = e.Next
	f.addKey("second")
	f.restart(v1alpha1.RotationRewriting)
	e.Unserved = f.work(v1alpha1.CredentialEncryptionKey, "").Unserved
	f.expectStored("k8s:enc:secretbox:v1:second:", false)

	e.Current, e.Next = e.Next, keyring.Layout{} // Secrets lose the first key, and the skipped widget keeps it.
	f.restart(v1alpha1.RotationRewriting)
	f.serveWidgets(true)
	f.eventually(func() error { return f.c.Get(t.Context(), client.ObjectKeyFromObject(widget()), widget()) })
	f.expectStored("k8s:enc:secretbox:v1:second:", false)
	f.work(v1alpha1.CredentialEncryptionKey, "")
	f.expectStored("k8s\x00", true)

	f.waitsForNodes()
	f.waitsForTokens()
}

func (f *fixture) awaitClients(name v1alpha1.Credential, old, next pki.Pair) {
	f.k.Rotations[name] = keyring.Rotation{}.Enter(v1alpha1.RotationWaitingForClients, time.Now()).
		WithPairs(keyring.Pair{Public: old.Cert, Private: old.Key}, keyring.Pair{Public: next.Cert, Private: next.Key}, nil)
}

// issueToNode records that a CA has issued a kubelet's client certificate.
func (f *fixture) issueToNode(ca *pki.Authority, node string) client.Object {
	subject := pkix.Name{CommonName: "system:node:" + node, Organization: []string{"system:nodes"}}
	pair, err := ca.Issue(pki.Request{CommonName: subject.CommonName, Client: true, Validity: time.Hour}, time.Now())
	f.must(err)
	key, err := keyutil.ParsePrivateKeyPEM(pair.Key)
	f.must(err)
	request := &certificatesv1.CertificateSigningRequest{GenerateName: "csr-"}
	request.Spec.SignerName = certificatesv1.KubeAPIServerClientKubeletSignerName
	request.Spec.Usages = []certificatesv1.KeyUsage{certificatesv1.UsageClientAuth}
	request.Spec.Request, err = cert.MakeCSR(key, &subject, nil, nil)
	f.must(err)
	f.create(request)
	request.Status.Certificate = pair.Cert
	f.must(f.c.Status().Update(f.t.Context(), request))
	return request
}

func (f *fixture) waitsForNodes() {
	next, err := pki.NewAuthority("next", time.Now(), time.Hour)
	f.must(err)
	f.awaitClients(v1alpha1.CredentialCA, f.ca.Pair, next.Pair)
	f.create(&corev1.Node{ObjectMeta: named("", "a")}, &corev1.Node{ObjectMeta: named("", "b")})
	f.issueToNode(f.ca, "b")
	request := f.issueToNode(next, "a")
	f.work(v1alpha1.CredentialCA, "from the new CA: b;")
	f.must(f.c.Delete(f.t.Context(), request)) // as the tenant does after an hour
	f.issueToNode(next, "b")
	f.work(v1alpha1.CredentialCA, "")
}

func (f *fixture) waitsForTokens() {
	next, err := pki.NewSigningKey()
	f.must(err)
	f.awaitClients(v1alpha1.CredentialServiceAccount, f.signing, next)
	account, token := &corev1.ServiceAccount{ObjectMeta: named(home, "ci")}, &authenticationv1.TokenRequest{}
	f.create(account)
	f.must(f.c.SubResource("token").Create(f.t.Context(), account, token))
	secret := &corev1.Secret{
		ObjectMeta: named(home, "ci-token"), Type: corev1.SecretTypeServiceAccountToken,
		StringData: map[string]string{corev1.ServiceAccountTokenKey: token.Status.Token},
	}
	secret.Annotations = map[string]string{corev1.ServiceAccountNameKey: "ci"}
	f.create(secret)
	f.work(v1alpha1.CredentialServiceAccount, "old key: "+home+"/ci-token;")
	secret.Data = nil
	f.must(f.c.Update(f.t.Context(), secret))
	f.work(v1alpha1.CredentialServiceAccount, "")
}
