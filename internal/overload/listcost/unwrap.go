package listcost

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const (
	// maxEntryBytes allows for audit events that include request and response bodies.
	maxEntryBytes = 16 << 20
	// chunkBytes is the longest line that is read whole.
	chunkBytes = 1 << 20
	maxNesting = 6
	// dockerChunk is a little less than the length at which Docker splits a line.
	dockerChunk = 16_000
)

var (
	gzipMagic, base64GzipMagic = []byte{0x1f, 0x8b}, []byte(`"H4sI`)
	auditKey, traceMarker      = []byte("auditID"), []byte("Trace[")
	// eventTailKey is a JSON key near the end of every audit event. It identifies an event whose start is missing.
	eventTailKey = []byte("stageTimestamp")
	// criPrefix precedes each piece of a line in a container runtime's log. P marks all but the last.
	criPrefix = regexp.MustCompile(`^\S+ std(?:out|err) ([PF]) `)
	csvQuote  = regexp.MustCompile(`""(?:auditID|[A-Z][a-z]+)""`)
)

// entrySink receives the events and lines that are found in a log.
type entrySink interface {
	// event takes a JSON object that has the key auditID.
	event(object []byte)
	// text takes each line, at every level of wrapping.
	text(line []byte)
	// damaged reports an event that is cut off or too large.
	damaged()
}

// decode undoes gzip and UTF-16.
func decode(r io.Reader) (io.Reader, error) {
	for range maxNesting {
		buffered := bufio.NewReader(r)
		if magic, _ := buffered.Peek(len(gzipMagic)); !bytes.Equal(magic, gzipMagic) { // The next read repeats any error.
			return transform.NewReader(buffered, unicode.BOMOverride(transform.Nop)), nil
		}
		var err error
		if r, err = gzip.NewReader(buffered); err != nil {
			return nil, fmt.Errorf("invalid gzip data: %w", err)
		}
	}
	return r, nil
}

// unwrapper is a streaming scanner that finds audit events and traces wherever a log export has put them: after a
// prefix, in JSON arrays and objects of any size and layout, in JSON strings and in CSV fields. It skips other text.
type unwrapper struct {
	entrySink
	nesting int

	data        []byte // input since the start of the outermost open object or string
	openObjects []object
	openEvents  int    // number of audit events in openObjects
	stringAt    int    // offset of the open string in data, or -1
	escaped     bool   // the previous byte of that string was a backslash
	partial     []byte // the pieces so far of a line that Docker has split
	// lineHandled is true if the current line was part of an event or of nested text, or was reported as damaged.
	lineHandled bool
}

type object struct {
	at      int // offset in data; negative if trim has dropped the start
	isEvent bool
}

// unwrap reads a log to its end, or to its first error.
func unwrap(r io.Reader, into entrySink, nesting, bufferBytes int) error {
	u := &unwrapper{entrySink: into, nesting: nesting, stringAt: -1}
	defer u.close()
	lines := bufio.NewReaderSize(&lineFeeds{from: r}, bufferBytes)
	for atStart := true; ; {
		line, err := lines.ReadSlice('\n')
		u.line(line, atStart)
		atStart = err == nil
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return err
		}
	}
}

// startLine returns a line without its CRI prefix.
func (u *unwrapper) startLine(line []byte) []byte {
	if cri := criPrefix.FindSubmatch(line); cri != nil {
		line = line[len(cri[0]):]
		if cri[1][0] == 'P' {
			line = bytes.TrimSuffix(line, []byte("\n"))
		}
	} else if len(line) > 0 && line[0] == '{' && u.openEvents > 0 {
		u.reset() // The previous event was cut off.
	}
	return line
}

func (u *unwrapper) line(line []byte, atStart bool) {
	if atStart {
		line = u.startLine(line)
		if len(u.openObjects) == 0 && bytes.Contains(line, []byte(`""`)) && csvQuote.Match(line) {
			u.csvRecord(line)
			return
		}
	}
	u.text(line)
	u.lineHandled = len(u.openObjects) > 0
	u.scan(line)
	if !u.lineHandled && len(u.openObjects) == 0 && u.partial == nil && bytes.Contains(line, eventTailKey) {
		u.damaged() // The event has lost its start.
	}
}

func (u *unwrapper) damaged() {
	u.lineHandled = true
	u.entrySink.damaged()
}

func (u *unwrapper) csvRecord(line []byte) {
	reader := csv.NewReader(bytes.NewReader(line))
	reader.LazyQuotes = true
	fields, err := reader.Read()
	if err != nil {
		u.damaged()
	}
	for _, field := range fields {
		u.nested([]byte(field))
	}
}

