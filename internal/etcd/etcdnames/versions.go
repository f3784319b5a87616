package etcdnames

// The default and tested patch release of each supported minor version. registry.k8s.io does not get every etcd
// release, so check that it has the image before changing one.
const (
	Release36 = "v3.6.14"
	Release37 = "v3.7.1"
)
