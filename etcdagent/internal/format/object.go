// Package format encodes and decodes what a backup stores. docs/reference/backup-format.md is its specification.
package format

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// Version is the format that is written, and the newest that can be read.
const Version = 2

const (
	startMagic  = "MPETCDBK"
	endMagic    = "MPETCDEN"
	headerSize  = len(startMagic) + 2
	trailerSize = sha256.Size + len(endMagic)
	windowSize  = 1 << 20
	bufferSize  = 256 << 10
)

// Writer compresses, encrypts and checksums an object.
type Writer struct {
	out        io.Writer
	sum        hash.Hash
	encrypter  io.WriteCloser
	compressor *zstd.Encoder
}

// NewWriter starts an object. The label binds the content to its owner and place.
func NewWriter(out io.Writer, keys Keys, label Label) (*Writer, error) {
	w := &Writer{out: out, sum: sha256.New()}
	body := io.MultiWriter(out, w.sum)
	header := append([]byte(startMagic), Version, 0)
	if keys.CanEncrypt() {
		header[headerSize-1] = 1
	}
	_, err := body.Write(header)
	if err == nil && keys.CanEncrypt() {
		w.encrypter, err = age.Encrypt(body, keys.recipient)
		body = w.encrypter
	}
	if err != nil {
		return nil, err
	}
	w.compressor, err = zstd.NewWriter(body, zstd.WithEncoderLevel(zstd.SpeedFastest),
		zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(windowSize), zstd.WithEncoderCRC(false))
	if err != nil {
		return nil, err
	}
	_, err = w.Write([]byte(label.Owner + "\x00" + label.Place + "\x00"))
	return w, err
}

func (w *Writer) Write(p []byte) (int, error) { return w.compressor.Write(p) }

// Close writes the trailer. It does not close the destination.
func (w *Writer) Close() error {
	err := w.compressor.Close()
	if err == nil && w.encrypter != nil {
		err = w.encrypter.Close()
	}
	if err == nil {
		_, err = w.out.Write(append(w.sum.Sum(nil), endMagic...))
	}
	return err
}

// Label is stored inside an object, to detect objects that were copied from another backup or renamed.
type Label struct{ Owner, Place string }

// Read passes the content of the named object to consume, and then verifies the checksum. What consume has seen is
// only valid if the result is nil. With a nil consume, only the checksum is verified, which needs no key.
func Read(in io.Reader, name string, keys Keys, label Label, consume func(*bufio.Reader) error) error {
	body := &bodyReader{in: bufio.NewReaderSize(in, bufferSize), sum: sha256.New()}
	var err error
	if consume != nil {
		err = decode(body, name, keys, label, consume)
	}
	// A damaged object also causes decoding errors, so report the damage first.
	if damage := body.verify(name); damage != nil {
		return damage
	}
	return err
}

func decode(body io.Reader, name string, keys Keys, label Label, consume func(*bufio.Reader) error) error {
	header := make([]byte, headerSize)
	if _, err := io.ReadFull(body, header); err != nil || !bytes.HasPrefix(header, []byte(startMagic)) {
		return Corrupt(name, "it has no valid header")
	}
	if version := int(header[len(startMagic)]); version > Version {
		return newerFormatError(name, version)
	}
	if header[len(startMagic)+1] != 0 {
		var err error
		if body, err = decrypt(body, name, keys); err != nil {
			return err
		}
	}
	decompressor, err := zstd.NewReader(body, zstd.WithDecoderConcurrency(2), zstd.WithDecoderMaxWindow(8*windowSize))
	if err != nil {
		return err
	}
	defer decompressor.Close()
	content := bufio.NewReaderSize(contentReader{decompressor, name}, bufferSize)
	if err := checkLabel(content, name, label); err != nil {
		return err
	}
	return consume(content)
}

func decrypt(body io.Reader, name string, keys Keys) (io.Reader, error) {
	if !keys.CanDecrypt() {
		return nil, agentapi.Refuse(agentapi.ReasonMissingKey, "%s is encrypted, but no private key was given", name)
	}
	plain, err := age.Decrypt(body, keys.identities...)
	if _, wrong := errors.AsType[*age.NoIdentityMatchError](err); wrong {
		return nil, agentapi.Refuse(agentapi.ReasonWrongKey,
			"%s is encrypted with another key; add that key to the encryption Secret, or to the --key-file of an export", name)
	} else if err != nil {
		return nil, Corrupt(name, err.Error())
	}
	return plain, nil
}

func checkLabel(content *bufio.Reader, name string, want Label) error {
	owner, ownerErr := content.ReadString(0)
	place, placeErr := content.ReadString(0)
	switch {
	case ownerErr != nil || placeErr != nil:
		return Corrupt(name, "its label is unreadable")
	case owner != want.Owner+"\x00":
		return agentapi.Refuse(agentapi.ReasonForeign, "%s belongs to %.100q, not to %q", name, owner[:len(owner)-1], want.Owner)
	case place != want.Place+"\x00":
		return Corrupt(name, fmt.Sprintf("it was written as %.100q", place[:len(place)-1]))
	}
	return nil
}

// Corrupt returns the refusal for a damaged object.
func Corrupt(name, why string) error {
	return agentapi.Refuse(agentapi.ReasonCorrupt, "%s is corrupt: %s", name, why)
}

func newerFormatError(name string, version int) error {
	return agentapi.Refuse(agentapi.ReasonNewerFormat,
		"%s has format version %d, and this release reads up to version %d; upgrade Metapilot", name, version, Version)
}

// contentReader reports errors of decryption and decompression as corruption of the named object.
type contentReader struct {
	io.Reader
	name string
}

func (r contentReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = Corrupt(r.name, err.Error())
	}
	return n, err
}

// bodyReader returns and hashes everything before the trailer.
type bodyReader struct {
	in  *bufio.Reader
	sum hash.Hash
	err error // The first error of the storage.
}

func (r *bodyReader) Read(p []byte) (int, error) {
	if r.err != nil {
		return 0, r.err
	}
	if _, err := r.in.Peek(trailerSize + 1); err != nil {
		r.err = err
		return 0, err
	}
	n, _ := r.in.Read(p[:min(len(p), r.in.Buffered()-trailerSize)]) // Buffered data cannot fail.
	r.sum.Write(p[:n])
	return n, nil
}

func (r *bodyReader) verify(name string) error {
	if _, err := io.Copy(io.Discard, r); err != nil {
		return err
	}
	trailer, _ := r.in.Peek(r.in.Buffered())
	ends, matches := bytes.HasSuffix(trailer, []byte(endMagic)), bytes.HasPrefix(trailer, r.sum.Sum(nil))
	switch {
	case !ends && !matches:
		return agentapi.Refuse(agentapi.ReasonTruncated, "%s is truncated: its end marker is missing", name)
	case !ends || !matches:
		return Corrupt(name, "its checksum does not match")
	}
	return nil
}
