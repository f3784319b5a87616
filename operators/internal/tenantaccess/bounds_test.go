package tenantaccess

import (
	"compress/gzip"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func openTo(t *testing.T, handler http.HandlerFunc) (*Connection, *kubernetes.Clientset) {
	server := httptest.NewTLSServer(handler)
	t.Cleanup(server.Close)
	trust := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "example.com", MinVersion: tls.VersionTLS12}
	trust.RootCAs.AddCert(server.Certificate())
	c, err := Open(&v1alpha1.TenantCluster{}, trust, WithDialer(func(ctx context.Context, network, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, server.Listener.Addr().String())
	}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	api, err := kubernetes.NewForConfigAndClient(c.Config, c.HTTPClient)
	if err != nil {
		t.Fatal(err)
	}
	return c, api
}

// configMaps serves a list of objects of one size. A negative count makes it endless.
func configMaps(count, bytes int) http.HandlerFunc {
	item := `{"data":{"a":"` + strings.Repeat("x", bytes) + `"}}`
	return func(w http.ResponseWriter, r *http.Request) {
		from, _ := strconv.Atoi(r.FormValue("continue"))
		n, _ := strconv.Atoi(r.FormValue("limit"))
		next := fmt.Sprint(from + n)
		if count >= 0 && from+n >= count {
			n, next = count-from, ""
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"kind":"ConfigMapList","apiVersion":"v1","metadata":{"continue":%q},"items":[%s`, next, item)
		for range n - 1 {
			fmt.Fprint(w, ",", item)
		}
		fmt.Fprint(w, "]}")
	}
}

func TestListsAreBounded(t *testing.T) {
	for name, test := range map[string]struct {
		count, bytes int
		limit        int64
		fails        bool
	}{
		"large objects": {count: 9, bytes: 1 << 20}, "an object beyond the bound": {count: 1, bytes: maxResponseBytes, fails: true},
		"endless pages": {count: -1, bytes: 1, limit: 1, fails: true},
	} {
		_, api := openTo(t, configMaps(test.count, test.bytes))
		seen := 0
		err := Each(t.Context(), api.CoreV1().ConfigMaps("").List, metav1.ListOptions{Limit: test.limit},
			func(*corev1.ConfigMap) error { seen++; return nil })
		if errors.Is(err, ErrExceeded) != test.fails || !test.fails && (err != nil || seen != test.count) {
			t.Errorf("%s: visited %d objects: %v", name, seen, err)
		}
	}
}

func TestDecompressedBytesCount(t *testing.T) {
	_, api := openTo(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Encoding", "gzip")
		zipped, _ := gzip.NewWriterLevel(w, gzip.BestSpeed)
		for piece, err := make([]byte, 1<<20), error(nil); err == nil; {
			if _, err = zipped.Write(piece); err == nil {
				err = zipped.Flush()
			}
		}
	})
	if _, err := api.RESTClient().Get().AbsPath("/any").DoRaw(t.Context()); !errors.Is(err, errResponseTooLarge) {
		t.Errorf("an endless response: %v", err)
	}
	metrics, err := api.RESTClient().Get().AbsPath("/metrics").Stream(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer metrics.Close()
	if n, err := io.Copy(io.Discard, metrics); !errors.Is(err, ErrExceeded) || n <= maxResponseBytes {
		t.Errorf("endless metrics ended after %d bytes: %v", n, err)
	}
}

func TestTenantsTakeTurnsWithLargeResponses(t *testing.T) {
	var tenants sync.WaitGroup
	for range 3 * cap(largeResponses) {
		c, api := openTo(t, configMaps(1, 2*smallResponseBytes))
		tenants.Go(func() {
			defer c.Close()
			if _, err := api.CoreV1().ConfigMaps("").List(t.Context(), metav1.ListOptions{Limit: 1}); err != nil {
				t.Error(err)
			}
		})
	}
	if tenants.Wait(); len(largeResponses) != 0 {
		t.Errorf("%d slots are still held", len(largeResponses))
	}
}

func TestRedirectsAreNotFollowed(t *testing.T) {
	_, api := openTo(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/first" {
			t.Errorf("the client has followed a redirect to %s", r.URL.Path)
			return
		}
		http.Redirect(w, r, "/second", http.StatusFound)
	})
	if _, err := api.RESTClient().Get().AbsPath("/first").DoRaw(t.Context()); err == nil {
		t.Error("a redirect is no error")
	}
}

func TestTimeoutNamesASilentDNSServer(t *testing.T) {
	silent, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	resolver := &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "udp", silent.LocalAddr().String())
	}}
	tc := &v1alpha1.TenantCluster{Status: v1alpha1.TenantClusterStatus{Namespace: "tc-a"}}
	withoutDNS, err := Open(tc, nil, WithDialer((&net.Dialer{Resolver: resolver}).DialContext))
	if err != nil {
		t.Fatal(err)
	}
	defer withoutDNS.Close()
	slow, _ := openTo(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	for c, want := range map[*Connection]bool{withoutDNS: true, slow: false} {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		_, err := c.Clientset().CoreV1().Nodes().List(ctx, metav1.ListOptions{})
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) || strings.Contains(err.Error(), "DNS does not respond") != want {
			t.Errorf("got %v, want a timeout that names DNS: %t", err, want)
		}
	}
}

// The error ends up in a condition, so a text that changes would cost a status write for each probe of each tenant.
func TestFailedLookupNamesDNSInTheSameWords(t *testing.T) {
	answering := func(code byte) net.PacketConn {
		server, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { server.Close() })
		go func() {
			for query := make([]byte, 1500); ; {
				n, from, err := server.ReadFrom(query)
				if err != nil {
					return
				}
				query[2], query[3] = query[2]|0x80, 0x80|code // The header of a response from a recursive server.
				_, _ = server.WriteTo(query[:n], from)
			}
		}()
		return server
	}
	const serverFailure, nameError = 2, 3
	stopped, failing, healthy := answering(0), answering(serverFailure), answering(nameError)
	stopped.Close()
	for server, want := range map[net.PacketConn]string{
		stopped: "the meta cluster's DNS fails to resolve kube-apiserver.tc-a.svc",
		failing: "the meta cluster's DNS fails to resolve kube-apiserver.tc-a.svc",
		healthy: "the meta cluster's DNS has no name kube-apiserver.tc-a.svc",
	} {
		resolver := &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "udp", server.LocalAddr().String())
		}}
		tc := &v1alpha1.TenantCluster{Status: v1alpha1.TenantClusterStatus{Namespace: "tc-a"}}
		c, err := Open(tc, nil, WithDialer((&net.Dialer{Resolver: resolver}).DialContext))
		if err != nil {
			t.Fatal(err)
		}
		_, err = c.Clientset().CoreV1().Nodes().List(t.Context(), metav1.ListOptions{})
		c.Close()
		if err == nil || !strings.HasSuffix(err.Error(), `": `+want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
