package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/machine"
	"github.com/metapilot/metapilot/e2e/metacluster/network"
	"github.com/metapilot/metapilot/e2e/metacluster/part"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	"github.com/metapilot/metapilot/e2e/metacluster/supervisor"
	"github.com/metapilot/metapilot/e2e/metacluster/wholefile"
)

// Worker is a simulated machine outside the meta cluster that can join a tenant as a node.
type Worker struct {
	network.Worker
	cluster *Cluster
	config  part.Config
	path    string // value of PATH for commands on the worker
}

// StartWorker starts a machine with containerd, the kubeadm and kubelet of a Kubernetes version, and the images of
// tenants' add-ons. The caller removes it, also after an error, if it is not nil.
func (c *Cluster) StartWorker(ctx context.Context, r *progress.Reporter, version string) (*Worker, error) {
	store, err := component.NewStore()
	if err != nil {
		return nil, err
	}
	kubeadm, err := BuildVersion(ctx, store, r, component.Kubeadm, version)
	if err != nil {
		return nil, err
	}
	kubelet, err := BuildVersion(ctx, store, r, component.Kubelet, version)
	if err != nil {
		return nil, err
	}
	images, err := c.workerImages(ctx, store, r)
	if err != nil {
		return nil, err
	}
	w := &Worker{
		cluster: c, config: part.Config{State: c.State, PauseImage: images[0].ImageRef(), AppArmor: machine.AppArmor()},
		path: fmt.Sprintf("%s:%s:%s:/usr/sbin:/usr/bin:/sbin:/bin", part.WorkerBin, kubeadm.Dir, kubelet.Dir),
	}
	if err := c.editParts(func(parts []supervisor.Part) ([]supervisor.Part, error) {
		return w.addTo(parts, kubelet.Path(component.Kubelet))
	}); err != nil {
		return nil, err
	}
	if _, err := c.load(ctx, w.Name, images); err != nil {
		return w, err
	}
	_, err = c.nodeOutput(ctx, w.Name, part.WorkerSetup, w.NodeIP.String(), network.PodSubnet.String())
	return w, err
}

// workerImages builds what a worker runs, the pause image first.
func (c *Cluster) workerImages(ctx context.Context, store component.Store, r *progress.Reporter) ([]component.Built, error) {
	names := []string{component.Pause, component.Workload, component.CoreDNS, component.KonnectivityAgent}
	var images []component.Built
	for _, name := range names {
		b, err := BuildVersion(ctx, store, r, name, "")
		if err != nil {
			return nil, err
		}
		images = append(images, b)
	}
	for _, proxy := range component.All() {
		if proxy.Name == component.KubeProxy && c.Images[proxy.Name+"@"+proxy.Version] != "" {
			b, err := buildOne(ctx, store, r, proxy)
			if err != nil {
				return nil, err
			}
			images = append(images, b)
		}
	}
	return images, nil
}

// addTo assigns the first unused worker number, writes the worker's files, and appends its processes to parts.
func (w *Worker) addTo(parts []supervisor.Part, kubelet string) ([]supervisor.Part, error) {
	for i := 1; i <= network.MaxWorkers; i++ {
		w.Worker = network.WorkerNumber(i)
		folder := w.config.NodeFolder(w.Name)
		if _, err := os.Stat(folder); err == nil {
			continue
		}
		set := part.RenderWorker(w.config, w.Worker, kubelet)
		errs := os.MkdirAll(filepath.Join(folder, "log"), 0o755)
		for path, text := range set.Files {
			errs = errors.Join(errs, wholefile.Write(path, []byte(text), 0o700))
		}
		return append(parts, set.Parts...), errs
	}
	return nil, fmt.Errorf("all %d workers are in use; run make down", network.MaxWorkers)
}

// editParts changes the list of processes (parts) that the supervisor runs, while it holds the cluster's lock.
func (c *Cluster) editParts(edit func([]supervisor.Part) ([]supervisor.Part, error)) error {
	lockFile, err := lock()
	if err != nil {
		return err
	}
	defer lockFile.Close()
	parts, err := c.files.ReadParts()
	if err != nil {
		return err
	}
	if parts, err = edit(parts); err != nil {
		return err
	}
	return c.files.WriteParts(parts)
}

// Shell runs a script on the worker, as root, and returns its output.
func (w *Worker) Shell(ctx context.Context, script string) (string, error) {
	cmd, err := w.cluster.InNode(ctx, w.Name, "/bin/bash", "-ec", script)
	if err != nil {
		return "", err
	}
	cmd.Env = []string{"PATH=" + w.path, "HOME=/var/lib/node"}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// SetPodCIDR configures the pod network, which a CNI add-on would do.
func (w *Worker) SetPodCIDR(pods netip.Prefix) error {
	path, content := part.WorkerCNI(w.config, w.Worker, pods)
	return wholefile.Write(path, []byte(content), 0o600)
}

// Load imports an image into the worker's containerd, and tags it with the given names.
func (w *Worker) Load(ctx context.Context, image component.Built, names ...string) error {
	if _, err := w.cluster.load(ctx, w.Name, []component.Built{image}); err != nil || len(names) == 0 {
		return err
	}
	_, err := w.cluster.nodeOutput(ctx, w.Name, slices.Concat(ctr, []string{"images", "tag", image.ImageRef()}, names)...)
	return err
}

// Remove switches the worker off and deletes its disk.
func (w *Worker) Remove() error { return w.cluster.removeMachine(w.Name) }
