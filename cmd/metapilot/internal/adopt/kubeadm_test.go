package adopt

import (
	"crypto/aes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"k8s.io/apiserver/pkg/storage/value"
	aesvalue "k8s.io/apiserver/pkg/storage/value/encrypt/aes"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/manifest"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

const (
	clusterConfiguration = `
kubernetesVersion: v1.35.4
controlPlaneEndpoint: API.example.org:6443
networking: {serviceSubnet: 10.96.0.0/12, podSubnet: 192.168.0.0/16, dnsDomain: corp.example}
apiServer:
  extraArgs: {service-node-port-range: 80-32767, oidc-client-id: kubernetes}
controllerManager:
  extraArgs: [{name: node-cidr-mask-size, value: "25"}]
`
	encryptionFile = `{kind: EncryptionConfiguration, resources: [{resources: [secrets], providers: [%s]}]}`
	rightKey       = `{aescbc: {keys: [{name: key1, secret: MDEyMzQ1Njc4OWFiY2RlZg==}]}}`
	otherKey       = `{aescbc: {keys: [{name: key1, secret: ZmVkY2JhOTg3NjU0MzIxMA==}]}}`
)

// fixture is a stopped cluster with a node and an encrypted Secret.
type fixture struct {
	*testing.T
	options
	etcd *clientv3.Client
	// afterSnapshot may damage the file.
	afterSnapshot func()
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) write(name, content string) string {
	path := filepath.Join(f.pkiDir, name)
	f.must(os.WriteFile(path, []byte(content), 0o600))
	return path
}

func (f *fixture) put(key, stored string) {
	_, err := f.etcd.Put(f.Context(), key, stored)
	f.must(err)
}

func (f *fixture) remove(key string) {
	_, err := f.etcd.Delete(f.Context(), key, clientv3.WithPrefix())
	f.must(err)
}

func (f *fixture) putConfigMap(key string, data map[string]string) {
	raw, err := json.Marshal(object{"apiVersion": "v1", "kind": "ConfigMap", "data": data})
	f.must(err)
	f.put(key, string(raw))
}

func (f *fixture) setAPIServerFlags(flags string) {
	configuration := strings.Replace(clusterConfiguration, "{service-node-port-range: 80-32767, oidc-client-id: kubernetes}", flags, 1)
	f.putConfigMap(kubeadmConfigKey, map[string]string{"ClusterConfiguration": configuration})
}

func (f *fixture) writeCA(name string) string {
	ca, err := pki.NewAuthority(name, time.Now(), time.Hour)
	f.must(err)
	f.write(name+".crt", string(ca.Cert))
	f.write(name+".key", string(ca.Key))
	return string(ca.Cert)
}

func (f *fixture) override(spec string) {
	f.overrides = f.write("tenant.yaml", "apiVersion: metapilot.io/v1alpha1\nkind: TenantCluster\nspec: "+spec)
}

func newFixture(t *testing.T, etcd *clientv3.Client) *fixture {
	f := &fixture{T: t, etcd: etcd, pkiDir: t.TempDir(), afterSnapshot: func() {}}
	f.remove("/registry/")
	signing, err := pki.NewSigningKey()
	f.must(err)
	f.write("sa.pub", string(signing.Cert))
	f.write("sa.key", string(signing.Key))
	f.putConfigMap(authenticationKey, map[string]string{"client-ca-file": f.writeCA("ca"), "requestheader-client-ca-file": f.writeCA("front-proxy-ca")})
	f.putConfigMap(kubeadmConfigKey, map[string]string{"ClusterConfiguration": clusterConfiguration})
	f.put(nodePrefix+"a", `{"apiVersion":"v1","kind":"Node","metadata":{"name":"a"},"spec":{"podCIDRs":["192.168.1.0/25"]}}`)
	f.put(apiServerPrefix+"10.0.0.1", "stopped since")
	f.remove(apiServerPrefix)
	block, err := aes.NewCipher([]byte("0123456789abcdef"))
	f.must(err)
	encrypted, err := aesvalue.NewCBCTransformer(block).TransformToStorage(t.Context(), []byte("k8s\x00secret"), value.DefaultContext{})
	f.must(err)
	f.put("/registry/secrets/default/a", "k8s:enc:aescbc:v1:key1:"+string(encrypted))
	f.encryptionConfig = f.write("enc.yaml", fmt.Sprintf(encryptionFile, rightKey))
	return f
}

// read returns the manifest and the warnings, or the refusal.
func (f *fixture) read() string {
	f.snapshot = filepath.Join(f.pkiDir, "prod.db")
	f.must(saveSnapshot(f.Context(), f.etcd, f.snapshot))
	f.afterSnapshot()
	var out strings.Builder
	s := &source{key: client.ObjectKey{Namespace: "fleet", Name: "prod"}, scratchDir: f.TempDir(), progress: func(line string) { out.WriteString(line + "\n") }}
	if err := f.readKubeadm(f.Context(), s); err != nil {
		return "refused: " + err.Error()
	}
	if problems, err := manifest.Validate(s.manifest, nil); err != nil || len(problems) > 0 {
		f.Errorf("the CRD refuses the manifest: %v, %v", problems, err)
	}
	text, err := yaml.Marshal(s.manifest.Object)
	f.must(err)
	return out.String() + strings.Join(strings.Fields(string(text)), " ")
}

func TestKubeadmSource(t *testing.T) {
	etcd := etcdtest.Start(t, etcdtest.Options{}).Client()
	for want, change := range map[string]func(*fixture){
		"network: clusterDomain: corp.example nodeCIDRMaskSize: 25 podCIDRs: - 192.168.0.0/16 serviceCIDRs: - 10.96.0.0/12 version: v1.35.4": func(*fixture) {},
		"Warning: --oidc-client-id of the source's apiServer does not carry over":                                                            func(*fixture) {},
		"- name: v value: \"2\" - name: encryption-provider-config value: /etc/kubernetes/encryption.yaml - name: service-node-port-range": func(f *fixture) {
			f.override(`{apiServer: {extraArgs: [{name: v, value: "2"}]}}`)
		},
		"extraSANs: - api.example.org hostname: new.example.org": func(f *fixture) { f.override("{expose: {hostname: new.example.org}}") },
		"Warning: nodes use port 6443":                           func(f *fixture) { f.override("{expose: {type: OpenShiftRoute}}") },
		"kubeletConfiguration: clusterDNS: - 169.254.20.10 maxPods: 250": func(f *fixture) {
			f.putConfigMap(kubeletConfigKey, map[string]string{"kubelet": "{clusterDNS: [169.254.20.10], maxPods: 250}"})
		},
		"lacks ca.key, sa.key; ": func(f *fixture) {
			f.must(os.Remove(filepath.Join(f.pkiDir, "ca.key")))
			f.must(os.Remove(filepath.Join(f.pkiDir, "sa.key")))
		},
		"the cluster does not trust front-proxy-ca.crt": func(f *fixture) { f.writeCA("front-proxy-ca") },
		"private key does not match the public key": func(f *fixture) {
			other, _ := pki.NewSigningKey()
			f.write("sa.key", string(other.Key))
		},
		"prod.db: BackupTruncated": func(f *fixture) { f.afterSnapshot = func() { f.must(os.Truncate(f.snapshot, 8192)) } },
		`refused: the source is still being written: the API server at "10.0.0.2"`: func(f *fixture) { f.put(apiServerPrefix+"10.0.0.2", "") },
		`Warning: the API server at "10.0.0.2" was running`:                        func(f *fixture) { f.put(apiServerPrefix+"10.0.0.2", ""); f.allowRunning = true },
		`protects 1 object, such as "/registry/secrets/default/a"`:                 func(f *fixture) { f.encryptionConfig = "" },
		"enc.yaml decrypts 1 object":                                               func(f *fixture) { f.write("enc.yaml", fmt.Sprintf(encryptionFile, otherKey)) },
		"it has a KMS provider":                                                    func(f *fixture) { f.write("enc.yaml", fmt.Sprintf(encryptionFile, "{kms: {name: a}}")) },
		"not that of a Kubernetes cluster's main etcd":                             func(f *fixture) { f.remove(authenticationKey) },
		"set spec.version":                                                         func(f *fixture) { f.remove(kubeadmConfigKey) },
		"node a has the pod range 192.168.1.0/25, which is outside 10.244.0.0/16":  func(f *fixture) { f.remove(kubeadmConfigKey); f.override("{version: v1.35.4}") },
		"spec.version cannot be v1.36.3":                                           func(f *fixture) { f.override("{version: v1.36.3}") },
		"serviceCIDRs cannot be 10.96.0.0/16":                                      func(f *fixture) { f.override("{network: {serviceCIDRs: null}}") },
		"tenant.yaml:4: etcd: unknown field":                                       func(f *fixture) { f.override("{replicas: 2}\netcd: {members: 3}") },
		"tenant.yaml:5: spec.members: unknown field":                               func(f *fixture) { f.override("\n  etcd:\n  members: 3") },
		"tenant.yaml:3: spec.replicas: expected integer":                           func(f *fixture) { f.override(`{replicas: "2"}`) },
		"tenant.yaml:3: spec.etcd.members: ":                                       func(f *fixture) { f.override("{etcd: {members: 2}}") },
		"tenant.yaml:4: metadata.team":                                             func(f *fixture) { f.override("{}\nmetadata: {team: a}") },
		"of the field in line 2":                                                   func(f *fixture) { f.write("enc.yaml", "kind: EncryptionConfiguration\nproviders: []") },
		"spec.encryption cannot be combined":                                       func(f *fixture) { f.override("{encryption: {}}") },
		"some of its objects are in another etcd": func(f *fixture) {
			f.setAPIServerFlags(`{etcd-servers-overrides: "/events#https://events.example.org:2379"}`)
		},
		"its API servers have --encryption-provider-config": func(f *fixture) { // Only the flag shows that it encrypts.
			f.setAPIServerFlags("{encryption-provider-config: /etc/enc.yaml}")
			f.remove("/registry/secrets/")
			f.encryptionConfig = ""
		},
		"acceptedIssuers: - https://old.example.org serviceAccountIssuer: https://new.example.org": func(f *fixture) {
			f.setAPIServerFlags(`[{name: service-account-issuer, value: "https://new.example.org"},
    {name: service-account-issuer, value: "https://old.example.org"}]`)
		},
		"clusterDomain cannot be cluster.local": func(f *fixture) { f.override("{network: {clusterDomain: null}}") },
	} {
		t.Run("", func(t *testing.T) {
			f := newFixture(t, etcd)
			change(f)
			if got := f.read() + "; "; !strings.Contains(got, want) {
				t.Errorf("got %s\nwant %s", got, want)
			}
		})
	}
}

func TestUnusableCAIsRefused(t *testing.T) {
	f := &fixture{T: t, pkiDir: t.TempDir()}
	signing, err := pki.NewSigningKey()
	f.must(err)
	f.write("sa.pub", string(signing.Cert))
	f.write("sa.key", string(signing.Key))
	f.writeCA("ca")
	f.writeCA("front-proxy-ca")
	_, err = readPKI(f.pkiDir, time.Now().Add(2*time.Hour))
	f.expect(err, "the CA expired")

	f.write("front-proxy-ca.key", string(signing.Key))
	_, err = readPKI(f.pkiDir, time.Now())
	f.expect(err, "front-proxy-ca.key in "+f.pkiDir+": tls: private key does not match")
}
