package migrate

import (
	"context"
	"encoding/json"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// connectSource refuses a rollback from a cluster that has lost the migrated data, such as one that was recreated empty.
// It would delete the only copy that is left.
func (a *agent) connectSource(ctx context.Context) (*cluster, error) {
	c, err := connect(ctx, "source", a.Source)
	if err != nil || !a.Overwrite {
		return c, err
	}
	if err := c.checkWasSealed(ctx, a.Prefix); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// checkWasSealed refuses a cluster into which no migration has moved the keys with a prefix.
func (c *cluster) checkWasSealed(ctx context.Context, prefix string) error {
	key, end := scope(agentapi.MigrationKeyPrefix).span()
	response, err := call(ctx, c, c.kv.Range, &pb.RangeRequest{Key: key, RangeEnd: end})
	if err != nil {
		return err
	}
	for _, kv := range response.Kvs {
		var s state
		if json.Unmarshal(kv.Value, &s) == nil && s.Fence != "" && s.Prefix == prefix {
			return nil
		}
	}
	return agentapi.Refuse(agentapi.ReasonNotSealed, "%s no longer has the migrated data, so nothing is copied back; "+
		"delete the EtcdMigration, and restore that cluster from a backup", c.name)
}
