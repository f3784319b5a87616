package utilization

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	metricsv1beta1 "k8s.io/metrics/pkg/apis/metrics/v1beta1"
)

// API reports the resource usage of all pods.
type API interface {
	// Read calls visit for each pod as it arrives. It returns an error if the list is incomplete.
	Read(ctx context.Context, visit func(*Reading)) error
}

// Reading is the part of a PodMetrics object that the scaler uses.
type Reading struct {
	Metadata struct {
		Namespace string `json:"namespace"`
		Name      string `json:"name"`
	} `json:"metadata"`
	Timestamp  time.Time   `json:"timestamp"`
	Containers []Container `json:"containers"`
}

// Container is the usage of one container.
type Container struct {
	Name  string `json:"name"`
	Usage struct {
		CPU    resource.Quantity `json:"cpu"`
		Memory resource.Quantity `json:"memory"`
	} `json:"usage"`
}

// Stream decodes the metrics API one pod at a time. The API has no pagination, and 40,000 pods take 30 MB.
type Stream struct{ client rest.Interface }

var _ API = Stream{}

// NewStream returns a Stream for the given API server.
func NewStream(config *rest.Config) (Stream, error) {
	c := rest.CopyConfig(config)
	c.APIPath, c.GroupVersion = "/apis", &metricsv1beta1.SchemeGroupVersion
	c.ContentConfig.AcceptContentTypes, c.ContentConfig.ContentType = "application/json", "application/json"
	c.NegotiatedSerializer = scheme.Codecs.WithoutConversion() // only for errors
	// Use a separate connection, so that the large response does not delay watch events.
	c.NextProtos = []string{"http/1.1"}
	client, err := rest.RESTClientFor(c)
	return Stream{client}, err
}

// Read implements API.
func (s Stream) Read(ctx context.Context, visit func(*Reading)) error {
	body, err := s.client.Get().Resource("pods").Stream(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	return decodeList(body, visit)
}

// decodeList calls visit for each item of a PodMetricsList.
func decodeList(from io.Reader, visit func(*Reading)) error {
	list := jsontext.NewDecoder(from, jsontext.AllowDuplicateNames(true)) // The duplicate check is expensive.
	if token, err := list.ReadToken(); err != nil {
		return noEOF(err)
	} else if token.Kind() != '{' {
		return unexpectedToken(token, '{')
	}
	for {
		field, err := list.ReadToken()
		switch {
		case err != nil, field.Kind() == '}':
			return noEOF(err)
		case field.String() == "items":
			err = decodeItems(list, visit)
		default:
			err = list.SkipValue()
		}
		if err != nil {
			return noEOF(err)
		}
	}
}

func decodeItems(list *jsontext.Decoder, visit func(*Reading)) error {
	switch token, err := list.ReadToken(); {
	case err != nil:
		return err
	case token.Kind() == 'n': // null
		return nil
	case token.Kind() != '[':
		return unexpectedToken(token, '[')
	}
	for list.PeekKind() != ']' {
		var r Reading
		if err := json.UnmarshalDecode(list, &r); err != nil {
			return err
		}
		visit(&r)
	}
	_, err := list.ReadToken()
	return err
}

func unexpectedToken(token jsontext.Token, want jsontext.Kind) error {
	return fmt.Errorf("response is not a list: got %v, expected %v", token, want)
}

// noEOF reports the end of a truncated response as io.ErrUnexpectedEOF.
func noEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}
