package etcdops

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/streaming/pkg/httpstream"
	"k8s.io/streaming/pkg/httpstream/spdy"
)

// forwardOnce sends a response, closes the data stream, and only then reports the failure, if there is one.
func forwardOnce(response, failure string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if _, err := httpstream.Handshake(r, w, []string{portforward.PortForwardProtocolV1Name}); err != nil {
			return
		}
		dataClosed := make(chan struct{})
		connection := spdy.NewResponseUpgrader().UpgradeResponse(w, r, func(s httpstream.Stream, replied <-chan struct{}) error {
			go func() {
				<-replied
				text := failure
				if s.Headers().Get(corev1.StreamType) == corev1.StreamTypeData {
					text = response
					defer close(dataClosed)
				} else {
					<-dataClosed
				}
				_, _ = io.Copy(s, strings.NewReader(text)) // The client checks what arrives.
				s.Close()
			}()
			return nil
		})
		if connection != nil {
			<-connection.CloseChan()
		}
	}
}

func TestPortForwardReportsHowItEnded(t *testing.T) {
	for _, c := range []struct{ response, failure string }{{response: "hello"}, {failure: "connection refused"}} {
		server := httptest.NewServer(forwardOnce(c.response, c.failure))
		t.Cleanup(server.Close)
		dial, err := PortForward(&rest.Config{Host: server.URL})
		if err != nil {
			t.Fatal(err)
		}
		conn, err := dial(t.Context(), "main-0.main.default.svc:2379")
		if err != nil {
			t.Fatal(err)
		}
		got, readErr := io.ReadAll(conn)
		if string(got) != c.response || (readErr != nil) != (c.failure != "") {
			t.Errorf("%+v: read %q, %v", c, got, readErr)
		}
		if _, err := conn.Write([]byte("x")); err == nil || !strings.Contains(err.Error(), c.failure) {
			t.Errorf("%+v: a write after the end returned %v", c, err)
		}
		conn.Close()
	}
}
