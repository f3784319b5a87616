package snapshot

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	jsonv2 "encoding/json/v2"
)

// Reader reads a snapshot line by line.
type Reader struct {
	Header
	Policies []Policy
	lines    *bufio.Reader
	ahead    *line // read ahead, and not yet returned
	scalers  int
}

var errNotSnapshot = errors.New("not a snapshot; use a file written by metapilot snapshot")

// NewReader reads the header and the policies.
func NewReader(in io.Reader) (*Reader, error) {
	z, err := gzip.NewReader(in)
	if err != nil {
		return nil, errNotSnapshot
	}
	r := &Reader{lines: bufio.NewReaderSize(z, 1<<16)}
	first, err := r.readLine()
	if err != nil {
		return nil, err
	}
	if json.Unmarshal(first, &r.Header) != nil && r.Kind == "" || r.Kind != kind {
		return nil, errNotSnapshot
	}
	if err := r.checkHeader(); err != nil {
		return nil, err
	}
	for {
		l, err := r.decodeLine()
		if err != nil {
			return nil, err
		}
		if l.Policy == nil {
			r.ahead = l
			return r, nil
		}
		r.Policies = append(r.Policies, *l.Policy)
	}
}

func (r *Reader) checkHeader() error {
	switch h := &r.Header; {
	case h.Version != Version:
		return fmt.Errorf("snapshot format version %d is not supported, only version %d; take a new snapshot, "+
			"or use the metapilot version that wrote it", h.Version, Version)
	case h.StepSeconds < 1 || h.AdviceSeconds < h.StepSeconds || h.AdviceSeconds%h.StepSeconds != 0 ||
		h.To.Before(h.From) || h.To.Sub(h.From) > maxPeriod || h.Steps() > MaxSteps:
		return fmt.Errorf("invalid time range in the snapshot (%s to %s, step %ds); take a new snapshot",
			h.From.Format(time.RFC3339), h.To.Format(time.RFC3339), h.StepSeconds)
	}
	return nil
}

// A snapshot covers at most two years, and has at most as many steps as a year has five-minute periods.
const (
	maxPeriod = 2 * 365 * 24 * time.Hour
	MaxSteps  = 366 * 288
	// maxLineBytes fits a ClusterScaler with six components and MaxSteps steps.
	maxLineBytes = 64 << 20
)

// Next returns the next ClusterScaler, or io.EOF after the last one.
func (r *Reader) Next() (*Scaler, error) {
	l := r.ahead
	r.ahead = nil
	if l == nil {
		var err error
		if l, err = r.decodeLine(); err != nil {
			return nil, err
		}
	}
	switch {
	case l.Scaler != nil:
		r.scalers++
		return l.Scaler, r.checkSeries(l.Scaler)
	case l.End == nil:
		return nil, fmt.Errorf("corrupt snapshot: line %d after the policies is not a ClusterScaler", r.scalers+1)
	case l.End.Scalers != r.scalers || l.End.Policies != len(r.Policies):
		return nil, fmt.Errorf("corrupt snapshot: expected %d ClusterScalers and %d ScalingPolicies, found %d and %d",
			l.End.Scalers, l.End.Policies, r.scalers, len(r.Policies))
	}
	r.ahead = l                                                // Further calls also return io.EOF.
	if _, err := r.lines.ReadByte(); !errors.Is(err, io.EOF) { // This verifies gzip's checksum.
		return nil, readError(err)
	}
	return nil, io.EOF
}

// checkSeries verifies the length of each series.
func (r *Reader) checkSeries(s *Scaler) error {
	steps := r.Steps()
	intervals := steps / (r.AdviceSeconds / r.StepSeconds)
	for i := range s.Components {
		c := &s.Components[i]
		if c.Unknown != "" {
			continue
		}
		for _, series := range [...]struct {
			what string
			have int
			want int
		}{
			{"cpu", len(c.CPU), steps}, {"memory", len(c.Memory), steps},
			{"advice.cpu.target", len(c.Advice.CPU.Target), intervals}, {"advice.cpu.upper", len(c.Advice.CPU.Upper), intervals},
			{"advice.cpu.peak", len(c.Advice.CPU.Peak), intervals},
			{"advice.memory.target", len(c.Advice.Memory.Target), intervals}, {"advice.memory.upper", len(c.Advice.Memory.Upper), intervals},
			{"advice.memory.peak", len(c.Advice.Memory.Peak), intervals},
		} {
			if series.have != series.want {
				return fmt.Errorf("corrupt snapshot: %s/%s: %s of %s has %d values, expected %d",
					s.Namespace, s.Name, series.what, c.Name, series.have, series.want)
			}
		}
	}
	return nil
}

func (r *Reader) decodeLine() (*line, error) {
	text, err := r.readLine()
	if err != nil {
		return nil, err
	}
	l := &line{}
	if err := jsonv2.Unmarshal(text, l); err != nil {
		return nil, fmt.Errorf("corrupt snapshot: %w", err)
	}
	return l, nil
}

func (r *Reader) readLine() ([]byte, error) {
	var all []byte
	for {
		part, err := r.lines.ReadSlice('\n')
		all = append(all, part...)
		if err == nil {
			return bytes.TrimSpace(all), nil
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return nil, readError(err)
		}
		if len(all) > maxLineBytes {
			return nil, fmt.Errorf("not a snapshot: a line is longer than %d MiB", maxLineBytes>>20)
		}
	}
}

// readError adds a remedy to a read error. A nil err means that there was data after the end marker.
func readError(err error) error {
	switch {
	case err == nil:
		return errors.New("corrupt snapshot: unexpected data after the end marker")
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return errors.New("the snapshot is truncated; copy it again or take a new one")
	}
	return fmt.Errorf("corrupt snapshot: %w; copy it again or take a new one", err)
}
