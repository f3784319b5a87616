package adopt

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/network"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

const (
	// The port is one that the tenant can have as a node port.
	endpointName, endpointPort = "api.kubeadm.test", "30777"
	joinToken                  = "abcdef.0123456789abcdef"
	serviceRange, podRange     = "10.112.0.0/16", "10.200.0.0/16"
)

const kubeadmConfig = `
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: %[1]s, bindPort: ` + endpointPort + `}
nodeRegistration: {name: control-plane, criSocket: "unix:///run/none.sock"}
bootstrapTokens: [{token: ` + joinToken + `}]
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: %[2]s
controlPlaneEndpoint: ` + endpointName + `:` + endpointPort + `
certificatesDir: %[3]s
networking: {serviceSubnet: ` + serviceRange + `, podSubnet: ` + podRange + `, dnsDomain: corp.test}
apiServer:
  extraArgs:
  - {name: encryption-provider-config, value: /etc/kubernetes/enc/enc.yaml}
  - {name: service-account-issuer, value: "https://issuer.kubeadm.test"}
  - {name: audit-log-maxage, value: "30"}
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {x509: {clientCAFile: /etc/kubernetes/pki/ca.crt}}
`

const encryptionConfig = `
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- resources: [secrets, configmaps]
  providers:
  - aescbc: {keys: [{name: key1, secret: MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=}]}
  - identity: {}
`

// kubeadmCluster is a control plane whose files and objects kubeadm has made. Its components run on this machine as
// processes, with the flags of kubeadm's static pods.
type kubeadmCluster struct {
	*scenario.Scenario
	dir, etcdURL string
	// admin is that of admin.conf, with the machine's address in place of the endpoint's name.
	admin      *rest.Config
	api        *kubernetes.Clientset
	components []*exec.Cmd
}

func (k *kubeadmCluster) path(name string) string { return filepath.Join(k.dir, name) }

func (k *kubeadmCluster) must(err error) {
	k.Helper()
	if err != nil {
		k.Fatal(err)
	}
}

func startKubeadmCluster(s *scenario.Scenario) *kubeadmCluster {
	k := &kubeadmCluster{Scenario: s, dir: s.TempDir(), etcdURL: "https://" + etcdtest.Address(s.T)}
	config := fmt.Appendf(nil, kubeadmConfig, network.HostAddress, component.SelectedVersion(), k.path("pki"))
	k.must(os.WriteFile(k.path("kubeadm.yaml"), config, 0o600))
	k.must(os.WriteFile(k.path("enc.yaml"), []byte(encryptionConfig), 0o600))
	k.kubeadm("certs", "all")
	k.kubeadm("kubeconfig", "all", "--kubeconfig-dir", k.dir)
	for _, name := range []string{"admin", "super-admin", "controller-manager", "scheduler"} {
		text, err := os.ReadFile(k.path(name + ".conf"))
		k.must(err)
		k.must(os.WriteFile(k.path(name+".conf"), []byte(strings.ReplaceAll(string(text), endpointName, network.HostAddress.String())), 0o600))
	}
	k.startComponents()
	k.Eventually("the API server of the source is ready", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := k.Cluster.KubectlFor(ctx, k.path("super-admin.conf"), "get", "--raw=/readyz").CombinedOutput()
		return err == nil, string(out)
	})
	k.kubectl("create", "clusterrolebinding", "kubeadm:cluster-admins", "--clusterrole=cluster-admin", "--group=kubeadm:cluster-admins")
	k.kubeadm("upload-config", "all", "--kubeconfig", k.path("super-admin.conf"))
	k.kubeadm("bootstrap-token", "--kubeconfig", k.path("super-admin.conf"))
	info := k.kubectl("get", "configmap", "cluster-info", "-n", "kube-public", "-o", "jsonpath={.data.kubeconfig}")
	k.kubectl("patch", "configmap", "cluster-info", "-n", "kube-public", "-p",
		fmt.Sprintf(`{"data":{"kubeconfig":%q}}`, strings.ReplaceAll(info, network.HostAddress.String(), endpointName)))
	var err error
	k.admin, err = clientcmd.BuildConfigFromFlags("", k.path("admin.conf"))
	k.must(err)
	k.api = kubernetes.NewForConfigOrDie(k.admin)
	return k
}

func (k *kubeadmCluster) kubeadm(phase ...string) {
	k.Helper()
	args := append(append([]string{"init", "phase"}, phase...), "--config", k.path("kubeadm.yaml"))
	if out, err := exec.CommandContext(k.Context(), k.Build(component.Kubeadm, "").Path(component.Kubeadm), args...).CombinedOutput(); err != nil {
		k.Fatalf("kubeadm %v: %v\n%s", args, err, out)
	}
}

