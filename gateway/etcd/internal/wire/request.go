// Package wire reads what the gateway needs to know from etcd's gRPC messages, without decoding their values.
package wire

import (
	"bytes"
	"errors"
	"path"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

// Kind is a set of operations.
type Kind uint16

// Operations.
const (
	Range Kind = 1 << iota
	Put
	DeleteRange
	// Txn is added to each operation in a transaction, and is the only kind of a comparison.
	Txn
	Watch
	LeaseGrant
	Authenticate
	// LeaseRevoke deletes keys that the request does not name.
	LeaseRevoke
	// AuthChange changes users or roles.
	AuthChange

	// Writes are the operations that change the cluster's data.
	Writes = Put | DeleteRange | LeaseGrant | LeaseRevoke | AuthChange
)

// Limits of a transaction. By default etcd allows 128 operations in each list, and a depth of as many.
const (
	maxDepth = 128
	maxOps   = 16384
)

var errMalformed = errors.New("the request is not valid protobuf, or its transaction is too large or too deeply nested")

// Span is a key, or a range of keys as etcd encodes it: an End of "\x00" means unbounded. The zero value is empty.
type Span struct{ Key, End []byte }

// PrefixSpan returns the keys with a prefix.
func PrefixSpan(prefix string) Span {
	end := []byte(prefix)
	for len(end) > 0 && end[len(end)-1] == 0xff {
		end = end[:len(end)-1]
	}
	if len(end) == 0 {
		return Span{[]byte(prefix), []byte{0}}
	}
	end[len(end)-1]++
	return Span{[]byte(prefix), end}
}

func (s Span) unbounded() bool { return len(s.End) == 1 && s.End[0] == 0 }

// endsAfter reports whether the span reaches key, or a later one.
func (s Span) endsAfter(key []byte) bool {
	if len(s.End) == 0 {
		return bytes.Compare(s.Key, key) >= 0
	}
	return s.unbounded() || bytes.Compare(s.End, key) > 0
}

// Overlaps reports whether two spans may have a key in common.
func (s Span) Overlaps(other Span) bool { return s.endsAfter(other.Key) && other.endsAfter(s.Key) }

// Within reports whether all keys of the span are in a range.
func (s Span) Within(outer Span) bool {
	return bytes.Compare(s.Key, outer.Key) >= 0 && (outer.unbounded() || !s.endsAfter(outer.End))
}

// Op is one operation of a request. Its keys point into the message.
type Op struct {
	Span
	Kind Kind
	// Lease is the lease of a put, or the one that is revoked.
	Lease int64
	// Variant encodes limit, keysOnly and countOnly, which change the response size for the same keys.
	Variant uint64
}

// Request summarizes the operations and keys of an etcd request.
type Request struct {
	Ops []Op
	// Kinds is the union of the kinds of Ops.
	Kinds Kind
	// Reply is the type of the response.
	Reply Reply
	// OldestRevision is the lowest revision that a read names, or 0.
	OldestRevision int64
	// Blocks is true if the request waits for another client, like Lock. Unblocks is true for Unlock and Resign.
	Blocks, Unblocks bool

	// Deadline is the client's gRPC deadline, or zero. The caller of Parse sets Deadline and Memory.
	Deadline time.Time
	Memory   *Memory
}

// ContinuesList reports whether the request reads a range at a fixed revision, as the later pages of a list do.
func (r *Request) ContinuesList() bool {
	return r.Kinds == Range && r.OldestRevision > 0 && len(r.Ops[0].End) > 0
}

// Parse reads a request message of a gRPC method. A method that has no keys and writes nothing has no operations.
func Parse(method string, message []byte) (*Request, error) {
	r := &Request{}
	var err error
	switch method {
	case "/etcdserverpb.KV/Range":
		r.Reply, err = rangeReply, r.parseOp(Range, message)
	case "/etcdserverpb.KV/RangeStream":
		r.Reply, err = rangeStreamReply, r.parseOp(Range, message)
	case "/etcdserverpb.KV/Put":
		err = r.parseOp(Put, message)
	case "/etcdserverpb.KV/DeleteRange":
		r.Reply, err = deleteReply, r.parseOp(DeleteRange, message)
	case "/etcdserverpb.KV/Txn":
		r.Reply, err = txnReply, r.parseTxn(message, 0)
	default:
		r.parseOther(method, message)
	}
	return r, err
}

func (r *Request) parseOther(method string, message []byte) {
	switch path.Base(method) {
	case "Lock", "Campaign", "Observe":
		r.Blocks = true
	case "Unlock", "Resign":
		r.Unblocks = true
	}
	r.parseOtherOps(method, message)
}

func (r *Request) parseOtherOps(method string, message []byte) {
	switch method {
	case "/etcdserverpb.Lease/LeaseGrant":
		r.add(Op{Kind: LeaseGrant})
	case "/etcdserverpb.Lease/LeaseRevoke":
		r.add(Op{Kind: LeaseRevoke, Span: PrefixSpan(""), Lease: LeaseID(message)})
	case "/etcdserverpb.Auth/Authenticate":
		r.add(Op{Kind: Authenticate})
	case "/v3lockpb.Lock/Lock", "/v3electionpb.Election/Campaign":
		r.add(Op{Kind: Put, Span: PrefixSpan(string(bytesField(message, nameField)) + "/")})
	case "/v3electionpb.Election/Leader", "/v3electionpb.Election/Observe":
		r.add(Op{Kind: Range, Span: PrefixSpan(string(bytesField(message, nameField)) + "/")})
	case "/v3lockpb.Lock/Unlock":
		r.add(Op{Kind: DeleteRange, Key: bytesField(message, keyField)})
	case "/v3electionpb.Election/Proclaim":
		r.add(Op{Kind: Put, Key: bytesField(bytesField(message, leaderField), leaderKeyField)})
	case "/v3electionpb.Election/Resign":
		r.add(Op{Kind: DeleteRange, Key: bytesField(bytesField(message, leaderField), leaderKeyField)})
	default:
		if changesAuth(method) {
			r.add(Op{Kind: AuthChange})
		}
	}
}

func changesAuth(method string) bool {
	name, isAuth := strings.CutPrefix(method, "/etcdserverpb.Auth/")
	return isAuth && name != "AuthStatus" && !strings.HasSuffix(name, "Get") && !strings.HasSuffix(name, "List")
}

func (r *Request) add(op Op) { r.Ops, r.Kinds = append(r.Ops, op), r.Kinds|op.Kind }

// Field numbers of etcd's rpc.proto, and of its lock and election services.
const (
	keyField, rangeEndField, putLeaseField              = 1, 2, 3
	limitField, keysOnlyField, countOnlyField           = 3, 8, 9
	revisionField, leaseIDField                         = 4, 1
	nameField, leaderField, leaderKeyField              = 1, 1, 2
	compareField, successField, failureField            = 1, 2, 3
	compareKeyField, compareEndField                    = 3, 64
	opRangeField, opPutField, opDeleteField, opTxnField = 1, 2, 3, 4
)

// parseOp reads a RangeRequest, PutRequest or DeleteRangeRequest.
func (r *Request) parseOp(kind Kind, message []byte) error {
	op := Op{Kind: kind}
	err := eachField(message, func(number int, data []byte, value uint64) error {
		switch {
		case number == keyField:
			op.Key = data
		case kind&Put != 0:
			if number == putLeaseField {
				op.Lease = int64(value)
			}
		case number == rangeEndField:
			op.End = data
		case number == revisionField:
			r.readsAt(int64(value))
		case number == limitField, number == keysOnlyField, number == countOnlyField:
			op.Variant += value << (16 * (number % 4)) // The three numbers differ modulo 4, so each gets 16 bits.
		}
		return nil
	})
	r.add(op)
	return err
}

func (r *Request) readsAt(revision int64) {
	if revision > 0 && (r.OldestRevision == 0 || revision < r.OldestRevision) {
		r.OldestRevision = revision
	}
}

func (r *Request) parseTxn(message []byte, depth int) error {
	if depth > maxDepth {
		return errMalformed
	}
	return eachField(message, func(number int, data []byte, _ uint64) error {
		switch number {
		case compareField:
			r.add(Op{Kind: Txn, Span: Span{bytesField(data, compareKeyField), bytesField(data, compareEndField)}})
		case successField, failureField:
			if err := r.parseRequestOp(data, depth); err != nil {
				return err
			}
		}
		return r.checkSize()
	})
}

func (r *Request) checkSize() error {
	if len(r.Ops) > maxOps {
		return errMalformed
	}
	return nil
}

func (r *Request) parseRequestOp(message []byte, depth int) error {
	return eachField(message, func(number int, data []byte, _ uint64) (err error) {
		switch number {
		case opRangeField:
			err = r.parseOp(Txn|Range, data)
		case opPutField:
			err = r.parseOp(Txn|Put, data)
		case opDeleteField:
			err = r.parseOp(Txn|DeleteRange, data)
		case opTxnField:
			err = r.parseTxn(data, depth+1)
		}
		if err != nil {
			return err
		}
		return r.checkSize()
	})
}

// LeaseID returns the lease of a revoke or keep-alive request.
func LeaseID(message []byte) (id int64) {
	_ = eachField(message, func(number int, _ []byte, value uint64) error { // etcd rejects a malformed request.
		if number == leaseIDField {
			id = int64(value)
		}
		return nil
	})
	return id
}

// bytesField returns the last value of a field, which is the one that etcd uses.
func bytesField(message []byte, wanted int) (found []byte) {
	_ = eachField(message, func(number int, data []byte, _ uint64) error { // etcd rejects a malformed request.
		if number == wanted {
			found = data
		}
		return nil
	})
	return found
}

// eachField calls visit with the data of each length-delimited field and the value of each varint.
func eachField(message []byte, visit func(number int, data []byte, value uint64) error) error {
	for len(message) > 0 {
		number, wireType, n := protowire.ConsumeTag(message)
		if n < 0 {
			return errMalformed
		}
		message = message[n:]
		var data []byte
		var value uint64
		switch wireType {
		case protowire.BytesType:
			data, n = protowire.ConsumeBytes(message)
		case protowire.VarintType:
			value, n = protowire.ConsumeVarint(message)
		default:
			n = protowire.ConsumeFieldValue(number, wireType, message)
		}
		if n < 0 {
			return errMalformed
		}
		if err := visit(int(number), data, value); err != nil {
			return err
		}
		message = message[n:]
	}
	return nil
}
