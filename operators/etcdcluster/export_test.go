package etcdcluster

import "github.com/metapilot/metapilot/internal/etcdnames"

func (r *Reconciler) SetPeerURL(peerURL func(etcdnames.Cluster, int32) string) { r.peerURL = peerURL }
