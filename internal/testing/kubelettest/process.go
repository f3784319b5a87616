package kubelettest

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
)

const logFile, resultFile = "log", "result"

// process is the container of one pod, over its restarts.
type process struct {
	pod    *corev1.Pod
	dir    string
	mounts map[string]string // directories by mount path

	cmd       *exec.Cmd // nil between two runs
	exited    chan struct{}
	ready     *atomic.Bool
	startTime metav1.Time
	exits     int32
	lastExit  *corev1.ContainerStateTerminated
}

// run starts the command, and probes the readiness URL unless that is empty.
func (p *process) run(cmd *exec.Cmd, readiness string) error {
	if err := os.MkdirAll(p.dir, 0o700); err != nil {
		return err
	}
	log, err := os.Create(filepath.Join(p.dir, logFile))
	if err != nil {
		return err
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return err
	}
	exited, ready := make(chan struct{}), &atomic.Bool{}
	p.cmd, p.exited, p.ready, p.startTime = cmd, exited, ready, metav1.Now().Rfc3339Copy()
	go func() {
		_ = cmd.Wait() // reap reads the exit code.
		close(exited)
	}()
	go wait.Until(func() { ready.Store(readiness == "" || responds(readiness)) }, 500*time.Millisecond, exited)
	return nil
}

func responds(url string) bool {
	response, err := (&http.Client{Timeout: 5 * time.Second}).Get(url)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}

// reap records an exit, with the result file or else the end of the log as its message.
func (p *process) reap() {
	select {
	case <-p.exited:
	default:
		return
	}
	message, err := os.ReadFile(filepath.Join(p.dir, resultFile))
	if err != nil {
		log, _ := os.ReadFile(filepath.Join(p.dir, logFile))
		message = log[max(0, len(log)-2048):]
	}
	p.lastExit = &corev1.ContainerStateTerminated{
		Reason: "Error", ExitCode: int32(p.cmd.ProcessState.ExitCode()), Message: string(message),
		StartedAt: p.startTime, FinishedAt: metav1.Now().Rfc3339Copy(),
	}
	p.cmd, p.exited = nil, nil
	p.exits++
}

func (p *process) phase() corev1.PodPhase {
	switch policy := p.pod.Spec.RestartPolicy; {
	case p.lastExit == nil || policy == corev1.RestartPolicyAlways:
	case p.lastExit.ExitCode == 0:
		return corev1.PodSucceeded
	case policy == corev1.RestartPolicyNever:
		return corev1.PodFailed
	}
	return corev1.PodRunning
}

func (p *process) kill() {
	if p.cmd != nil {
		p.cmd.Process.Kill()
		<-p.exited
	}
}
