package backend

import (
	"context"
	"net"
	"net/url"
	"sync/atomic"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

// overloadedEtcd answers only its first Status call.
type overloadedEtcd struct {
	pb.UnimplementedMaintenanceServer
	answered atomic.Bool
}

func (e *overloadedEtcd) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	if e.answered.Swap(true) {
		return nil, context.DeadlineExceeded
	}
	return &pb.StatusResponse{Leader: 1, DbSizeInUse: 95}, nil
}

func TestQuotaIsKnownWhileProbesFail(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	pb.RegisterMaintenanceServer(server, &overloadedEtcd{})
	go func() { _ = server.Serve(listener) }()
	defer server.Stop()

	c, slow := New(nil), &member{url: &url.URL{Scheme: "http", Host: listener.Addr().String()}}
	slow.probeResult.Store(&probeResult{})
	c.members.Store(&[]*member{slow})
	for i := range 3 {
		slow.probeResult.Store(slow.probe(t.Context()))
		if share, known := c.QuotaUsed(100); !known || share != 0.95 || slow.healthy() != (i == 0) {
			t.Fatalf("probe %d: the share is %v, known: %t, error: %v", i, share, known, slow.probeResult.Load().err)
		}
	}

	compacted := &member{}
	compacted.probeResult.Store(&probeResult{status: &pb.StatusResponse{DbSizeInUse: 10}})
	c.members.Store(&[]*member{slow, compacted})
	if share, _ := c.QuotaUsed(100); share != 0.1 {
		t.Errorf("beside a healthy member the share is %v, want its 0.1", share)
	}
}
