package migrate

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/metapilot/metapilot/etcdagent/internal/mounted"
	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	v2KeysPath = "/v2/keys"
	// v2WalkTimeout bounds reading the whole store, and v2EventTimeout the wait for an event that is in the history.
	v2WalkTimeout, v2EventTimeout = time.Hour, 2 * time.Second
	// v2History is the number of events that etcd keeps.
	v2History = 1000
)

// v2Store reads the v2 store of one member over HTTP, which is all that etcd 2 serves.
type v2Store struct {
	endpoint, username, password string
	client                       *http.Client
	// id is the hexadecimal cluster ID, and firstIndex the store's index when the member was chosen.
	id         string
	firstIndex int64
}

// v2Node is a key. Directories have no counterpart in v3.
type v2Node struct {
	Key, Value string
	Dir        bool
	// Expiration is the earliest expiration of the key and of its parent directories.
	Expiration time.Time
}

func (n v2Node) keyValue() *mvccpb.KeyValue {
	return &mvccpb.KeyValue{Key: []byte(n.Key), Value: []byte(n.Value)}
}

func connectV2(ctx context.Context, e agentapi.Etcd) (*v2Store, error) {
	tlsConfig, tlsErr := mounted.TLS(e.CredentialsDir)
	username, usernameErr := mounted.Text(e.CredentialsDir, agentapi.UsernameFile)
	password, passwordErr := mounted.Text(e.CredentialsDir, agentapi.PasswordFile)
	err := errors.Join(tlsErr, usernameErr, passwordErr)
	if err != nil {
		return nil, err
	}
	s := &v2Store{username: username, password: password, client: &http.Client{
		Transport:     &http.Transport{TLSClientConfig: tlsConfig, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
	for _, endpoint := range e.Endpoints {
		s.endpoint = strings.TrimSuffix(endpoint, "/")
		if s.id, s.firstIndex, err = s.position(ctx); err == nil {
			return s, nil
		}
	}
	return nil, err
}

func (s *v2Store) failed(err error) error {
	return agentapi.Refuse(agentapi.ReasonEtcdUnreachable, "reading the v2 store at %s: %v", s.endpoint, err)
}

// get returns a response with the status 200 or 404.
func (s *v2Store) get(ctx context.Context, path, query string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.endpoint+(&url.URL{Path: path, RawQuery: query}).String(), nil)
	if err != nil {
		return nil, s.failed(err)
	}
	if s.username != "" {
		request.SetBasicAuth(s.username, s.password)
	}
	response, err := s.client.Do(request)
	if err != nil {
		return nil, s.failed(err)
	}
	if response.StatusCode == http.StatusOK || response.StatusCode == http.StatusNotFound {
		return response, nil
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(response.Body, 256))
	if response.StatusCode == http.StatusUnauthorized || response.StatusCode == http.StatusForbidden {
		return nil, agentapi.Refuse(agentapi.ReasonAccessDenied, "the v2 store at %s denies access: %s", s.endpoint, text)
	}
	return nil, s.failed(fmt.Errorf("%s: %s", response.Status, text))
}

func (s *v2Store) indexOf(response *http.Response) (int64, error) {
	index, err := strconv.ParseInt(response.Header.Get("X-Etcd-Index"), 10, 64)
	if err != nil {
		return 0, agentapi.Refuse(agentapi.ReasonVersionMismatch,
			"%s does not serve the v2 API; that needs etcd 3.5 or earlier, and from 3.4 on --enable-v2", s.endpoint)
	}
	return index, nil
}

// position returns the cluster ID and the index of the last change.
func (s *v2Store) position(ctx context.Context) (id string, index int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, replica.RequestTimeout)
	defer cancel()
	response, err := s.get(ctx, v2KeysPath+agentapi.MigrationKeyPrefix, "quorum=true") // Only the headers matter.
	if err != nil {
		return "", 0, err
	}
	defer response.Body.Close()
	index, err = s.indexOf(response)
	return response.Header.Get("X-Etcd-Cluster-Id"), index, err
}

func (s *v2Store) getJSON(ctx context.Context, timeout time.Duration, path, query string, into any) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	response, err := s.get(ctx, path, query)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if err := json.NewDecoder(response.Body).Decode(into); err != nil {
		return s.failed(err)
	}
	return nil
}

