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
)

// Reader reads a snapshot line by line.
type Reader struct {
	Header
	Policies []Policy
	lines    *bufio.Reader
	ahead    *line // that was read while looking for policies
	scalers  int
}

var errForeign = errors.New("not a snapshot; use a file written by metapilot snapshot")

// NewReader reads the header and the policies.
func NewReader(in io.Reader) (*Reader, error) {
	z, err := gzip.NewReader(in)
	if err != nil {
		return nil, errForeign
	}
	r := &Reader{lines: bufio.NewReaderSize(z, 1<<16)}
	first, err := r.text()
	if err != nil {
		return nil, err
	}
	if json.Unmarshal(first, &r.Header) != nil && r.Kind == "" || r.Kind != kind {
		return nil, errForeign
	}
	if err := r.check(); err != nil {
		return nil, err
	}
	for {
		l, err := r.next()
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

func (r *Reader) check() error {
	switch h := &r.Header; {
	case h.Version != Version:
		return fmt.Errorf("snapshot format version %d is not supported, only version %d; take a new snapshot, "+
			"or use the metapilot version that wrote it", h.Version, Version)
	case h.StepSeconds < 1 || h.AdviceSeconds < h.StepSeconds || h.AdviceSeconds%h.StepSeconds != 0 || h.To.Before(h.From) || h.To.Sub(h.From) > mostTime || h.Steps() > MostSteps:
		return fmt.Errorf("invalid time range in the snapshot (%s to %s, step %ds); take a new snapshot",
			h.From.Format(time.RFC3339), h.To.Format(time.RFC3339), h.StepSeconds)
	}
	return nil
}

// What a snapshot has at most: two years, and a year in steps of five minutes.
const (
	mostTime  = 2 * 365 * 24 * time.Hour
	MostSteps = 366 * 288
	// mostLine in bytes, of a ClusterScaler with six components and as many steps.
	mostLine = 64 << 20
)

// Next scaler; io.EOF after the last one.
func (r *Reader) Next() (*Scaler, error) {
	l := r.ahead
	if r.ahead = nil; l == nil {
		var err error
		if l, err = r.next(); err != nil {
			return nil, err
		}
	}
	switch {
	case l.Scaler != nil:
		r.scalers++
		return l.Scaler, r.fits(l.Scaler)
	case l.End == nil:
		return nil, fmt.Errorf("corrupt snapshot: line %d after the policies is not a ClusterScaler", r.scalers+1)
	case l.End.Scalers != r.scalers || l.End.Policies != len(r.Policies):
		return nil, fmt.Errorf("corrupt snapshot: expected %d ClusterScalers and %d ScalingPolicies, found %d and %d",
			l.End.Scalers, l.End.Policies, r.scalers, len(r.Policies))
	}
	r.ahead = l                                                // whoever asks again is told the same
	if _, err := r.lines.ReadByte(); !errors.Is(err, io.EOF) { // the checksum comes last
		return nil, broken(err)
	}
	return nil, io.EOF
}

// fits tells what is wrong with the series of a scaler.
func (r *Reader) fits(s *Scaler) error {
	steps := r.Steps()
	advice := steps / (r.AdviceSeconds / r.StepSeconds)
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
			{"advice.cpu.target", len(c.Advice.CPU.Target), advice}, {"advice.cpu.upper", len(c.Advice.CPU.Upper), advice}, {"advice.cpu.peak", len(c.Advice.CPU.Peak), advice},
			{"advice.memory.target", len(c.Advice.Memory.Target), advice}, {"advice.memory.upper", len(c.Advice.Memory.Upper), advice}, {"advice.memory.peak", len(c.Advice.Memory.Peak), advice},
		} {
			if series.have != series.want {
				return fmt.Errorf("corrupt snapshot: %s/%s: %s of %s has %d values, expected %d",
					s.Namespace, s.Name, series.what, c.Name, series.have, series.want)
			}
		}
	}
	return nil
}

func (r *Reader) next() (*line, error) {
	text, err := r.text()
	if err != nil {
		return nil, err
	}
	l := &line{}
	if err := json.Unmarshal(text, l); err != nil {
		return nil, fmt.Errorf("corrupt snapshot: %w", err)
	}
	return l, nil
}

// text of the next line.
func (r *Reader) text() ([]byte, error) {
	var all []byte
	for {
		part, err := r.lines.ReadSlice('\n')
		if all = append(all, part...); err == nil {
			return bytes.TrimSpace(all), nil
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return nil, broken(err)
		}
		if len(all) > mostLine {
			return nil, fmt.Errorf("not a snapshot: a line is longer than %d MiB", mostLine>>20)
		}
	}
}

// broken says what to do about a file that cannot be read on; nil is one that goes on after its end.
func broken(err error) error {
	switch {
	case err == nil:
		return errors.New("corrupt snapshot: unexpected data after the end marker")
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return errors.New("the snapshot is truncated; copy it again or take a new one")
	}
	return fmt.Errorf("corrupt snapshot: %w; copy it again or take a new one", err)
}