func (k *kubeadmCluster) kubectl(args ...string) string {
	k.Helper()
	out, err := k.Cluster.KubectlFor(k.Context(), k.path("super-admin.conf"), args...).CombinedOutput()
	if err != nil {
		k.Fatalf("kubectl %v: %v\n%s", args, err, out)
	}
	return string(out)
}

func (k *kubeadmCluster) startComponents() {
	peerURL := "http://" + etcdtest.Address(k.T)
	k.start(k.Build(component.Etcd, "").Path(component.Etcd), `--data-dir=etcd --client-cert-auth --trusted-ca-file=pki/etcd/ca.crt
		--cert-file=pki/etcd/server.crt --key-file=pki/etcd/server.key --listen-client-urls=`+k.etcdURL+
		` --advertise-client-urls=`+k.etcdURL+` --listen-peer-urls=`+peerURL)
	address := network.HostAddress.String()
	k.components = []*exec.Cmd{
		k.start(filepath.Join(k.Cluster.Tools, "kube-apiserver"), `--advertise-address=`+address+` --bind-address=`+address+`
			--secure-port=`+endpointPort+` --etcd-servers=`+k.etcdURL+` --service-cluster-ip-range=`+serviceRange+`
			--allow-privileged --authorization-mode=Node,RBAC --enable-admission-plugins=NodeRestriction --enable-bootstrap-token-auth
			--client-ca-file=pki/ca.crt --tls-cert-file=pki/apiserver.crt --tls-private-key-file=pki/apiserver.key
			--etcd-cafile=pki/etcd/ca.crt --etcd-certfile=pki/apiserver-etcd-client.crt --etcd-keyfile=pki/apiserver-etcd-client.key
			--proxy-client-cert-file=pki/front-proxy-client.crt --proxy-client-key-file=pki/front-proxy-client.key
			--requestheader-client-ca-file=pki/front-proxy-ca.crt --requestheader-allowed-names=front-proxy-client
			--requestheader-username-headers=X-Remote-User --requestheader-group-headers=X-Remote-Group
			--service-account-issuer=https://issuer.kubeadm.test --service-account-key-file=pki/sa.pub
			--service-account-signing-key-file=pki/sa.key --encryption-provider-config=enc.yaml`),
		k.start(filepath.Join(k.Cluster.Tools, "kube-scheduler"), `--kubeconfig=scheduler.conf --secure-port=0`),
		k.start(filepath.Join(k.Cluster.Tools, "kube-controller-manager"), `--kubeconfig=controller-manager.conf --secure-port=0
			--controllers=*,bootstrapsigner,tokencleaner --use-service-account-credentials --root-ca-file=pki/ca.crt
			--cluster-signing-cert-file=pki/ca.crt --cluster-signing-key-file=pki/ca.key --service-account-private-key-file=pki/sa.key
			--allocate-node-cidrs --cluster-cidr=`+podRange+` --flex-volume-plugin-dir=flex`),
	}
}

// start runs a program in the cluster's directory until the test ends.
func (k *kubeadmCluster) start(program, flags string) *exec.Cmd {
	log, err := os.Create(k.path(filepath.Base(program) + ".log"))
	k.must(err)
	cmd := exec.CommandContext(k.Context(), program, strings.Fields(flags)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = k.dir, log, log, &syscall.SysProcAttr{Setpgid: true}
	k.must(cmd.Start())
	k.Cleanup(func() {
		_, _ = cmd.Wait(), log.Close() // It has been killed.
		if text, _ := os.ReadFile(log.Name()); k.Failed() {
			k.Logf("%s: %s", filepath.Base(program), text[max(0, len(text)-800):])
		}
	})
	return cmd
}

// stop ends all components but etcd.
func (k *kubeadmCluster) stop() {
	for _, cmd := range k.components {
		k.must(cmd.Process.Kill())
	}
}

// etcdRevision reads the source's etcd as its API server does.
func (k *kubeadmCluster) etcdRevision() string {
	k.Helper()
	cmd := exec.CommandContext(k.Context(), k.Build(component.Etcd, "").Path("etcdctl"), "--endpoints="+k.etcdURL, "--cacert=pki/etcd/ca.crt",
		"--cert=pki/apiserver-etcd-client.crt", "--key=pki/apiserver-etcd-client.key", "get", "none", "--write-out=fields")
	cmd.Dir = k.dir
	out, err := cmd.Output()
	k.must(err)
	_, revision, _ := strings.Cut(string(out), `"Revision" : `)
	return strings.Fields(revision)[0]
}

// through returns a client that uses the endpoint's name and reaches it at an address, as after a change of DNS.
func through(config *rest.Config, address string) *kubernetes.Clientset {
	config = rest.CopyConfig(config)
	config.Host, config.ServerName = "https://"+net.JoinHostPort(address, endpointPort), endpointName
	return kubernetes.NewForConfigOrDie(config)
}
