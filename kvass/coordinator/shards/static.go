package shards

import (
	"context"
	"fmt"
	"net/url"
	"os"

	"sigs.k8s.io/yaml"
)

// Static shards are listed in a file, which is read again each time.
type Static struct{ Path string }

var _ Provider = Static{}

type file struct {
	Shards []struct {
		Name     string   `json:"name"`
		Zone     string   `json:"zone,omitempty"`
		Replicas []string `json:"replicas,omitempty"`
	} `json:"shards"`
}

// List reads the file.
func (s Static) List(context.Context) ([]Shard, error) {
	text, err := os.ReadFile(s.Path)
	if err != nil {
		return nil, err
	}
	var f file
	if err := yaml.UnmarshalStrict(text, &f); err != nil {
		return nil, fmt.Errorf("%s: %w; expected shards: [{name: a, replicas: [\"http://10.0.0.1:9095\"]}]", s.Path, err)
	}
	seenNames, taken := map[string]bool{}, map[string]string{}
	all := make([]Shard, len(f.Shards))
	for i, shard := range f.Shards {
		if shard.Name == "" || seenNames[shard.Name] {
			return nil, fmt.Errorf("%s: shard %d: name %q is empty or duplicate; each shard needs a unique name", s.Path, i, shard.Name)
		}
		seenNames[shard.Name] = true
		for _, address := range shard.Replicas {
			if u, err := url.Parse(address); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
				return nil, fmt.Errorf("%s: shard %s: replica %q: expected a sidecar URL such as http://host:port", s.Path, shard.Name, address)
			}
			if other, found := taken[address]; found {
				return nil, fmt.Errorf("%s: shard %s: replica %q is already listed for shard %s; each replica needs a unique URL",
					s.Path, shard.Name, address, other)
			}
			taken[address] = shard.Name
		}
		all[i] = Shard{Name: shard.Name, Zone: shard.Zone, Replicas: shard.Replicas}
	}
	return all, nil
}

// Scale never changes the file. It returns an error if the file lists too few shards.
func (s Static) Scale(ctx context.Context, n int) error {
	all, err := s.List(ctx)
	if err == nil && n > len(all) {
		err = fmt.Errorf("%d shards are needed but %s lists %d; add shards to the file", n, s.Path, len(all))
	}
	return err
}
