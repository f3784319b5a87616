package liststorm

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
)

// This much data and this many clients exhaust the memory of a new tenant of the default size.
const (
	Objects     = 1000
	ObjectBytes = 50_000
	Clients     = 8
)

const concurrentCreates = 8

// Fill creates the objects that the target lists. It keeps those that exist already.
func Fill(ctx context.Context, config *rest.Config, target Target, objects, bytes int) error {
	config = rest.CopyConfig(config)
	config.QPS = -1
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return err
	}
	padding := map[string]string{"load": strings.Repeat("x", bytes)}
	group, filling := errgroup.WithContext(ctx)
	group.SetLimit(concurrentCreates)
	for i := 0; i < objects && filling.Err() == nil; i++ {
		meta := metav1.ObjectMeta{Name: fmt.Sprint("load-", i), Annotations: padding}
		group.Go(func() error { return createWithRetries(filling, client, target, meta) })
	}
	return cmp.Or(group.Wait(), ctx.Err())
}

// createWithRetries tries for a minute, because the writes alone may get a component OOM-killed.
func createWithRetries(ctx context.Context, client kubernetes.Interface, target Target, meta metav1.ObjectMeta) error {
	deadline := time.Now().Add(time.Minute)
	for {
		err := create(ctx, client, target, meta)
		if err == nil || apierrors.IsAlreadyExists(err) {
			return nil
		}
		if ctx.Err() != nil || time.Now().After(deadline) {
			return err
		}
		Backoff(ctx)
	}
}

func create(ctx context.Context, client kubernetes.Interface, target Target, meta metav1.ObjectMeta) error {
	if target == APIServer {
		_, err := client.CoreV1().ConfigMaps(Namespace).Create(ctx, &corev1.ConfigMap{ObjectMeta: meta}, metav1.CreateOptions{})
		return err
	}
	_, err := client.EventsV1().Events(Namespace).Create(ctx, &eventsv1.Event{
		ObjectMeta: meta, EventTime: metav1.NowMicro(), ReportingController: "metapilot-storm", ReportingInstance: "load",
		Action: "Load", Reason: "Load", Type: corev1.EventTypeNormal,
		Regarding: corev1.ObjectReference{Kind: "Namespace", Name: Namespace, Namespace: Namespace},
	}, metav1.CreateOptions{})
	return err
}
