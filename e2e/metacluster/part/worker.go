package part

import (
	_ "embed"
	"net/netip"
	"path/filepath"
	"strings"
	"text/template"

	"github.com/metapilot/metapilot/e2e/metacluster/network"
)

// Paths in the file system of a tenant's worker node.
const (
	WorkerBin   = nodeConfig + "/bin" // holds a script that stands in for systemctl
	WorkerSetup = nodeConfig + "/setup.sh"
)

var (
	//go:embed worker/kubelet.sh
	kubeletScript string
	//go:embed worker/systemctl.sh
	systemctlScript string
	//go:embed worker/setup.sh
	setupScript string
	//go:embed worker/kubelet.conf.tmpl
	dropInText string

	dropInTemplate = template.Must(template.New("drop-in").Parse(dropInText))
)

// RenderWorker returns the supervised processes (parts) and the files of a machine that is ready for "kubeadm join". It
// runs containerd, and a kubelet that waits to be started.
func RenderWorker(c Config, w network.Worker, kubelet string) Set {
	s := Set{Files: map[string]string{}}
	s.Parts = append(s.Parts, c.nodeHolder(w.Node))
	values, lib := c.nodeValues(w.Node), filepath.Join(c.NodeFolder(w.Name), "lib", "node")
	s.add(w.Name, w.Name+"/containerd", "/usr/bin/containerd", []string{"--config", nodeConfig + "/containerd.toml"},
		map[string]string{filepath.Join(lib, "containerd.toml"): render(containerdTemplate, values)})
	s.add(w.Name, w.Name+"/kubelet", nodeConfig+"/kubelet.sh", []string{kubelet, flag("node-ip", w.NodeIP)},
		map[string]string{
			filepath.Join(lib, "kubelet.sh"):                   kubeletScript,
			filepath.Join(lib, "setup.sh"):                     setupScript,
			filepath.Join(lib, "bin", "systemctl"):             systemctlScript,
			filepath.Join(lib, "kubelet.d", "10-machine.conf"): render(dropInTemplate, values),
		})
	return s
}

// WorkerCNI returns the path and content of a worker's CNI configuration, for the pod range that its tenant assigned.
func WorkerCNI(c Config, w network.Worker, pods netip.Prefix) (path, content string) {
	w.PodCIDR = pods
	content = strings.Replace(render(cniTemplate, c.nodeValues(w.Node)), `"ipMasq": false`, `"ipMasq": true`, 1)
	return filepath.Join(c.NodeFolder(w.Name), "lib", "node", "cni", "10-metapilot.conflist"), content
}
