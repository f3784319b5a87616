package component

import "slices"

// Names of the components that a tenant's worker nodes need.
const (
	Kubeadm            = "kubeadm"
	Kubelet            = "kubelet"
	KubeProxy          = "kube-proxy"
	KonnectivityServer = "konnectivity-server"
	KonnectivityAgent  = "konnectivity-agent"
)

// Names of upstream's e2e.test, its runner, and the images that its api-machinery and auth tests use.
const (
	Conformance     = "conformance"
	Ginkgo          = "ginkgo"
	Agnhost         = "agnhost"
	Busybox         = "busybox"
	Nginx           = "nginx"
	SampleAPIServer = "sample-apiserver"
)

func workerComponents() []Component {
	all := []Component{konnectivity(KonnectivityServer, "server"), konnectivity(KonnectivityAgent, "agent")}
	for _, k := range []Component{
		kubernetes("v1.36.3", "", nil), kubernetes("v1.35.4", "v1.35.mod", nil),
		kubernetes(NextVersion, "v1.37.mod", nil), kubernetes(NewestVersion, "v1.38.mod", nil),
	} {
		for _, name := range []string{Kubeadm, Kubelet, KubeProxy} {
			k.Name, k.Package, k.Programs, k.Usually = name, "k8s.io/kubernetes/cmd/"+name, nil, "2 min"
			if name == KubeProxy {
				k.Root = kubeProxyRoot()
			}
			all = append(all, k)
		}
	}
	return all
}

func konnectivity(name, program string) Component {
	return Component{
		Name: name, Version: "v0.36.0", Folder: "konnectivity", Usually: "30 s",
		Package: "sigs.k8s.io/apiserver-network-proxy/cmd/" + program,
		Root:    &Root{Links: map[string]string{"proxy-" + program: "/" + name}},
	}
}

// kubeProxyRoot returns the root file system of the kube-proxy image. Like the official one, it includes iptables.
func kubeProxyRoot() *Root {
	root := &Root{
		Packages: []string{
			"iptables", "libxtables12", "libip4tc2", "libip6tc2", "libmnl0", "libnftnl11", "libnetfilter-conntrack3",
			"libnfnetlink0", "libc6",
		},
		Links: map[string]string{"usr/local/bin/kube-proxy": "/" + KubeProxy},
	}
	for _, program := range []string{"iptables", "ip6tables"} {
		for _, suffix := range []string{"", "-save", "-restore"} {
			root.Links["usr/sbin/"+program+suffix] = "xtables-nft-multi"
		}
	}
	return root
}

func conformanceComponents() []Component {
	nginx := shellRoot("nginx", "-g", "daemon off; user root; pid /tmp/nginx.pid;", "-c", "/etc/nginx.conf")
	nginx.Packages = append(nginx.Packages, "nginx", "libc6", "libcrypt1", "libpcre2-8-0", "libssl3", "zlib1g")
	nginx.Files = map[string]string{
		"etc/nginx.conf":     "events {}\nhttp { access_log off; server { listen 80; return 200; } }\n",
		"etc/passwd":         "root:x:0:0::/:/bin/sh\n",
		"etc/group":          "root:x:0:\n",
		"var/lib/nginx/keep": "",
	}
	return slices.Concat(upstreamTests(DefaultVersion, ""), upstreamTests(NextVersion, "v1.37.mod"), upstreamTests(NewestVersion, "v1.38.mod"), []Component{
		{Name: Busybox, Version: "debian", Root: shellRoot("sh"), Usually: "10 s"},
		{Name: Nginx, Version: "debian", Root: nginx, Usually: "10 s"},
	})
}

// upstreamTests are the parts of the conformance tests that come with a Kubernetes version.
func upstreamTests(version, modFile string) []Component {
	upstream := func(name, pkg, buildTime string) Component {
		c := kubernetes(version, modFile, nil)
		c.Name, c.Folder, c.Package, c.Programs, c.Usually = name, Conformance, pkg, nil, buildTime
		return c
	}
	tests := upstream(Conformance, "k8s.io/kubernetes/test/e2e", "5 min")
	tests.Test = true
	agnhost := upstream(Agnhost, "k8s.io/kubernetes/test/images/agnhost", "1 min")
	agnhost.Root = shellRoot("pause")
	sample := upstream(SampleAPIServer, "k8s.io/sample-apiserver", "1 min")
	sample.Root = &Root{}
	return []Component{tests, agnhost, sample, upstream(Ginkgo, "github.com/onsi/ginkgo/v2/ginkgo", "30 s")}
}

// shellRoot returns an image's root file system with BusyBox, and the given default command.
func shellRoot(command ...string) *Root {
	root := &Root{Packages: []string{"busybox-static"}, Links: map[string]string{}, Cmd: command}
	for _, applet := range []string{"sh", "cat", "echo", "ls", "sleep", "test", "true", "false"} {
		root.Links["bin/"+applet] = "busybox"
	}
	return root
}
