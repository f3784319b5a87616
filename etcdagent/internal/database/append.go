package database

import (
	"encoding/binary"
	"errors"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
)

// endedLeaseTTL is given to a lease that ended before its TTL could be recorded.
const endedLeaseTTL = 60

// Appender adds revisions to a database, byte for byte as etcd stores them.
type Appender struct {
	batch
	main, sub int64 // the revision, and the index of the next change within it
}

// NewAppender opens the file.
func NewAppender(path string) (*Appender, error) {
	db, err := open(path, false)
	return &Appender{db: db, fillPercent: 0.9}, err
}

// Append applies a record. The caller keeps the revisions in order.
func (a *Appender) Append(record format.Record) error {
	if err := a.reserve(len(record.Body)); err != nil {
		return err
	}
	switch record.Kind {
	case format.KindRevision:
		a.main, a.sub = record.Revision().Number, 0
	case format.KindPut:
		return a.put(revisionKey(a.main, a.sub), record.Body)
	case format.KindDelete:
		return a.put(append(revisionKey(a.main, a.sub), 't'), record.Body) // 't' marks a tombstone.
	case format.KindLease:
		return a.grant(record.Lease())
	case format.KindCheckpoint: // A hash for verification, which etcd does not store.
	}
	return nil
}

func (a *Appender) put(key, value []byte) error {
	a.sub++
	return a.putEntry(key, value)
}

func (a *Appender) grant(lease format.Lease) error {
	leases, err := a.tx.CreateBucketIfNotExists(leaseBucket)
	if err != nil {
		return err
	}
	key := binary.BigEndian.AppendUint64(nil, uint64(lease.ID))
	if lease.TTL <= 0 {
		if leases.Get(key) != nil {
			return nil
		}
		lease.TTL = endedLeaseTTL
	}
	var value []byte // An encoded leasepb.Lease, whose field 1 is the ID and field 2 the TTL.
	value = protowire.AppendVarint(protowire.AppendTag(value, 1, protowire.VarintType), uint64(lease.ID))
	value = protowire.AppendVarint(protowire.AppendTag(value, 2, protowire.VarintType), uint64(lease.TTL))
	return leases.Put(key, value)
}

// Close commits, without syncing.
func (a *Appender) Close() error { return errors.Join(a.commit(), a.db.Close()) }
