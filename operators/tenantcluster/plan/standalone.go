package plan

// Etcd returns the image of an etcd version.
func (i Images) Etcd(version string) (string, error) { return i.find(Etcd, version) }
