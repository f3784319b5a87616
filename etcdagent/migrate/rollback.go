package migrate

import (
	"context"
	"encoding/json"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// connectSource connects to the source. For a rollback (Overwrite), it fails if the source has lost the migrated data,
// for example because it was recreated empty. Copying from it would delete the only remaining copy.
func (a *agent) connectSource(ctx context.Context) (*replica.Member, error) {
	c, err := connect(ctx, "source", a.Source)
	if err != nil || !a.Overwrite {
		return c, err
	}
	if err := checkWasSealed(ctx, c, a.Prefix); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// checkWasSealed returns an error unless the cluster holds a finished copy of the keys with the prefix. A migration
// marks its copy as finished ("seals" it) by storing the ID of its cutover attempt in state.Fence.
func checkWasSealed(ctx context.Context, c *replica.Member, prefix string) error {
	id, err := findMigration(ctx, c, func(s state, _ int64) bool { return s.Fence != "" && s.Prefix == prefix })
	if err != nil || id != "" {
		return err
	}
	return agentapi.Refuse(agentapi.ReasonNotSealed, "%s no longer has the migrated data, so nothing is copied back; "+
		"delete the EtcdMigration, and restore that cluster from a backup", c.Name)
}

// findMigration returns the ID of a migration into the cluster, or "". matches gets each state and its ModRevision.
// Without a match, a damaged state is an error, because it may be the one that was looked for.
func findMigration(ctx context.Context, c *replica.Member, matches func(state, int64) bool) (id string, err error) {
	var damaged error
	err = c.Scan(ctx, replica.Scope{Prefix: agentapi.MigrationKeyPrefix}, 0, func(kv *mvccpb.KeyValue) error {
		name := strings.TrimPrefix(string(kv.Key), agentapi.MigrationKeyPrefix)
		if strings.Contains(name, "/") { // An ID has no slash, so this is a gateway's outcome or a filler key.
			return nil
		}
		var s state
		if err := json.Unmarshal(kv.Value, &s); err != nil {
			damaged = agentapi.Refuse(agentapi.ReasonInvalidConfig, "the key %s in %s is not a migration's state: %v", kv.Key, c.Name, err)
		} else if matches(s, kv.ModRevision) {
			id = name
		}
		return nil
	})
	if id == "" && err == nil {
		return "", damaged
	}
	return id, err
}
