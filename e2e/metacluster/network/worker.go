package network

import (
	"fmt"
	"net/netip"
)

// firstWorkerOffset is where workers' addresses start in the node subnet. Lower ones are for the meta cluster.
const firstWorkerOffset = 200

// MaxWorkers is the number of worker nodes that tenants can have together.
const MaxWorkers = 50

// Worker holds the addresses of a tenant's worker node, which behaves like a machine behind NAT. Its connections come
// from Node.Address, where it accepts none. NodeIP is its private address, which the meta cluster cannot reach.
type Worker struct {
	Node
	NodeIP netip.Addr
}

// WorkerNumber returns the name and addresses of worker number i, counted from 1.
func WorkerNumber(i int) Worker {
	address := NodeSubnet.Addr().As4()
	address[3] = byte(firstWorkerOffset + i)
	return Worker{
		Node:   Node{Name: fmt.Sprintf("worker-%d", i), Address: netip.AddrFrom4(address)},
		NodeIP: netip.AddrFrom4([4]byte{192, 168, 200, byte(i)}),
	}
}
