package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strconv"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/metapilot/metapilot/gateway/etcd/internal/h2"
)

// PrefixSize is the length of what precedes each gRPC message: a compression flag and the message's length.
const PrefixSize = 5

// Message is a protobuf message of etcd's API.
type Message interface {
	Marshal() ([]byte, error)
	Unmarshal([]byte) error
}

// Prefix precedes a message.
type Prefix [PrefixSize]byte

// Length returns the length of the message.
func (p Prefix) Length() int { return int(binary.BigEndian.Uint32(p[1:])) }

// ReadPrefix reads the next prefix. It returns io.EOF after the last message.
func ReadPrefix(r io.Reader) (p Prefix, err error) {
	_, err = io.ReadFull(r, p[:])
	return p, err
}

// Check rejects a message that the gateway could not inspect.
func (p Prefix) Check(limit int) error {
	if p[0] != 0 {
		return status.Error(codes.Unimplemented, "etcd gateway: compressed messages are not supported")
	}
	if p.Length() > limit {
		return status.Errorf(codes.ResourceExhausted, "etcd gateway: the message is larger than %d bytes", limit)
	}
	return nil
}

// ReadRest reads the message after a prefix, and returns both.
func (p Prefix) ReadRest(r io.Reader) ([]byte, error) {
	framed := make([]byte, PrefixSize+p.Length())
	copy(framed, p[:])
	_, err := io.ReadFull(r, framed[PrefixSize:])
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return framed, err
}

// Read reads a message of at most limit bytes, and returns it with its prefix.
func Read(r io.Reader, limit int) ([]byte, error) {
	p, err := ReadPrefix(r)
	if err != nil {
		return nil, err
	}
	if err := p.Check(limit); err != nil {
		return nil, err
	}
	return p.ReadRest(r)
}

// Frame encodes a message with its prefix.
func Frame(m Message) []byte {
	data, _ := m.Marshal() // etcd's messages have no field that could fail to encode.
	return append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(data))), data...)
}

// ResponseHeaders start a response of the gateway's own.
var ResponseHeaders = h2.Headers{{Name: ":status", Value: "200"}, {Name: "content-type", Value: "application/grpc"}}

// Trailers encodes a status.
func Trailers(s *status.Status) h2.Headers {
	var message strings.Builder
	for _, b := range []byte(s.Message()) {
		if b < ' ' || b > '~' || b == '%' {
			fmt.Fprintf(&message, "%%%02X", b)
		} else {
			message.WriteByte(b)
		}
	}
	return h2.Headers{}.With("grpc-status", strconv.Itoa(int(s.Code()))).With("grpc-message", message.String())
}

// Code returns the status code in trailers.
func Code(trailers h2.Headers) codes.Code {
	code, err := strconv.ParseUint(trailers.Get("grpc-status"), 10, 32)
	if err != nil || code > uint64(codes.Unauthenticated) {
		return codes.Unknown
	}
	return codes.Code(code)
}

// Error returns the error in trailers, or nil.
func Error(trailers h2.Headers) error {
	message, _ := url.PathUnescape(trailers.Get("grpc-message")) // The code suffices if the message is malformed.
	return status.Error(Code(trailers), message)
}
