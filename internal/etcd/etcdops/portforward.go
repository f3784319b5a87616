package etcdops

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/client-go/transport/spdy"
	"k8s.io/streaming/pkg/httpstream"

	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
)

// PortForward returns a dialer for the members of clusters that Metapilot runs. It forwards each connection to
// POD.SERVICE.NAMESPACE.svc:PORT through the API server, and opens no local port. TLS still ends at the member.
func PortForward(config *rest.Config) (etcdaccess.Dialer, error) {
	core, err := corev1client.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, address string) (net.Conn, error) {
		host, port, err := net.SplitHostPort(address)
		parts := strings.Split(host, ".")
		if err != nil || len(parts) != 4 || parts[3] != "svc" {
			return nil, fmt.Errorf("%s is not the address of a member's pod", address)
		}
		pod, namespace := parts[0], parts[2]
		request := core.RESTClient().Post().Namespace(namespace).Resource("pods").Name(pod).SubResource("portforward")
		conn, err := forward(ctx, config, request.URL(), port)
		if err != nil {
			return nil, fmt.Errorf("port-forward to pod %s/%s: %w", namespace, pod, err)
		}
		return conn, nil
	}, nil
}

// forwardedConn returns the kubelet's error, such as a refused connection, in place of that of the closed pipe.
type forwardedConn struct {
	net.Conn
	failure atomic.Value // the kubelet's message, stored before the pipe is closed
}

func (c *forwardedConn) Read(p []byte) (int, error)  { return c.withCause(c.Conn.Read(p)) }
func (c *forwardedConn) Write(p []byte) (int, error) { return c.withCause(c.Conn.Write(p)) }

func (c *forwardedConn) withCause(n int, err error) (int, error) {
	if message, _ := c.failure.Load().(string); err != nil && message != "" {
		return n, fmt.Errorf("port-forward: %s", message)
	}
	return n, err
}

// forward opens a port-forward in a goroutine, because client-go's dialers ignore the context.
func forward(ctx context.Context, config *rest.Config, target *url.URL, port string) (net.Conn, error) {
	local, remote := net.Pipe()
	conn := &forwardedConn{Conn: local}
	opened := make(chan error, 1)
	go func() {
		defer remote.Close()
		connection, err := upgrade(config, target)
		if err != nil {
			opened <- err
			return
		}
		defer connection.Close()
		conn.failure.Store(tunnel(connection, port, remote, opened))
	}()
	var err error
	select {
	case err = <-opened:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		local.Close()
		return nil, err
	}
	return conn, nil
}

// upgrade tries WebSockets and then SPDY, as kubectl does.
func upgrade(config *rest.Config, target *url.URL) (httpstream.Connection, error) {
	transport, upgrader, err := spdy.RoundTripperFor(config)
	if err != nil {
		return nil, err
	}
	websocket, err := portforward.NewSPDYOverWebsocketDialerForStreaming(target, config)
	if err != nil {
		return nil, err
	}
	fallback := spdy.NewDialerForStreaming(upgrader, &http.Client{Transport: transport}, http.MethodPost, target)
	connection, _, err := portforward.NewFallbackDialerForStreaming(websocket, fallback, func(err error) bool {
		return httpstream.IsUpgradeFailure(err) || httpstream.IsHTTPSProxyError(err)
	}).Dial(portforward.PortForwardProtocolV1Name)
	return connection, err
}

// tunnel opens the streams, reports the result, and copies data until either side closes or the kubelet reports an
// error, whose message it returns.
func tunnel(connection httpstream.Connection, port string, pipe net.Conn, opened chan<- error) string {
	open := func(streamType string) (httpstream.Stream, error) {
		headers := http.Header{}
		headers.Set(corev1.StreamType, streamType)
		headers.Set(corev1.PortHeader, port)
		headers.Set(corev1.PortForwardRequestIDHeader, "0")
		return connection.CreateStream(headers)
	}
	failures, err := open(corev1.StreamTypeError)
	if err != nil {
		opened <- err
		return ""
	}
	failures.Close() // This closes only our direction.
	data, err := open(corev1.StreamTypeData)
	opened <- err
	if err != nil {
		return ""
	}
	done, reported := make(chan struct{}, 3), make(chan string, 1)
	relay := func(to io.Writer, from io.Reader) {
		_, _ = io.Copy(to, from) // An error ends the connection, as the end of the data does.
		done <- struct{}{}
	}
	go relay(data, pipe)
	go relay(pipe, data)
	go func() {
		message, _ := io.ReadAll(io.LimitReader(failures, 4096))
		reported <- string(message)
		if len(message) > 0 {
			done <- struct{}{}
		}
	}()
	<-done
	data.Close()
	select { // The error may arrive after the end of the data.
	case message := <-reported:
		return message
	case <-time.After(time.Second):
		return ""
	}
}
