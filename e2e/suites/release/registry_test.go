package release

import (
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"testing"

	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/vishvananda/netns"

	"github.com/metapilot/metapilot/e2e/metacluster/network"
	"github.com/metapilot/metapilot/e2e/scenario"
)

// startRegistry starts a registry on this machine's loopback interface.
func startRegistry(t *testing.T) *httptest.Server {
	t.Helper()
	server := httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	t.Cleanup(server.Close)
	return server
}

// serveInNodes also serves the registry at the same loopback address inside each node. containerd accepts plain HTTP
// there, so kubelets really pull the images, and the nodes need no configuration.
func serveInNodes(s *scenario.Scenario, server *httptest.Server) {
	s.Helper()
	status, err := s.Cluster.Status(s.Context())
	if err != nil {
		s.Fatal(err)
	}
	for _, part := range status.Parts {
		if !slices.ContainsFunc(s.Cluster.Nodes, func(n network.Node) bool { return n.Name == part.Name }) {
			continue
		}
		listener, err := listenInNamespace(part.PID, server.Listener.Addr().String())
		if err != nil {
			s.Fatalf("listening in %s: %v", part.Name, err)
		}
		InNode := &httptest.Server{Listener: listener, Config: &http.Server{Handler: server.Config.Handler}}
		InNode.Start()
		s.Cleanup(InNode.Close)
	}
}

// listenInNamespace listens in the network namespace of a process.
func listenInNamespace(pid int, address string) (listener net.Listener, err error) {
	namespace, err := netns.GetFromPid(pid)
	if err != nil {
		return nil, err
	}
	defer namespace.Close()
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // Never unlocked, so that no other goroutine runs in the node's namespace.
		if err = netns.Set(namespace); err == nil {
			listener, err = net.Listen("tcp", address)
		}
	}()
	<-done
	return listener, err
}
