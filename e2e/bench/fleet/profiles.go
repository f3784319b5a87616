package main

import (
	"context"
	"fmt"
	"regexp"
	"time"
)

// lastSample matches that field in a stored WorkloadProfile.
var lastSample = regexp.MustCompile(`"lastSample":"[^"]*"`)

// writeProfiles updates lastSample of every profile once per period, as the recommender does. It writes to etcd directly,
// so that the API server's CPU stays free for the scaler.
func (p *metaCluster) writeProfiles(ctx context.Context, tenants int, period time.Duration) error {
	ticker := time.NewTicker(period / time.Duration(tenants*len(components)))
	defer ticker.Stop()
	failed := 0
	for i := 0; ; i = (i + 1) % (tenants * len(components)) {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		err := p.writeProfile(ctx, fmt.Sprintf("/registry/metapilot.io/workloadprofiles/%s/%s", namespaceOf(i/len(components)), components[i%len(components)].Name))
		switch {
		case ctx.Err() != nil:
			return nil
		case err == nil:
			failed = 0
		case failed == maxFailedWrites:
			return err
		default: // etcd is busy. The next round writes this profile.
			failed++
		}
	}
}

// maxFailedWrites is how many consecutive writes may fail.
const maxFailedWrites = 10

func (p *metaCluster) writeProfile(ctx context.Context, key string) error {
	found, err := p.Etcd.Get(ctx, key)
	if err != nil {
		return fmt.Errorf("reading %s: %w", key, err)
	}
	if len(found.Kvs) == 0 {
		return fmt.Errorf("there is no %s", key)
	}
	value := lastSample.ReplaceAll(found.Kvs[0].Value, fmt.Appendf(nil, `"lastSample":"%s"`, time.Now().UTC().Format(time.RFC3339)))
	if _, err := p.Etcd.Put(ctx, key, string(value)); err != nil {
		return fmt.Errorf("writing %s: %w", key, err)
	}
	return nil
}
