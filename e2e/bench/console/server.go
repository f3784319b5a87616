package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
)

// server is a running metapilot console.
type server struct {
	cmd     *exec.Cmd
	link    string
	started time.Time
}

func startServer(ctx context.Context, metapilot, kubeconfig string) (*server, error) {
	s := &server{cmd: exec.CommandContext(ctx, metapilot, "--kubeconfig", kubeconfig, "console", "--port=0"), started: time.Now()}
	s.cmd.Stderr = os.Stderr
	out, err := s.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := s.cmd.Start(); err != nil {
		return nil, err
	}
	if _, err := fmt.Fscanf(bufio.NewReader(out), "Open %s", &s.link); err != nil {
		s.stop()
		return nil, fmt.Errorf("reading the console's link: %w", err)
	}
	return s, nil
}

func (s *server) stop() {
	s.cmd.Process.Kill()
	_ = s.cmd.Wait() // It reports the signal.
}

// await polls an API path until it succeeds, and returns the duration of that last request.
func (s *server) await(ctx context.Context, path string) (took time.Duration, err error) {
	address, token, _ := strings.Cut(s.link, "#token=")
	err = wait.PollUntilContextTimeout(ctx, 200*time.Millisecond, 10*time.Minute, true, func(ctx context.Context) (bool, error) {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, address+"api/"+path, nil)
		if err != nil {
			return false, err
		}
		request.Header.Set("Authorization", "Bearer "+token)
		start := time.Now()
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return false, err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		took = time.Since(start)
		if response.StatusCode != http.StatusOK && response.StatusCode != http.StatusServiceUnavailable {
			return false, fmt.Errorf("%s: %s", path, body)
		}
		return response.StatusCode == http.StatusOK, err
	})
	return took, err
}
