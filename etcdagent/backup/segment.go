package backup

import (
	"bufio"
	"os"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/store"
)

// segment is a delta that is being written to a scratch file.
type segment struct {
	delta  store.Delta
	file   *os.File
	buffer *bufio.Writer
	object *format.Writer
	// rawBytes is the size before compression.
	rawBytes int
	stored   bool
}

func (s *session) newSegment(timeline string, first int64) (*segment, error) {
	file, err := s.scratchFile()
	if err != nil {
		return nil, err
	}
	g := &segment{delta: store.Delta{Timeline: timeline, First: first}, file: file, buffer: bufio.NewWriterSize(file, 256<<10)}
	g.object, err = format.NewWriter(g.buffer, s.store.Keys, format.Label{Owner: s.origin.Owner, Place: g.delta.Place()})
	if err != nil {
		file.Close()
		return nil, err
	}
	return g, nil
}

func (g *segment) add(record format.Record) error {
	g.rawBytes += len(record.Body)
	return record.Encode(g.object)
}

// finish completes the delta, which ends at the given position, and releases the buffers.
func (g *segment) finish(end format.Position) error {
	if err := g.object.Close(); err != nil {
		return err
	}
	if err := g.buffer.Flush(); err != nil {
		return err
	}
	g.object, g.buffer = nil, nil
	g.delta.Last, g.delta.Until, g.delta.Digest = end.Revision, end.Until, end.Digest
	info, err := g.file.Stat()
	if err == nil {
		g.delta.Size = info.Size()
	}
	return err
}

// eventRecord encodes an event as etcd stores it. A tombstone has only the key.
func eventRecord(event *mvccpb.Event) (format.Record, error) {
	kind, kv := format.KindPut, event.Kv
	if event.Type == mvccpb.DELETE {
		kind, kv = format.KindDelete, &mvccpb.KeyValue{Key: kv.Key}
	}
	body, err := proto.Marshal(kv)
	return format.Record{Kind: kind, Body: body}, err
}
