package scenario

import (
	"context"
	"fmt"
	"net"
	"strings"

	"github.com/metapilot/metapilot/internal/testing/require"
)

// iptables rules for the script of setRule, which sets $host and $port, and $1 to -C (check), -A (add) or -D (delete).
const (
	masqueradeRule = "-t nat $1 POSTROUTING -d $host -p tcp --dport $port -j MASQUERADE"
	dropRule       = "-t mangle $1 PREROUTING -d $host -p tcp --dport $port -j DROP"
)

// LetPodsReach lets pods connect to a host:port of this machine until the test ends. The machine has no route to pod
// IPs, so each node masquerades these connections with its own address.
func (s *Scenario) LetPodsReach(address string) {
	s.Helper()
	for node := range strings.FieldsSeq(s.Kubectl("get", "nodes", "-o", "jsonpath={.items[*].metadata.name}")) {
		require.NoError(s, s.LetPodsReachFrom(node, address))
		s.Cleanup(func() {
			if err := s.setRule(node, masqueradeRule, address, false); err != nil {
				s.Error(err)
			}
		})
	}
}

// LetPodsReachFrom repeats LetPodsReach for a node that has rebooted.
func (s *Scenario) LetPodsReachFrom(node, address string) error {
	return s.setRule(node, masqueradeRule, address, true)
}

// BlockNodePort starts or stops dropping the packets for an address of the first node, as a failed load balancer would.
func (s *Scenario) BlockNodePort(address string, blocked bool) error {
	return s.setRule(s.Cluster.Nodes[0].Name, dropRule, address, blocked)
}

// setRule adds or deletes an iptables rule for an address on a node, unless that is already done.
func (s *Scenario) setRule(node, rule, address string, present bool) error {
	change := "! rule -C || rule -D" // rule is the shell function that is defined below.
	if present {
		change = "rule -C || rule -A"
	}
	script := "host=$1 port=$2; rule() { iptables -w " + rule + "; }; " + change
	host, port, _ := net.SplitHostPort(address)
	cmd, err := s.Cluster.InNode(context.WithoutCancel(s.Context()), node, "/bin/sh", "-ec", script, "sh", host, port)
	if err != nil {
		return err
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("iptables in %s: %w\n%s", node, err, out)
	}
	return nil
}
