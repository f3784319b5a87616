package main

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/version"
	"google.golang.org/grpc"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

const (
	databaseBytes = 8 << 20
	quotaBytes    = 2 << 30
	// keyCount keys of valueBytes each are about what a new tenant stores.
	keyCount, valueBytes = 300, 1 << 10
)

// etcdServer imitates the only member of a healthy etcd cluster.
type etcdServer struct {
	etcdserverpb.UnimplementedKVServer
	etcdserverpb.UnimplementedClusterServer
	etcdserverpb.UnimplementedMaintenanceServer
	etcdserverpb.UnimplementedWatchServer

	sim  *simulator
	keys []*mvccpb.KeyValue
}

func (s *simulator) etcdHandler() http.Handler {
	e, server, value := &etcdServer{sim: s}, grpc.NewServer(), make([]byte, valueBytes)
	resources := []string{"clusterrolebindings", "clusterroles", "configmaps", "leases", "secrets", "serviceaccounts"}
	for i := range keyCount {
		key := fmt.Appendf(nil, "/registry/%s/kube-system/object-%03d", resources[i*len(resources)/keyCount], i)
		e.keys = append(e.keys, &mvccpb.KeyValue{Key: key, Value: value, CreateRevision: 1, ModRevision: 1, Version: 1})
	}
	etcdserverpb.RegisterKVServer(server, e)
	etcdserverpb.RegisterClusterServer(server, e)
	etcdserverpb.RegisterMaintenanceServer(server, e)
	etcdserverpb.RegisterWatchServer(server, e)
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", staticHandler(s.etcdMetrics))
	mux.Handle("/", server)
	return mux
}

// etcdHeader returns a response header. Its revision is the Unix time, so that it also grows from one run to the next.
func (s *simulator) etcdHeader(ctx context.Context) *etcdserverpb.ResponseHeader {
	i := uint64(localIndex(ctx))
	return &etcdserverpb.ResponseHeader{
		ClusterId: 0xc<<60 | i, MemberId: 0xe<<60 | i, RaftTerm: 2, Revision: time.Now().Unix(),
	}
}

func (e *etcdServer) Range(ctx context.Context, r *etcdserverpb.RangeRequest) (*etcdserverpb.RangeResponse, error) {
	response := &etcdserverpb.RangeResponse{Header: e.sim.etcdHeader(ctx)}
	for _, kv := range e.keys {
		key, end := string(kv.Key), string(r.RangeEnd)
		if key < string(r.Key) || end != "\x00" && key >= end {
			continue
		}
		response.Count++
		response.More = r.Limit > 0 && response.Count > r.Limit
		if !response.More && !r.CountOnly {
			response.Kvs = append(response.Kvs, kv)
		}
	}
	return response, nil
}

func (e *etcdServer) Status(ctx context.Context, _ *etcdserverpb.StatusRequest) (*etcdserverpb.StatusResponse, error) {
	header := e.sim.etcdHeader(ctx)
	return &etcdserverpb.StatusResponse{
		Header: header, Version: version.Version, Leader: header.MemberId, RaftTerm: header.RaftTerm,
		RaftIndex: uint64(header.Revision), RaftAppliedIndex: uint64(header.Revision),
		DbSize: databaseBytes, DbSizeInUse: databaseBytes, DbSizeQuota: quotaBytes,
	}, nil
}

func (e *etcdServer) MemberList(ctx context.Context, _ *etcdserverpb.MemberListRequest) (*etcdserverpb.MemberListResponse, error) {
	header, names := e.sim.etcdHeader(ctx), etcdnames.ForTenant(e.sim.tenantOf(ctx).etcd.Load().namespace)
	return &etcdserverpb.MemberListResponse{Header: header, Members: []*etcdserverpb.Member{
		{ID: header.MemberId, Name: names.PodName(0), PeerURLs: []string{names.PeerURL(0)}, ClientURLs: names.ClientURLs(1)},
	}}, nil
}

// Watch confirms each watch, and sends no events. It marks the tenant as inspected, because only EtcdInspections watch.
func (e *etcdServer) Watch(stream etcdserverpb.Watch_WatchServer) error {
	e.sim.tenantOf(stream.Context()).inspected.Store(true)
	for id := int64(0); ; id++ {
		request, err := stream.Recv()
		if err == nil && request.GetCreateRequest() != nil {
			err = stream.Send(&etcdserverpb.WatchResponse{Header: e.sim.etcdHeader(stream.Context()), WatchId: id, Created: true})
		}
		if err != nil {
			return err
		}
	}
}
