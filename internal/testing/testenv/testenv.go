// Package testenv starts a real etcd, kube-apiserver and optionally kube-controller-manager for integration tests. It uses
// the binaries from make assets. There are no nodes, so tests that need running pods belong in e2e.
package testenv

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"

	"github.com/metapilot/metapilot/internal/testing/require"
)

// assetsVariable is envtest's variable for overriding the directory of the binaries.
const assetsVariable = "KUBEBUILDER_ASSETS"

// timeout replaces envtest's 10 and 20 seconds, which a busy machine exceeds.
const timeout = 3 * time.Minute

// setLogger sets controller-runtime's logger, which serves the whole process. It must not write to one test's output,
// or controllers of parallel tests race with the end of that test. SetLogger is not safe for concurrent use either.
var setLogger = sync.OnceFunc(func() { ctrllog.SetLogger(zap.New(zap.WriteTo(os.Stderr), zap.UseDevMode(true))) })

// Options configures the test environment.
type Options struct {
	CRDs              []string // folders of CRDs to install
	ControllerManager bool
	APIServer         map[string]string // extra flags
}

// Env is a running API server.
type Env struct {
	envtest.Environment
	Config *rest.Config // has admin credentials
}

// Start runs the environment until the test ends. It fails the test if the binaries are missing or do not start.
func Start(t testing.TB, o Options) *Env {
	t.Helper()
	setLogger()
	folder, err := assets()
	require.NoError(t, err)
	env := &Env{
		BinaryAssetsDirectory: folder, CRDDirectoryPaths: o.CRDs, ErrorIfCRDPathMissing: true,
		ControlPlaneStartTimeout: timeout, ControlPlaneStopTimeout: timeout,
		CRDInstallOptions: envtest.CRDInstallOptions{MaxTime: timeout}}
	env.ControlPlane.GetAPIServer().Configure().Set("service-cluster-ip-range", "10.0.0.0/16") // The default allows 254 Services.
	for name, value := range o.APIServer {
		env.ControlPlane.GetAPIServer().Configure().Set(name, value)
	}
	env.Config, err = env.Environment.Start()
	if err != nil {
		if env.Environment.Config != nil { // The servers started, but installing the CRDs failed.
			err = errors.Join(err, env.Stop())
		}
		t.Fatalf("starting etcd and kube-apiserver from %s: %v", folder, err)
	}
	t.Cleanup(func() {
		if err := env.Stop(); err != nil {
			t.Errorf("stopping etcd and kube-apiserver: %v", err)
		}
	})
	if o.ControllerManager {
		env.startControllerManager(t, folder)
	}
	return env
}

// assets returns the directory of the binaries.
func assets() (string, error) {
	if folder := os.Getenv(assetsVariable); folder != "" {
		return folder, nil
	}
	start, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for dir := start; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		folder := filepath.Join(dir, "bin", "assets")
		if _, err := os.Stat(filepath.Join(folder, "kube-apiserver")); err == nil {
			return folder, nil
		}
	}
	return "", fmt.Errorf("no bin/assets with etcd and kube-apiserver above %s: run make test, or make assets, which build them", start)
}

// startControllerManager runs kube-controller-manager, which stops before the API server does.
func (env *Env) startControllerManager(t testing.TB, folder string) {
	t.Helper()
	var log bytes.Buffer
	cmd := exec.Command(filepath.Join(folder, "kube-controller-manager"), env.controllerManagerArgs(env.kubeconfig(t))...)
	cmd.Stdout, cmd.Stderr = &log, &log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	if err := cmd.Start(); err != nil {
		t.Fatalf("starting kube-controller-manager: %v", err)
	}
	ended := make(chan string, 1)
	go func() { ended <- fmt.Sprint(cmd.Wait()) }()
	t.Cleanup(func() {
		select {
		case how := <-ended:
			t.Errorf("kube-controller-manager exited unexpectedly: %s", how)
		default:
			cmd.Process.Signal(syscall.SIGTERM)
			<-ended
		}
		if t.Failed() {
			t.Logf("kube-controller-manager:\n%s", log.String())
		}
	})
}

// kubeconfig writes the administrator's kubeconfig.
func (env *Env) kubeconfig(t testing.TB) string {
	path := filepath.Join(t.TempDir(), "kubeconfig")
	require.NoError(t, os.WriteFile(path, env.KubeConfig, 0o600))
	return path
}

func (env *Env) controllerManagerArgs(kubeconfig string) []string {
	return []string{
		"--kubeconfig=" + kubeconfig,
		"--service-account-private-key-file=" + filepath.Join(env.ControlPlane.APIServer.CertDir, "sa-signer.key"),
		"--use-service-account-credentials=true",
		"--leader-elect=false",
		"--secure-port=0",
		"--flex-volume-plugin-dir=" + filepath.Join(env.ControlPlane.APIServer.CertDir, "volume-plugins"), // instead of /usr/libexec
	}
}
