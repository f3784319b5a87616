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

// nested has the protobuf fields whose messages may contain a count of keys, and counts has the count fields.
var (
	nested = map[replyField]Reply{
		{txnReply, 3}: opReply, {rangeStreamReply, 1}: rangeReply,
		{opReply, opRangeField}: rangeReply, {opReply, opDeleteField}: deleteReply, {opReply, opTxnField}: txnReply,
	}
	counts = map[replyField]bool{{rangeReply, 4}: true, {deleteReply, 2}: true}
)

// KeyCounter is a streaming protobuf parser that sums the key counts that a response reports for its ranges.
type KeyCounter struct {
	// Keys is the sum so far.
	Keys int64
	// Returned counts the keys that the response has contained so far, which can be fewer.
	Returned int64

	stack        []frame
	offset, skip uint64
	varint       []byte
	tag          uint64 // 0 while a tag is being read
}

type frame struct {
	reply Reply
	end   uint64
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
		if b < 0x80 || len(k.varint) == binary.MaxVarintLen64 {
			value, _ := binary.Uvarint(k.varint)
			k.varint = k.varint[:0]
			k.next(value)
		}
	}
}

// next processes one decoded varint: a field's tag, length or value.
func (k *KeyCounter) next(value uint64) {
	if k.tag == 0 {
		for k.tag = value; len(k.stack) > 1 && k.offset > k.stack[len(k.stack)-1].end; {
			k.stack = k.stack[:len(k.stack)-1]
		}
		return
	}
	field, wireType := replyField{k.stack[len(k.stack)-1].reply, k.tag >> 3}, protowire.Type(k.tag&7)
	k.tag = 0
	switch {
	case wireType == protowire.VarintType:
		if counts[field] {
			k.Keys += int64(value)
		}
	case wireType != protowire.BytesType || len(k.stack) > 2*maxDepth+3: // etcd never sends such a response.
		k.stack = nil
	case nested[field] != otherReply:
		k.stack = append(k.stack, frame{nested[field], k.offset + value})
	default:
		k.skip = value
		if field == (replyField{rangeReply, 2}) {
			k.Returned++
		}
	}
}
