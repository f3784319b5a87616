package main

import (
	"fmt"
	"net/netip"
	"os"
	"strings"
)

// nameservers returns the addresses of --cluster-dns, or else those that the kubelet has given to this pod.
func nameservers(given []string) ([]netip.Addr, error) {
	if len(given) == 0 {
		text, _ := os.ReadFile("/etc/resolv.conf") // Without it, policies still allow the DNS pods.
		return parseResolvConf(string(text)), nil
	}
	var all []netip.Addr
	for _, text := range given {
		address, err := netip.ParseAddr(text)
		if err != nil {
			return nil, fmt.Errorf("invalid --cluster-dns %q: expected an IP address, such as 169.254.20.10", text)
		}
		all = append(all, address.Unmap())
	}
	return all, nil
}

func parseResolvConf(text string) (all []netip.Addr) {
	for line := range strings.Lines(text) {
		if fields := strings.Fields(line); len(fields) >= 2 && fields[0] == "nameserver" {
			if address, err := netip.ParseAddr(fields[1]); err == nil && !address.IsLoopback() {
				all = append(all, address.Unmap().WithZone(""))
			}
		}
	}
	return all
}
