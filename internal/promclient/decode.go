package promclient

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"math"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Series is one time series of a result. Native histograms have no points.
type Series struct {
	Labels map[string]string
	Points []Point
}

// Point is one sample. Its value may be NaN or infinite.
type Point struct {
	At    time.Time
	Value float64
}

// envelope is the response format of https://prometheus.io/docs/prometheus/latest/querying/api/.
type envelope struct {
	Status    string   `json:"status"`
	ErrorType string   `json:"errorType"`
	Error     string   `json:"error"`
	Warnings  []string `json:"warnings"`
	IsPartial bool     `json:"isPartial"` // VictoriaMetrics sets this instead of a warning.
	Data      struct {
		Type   string          `json:"resultType"`
		Result json.RawMessage `json:"result"`
	} `json:"data"`
}

func (c *Client) decode(response *http.Response, body []byte, resultType string) ([]Series, error) {
	var e envelope
	parseErr := json.Unmarshal(body, &e)
	if err := c.statusError(response, body, e); err != nil {
		return nil, err
	}
	mediaType, _, _ := mime.ParseMediaType(response.Header.Get("Content-Type"))
	switch {
	case parseErr != nil && mediaType == "application/json":
		return nil, c.errorf("invalid JSON in the response: %s", c.quote(parseErr.Error()))
	case parseErr != nil, e.Status != "success":
		return nil, c.errorf("not a Prometheus API response (%s starting with %q); check the URL",
			mediaType, c.quote(string(body)))
	case e.Data.Type != resultType:
		return nil, c.errorf("expected a %s result, got %q", resultType, c.quote(e.Data.Type))
	}
	series, err := decodeSeries(e.Data.Result)
	if err != nil {
		return nil, c.errorf("invalid %s in the response: %s", resultType, c.quote(err.Error()))
	}
	if len(e.Warnings) > 0 || e.IsPartial {
		warnings := cmp.Or(strings.Join(e.Warnings, ", "), "the server set isPartial")
		return series, c.errorf("%w: %s", ErrPartial, c.quote(warnings))
	}
	return series, nil
}

func decodeSeries(result json.RawMessage) ([]Series, error) {
	var encoded []struct {
		Labels map[string]string `json:"metric"`
		Value  *Point            `json:"value"`
		Values []Point           `json:"values"`
	}
	if err := json.Unmarshal(result, &encoded); err != nil {
		return nil, err
	}
	series := make([]Series, len(encoded))
	for i, s := range encoded {
		series[i] = Series{s.Labels, s.Values}
		if s.Value != nil {
			series[i].Points = []Point{*s.Value}
		}
	}
	return series, nil
}

// maxUnixSeconds is the end of the year 9999.
const maxUnixSeconds = 253402300799

var errPoint = errors.New(`a sample is not of the form [1732363200.5,"1.5"]`)

// UnmarshalJSON accepts only a numeric timestamp and a quoted value, so that a malformed sample is never read as zero.
func (p *Point) UnmarshalJSON(text []byte) error {
	inner, opened := bytes.CutPrefix(text, []byte("["))
	inner, closed := bytes.CutSuffix(inner, []byte("]"))
	timestamp, value, isPair := bytes.Cut(inner, []byte(","))
	unquoted, err := strconv.Unquote(string(bytes.TrimSpace(value)))
	if !opened || !closed || !isPair || err != nil {
		return errPoint
	}
	seconds, timeErr := strconv.ParseFloat(string(bytes.TrimSpace(timestamp)), 64)
	p.Value, err = strconv.ParseFloat(unquoted, 64)
	if timeErr != nil || err != nil && !errors.Is(err, strconv.ErrRange) {
		return errPoint
	}
	if math.IsNaN(seconds) || math.Abs(seconds) > maxUnixSeconds {
		return errPoint
	}
	p.At = time.UnixMilli(int64(math.Round(seconds * 1000))).UTC()
	return nil
}
