package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/metacluster/cgroup"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/machine"
	"github.com/metapilot/metapilot/e2e/metacluster/network"
	"github.com/metapilot/metapilot/e2e/metacluster/part"
	"github.com/metapilot/metapilot/e2e/metacluster/supervisor"
)

// evictionThreshold is the kubelet's evictionHard for memory, which is not allocatable.
const evictionThreshold = 100 << 20

// NodeOptions describe a node to add.
type NodeOptions struct {
	Memory     int64 // allocatable bytes
	Labels     map[string]string
	Taints     []corev1.Taint
	ProviderID string
	// Images are copied from the first node, in addition to those that every node needs.
	Images []string
}

// AddNode starts another node, and does not wait until it is Ready. If the name is not empty, the caller removes the
// node, also after an error.
func (c *Cluster) AddNode(ctx context.Context, o NodeOptions) (name string, err error) {
	var node network.Node
	err = c.editParts(func(parts []supervisor.Part) ([]supervisor.Part, error) {
		if node, err = c.unusedNode(parts); err != nil {
			return nil, err
		}
		added, err := c.prepareNode(node, parts, o.Memory)
		return append(parts, added...), err
	})
	if err != nil {
		return node.Name, err
	}
	images := append([]string{c.Images[component.Pause], c.Images[component.VolumeProvisioner]}, o.Images...)
	if err := c.copyImages(ctx, c.Nodes[0].Name, node.Name, images); err != nil {
		return node.Name, err
	}
	client, err := c.Client()
	if err != nil {
		return node.Name, err
	}
	pods := node.PodCIDR.String()
	if _, err := client.CoreV1().Nodes().Create(ctx, &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: node.Name, Labels: o.Labels},
		Spec:       corev1.NodeSpec{PodCIDR: pods, PodCIDRs: []string{pods}, Taints: o.Taints, ProviderID: o.ProviderID},
	}, metav1.CreateOptions{}); err != nil {
		return node.Name, fmt.Errorf("creating Node %s: %w", node.Name, err)
	}
	return node.Name, c.Start(node.Name)
}

func (c *Cluster) unusedNode(parts []supervisor.Part) (network.Node, error) {
	for _, node := range network.Nodes(len(c.Nodes) + network.MaxAddedNodes) {
		if !slices.ContainsFunc(parts, func(p supervisor.Part) bool { return p.Name == node.Name }) {
			return node, nil
		}
	}
	return network.Node{}, fmt.Errorf("at most %d nodes can be added to the meta cluster", network.MaxAddedNodes)
}

// prepareNode writes a node's files, and returns its parts: the processes that the supervisor runs for it. They use the
// first node's binaries. The kubelet is Held, which keeps it stopped until AddNode has copied the images.
func (c *Cluster) prepareNode(node network.Node, running []supervisor.Part, memory int64) ([]supervisor.Part, error) {
	total, err := machine.Memory()
	if err != nil {
		return nil, err
	}
	config := part.Config{
		State: c.State, Nodes: c.Nodes, Kubernetes: map[string]string{}, PauseImage: c.Images[component.Pause],
		Memory: total, NodeMemory: memory + evictionThreshold, AppArmor: machine.AppArmor(), TimeoutFactor: c.timeoutFactor,
	}
	for _, p := range running {
		if p.Needs == c.Nodes[0].Name {
			config.Kubernetes[filepath.Base(p.Name)] = p.Path
		}
	}
	nodes := []network.Node{node}
	if err := writeIdentities(part.Config{State: c.State, Nodes: nodes}, time.Now()); err != nil {
		return nil, err
	}
	set := part.RenderNode(config, node)
	for i := range set.Parts {
		set.Parts[i].Held = filepath.Base(set.Parts[i].Name) == "kubelet"
	}
	return set.Parts, writeNodeFiles(config, set, nodes)
}

func (c *Cluster) copyImages(ctx context.Context, from, to string, images []string) error {
	if _, err := c.load(ctx, to, nil); err != nil { // waits for containerd
		return err
	}
	export, exportErr := c.InNode(ctx, from, slices.Concat(ctr, []string{"images", "export", "-"}, images)...)
	load, loadErr := c.InNode(ctx, to, slices.Concat(ctr, []string{"images", "import", "-"})...)
	if err := errors.Join(exportErr, loadErr); err != nil {
		return err
	}
	archive, err := os.CreateTemp(c.State, "images-")
	if err != nil {
		return err
	}
	defer os.Remove(archive.Name())
	defer archive.Close()
	var output strings.Builder
	export.Stdout, export.Stderr = archive, &output
	if err := export.Run(); err != nil {
		return fmt.Errorf("exporting images from %s: %w: %s", from, err, &output)
	}
	if _, err := archive.Seek(0, 0); err != nil {
		return err
	}
	load.Stdin = archive
	if out, err := load.CombinedOutput(); err != nil {
		return fmt.Errorf("importing images into %s: %w: %s", to, err, out)
	}
	return nil
}

// RemoveNode stops a node that AddNode has created, and deletes its disk and its Node object.
func (c *Cluster) RemoveNode(ctx context.Context, name string) error {
	added := network.Nodes(len(c.Nodes) + network.MaxAddedNodes)[len(c.Nodes):]
	if !slices.ContainsFunc(added, func(n network.Node) bool { return n.Name == name }) {
		return fmt.Errorf("%q is not an added node", name)
	}
	if err := c.removeMachine(name); err != nil {
		return err
	}
	client, err := c.Client()
	if err != nil {
		return err
	}
	if err := client.CoreV1().Nodes().Delete(ctx, name, metav1.DeleteOptions{}); err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("deleting Node %s: %w", name, err)
	}
	return nil
}

// removeMachine ends all processes of a node or a worker, and deletes its disk.
func (c *Cluster) removeMachine(name string) error {
	err := c.editParts(func(parts []supervisor.Part) ([]supervisor.Part, error) {
		return slices.DeleteFunc(parts, func(p supervisor.Part) bool { return p.Name == name || p.Needs == name }), nil
	})
	if err == nil {
		err = cgroup.Kill(name, killLimit)
	}
	if err != nil {
		return err
	}
	return errors.Join(cgroup.Remove(name, removeLimit), os.RemoveAll(part.Config{State: c.State}.NodeFolder(name)))
}
