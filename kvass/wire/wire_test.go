package wire_test

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/kvass/wire"
)

// shard takes orders of epoch 2 and later.
type shard struct{ got *wire.Order }

func (s *shard) State() *wire.State { return &wire.State{Shard: "s0", Epoch: 2} }

func (s *shard) Order(o *wire.Order) (*wire.State, *wire.Problem) {
	if o.Epoch < 2 {
		return nil, &wire.Problem{Reason: wire.OldEpoch, Message: "older", Epoch: 2}
	}
	s.got = o
	return &wire.State{Shard: "s0", Epoch: o.Epoch, Generation: o.Generation}, nil
}

func serve(t *testing.T, a wire.Access, s wire.Shard) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- a.Serve(ctx, l, a.Guard(wire.Handler(s))) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	return l.Addr().String()
}

func file(t *testing.T, text []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func client(t *testing.T, url string, a wire.Access) *wire.Client {
	t.Helper()
	h, err := a.Client()
	if err != nil {
		t.Fatal(err)
	}
	return &wire.Client{URL: url, HTTP: h}
}

func TestOrderArrivesAsItWasSent(t *testing.T) {
	s := &shard{}
	c := client(t, "http://"+serve(t, wire.Access{}, s), wire.Access{})
	sent := &wire.Order{Epoch: 3, Generation: 7, Base: 6, Remove: []wire.Key{1 << 63}, Add: []wire.Target{
		{Key: 5, Job: "ä b", Labels: map[string]string{"__address__": "127.0.0.1:1", "a.b": "\n\""}},
	}}
	state, err := c.Order(t.Context(), sent)
	if err != nil || state.Generation != 7 || !reflect.DeepEqual(s.got, sent) {
		t.Errorf("got %+v and answered %+v, %v", s.got, state, err)
	}
	_, err = c.Order(t.Context(), &wire.Order{Epoch: 1})
	var p *wire.Problem
	if !wire.Refused(err, wire.OldEpoch) || !errors.As(err, &p) || p.Epoch != 2 {
		t.Errorf("an order of an old leader is answered with %v", err)
	}
}

func TestOnlyThoseWithTheTokenAreServed(t *testing.T) {
	right, wrong := wire.Access{TokenFile: file(t, []byte("secret\n"))}, wire.Access{TokenFile: file(t, []byte("guess"))}
	url := "http://" + serve(t, right, &shard{})
	if _, err := client(t, url, right).State(t.Context()); err != nil {
		t.Errorf("the right token is refused: %v", err)
	}
	for name, a := range map[string]wire.Access{"no": {}, "a wrong": wrong} {
		if _, err := client(t, url, a).State(t.Context()); !wire.Refused(err, wire.Unauthorized) {
			t.Errorf("%s token is answered with %v", name, err)
		}
	}
}

// identity is a certificate of the authority, in files.
func identity(t *testing.T, ca *pki.Authority) wire.Access {
	t.Helper()
	pair, err := ca.Issue(pki.Request{CommonName: "kvass", Hosts: []string{"127.0.0.1"}, Client: true, Validity: time.Hour}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return wire.Access{CertFile: file(t, pair.Cert), KeyFile: file(t, pair.Key), CAFile: file(t, ca.Cert)}
}

func TestCertificatesOfOthersAreRefused(t *testing.T) {
	ours, theirs := authority(t), authority(t)
	server := identity(t, ours)
	url := "https://" + serve(t, server, &shard{})
	if _, err := client(t, url, identity(t, ours)).State(t.Context()); err != nil {
		t.Errorf("a client of the same CA is refused: %v", err)
	}
	other := identity(t, theirs)
	other.CAFile = server.CAFile // it believes the server, which must not believe it
	if _, err := client(t, url, other).State(t.Context()); err == nil {
		t.Error("a client of another CA is served")
	}
	if _, err := client(t, url, wire.Access{CAFile: server.CAFile}).State(t.Context()); err == nil {
		t.Error("a client without a certificate is served")
	}
}

func authority(t *testing.T) *pki.Authority {
	t.Helper()
	ca, err := pki.NewAuthority("kvass", time.Now(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	return ca
}

func TestRemoteClientsAreNotServedWithoutProtection(t *testing.T) {
	for address, want := range map[string]string{"127.0.0.1:1": "", "localhost:1": "", "[::1]:1": "", ":1": "without authentication", "10.0.0.1:1": "without authentication"} {
		err := wire.Access{}.Check(address)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", address, err)
		}
	}
}
