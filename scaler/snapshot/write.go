package snapshot

import (
	"compress/gzip"
	"encoding/json"
	"io"
)

// Writer writes a snapshot: policies first, then scalers. The same calls give the same bytes.
type Writer struct {
	zip  *gzip.Writer
	json *json.Encoder
	end  end
}

// NewWriter writes the header.
func NewWriter(out io.Writer, h Header) (*Writer, error) {
	z := gzip.NewWriter(out)
	w := &Writer{zip: z, json: json.NewEncoder(z)}
	h.Kind, h.Version = kind, Version
	return w, w.json.Encode(h)
}

// Policy writes a ScalingPolicy.
func (w *Writer) Policy(p *Policy) error {
	w.end.Policies++
	return w.json.Encode(line{Policy: p})
}

// Scaler writes a ClusterScaler.
func (w *Writer) Scaler(s *Scaler) error {
	w.end.Scalers++
	return w.json.Encode(line{Scaler: s})
}

// Close writes the end marker, without which readers reject the snapshot.
func (w *Writer) Close() error {
	if err := w.json.Encode(line{End: &w.end}); err != nil {
		return err
	}
	return w.zip.Close()
}
