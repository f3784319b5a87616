package program

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	coordination "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
)

const (
	apiRetryPeriod = 2 * time.Second
	apiTimeout     = 5 * time.Second
)

// waitForAPIServer returns once the API server answers. A controller that exited instead would still be in the
// kubelet's crash back-off minutes after an outage. Meanwhile it is live, but not ready.
func (o *Options) waitForAPIServer(config *rest.Config, name string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	leases, err := coordination.NewForConfig(config)
	if err != nil {
		return err
	}
	if listener, err := net.Listen("tcp", o.probeAddress); err == nil { // The manager reports a bad address.
		server := &http.Server{Handler: http.HandlerFunc(serveWaiting), ReadHeaderTimeout: apiTimeout}
		defer listener.Close() // Serve may not have started yet.
		defer server.Close()
		go func() { _ = server.Serve(listener) }()
	}
	err = wait.PollUntilContextCancel(ctx, apiRetryPeriod, true, func(ctx context.Context) (bool, error) {
		ctx, cancel := context.WithTimeout(ctx, apiTimeout)
		defer cancel()
		_, err := leases.Leases(o.Lease(name).Namespace).Get(ctx, name, metav1.GetOptions{}) // This also needs etcd.
		if isOutage(err) {
			ctrl.Log.Info("Waiting for the API server", "reason", err.Error())
		}
		return !isOutage(err), nil
	})
	if err != nil {
		return fmt.Errorf("stopped while waiting for the API server at %s", config.Host)
	}
	return nil
}

func serveWaiting(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path != "/healthz" {
		http.Error(w, "waiting for the API server", http.StatusServiceUnavailable)
	}
}

// isOutage reports whether an error may go away by waiting, unlike a wrong CA or missing permissions.
func isOutage(err error) bool {
	if status, answered := errors.AsType[*apierrors.StatusError](err); answered {
		return status.Status().Code >= http.StatusInternalServerError || apierrors.IsTooManyRequests(err)
	}
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	return err != nil && !untrusted
}
