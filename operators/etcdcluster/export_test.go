package etcdcluster

import "github.com/metapilot/metapilot/internal/etcd/etcdnames"

func (r *Reconciler) SetPeerURL(peerURL func(etcdnames.Cluster, int32) string) { r.peerURL = peerURL }
