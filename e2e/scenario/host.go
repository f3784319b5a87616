package scenario

import (
	"context"
	"fmt"
	"net"
	"strings"
)

// LetPodsReach lets pods connect to a host:port of this machine until the test ends. The machine has no route to pod
// IPs, so each node masquerades these connections with its own address.
func (s *Scenario) LetPodsReach(address string) {
	s.Helper()
	for node := range strings.FieldsSeq(s.Kubectl("get", "nodes", "-o", "jsonpath={.items[*].metadata.name}")) {
		if err := s.LetPodsReachFrom(node, address); err != nil {
			s.Fatal(err)
		}
		s.Cleanup(func() {
			if err := s.masquerade(node, address, `! rule -C || rule -D`); err != nil {
				s.Error(err)
			}
		})
	}
}

// LetPodsReachFrom repeats LetPodsReach for a node that has rebooted.
func (s *Scenario) LetPodsReachFrom(node, address string) error {
	return s.masquerade(node, address, `rule -C || rule -A`)
}

// masquerade runs a shell script on a node. In it, "rule -C", "rule -A" and "rule -D" check, add and delete the
// iptables MASQUERADE rule for the address.
func (s *Scenario) masquerade(node, address, script string) error {
	host, port, _ := net.SplitHostPort(address)
	const rule = `host=$1 port=$2; rule() { iptables -w -t nat $1 POSTROUTING -d $host -p tcp --dport $port -j MASQUERADE; }; `
	return s.iptables(node, rule+script, host, port)
}

func (s *Scenario) iptables(node, script, host, port string) error {
	cmd, err := s.Cluster.InNode(context.WithoutCancel(s.Context()), node, "/bin/sh", "-ec", script, "sh", host, port)
	if err != nil {
		return err
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("iptables in %s: %w\n%s", node, err, out)
	}
	return nil
}

// BlockNodePort starts or stops dropping the packets for an address of the first node, as a failed load balancer would.
func (s *Scenario) BlockNodePort(address string, blocked bool) error {
	host, port, _ := net.SplitHostPort(address)
	const rule = `host=$1 port=$2; rule() { iptables -w -t mangle $1 PREROUTING -d $host -p tcp --dport $port -j DROP; }; `
	script := `! rule -C || rule -D`
	if blocked {
		script = `rule -C || rule -A`
	}
	return s.iptables(s.Cluster.Nodes[0].Name, rule+script, host, port)
}
