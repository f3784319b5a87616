package replica

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// Snapshot describes a snapshot that was received.
type Snapshot struct {
	// Time is when the first data arrived. Every write in the snapshot is earlier.
	Time        time.Time
	Size        int64
	EtcdVersion string
}

// Snapshot writes the member's database to out, and verifies the checksum that etcd sends after it.
func (m *Member) Snapshot(ctx context.Context, out io.Writer) (Snapshot, error) {
	const errorPrefix = "taking a snapshot of" // Explain appends the name and the cause.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	status, err := m.Maintenance.Status(ctx, &pb.StatusRequest{})
	if err != nil {
		return Snapshot{}, m.Explain(errorPrefix, err)
	}
	// The snapshot of a corrupt member matches that member's own hash, so it would pass every check and displace the
	// good chains. Any member's alarm counts, because etcd may blame the wrong one.
	if HasAlarm(status, pb.AlarmType_CORRUPT) {
		return Snapshot{}, agentapi.Refuse(agentapi.ReasonEtcdCorrupt, "etcd has a CORRUPT alarm, so no snapshot is "+
			"taken and the stored ones are kept; replace the corrupt member and clear the alarm, or restore the cluster")
	}
	stream, err := m.Maintenance.Snapshot(ctx, &pb.SnapshotRequest{})
	if err != nil {
		return Snapshot{}, m.Explain(errorPrefix, err)
	}
	snapshot, sum := Snapshot{EtcdVersion: status.Version}, sha256.New()
	var last []byte // Held back, because the last message is the checksum.
	for {
		response, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return Snapshot{}, m.Explain(errorPrefix, err)
		}
		if snapshot.Time.IsZero() {
			snapshot.Time = time.Now().UTC()
		}
		if _, err := io.MultiWriter(out, sum).Write(last); err != nil {
			return Snapshot{}, err
		}
		snapshot.Size, last = snapshot.Size+int64(len(last)), response.Blob
	}
	if !bytes.Equal(last, sum.Sum(nil)) {
		return Snapshot{}, agentapi.Refuse(agentapi.ReasonCorrupt, "the snapshot from %s does not match its checksum", m.endpoint)
	}
	return snapshot, nil
}
