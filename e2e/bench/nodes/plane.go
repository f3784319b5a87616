package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

// plane is a control plane on loopback.
type plane struct {
	client.Client
	env *envtest.Environment

	checkout, folder, kubeconfig string
	// kwok is the program, and stages the folder of its example stages.
	kwok, stages string
	processes    []*exec.Cmd
}

func newPlane(ctx context.Context) (p *plane, err error) {
	p = &plane{}
	if p.checkout, err = component.Checkout(); err != nil {
		return nil, err
	}
	if p.folder, err = os.MkdirTemp("", "bench-nodes-"); err != nil {
		return nil, err
	}
	p.kubeconfig = filepath.Join(p.folder, "kubeconfig")
	return p, p.buildKwok(ctx)
}

func (p *plane) buildKwok(ctx context.Context) error {
	store, err := component.NewStore()
	if err != nil {
		return err
	}
	kwok, err := component.Find(component.Kwok, "")
	if err != nil {
		return err
	}
	built, err := store.Build(ctx, kwok, filepath.Join(p.folder, "build.log"))
	if err != nil {
		return err
	}
	download := exec.CommandContext(ctx, "go", "mod", "download", "-json", "sigs.k8s.io/kwok")
	download.Dir = filepath.Join(store.Source, kwok.Folder)
	raw, err := download.Output()
	var module struct{ Dir string }
	if err = errors.Join(err, json.Unmarshal(raw, &module)); err != nil {
		return fmt.Errorf("locating the source of kwok: %w", err)
	}
	p.kwok, p.stages = built.Path(component.Kwok), filepath.Join(module.Dir, "kustomize", "stage")
	return nil
}

func (p *plane) asset(name string) string { return filepath.Join(p.checkout, "bin", "assets", name) }

func (p *plane) start() error {
	env := &envtest.Environment{
		BinaryAssetsDirectory: p.asset(""), ErrorIfCRDPathMissing: true, UseExistingCluster: new(false),
		CRDDirectoryPaths:        []string{filepath.Join(p.checkout, "charts", "metapilot-crds", "templates")},
		ControlPlaneStartTimeout: startTimeout, ControlPlaneStopTimeout: startTimeout,
	}
	env.CRDInstallOptions.MaxTime = startTimeout
	// No node lifecycle controller runs that would remove the taint of a new node.
	env.ControlPlane.GetAPIServer().Configure().Append("disable-admission-plugins", "TaintNodesByCondition")
	config, err := env.Start()
	if err != nil {
		return fmt.Errorf("starting etcd and kube-apiserver; run make assets: %w", errors.Join(err, env.Stop()))
	}
	p.env, config.QPS = env, -1
	scheme := runtime.NewScheme()
	if err := errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)); err != nil {
		return err
	}
	if p.Client, err = client.New(config, client.Options{Scheme: scheme}); err != nil {
		return err
	}
	return os.WriteFile(p.kubeconfig, env.KubeConfig, 0o600)
}

func (p *plane) startKwok() error {
	return p.spawn(p.kwok, "--manage-all-nodes", "--cidr=10.0.0.1/12", "--node-lease-duration-seconds=0",
		"--config="+filepath.Join(p.stages, "node/fast/node-initialize.yaml"),
		"--config="+filepath.Join(p.stages, "pod/fast/pod-ready.yaml"),
		"--config="+filepath.Join(p.stages, "pod/fast/pod-delete.yaml"))
}

func (p *plane) startControllers() error {
	common := []string{"--leader-elect=false", "--secure-port=0", "--kube-api-qps=1000", "--kube-api-burst=1000"}
	return errors.Join(p.spawn(p.asset("kube-scheduler"), common...), p.spawn(p.asset("kube-controller-manager"),
		append(common, "--controllers=replicaset-controller,disruption-controller")...))
}

func (p *plane) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, append(args, "--kubeconfig="+p.kubeconfig)...)
	cmd.Env = append(os.Environ(), "KWOK_WORKDIR="+p.folder, "KUBECACHEDIR="+filepath.Join(p.folder, "cache"))
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

func (p *plane) spawn(program string, args ...string) error {
	log, err := os.Create(filepath.Join(p.folder, filepath.Base(program)+".log"))
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := p.command(context.Background(), program, args...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		return err
	}
	p.processes = append(p.processes, cmd)
	return nil
}

func (p *plane) stop() (err error) {
	for _, cmd := range p.processes {
		cmd.Process.Kill()
		_ = cmd.Wait() // It reports the kill.
	}
	if p.env != nil {
		err = p.env.Stop()
	}
	return errors.Join(err, os.RemoveAll(p.folder))
}
