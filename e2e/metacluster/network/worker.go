package network

import (
	"fmt"
	"net/netip"
)

// firstWorkerOffset leaves the addresses before it to the meta cluster's nodes.
const firstWorkerOffset = 200

// MaxWorkers is the number of worker nodes that tenants can have together.
const MaxWorkers = 50

// Worker is the place of a tenant's worker node. It reaches the node subnet as a machine behind NAT would: from
// Node.Address, at which it accepts no connections. No part of the meta cluster has a route to NodeIP.
type Worker struct {
	Node
	NodeIP netip.Addr
}

// WorkerNumber returns the place of worker number i, counted from 1.
func WorkerNumber(i int) Worker {
	address := NodeSubnet.Addr().As4()
	address[3] = byte(firstWorkerOffset + i)
	return Worker{
		Node:   Node{Name: fmt.Sprintf("worker-%d", i), Address: netip.AddrFrom4(address)},
		NodeIP: netip.AddrFrom4([4]byte{192, 168, 200, byte(i)}),
	}
}
