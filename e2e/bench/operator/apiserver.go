package main

import (
	"io"
	"net/http"
	"strings"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

const (
	apiServerComponent = "kube-apiserver"
	systemPath         = "/api/v1/namespaces/kube-system"
	canaryName         = "metapilot-canary"
)

var (
	configMapType = metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"}
	protobufCodec = protobuf.NewSerializer(scheme.Scheme, scheme.Scheme)
)

// apiServerHandler imitates a healthy tenant API server for the probes of the operator and the cluster-scaler. It
// authorizes every request, and stores nothing.
func (s *simulator) apiServerHandler() http.Handler {
	mux := http.NewServeMux()
	for pattern, handler := range map[string]http.HandlerFunc{
		"GET /readyz":  staticHandler([]byte("ok")),
		"GET /metrics": staticHandler(s.apiServerMetrics),
		"GET " + systemPath + "/secrets/" + canaryName: objectHandler(&corev1.Secret{
			APIVersion: "v1", Kind: "Secret", ObjectMeta: systemMeta(canaryName),
		}),
		"POST /apis/authorization.k8s.io/v1/subjectaccessreviews": objectHandler(&authorizationv1.SubjectAccessReview{
			APIVersion: "authorization.k8s.io/v1", Kind: "SubjectAccessReview",
			Status: authorizationv1.SubjectAccessReviewStatus{Allowed: true},
		}),
		"GET /apis/rbac.authorization.k8s.io/v1/{resource}": objectHandler(&metav1.PartialObjectMetadataList{
			APIVersion: "meta.k8s.io/v1", Kind: "PartialObjectMetadataList",
		}),
		"GET " + systemPath + "/configmaps/{name}":                              s.serveConfigMap,
		"GET " + systemPath + "/configmaps":                                     s.watchCanary,
		"PUT " + systemPath + "/configmaps/" + canaryName:                       s.updateCanary,
		"GET /apis/coordination.k8s.io/v1/namespaces/kube-system/leases/{name}": serveLease,
		"GET /api/v1/namespaces/" + v1alpha1.ProbesNamespace + "/configmaps":    s.serveEmptyConfigMaps,
		"POST /": echo, "PUT /": echo, "PATCH /": echo, "/": s.serveUnhandled,
	} {
		mux.Handle(pattern, handler)
	}
	return mux
}

func systemMeta(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: name, ResourceVersion: "1"}
}

func objectHandler(object runtime.Object) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) { writeObject(w, r, object) }
}

func writeObject(w http.ResponseWriter, r *http.Request, object runtime.Object) {
	_, _ = io.Copy(io.Discard, r.Body) // An unread body resets the stream.
	if !strings.HasPrefix(r.Header.Get("Accept"), runtime.ContentTypeProtobuf) {
		writeJSON(w, object)
		return
	}
	w.Header().Set("Content-Type", runtime.ContentTypeProtobuf)
	_ = protobufCodec.Encode(object, w) // The client may be gone.
}

// echo answers a write with the object that was sent.
func echo(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // The client may be gone.
	w.Header().Set("Content-Type", runtime.ContentTypeJSON)
	if r.Header.Get("Content-Type") == runtime.ContentTypeProtobuf {
		w.Header().Set("Content-Type", runtime.ContentTypeProtobuf)
	}
	_, _ = w.Write(body)
}

func serveLease(w http.ResponseWriter, r *http.Request) {
	writeObject(w, r, &coordinationv1.Lease{
		APIVersion: "coordination.k8s.io/v1", Kind: "Lease", ObjectMeta: systemMeta(r.PathValue("name")),
		Spec: coordinationv1.LeaseSpec{HolderIdentity: new("simulated"), RenewTime: new(metav1.NewMicroTime(time.Now().Add(-time.Second)))},
	})
}

func (s *simulator) serveConfigMap(w http.ResponseWriter, r *http.Request) {
	configMap := &corev1.ConfigMap{TypeMeta: configMapType, ObjectMeta: systemMeta(r.PathValue("name"))}
	if configMap.Name == "extension-apiserver-authentication" {
		configMap.Data = map[string]string{"client-ca-file": s.tenantOf(r.Context()).apiServer.Load().ca}
	}
	writeObject(w, r, configMap)
}

// updateCanary sends the operator's update of its canary ConfigMap to the tenant's open watches.
func (s *simulator) updateCanary(w http.ResponseWriter, r *http.Request) {
	canary := &corev1.ConfigMap{}
	body, err := io.ReadAll(r.Body)
	if err == nil {
		err = runtime.DecodeInto(scheme.Codecs.UniversalDeserializer(), body, canary)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	canary.TypeMeta = configMapType
	for updates := range s.tenantOf(r.Context()).canaryWatches.Range {
		select {
		case updates.(chan *corev1.ConfigMap) <- canary:
		default:
		}
	}
	writeObject(w, r, canary)
}

func (s *simulator) watchCanary(w http.ResponseWriter, r *http.Request) {
	t, updates := s.tenantOf(r.Context()), make(chan *corev1.ConfigMap, 8)
	t.probedByOperator.Store(true)
	t.canaryWatches.Store(updates, nil)
	defer t.canaryWatches.Delete(updates)
	w.Header().Set("Content-Type", runtime.ContentTypeJSON)
	for http.NewResponseController(w).Flush() == nil {
		select {
		case <-r.Context().Done():
			return
		case canary := <-updates:
			writeEvent(w, watch.Modified, canary)
		}
	}
}

// serveEmptyConfigMaps answers the list and the watch of the cluster-scaler's probe.
func (s *simulator) serveEmptyConfigMaps(w http.ResponseWriter, r *http.Request) {
	s.tenantOf(r.Context()).probedByScaler.Store(true)
	if !r.URL.Query().Has("watch") {
		writeObject(w, r, &corev1.ConfigMapList{APIVersion: "v1", Kind: "ConfigMapList"})
		return
	}
	writeEvent(w, watch.Bookmark, &corev1.ConfigMap{
		TypeMeta: configMapType, Annotations: map[string]string{metav1.InitialEventsAnnotationKey: "true"},
	})
}

func writeEvent(w http.ResponseWriter, kind watch.EventType, object runtime.Object) {
	writeJSON(w, metav1.WatchEvent{Type: string(kind), Object: runtime.RawExtension{Object: object}})
}
