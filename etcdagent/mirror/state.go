package mirror

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// These keys hold the mirror's state in the target. Their values are JSON, which later versions must still read.
const (
	ownerKey    = agentapi.MirrorKeyPrefix + "owner"
	progressKey = agentapi.MirrorKeyPrefix + "progress"
)

func checkpointKey(stream int) string {
	return agentapi.MirrorKeyPrefix + "checkpoint/" + strconv.Itoa(stream)
}

// Values of owner.Phase. A target never returns to an earlier one.
const (
	mirroring = "Mirroring"
	promoting = "Promoting"
	promoted  = "Promoted"
)

// owner records which mirror and replica write to the target. Every write requires its ModRevision, the epoch.
type owner struct {
	ID              string   `json:"id"`
	Prefixes        []string `json:"prefixes"`
	SourceClusterID string   `json:"sourceClusterID"`
	// BaseRevision is the target's revision before the first write.
	BaseRevision int64  `json:"baseRevision"`
	Phase        string `json:"phase"`
	Replica      string `json:"replica,omitempty"`
	// Diverged records that the source's revision has gone backwards. It is stored because later writes hide that.
	Diverged string `json:"diverged,omitempty"`
}

// progress is the replication status that the leader writes periodically. It also serves as the leader's heartbeat.
type progress struct {
	SourceRevision int64 `json:"sourceRevision"`
	// SourceReachable is recorded by the promotion.
	SourceReachable bool                  `json:"sourceReachable,omitempty"`
	SyncedUntil     time.Time             `json:"syncedUntil,omitzero"`
	Check           *agentapi.MirrorCheck `json:"check,omitempty"`
	RevisionCheck   *agentapi.MirrorCheck `json:"revisionCheck,omitempty"`
}

// checkpoint is the position of one prefix.
type checkpoint struct {
	// Revision is the source's revision up to which all changes are applied. It is 0 before the first copy has ended.
	Revision int64 `json:"revision"`
	// Partial is true while some changes after Revision are applied too. With Copying, they came from an unfinished
	// copy, which must be repeated. Otherwise they belong to one revision that is too large for a transaction.
	Partial bool `json:"partial,omitempty"`
	Copying bool `json:"copying,omitempty"`
}

func (c checkpoint) complete() bool { return c.Revision > 0 && !c.Partial }

// state is the content of the mirror's state keys at one revision of the target.
type state struct {
	owner       owner
	progress    progress
	checkpoints []checkpoint
	// epoch and heartbeat are the modification revisions of owner and progress, or 0.
	epoch, heartbeat int64
	targetRevision   int64
}

// load reads the state at a revision of the target, or at the current one for 0.
func load(ctx context.Context, target *replica.Member, revision int64) (state, error) {
	key, end := replica.Span(agentapi.MirrorKeyPrefix)
	response, err := replica.Call(ctx, target, target.KV.Range, &pb.RangeRequest{Key: key, RangeEnd: end, Revision: revision})
	if err != nil {
		return state{}, err
	}
	s := state{targetRevision: response.Header.Revision}
	if revision > 0 {
		s.targetRevision = revision
	}
	decode := func(key string, into any) int64 {
		i := slices.IndexFunc(response.Kvs, func(kv *mvccpb.KeyValue) bool { return string(kv.Key) == key })
		if i < 0 {
			return 0
		}
		if cause := json.Unmarshal(response.Kvs[i].Value, into); cause != nil {
			err = agentapi.Refuse(agentapi.ReasonTargetNotEmpty, "the target's key %s is damaged: %v; use an empty target", key, cause)
		}
		return response.Kvs[i].ModRevision
	}
	s.epoch, s.heartbeat = decode(ownerKey, &s.owner), decode(progressKey, &s.progress)
	s.checkpoints = make([]checkpoint, len(s.owner.Prefixes))
	for i := range s.checkpoints {
		decode(checkpointKey(i), &s.checkpoints[i])
	}
	return s, err
}

// revisions returns the lowest and the highest checkpoint.
func (s state) revisions() (lowest, highest int64) {
	for i, c := range s.checkpoints {
		if i == 0 || c.Revision < lowest {
			lowest = c.Revision
		}
		highest = max(highest, c.Revision)
	}
	return lowest, highest
}

func (s state) complete() bool {
	return len(s.checkpoints) > 0 && !slices.ContainsFunc(s.checkpoints, func(c checkpoint) bool { return !c.complete() })
}

func putJSON(key string, value any) *pb.RequestOp {
	data, _ := json.Marshal(value) // The records have only strings, numbers and times.
	return replica.PutOp(&pb.PutRequest{Key: []byte(key), Value: data})
}
