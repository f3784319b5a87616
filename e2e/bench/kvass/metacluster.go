package main

import (
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	jobs "github.com/metapilot/metapilot/kvass/tenants"
)

// productionPods are the replicas of each component in a production tenant.
var productionPods = map[string]int{"kube-apiserver": 2, "etcd": 3, "kube-controller-manager": 2, "kube-scheduler": 2}

const podsPerTenant = 9

// metaCluster simulates the watches on tenants' Secrets and pods, and the pods' metrics endpoints. Each pod has one
// series, so that what is measured is the cost of jobs and targets.
type metaCluster struct {
	plain, secure *httptest.Server
	credentials   map[string][]byte
	tenants       atomic.Int64
	podWatches    atomic.Int64
}

func newMetaCluster() (*metaCluster, error) {
	ca, err := pki.NewAuthority("tenant", time.Now(), time.Hour)
	if err != nil {
		return nil, err
	}
	pair, err := ca.Issue(pki.Request{CommonName: "kube-apiserver", Hosts: []string{"kube-apiserver"}, Validity: time.Hour}, time.Now())
	if err != nil {
		return nil, err
	}
	serving, err := tls.X509KeyPair(pair.Cert, pair.Key)
	if err != nil {
		return nil, err
	}
	m := &metaCluster{credentials: map[string][]byte{"ca.crt": ca.Cert, "tls.crt": pair.Cert, "tls.key": pair.Key}}
	mux := http.NewServeMux()
	mux.HandleFunc("/metrics", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		fmt.Fprintln(w, "process_start_time_seconds 1")
	})
	mux.HandleFunc("/api/v1/secrets", func(w http.ResponseWriter, r *http.Request) { m.watch(w, r, m.secrets) })
	mux.HandleFunc("/api/v1/pods", func(w http.ResponseWriter, r *http.Request) {
		m.podWatches.Add(1)
		defer m.podWatches.Add(-1)
		m.watch(w, r, m.pods)
	})
	m.plain, m.secure = httptest.NewServer(mux), httptest.NewUnstartedServer(mux)
	m.secure.TLS = &tls.Config{Certificates: []tls.Certificate{serving}, ClientAuth: tls.RequireAnyClientCert}
	m.secure.Config.ErrorLog = log.New(io.Discard, "", 0)
	m.secure.StartTLS()
	return m, nil
}

var codec = protobuf.NewSerializer(scheme.Scheme, scheme.Scheme)

// watch streams the objects of existing tenants, the bookmark that ends them, and then those of new tenants.
func (m *metaCluster) watch(w http.ResponseWriter, r *http.Request, objects func(tenant int64) []runtime.Object) {
	w.Header().Set("Content-Type", runtime.ContentTypeProtobuf+";stream=watch")
	send := func(kind string, o runtime.Object) {
		event := metav1.WatchEvent{Type: kind, Object: runtime.RawExtension{Raw: []byte(runtime.EncodeOrDie(codec, o))}}
		frame, _ := event.Marshal()                                                              // It has only a string and bytes.
		_, _ = w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...)) // The client may be gone.
	}
	for sent, first := int64(0), true; r.Context().Err() == nil; first = false {
		for ; sent < m.tenants.Load(); sent++ {
			for _, o := range objects(sent) {
				send("ADDED", o)
			}
		}
		if first {
			bookmark := objects(0)[0]
			bookmark.(metav1.Object).SetAnnotations(map[string]string{metav1.InitialEventsAnnotationKey: "true"})
			send("BOOKMARK", bookmark)
		}
		w.(http.Flusher).Flush()
		time.Sleep(100 * time.Millisecond)
	}
}

func tenantMeta(tenant int64, name, component string) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Namespace: fmt.Sprintf("tc-tenant-%05d", tenant), Name: name, ResourceVersion: fmt.Sprint(tenant + 1),
		Labels: map[string]string{
			v1alpha1.TenantLabel: fmt.Sprint("tenant-", tenant), v1alpha1.FleetLabel: "prod", v1alpha1.ComponentLabel: component,
		},
	}
}

func (m *metaCluster) secrets(tenant int64) []runtime.Object {
	return []runtime.Object{&corev1.Secret{
		APIVersion: "v1", Kind: "Secret", ObjectMeta: tenantMeta(tenant, jobs.Secret, ""), Data: m.credentials,
	}}
}

func (m *metaCluster) pods(tenant int64) (all []runtime.Object) {
	port := func(name string, s *httptest.Server) corev1.ContainerPort {
		return corev1.ContainerPort{Name: name, ContainerPort: int32(s.Listener.Addr().(*net.TCPAddr).Port)}
	}
	for component, replicas := range productionPods {
		ports := []corev1.ContainerPort{port("metrics", m.secure)}
		switch component {
		case "etcd":
			ports = []corev1.ContainerPort{port("client", m.secure), port("peer", m.secure), port("metrics", m.plain)}
		case "kube-apiserver":
			ports = []corev1.ContainerPort{port("api", m.secure), port("upstream", m.secure)}
		}
		for i := range replicas {
			all = append(all, &corev1.Pod{
				APIVersion: "v1", Kind: "Pod",
				ObjectMeta: tenantMeta(tenant, fmt.Sprint(component, "-", i), component),
				Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: component, Ports: ports}}},
				Status:     corev1.PodStatus{Phase: corev1.PodRunning, PodIP: "127.0.0.1"},
			})
		}
	}
	return all
}

func (m *metaCluster) close() {
	m.plain.Close()
	m.secure.Close()
}
