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
	named, taken := map[string]bool{}, map[string]string{}
	all := make([]Shard, len(f.Shards))
	for i, one := range f.Shards {
		if one.Name == "" || named[one.Name] {
			return nil, fmt.Errorf("%s: shard %d: name %q is empty or duplicate; each shard needs a unique name", s.Path, i, one.Name)
		}
		named[one.Name] = true
		for _, address := range one.Replicas {
			if u, err := url.Parse(address); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
				return nil, fmt.Errorf("%s: shard %s: replica %q: expected a sidecar URL such as http://host:port", s.Path, one.Name, address)
			}
			if other, there := taken[address]; there {
				return nil, fmt.Errorf("%s: shard %s: replica %q is already listed for shard %s; each replica needs a unique URL",
					s.Path, one.Name, address, other)
			}
			taken[address] = one.Name
		}
		all[i] = Shard{Name: one.Name, Zone: one.Zone, Replicas: one.Replicas}
	}
	return all, nil
}

// Scale only tells what is lacking: the file is the user's.
func (s Static) Scale(ctx context.Context, n int) error {
	all, err := s.List(ctx)
	if err == nil && n > len(all) {
		err = fmt.Errorf("%d shards are needed but %s lists %d; add shards to the file", n, s.Path, len(all))
	}
	return err
}
