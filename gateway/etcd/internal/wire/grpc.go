package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// PrefixSize is the length of the header of each gRPC message: a compression flag and the message's length.
const PrefixSize = 5

// Prefix is the header of a gRPC message.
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
func Frame(m proto.Message) []byte {
	data, _ := proto.Marshal(m) // It fails only for a string that is not UTF-8.
	return append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(data))), data...)
}

// ContentType marks gRPC requests and responses.
const ContentType = "application/grpc"

const statusField, messageField, detailsField = "Grpc-Status", "Grpc-Message", "Grpc-Status-Details-Bin"

// TrailersOf returns the gRPC status fields of a fully read response. A response without a body has them as headers.
func TrailersOf(response *http.Response) (http.Header, error) {
	for _, fields := range [...]http.Header{response.Trailer, response.Header} {
		if fields.Get(statusField) != "" {
			return http.Header{statusField: fields[statusField], messageField: fields[messageField], detailsField: fields[detailsField]}, nil
		}
	}
	return nil, errors.New("it did not respond with gRPC")
}

var timeoutUnits = map[byte]time.Duration{
	'M': time.Minute, 'S': time.Second, 'm': time.Millisecond, 'u': time.Microsecond, 'n': time.Nanosecond,
}

// Deadline returns when a client gives up on a call that starts now; zero if that is hours away or never.
func Deadline(headers http.Header) time.Time {
	if text := headers.Get("Grpc-Timeout"); len(text) > 1 && len(text) <= 9 {
		if n, err := strconv.Atoi(text[:len(text)-1]); err == nil && timeoutUnits[text[len(text)-1]] > 0 {
			return time.Now().Add(time.Duration(n) * timeoutUnits[text[len(text)-1]])
		}
	}
	return time.Time{}
}

// Trailers encodes a status.
func Trailers(s *status.Status) http.Header {
	var message strings.Builder
	for _, b := range []byte(s.Message()) {
		if b < ' ' || b > '~' || b == '%' {
			fmt.Fprintf(&message, "%%%02X", b)
		} else {
			message.WriteByte(b)
		}
	}
	return http.Header{statusField: {strconv.Itoa(int(s.Code()))}, messageField: {message.String()}}
}

// Code returns the status code in trailers.
func Code(trailers http.Header) codes.Code {
	code, err := strconv.ParseUint(trailers.Get(statusField), 10, 32)
	if err != nil || code > uint64(codes.Unauthenticated) {
		return codes.Unknown
	}
	return codes.Code(code)
}

// Error returns the error in trailers, or nil.
func Error(trailers http.Header) error {
	message, _ := url.PathUnescape(trailers.Get(messageField)) // The code suffices if the message is malformed.
	return status.Error(Code(trailers), message)
}