func (u *unwrapper) scan(chunk []byte) {
	from := len(u.data)
	u.data = append(u.data, chunk...)
	for i := from; i < len(u.data); i++ {
		switch c := u.data[i]; {
		case u.stringAt >= 0:
			u.inString(i)
		case c == '"':
			u.stringAt = i
		case c == '{':
			u.openObjects = append(u.openObjects, object{at: i})
		case c == '}' && len(u.openObjects) > 0:
			u.closeObject(i)
		}
	}
	u.trim()
}

func (u *unwrapper) inString(i int) {
	switch c := u.data[i]; {
	case c == '\n':
		if u.openEvents == 0 && bytes.Contains(u.data[bytes.LastIndexByte(u.data[:i], '\n')+1:i], auditKey) {
			u.damaged()
		}
		u.reset()
	case u.escaped:
		u.escaped = false
	case c == '\\':
		u.escaped = true
	case c == '"':
		literal := u.data[u.stringAt : i+1]
		u.stringAt = -1
		u.takeString(literal)
	}
}

// takeString looks for entries nested in a JSON string. It ignores strings inside an event, which clients control.
func (u *unwrapper) takeString(literal []byte) {
	switch content := literal[1 : len(literal)-1]; {
	case u.openEvents > 0:
	case bytes.Equal(content, auditKey) && len(u.openObjects) > 0:
		u.openObjects[len(u.openObjects)-1].isEvent = true
		u.openEvents++
	case u.partial != nil && !u.followsLogKey(literal): // another field of Docker's record, between two pieces
	case u.partial != nil, bytes.Contains(content, auditKey), bytes.Contains(content, traceMarker),
		bytes.HasPrefix(literal, base64GzipMagic):
		var text string
		if json.Unmarshal(literal, &text) != nil {
			u.damaged()
			return
		}
		u.join([]byte(text), u.followsLogKey(literal))
	}
}

// followsLogKey reports whether a string in data is the value of Docker's key "log".
func (u *unwrapper) followsLogKey(literal []byte) bool {
	offset := cap(u.data) - cap(literal) // literal is a subslice of u.data.
	return bytes.HasSuffix(bytes.TrimRight(u.data[:offset], " "), []byte(`{"log":`))
}

// join reassembles a line that Docker has split, and scans it once it is complete.
func (u *unwrapper) join(text []byte, mayBeSplit bool) {
	u.partial = append(u.partial, text...)
	if mayBeSplit && len(text) >= dockerChunk && len(u.partial) < maxEntryBytes &&
		!bytes.HasSuffix(text, []byte("\n")) {
		return
	}
	u.nested(u.partial)
	u.partial = nil
}

func (u *unwrapper) nested(text []byte) {
	u.lineHandled = true
	if u.nesting >= maxNesting {
		u.damaged()
		return
	}
	r, size, err := io.Reader(bytes.NewReader(text)), min(len(text)+1, chunkBytes), error(nil)
	if bytes.HasPrefix(text, base64GzipMagic[1:]) { // CloudWatch subscriptions
		r, err = decode(base64.NewDecoder(base64.StdEncoding, r))
	}
	if err != nil || unwrap(r, u.entrySink, u.nesting+1, size) != nil {
		u.damaged()
	}
}

func (u *unwrapper) closeObject(end int) {
	o := u.openObjects[len(u.openObjects)-1]
	u.openObjects = u.openObjects[:len(u.openObjects)-1]
	if !o.isEvent {
		return
	}
	u.openEvents--
	if o.at < 0 {
		u.damaged()
		return
	}
	u.lineHandled = true
	u.event(u.data[o.at : end+1])
}

// trim bounds the buffer by dropping its oldest data. The start of a large enclosing object is not needed.
func (u *unwrapper) trim() {
	if len(u.openObjects) == 0 && u.stringAt < 0 {
		u.data = u.data[:0]
	}
	if len(u.data) < 2*maxEntryBytes {
		return
	}
	dropped := len(u.data) - maxEntryBytes
	u.data = append(u.data[:0], u.data[dropped:]...)
	for i := range u.openObjects {
		u.openObjects[i].at -= dropped
	}
	if u.stringAt >= 0 {
		u.stringAt = max(0, u.stringAt-dropped)
	}
}

func (u *unwrapper) reset() {
	if u.openEvents > 0 {
		u.damaged()
	}
	u.openObjects, u.openEvents, u.stringAt, u.escaped = u.openObjects[:0], 0, -1, false
}

func (u *unwrapper) close() {
	if u.stringAt >= 0 {
		u.scan([]byte("\n"))
	}
	u.reset()
	if u.partial != nil {
		u.nested(u.partial)
	}
}
