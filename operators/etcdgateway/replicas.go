package etcdgateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/operators/etcdgateway/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

// Acknowledgement is a pod's response to a push.
type Acknowledgement struct {
	Pod    string
	Status etcdgatewayapi.Status
	// Err is nil if the pod has applied the stored configuration.
	Err error
}

// push sends the stored configuration to all pods at once, and returns their responses in the order of g.pods.
func (r *Reconciler) push(ctx context.Context, g *gateway) []Acknowledgement {
	ctx, cancel := context.WithTimeout(ctx, agentrun.CallTimeout)
	defer cancel()
	acks := make([]Acknowledgement, len(g.pods))
	var pushes sync.WaitGroup
	for i := range g.pods {
		pushes.Go(func() {
			status, err := r.pushTo(ctx, g, &g.pods[i])
			acks[i] = Acknowledgement{g.pods[i].Name, status, err}
		})
	}
	pushes.Wait()
	return acks
}

func (r *Reconciler) pushTo(ctx context.Context, g *gateway, pod *corev1.Pod) (status etcdgatewayapi.Status, err error) {
	if !isRunning(pod) || g.admin == nil {
		return status, errors.New(whyNotRunning(pod))
	}
	data := g.admin.Data
	tlsConfig, err := etcdaccess.Credentials{
		CA: data[etcdaccess.CAKey], Cert: data[etcdaccess.CertKey], Key: data[etcdaccess.KeyKey],
	}.TLSConfig()
	if err != nil {
		return status, fmt.Errorf("the Secret %s is invalid: %w; delete it", g.admin.Name, err)
	}
	address := net.JoinHostPort(pod.Status.PodIP, strconv.Itoa(etcdgatewayapi.AdminPort))
	if r.Locate != nil {
		address = r.Locate(pod)
	}
	switch status, err = etcdgatewayapi.Push(ctx, tlsConfig, address, g.config); {
	case err != nil: // Its text has port numbers, which would rewrite the status each time.
		ctrl.LoggerFrom(ctx).V(1).Info("Failed to push the gateway's configuration", "pod", pod.Name, "error", err)
		return status, fmt.Errorf("it does not respond; if this persists, check its log and allow the master-operator "+
			"to reach its port %d", etcdgatewayapi.AdminPort)
	case status.Version != g.config.Version:
		return status, fmt.Errorf("it has configuration %d: %s", status.Version, cmp.Or(status.Error, "the stored one is older"))
	}
	return status, nil
}

func isRunning(pod *corev1.Pod) bool {
	return pod.Status.PodIP != "" &&
		slices.ContainsFunc(pod.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool { return s.State.Running != nil })
}

func whyNotRunning(pod *corev1.Pod) string {
	if c := podspec.FindCondition(pod, corev1.PodScheduled, corev1.ConditionFalse); c != nil {
		return "it cannot be scheduled: " + c.Message
	}
	for _, s := range pod.Status.ContainerStatuses {
		if exit := cmp.Or(s.State.Terminated, s.LastTerminationState.Terminated); exit != nil {
			return fmt.Sprintf("it exited with code %d: %s", exit.ExitCode, cmp.Or(exit.Message, exit.Reason))
		}
		if w := s.State.Waiting; w != nil && strings.Contains(w.Reason, "Image") {
			return "it cannot pull the image " + s.Image + "; check the operator's --etcd-gateway-image"
		}
	}
	return "it has not started; if this persists, check its events"
}

func (g *gateway) replica(pod *corev1.Pod, ack Acknowledgement) plan.Replica {
	r := plan.Replica{
		Name: pod.Name, Created: pod.CreationTimestamp.Time, Running: isRunning(pod),
		Terminating: pod.DeletionTimestamp != nil, ConfigVersion: ack.Status.Version, HasCredentials: g.credentials == nil,
		Ready: nodefit.IsPodReady(pod),
	}
	if c := g.credentials; c != nil {
		r.HasCredentials = ack.Status.Credentials ==
			etcdgatewayapi.CredentialsDigest(c.Data[etcdaccess.CAKey], c.Data[etcdaccess.CertKey])
	}
	for i, url := range g.target.ClientURLs(etcdnames.MaxMembers) {
		if slices.Contains(ack.Status.Endpoints, url) {
			r.Members = int32(i) + 1
		}
	}
	if ack.Err != nil {
		r.Problem = agentpod.Truncate(ack.Err.Error())
	} else {
		r.Problem = agentpod.Truncate(unreachable(ack.Status))
	}
	return r
}

// unreachable describes a backend that a pod cannot reach. One without a route is ignored: a migration may stop it.
func unreachable(s etcdgatewayapi.Status) string {
	for _, route := range s.Routing.Routes {
		if why, found := s.Unreachable[route.Backend]; found && route.Backend != etcdgatewayapi.DefaultBackend {
			return "it reaches no healthy member of EtcdCluster " + strings.TrimPrefix(route.Backend, backendPrefix) + ": " + why
		}
	}
	if why, found := s.Unreachable[etcdgatewayapi.DefaultBackend]; found {
		return "it reaches no healthy etcd member: " + why
	}
	return ""
}
