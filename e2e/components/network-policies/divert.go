package main

import (
	"fmt"
	"os/exec"
)

const queue = 100

// divertNewConnections queues the first packet of each forwarded connection. The rule has no effect once this program
// has exited.
func divertNewConnections() error {
	rule := []string{
		"FORWARD", "-m", "conntrack", "--ctstate", "NEW", "-j", "NFQUEUE", "--queue-num", fmt.Sprint(queue), "--queue-bypass",
	}
	if exec.Command("iptables", append([]string{"-t", "mangle", "-C"}, rule...)...).Run() == nil {
		return nil
	}
	if out, err := exec.Command("iptables", append([]string{"-t", "mangle", "-A"}, rule...)...).CombinedOutput(); err != nil {
		return fmt.Errorf("adding the NFQUEUE rule: %w: %s", err, out)
	}
	return nil
}
