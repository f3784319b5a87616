package process

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/metapilot/metapilot/internal/credentials/pki"
)

// Group runs named processes in a temporary directory, which also holds their logs.
type Group struct {
	Dir     string
	Running map[string]*Process
}

// NewGroup creates the directory.
func NewGroup() (Group, error) {
	dir, err := os.MkdirTemp("", "metapilot-bench-")
	return Group{Dir: dir, Running: map[string]*Process{}}, err
}

// Path returns the path of a file in the directory.
func (g *Group) Path(name string) string { return filepath.Join(g.Dir, name) }

// Write writes a file in the directory.
func (g *Group) Write(name, text string) error {
	return os.WriteFile(g.Path(name), []byte(text), 0o600)
}

// Run starts a program. A relative path is resolved in the working directory of this process.
func (g *Group) Run(name, program string, args ...string) (err error) {
	cmd := exec.Command(program, args...)
	cmd.Dir = g.Dir
	cmd.Path, err = filepath.Abs(cmd.Path)
	if err != nil {
		return err
	}
	p, err := Start(cmd, g.Path(name+".log"))
	if err == nil {
		g.Running[name] = p
	}
	return err
}

// Kill ends all processes, and keeps their logs.
func (g *Group) Kill() {
	for _, p := range g.Running {
		p.Kill()
	}
}

// Close ends all processes, and removes the directory.
func (g *Group) Close() error {
	g.Kill()
	return os.RemoveAll(g.Dir)
}

// WriteTLS writes ca.crt, tls.crt and tls.key, for both the servers of a host and their clients. The certificate has no
// common name, because etcd grpc-proxy rejects one that does.
func (g *Group) WriteTLS(host string) (ca []byte, _ pki.Pair, _ error) {
	authority, err := pki.NewAuthority("bench", time.Now(), 24*time.Hour)
	if err != nil {
		return nil, pki.Pair{}, err
	}
	request := pki.Request{Organizations: []string{"bench"}, Hosts: []string{host}, Client: true, Validity: 12 * time.Hour}
	pair, err := authority.Issue(request, time.Now())
	return authority.Cert, pair, errors.Join(err,
		g.Write("ca.crt", string(authority.Cert)), g.Write("tls.crt", string(pair.Cert)), g.Write("tls.key", string(pair.Key)))
}
