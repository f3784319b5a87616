package listcost

import (
	"bytes"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
)

const logCapacity = 4096

// ErrNoEntries means that a log has nothing of the expected kind.
var ErrNoEntries = errors.New("nothing to rank")

// Log is the ranking made from a log.
type Log struct {
	Clients []Usage
	// Skipped is the number of entries that are too long, cut off, or cannot be parsed.
	Skipped int
	// StreamingLists is the number of watches that began with a list. A log does not record how long that took.
	StreamingLists int
	// UntimedWatches is the number of watches that are left out, because the log has only their ends.
	UntimedWatches int
	// Unfinished is the number of requests that are left out, because the log has only their starts.
	Unfinished int
	// Repeated is the number of entries that are left out, because this log or an earlier one already had them.
	Repeated int
	// Truncated is why the log could not be read to its end, or nil.
	Truncated error
}

// Seen has the hashes of the entries that were counted, so that logs may overlap.
type Seen map[uint64]struct{}

var entrySeed = maphash.MakeSeed()

// ReadAuditLog ranks the requests in an audit log, however it was exported.
func ReadAuditLog(r io.Reader, seen Seen) (Log, error) {
	a := &auditLog{tally: newTally(seen), unfinished: map[string]struct{}{}}
	log, err := a.read(r, a)
	log.Unfinished = len(a.unfinished)
	log.StreamingLists = a.streamingLists
	if a.startedWatches == 0 {
		log.UntimedWatches = a.endedWatches
	}
	switch {
	case !errors.Is(err, ErrNoEntries):
		return log, err
	case a.fromGKE:
		return log, fmt.Errorf("%w: this is a Google Cloud audit log, which does not record how long requests took; "+
			"rank the API server's traces with --traces, or use the API gateway", err)
	}
	return log, fmt.Errorf("%w: no audit events found; expected JSON events of audit.k8s.io, as kube-apiserver writes "+
		"them with --audit-log-format=json, alone or inside JSON, CSV or a container log (malformed entries: %d)", err, a.skipped)
}

// ReadTraces ranks the traces of slow requests in kube-apiserver's log, however it was exported. Traces name no user.
func ReadTraces(r io.Reader, seen Seen) (Log, error) {
	t := &traceLog{newTally(seen)}
	log, err := t.read(r, t)
	if errors.Is(err, ErrNoEntries) {
		err = fmt.Errorf(`%w: no traces found; expected lines such as Trace[1]: "List" ..., `+
			"which kube-apiserver logs with -v=2 for requests slower than 500ms (malformed entries: %d)", err, t.skipped)
	}
	return log, err
}

// tally counts the entries of a log.
type tally struct {
	table                    *Table
	seen                     Seen
	found, skipped, repeated int
	fromGKE                  bool
}

func newTally(seen Seen) tally { return tally{table: NewTable(logCapacity), seen: seen} }

// add counts an entry unless one with its hash has been counted.
func (t *tally) add(hash uint64, u Usage) {
	if _, found := t.seen[hash]; found {
		t.repeated++
		return
	}
	t.seen[hash] = struct{}{}
	t.table.Add(u)
}

func (t *tally) damaged() { t.skipped++ }

func (t *tally) text(line []byte) {
	t.fromGKE = t.fromGKE || t.found == 0 && bytes.Contains(line, []byte("protoPayload"))
}

func (t *tally) read(r io.Reader, into entrySink) (Log, error) {
	text, err := decode(r)
	if err != nil {
		return Log{}, err
	}
	switch err = unwrap(text, into, 0, chunkBytes); {
	case t.found > 0:
		return Log{Clients: Rank(t.table.Usage()), Skipped: t.skipped, Repeated: t.repeated, Truncated: err}, nil
	case err != nil:
		return Log{}, err
	}
	return Log{}, ErrNoEntries
}