func (s *v2Store) version(ctx context.Context) (string, error) {
	var version struct{ EtcdServer string }
	err := s.getJSON(ctx, replica.RequestTimeout, "/version", "", &version)
	return version.EtcdServer, err
}

// unchangedSince returns the current index, and whether all changes of the scope after an index are expirations.
func (s *v2Store) unchangedSince(ctx context.Context, keys replica.Scope, index int64) (int64, bool, error) {
	_, current, err := s.position(ctx)
	if err != nil || current < index || current-index >= v2History {
		return current, false, err
	}
	for index < current {
		var event struct {
			Action string
			Node   struct {
				Key           string
				ModifiedIndex int64
			}
		}
		query := fmt.Sprint("wait=true&recursive=true&waitIndex=", index+1)
		// An index without an event, as after a membership change, is treated as a change to be safe.
		known := s.getJSON(ctx, v2EventTimeout, v2KeysPath+"/", query, &event) == nil && event.Node.ModifiedIndex > index
		related := keys.Contains([]byte(event.Node.Key)) || strings.HasPrefix(keys.Prefix, event.Node.Key)
		if !known || related && event.Action != "expire" {
			return current, false, nil
		}
		index = event.Node.ModifiedIndex
	}
	return current, true, nil
}

// walk streams the keys of a scope, as they were at one index, to visit. It returns that index.
func (s *v2Store) walk(ctx context.Context, keys replica.Scope, visit func(v2Node) error) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, v2WalkTimeout)
	defer cancel()
	// Read from the root, because only then does the response have the expirations of all parent directories.
	response, err := s.get(ctx, v2KeysPath+"/", "recursive=true&sorted=true&quorum=true")
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	index, err := s.indexOf(response)
	if err != nil {
		return 0, err
	}
	if response.StatusCode != http.StatusOK {
		return 0, s.failed(errors.New(response.Status))
	}
	d := v2Decoder{json.NewDecoder(response.Body), func(n v2Node) error {
		if !keys.Contains([]byte(n.Key)) {
			return nil
		}
		return visit(n)
	}}
	err = d.object(func(name string) error {
		if name == "node" {
			return d.node(time.Time{})
		}
		return d.Decode(new(json.RawMessage))
	})
	if _, classified := errors.AsType[*agentapi.Refusal](err); err != nil && !classified {
		err = s.failed(err)
	}
	return index, err
}

// v2Decoder parses the recursive JSON listing of a v2 store as a stream, and calls visit for each key.
type v2Decoder struct {
	*json.Decoder
	visit func(v2Node) error
}

// within reads a JSON array or object, and calls readMember once per member.
func (d v2Decoder) within(opening json.Delim, readMember func() error) error {
	token, err := d.Token()
	if err == nil && token != opening {
		err = fmt.Errorf("the response has %.50v instead of %v", token, opening)
	}
	for err == nil && d.More() {
		err = readMember()
	}
	if err == nil {
		_, err = d.Token()
	}
	return err
}

func (d v2Decoder) object(member func(name string) error) error {
	return d.within('{', func() error {
		name, err := d.Token()
		if err != nil {
			return err
		}
		return member(fmt.Sprint(name))
	})
}

// node reads one node and its children. It relies on etcd sending a directory's expiration before its children.
func (d v2Decoder) node(inherited time.Time) error {
	n := v2Node{Expiration: inherited}
	err := d.object(func(name string) error {
		switch name {
		case "key":
			return d.Decode(&n.Key)
		case "value":
			return d.Decode(&n.Value)
		case "dir":
			return d.Decode(&n.Dir)
		case "expiration":
			err := d.Decode(&n.Expiration)
			if !inherited.IsZero() && inherited.Before(n.Expiration) {
				n.Expiration = inherited
			}
			return err
		case "nodes":
			return d.within('[', func() error { return d.node(n.Expiration) })
		}
		return d.Decode(new(json.RawMessage))
	})
	if err != nil || n.Dir {
		return err
	}
	return d.visit(n)
}
