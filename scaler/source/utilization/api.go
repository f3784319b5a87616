package utilization

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	metricsv1beta1 "k8s.io/metrics/pkg/apis/metrics/v1beta1"
)

// API tells what all pods use.
type API interface {
	// Read gives out one pod after the other as they are told. It fails if not all of them were.
	Read(ctx context.Context, take func(*Reading)) error
}

// Reading is what the metrics API tells of a pod.
type Reading struct {
	Metadata struct {
		Namespace string `json:"namespace"`
		Name      string `json:"name"`
	} `json:"metadata"`
	Timestamp  time.Time   `json:"timestamp"`
	Containers []Container `json:"containers"`
}

// Container is what one of its containers used.
type Container struct {
	Name  string `json:"name"`
	Usage struct {
		CPU    resource.Quantity `json:"cpu"`
		Memory resource.Quantity `json:"memory"`
	} `json:"usage"`
}

// Stream reads the metrics API. That knows no pages: of 40,000 pods it tells 30 MB at once. So they are read as they come, and what is held of them at a
// time is one pod.
type Stream struct{ client rest.Interface }

var _ API = Stream{}

// NewStream makes one for the API server of a config.
func NewStream(config *rest.Config) (Stream, error) {
	c := rest.CopyConfig(config)
	c.APIPath, c.GroupVersion = "/apis", &metricsv1beta1.SchemeGroupVersion
	c.ContentConfig.AcceptContentTypes, c.ContentConfig.ContentType = "application/json", "application/json"
	c.NegotiatedSerializer = scheme.Codecs.WithoutConversion() // of errors: pods are decoded here
	c.NextProtos = []string{"http/1.1"}                        // a connection of its own: on that of the watches a kill would wait behind these megabytes
	client, err := rest.RESTClientFor(c)
	return Stream{client}, err
}

// Read reads all pods.
func (s Stream) Read(ctx context.Context, take func(*Reading)) error {
	body, err := s.client.Get().Resource("pods").Stream(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	return items(body, take)
}

// items gives out those of a list, one by one (ADR 38).
func items(from io.Reader, take func(*Reading)) error {
	list := jsontext.NewDecoder(from, jsontext.AllowDuplicateNames(true)) // or it would note the name of each label
	if token, err := list.ReadToken(); err != nil {
		return cut(err)
	} else if token.Kind() != '{' {
		return stray(token, '{')
	}
	for {
		field, err := list.ReadToken()
		switch {
		case err != nil, field.Kind() == '}':
			return cut(err)
		case field.String() == "items":
			err = each(list, take)
		default:
			err = list.SkipValue()
		}
		if err != nil {
			return cut(err)
		}
	}
}

func each(list *jsontext.Decoder, take func(*Reading)) error {
	switch token, err := list.ReadToken(); {
	case err != nil:
		return err
	case token.Kind() == 'n': // null, Go's word for a list of nothing
		return nil
	case token.Kind() != '[':
		return stray(token, '[')
	}
	for list.PeekKind() != ']' {
		var r Reading
		if err := json.UnmarshalDecode(list, &r); err != nil {
			return err
		}
		take(&r)
	}
	_, err := list.ReadToken()
	return err
}

func stray(token jsontext.Token, want jsontext.Kind) error {
	return fmt.Errorf("response is not a list: got %v, expected %v", token, want)
}

// cut: an answer that ends where none ends was cut off.
func cut(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}
