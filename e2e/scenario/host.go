package scenario

import (
	"context"
	"net"
	"strings"
)

// LetPodsReach opens a port on this machine's address in the meta cluster's network to pods, until the test ends. The
// machine has no route to pods, so their requests leave with the address of their node.
func (s *Scenario) LetPodsReach(address string) {
	s.Helper()
	host, port, _ := net.SplitHostPort(address)
	masquerade := func(node, action string) {
		cmd, err := s.Cluster.InNode(context.WithoutCancel(s.Context()), node, "/bin/sh", "-ec",
			`iptables -w -t nat $1 POSTROUTING -d $2 -p tcp --dport $3 -j MASQUERADE`, "sh", action, host, port)
		if err != nil {
			s.Fatal(err)
		}
		if out, err := cmd.CombinedOutput(); err != nil {
			s.Fatalf("iptables %s in %s: %v\n%s", action, node, err, out)
		}
	}
	for node := range strings.FieldsSeq(s.Kubectl("get", "nodes", "-o", "jsonpath={.items[*].metadata.name}")) {
		masquerade(node, "-A")
		s.Cleanup(func() { masquerade(node, "-D") })
	}
}
