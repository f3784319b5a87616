package wire

import (
	"encoding/binary"

	"google.golang.org/protobuf/encoding/protowire"
)

// Reply is the type of a response message, or of a part of one.
type Reply uint8

const (
	otherReply Reply = iota
	rangeReply
	rangeStreamReply
	deleteReply
	txnReply
	opReply
)

type replyField struct {
	reply  Reply
	number uint64
}

// Field numbers of the responses in etcd's rpc.proto.
const (
	rangeKvsField, rangeCountField, deletedField = 2, 4, 2
	txnResponsesField, streamRangeField          = 3, 1
)

// nested has the type of each field whose message may contain a count of keys.
var nested = map[replyField]Reply{
	{txnReply, txnResponsesField}: opReply, {rangeStreamReply, streamRangeField}: rangeReply,
	{opReply, opRangeField}: rangeReply, {opReply, opDeleteField}: deleteReply, {opReply, opTxnField}: txnReply,
}

// KeyCounter is a streaming protobuf parser that sums the key counts that a response reports for its ranges.
type KeyCounter struct {
	Keys     int64 // the sum so far
	Returned int64 // the keys that the response has contained so far, which can be fewer

	stack        []frame // the messages that enclose the current position, outermost first
	offset, skip uint64  // bytes read so far, and bytes left of a field that is skipped
	varint       []byte  // the start of a varint, which may continue in the next piece
	tag          uint64  // 0 while a tag is being read
}

type frame struct {
	reply Reply
	end   uint64 // the offset at which the message ends
}

// Begin starts a message.
func (k *KeyCounter) Begin(reply Reply, length int) {
	*k = KeyCounter{stack: []frame{{reply, uint64(length)}}}
}

// Feed reads the next piece of the message.
func (k *KeyCounter) Feed(p []byte) {
	for len(p) > 0 && len(k.stack) > 0 {
		if n := min(k.skip, uint64(len(p))); n > 0 {
			p, k.skip, k.offset = p[n:], k.skip-n, k.offset+n
			continue
		}
		b := p[0]
		p, k.offset, k.varint = p[1:], k.offset+1, append(k.varint, b)
		if b < 0x80 || len(k.varint) == binary.MaxVarintLen64 { // The last byte of a varint has no high bit.
			value, _ := binary.Uvarint(k.varint)
			k.varint = k.varint[:0]
			k.next(value)
		}
	}
}

// next processes one decoded varint: a field's tag, length or value.
func (k *KeyCounter) next(value uint64) {
	if k.tag == 0 {
		k.tag = value
		for len(k.stack) > 1 && k.offset > k.stack[len(k.stack)-1].end { // Leave the messages that have ended.
			k.stack = k.stack[:len(k.stack)-1]
		}
		return
	}
	field, wireType := replyField{k.stack[len(k.stack)-1].reply, k.tag >> 3}, protowire.Type(k.tag&7)
	k.tag = 0
	switch {
	case wireType == protowire.VarintType:
		if field == (replyField{rangeReply, rangeCountField}) || field == (replyField{deleteReply, deletedField}) {
			k.Keys += int64(value)
		}
	case wireType != protowire.BytesType || len(k.stack) > 2*maxDepth+3: // A nested transaction takes two frames.
		k.stack = nil // etcd never sends such a response, so stop counting.
	case nested[field] != otherReply:
		k.stack = append(k.stack, frame{nested[field], k.offset + value})
	default:
		k.skip = value
		if field == (replyField{rangeReply, rangeKvsField}) {
			k.Returned++
		}
	}
}
