package format

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"
)

// Kind is the type of a record in a delta.
type Kind byte

// The kinds of records. A revision's record precedes its puts, deletes and leases.
const (
	KindRevision   Kind = 'R'
	KindPut        Kind = 'P'
	KindDelete     Kind = 'D'
	KindLease      Kind = 'L'
	KindCheckpoint Kind = 'H'
)

// integersPerKind is the number of 64-bit integers in each kind of record. Puts and deletes hold an mvccpb.KeyValue.
var integersPerKind = map[Kind]int{KindRevision: 3, KindLease: 2, KindCheckpoint: 3, KindPut: 0, KindDelete: 0}

// Record is an entry of a delta.
type Record struct {
	Kind Kind
	Body []byte
}

// Revision is the record that starts a revision. The revision was committed between the times After and Seen.
type Revision struct {
	Number      int64
	Seen, After time.Time
}

// Lease is a lease that a put uses. TTL is 0 if the lease had already ended.
type Lease struct{ ID, TTL int64 }

// Record encodes the revision.
func (r Revision) Record() Record {
	return numeric(KindRevision, r.Number, r.Seen.UnixNano(), r.After.UnixNano())
}

// Record encodes the lease.
func (l Lease) Record() Record { return numeric(KindLease, l.ID, l.TTL) }

// Record encodes the checkpoint.
func (c Checkpoint) Record() Record {
	return numeric(KindCheckpoint, c.Revision, c.CompactRevision, int64(c.Hash))
}

// Revision decodes a record of KindRevision.
func (r Record) Revision() Revision {
	return Revision{r.number(0), time.Unix(0, r.number(1)).UTC(), time.Unix(0, r.number(2)).UTC()}
}

// Lease decodes a record of KindLease.
func (r Record) Lease() Lease { return Lease{r.number(0), r.number(1)} }

// Checkpoint decodes a record of KindCheckpoint.
func (r Record) Checkpoint() Checkpoint {
	return Checkpoint{r.number(0), r.number(1), uint32(r.number(2))}
}

func numeric(kind Kind, values ...int64) Record {
	record := Record{kind, make([]byte, 0, 8*len(values))}
	for _, value := range values {
		record.Body = binary.BigEndian.AppendUint64(record.Body, uint64(value))
	}
	return record
}

func (r Record) number(i int) int64 { return int64(binary.BigEndian.Uint64(r.Body[8*i:])) }

// Encode writes the record.
func (r Record) Encode(out io.Writer) error {
	if _, err := out.Write(binary.BigEndian.AppendUint32([]byte{byte(r.Kind)}, uint32(len(r.Body)))); err != nil {
		return err
	}
	_, err := out.Write(r.Body)
	return err
}

// ReadRecords passes each record of the named delta to visit, which may keep it.
func ReadRecords(in *bufio.Reader, name string, visit func(Record) error) error {
	header := make([]byte, 5)
	for {
		if _, err := io.ReadFull(in, header); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return Corrupt(name, "a record is incomplete")
		}
		kind, size := Kind(header[0]), int(binary.BigEndian.Uint32(header[1:]))
		if count, known := integersPerKind[kind]; !known || size < 8*count {
			return Corrupt(name, fmt.Sprintf("it has a record of kind %q with %d bytes", kind, size))
		}
		body, err := readBody(in, size)
		if err != nil {
			return Corrupt(name, "a record is incomplete")
		}
		if err := visit(Record{kind, body}); err != nil {
			return err
		}
	}
}

// readBody reads size bytes. It does not preallocate a large size, which is unverified until the checksum is read.
func readBody(in io.Reader, size int) ([]byte, error) {
	if size <= windowSize {
		body := make([]byte, size)
		_, err := io.ReadFull(in, body)
		return body, err
	}
	var body bytes.Buffer
	_, err := io.CopyN(&body, in, int64(size))
	return body.Bytes(), err
}
