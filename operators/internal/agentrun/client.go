package agentrun

import (
	"context"
	"errors"
	"fmt"
	"net"
	"reflect"
	"regexp"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/restorefit"
)

// CallTimeout limits a request to an agent, so that an unreachable one does not occupy a worker.
const CallTimeout = 3 * time.Second

// Locator returns the host and port of the API of an agent pod. The nil Locator uses the pod's IP address.
type Locator func(*corev1.Pod) string

// URL returns the base URL of the agent in a pod.
func (l Locator) URL(pod *corev1.Pod) string {
	if l != nil {
		return "https://" + l(pod)
	}
	return "https://" + net.JoinHostPort(pod.Status.PodIP, strconv.Itoa(agentapi.Port))
}

// Connect returns a client for the agent in a pod, given the data of NewTLS.
func (l Locator) Connect(pod *corev1.Pod, tls map[string][]byte) (*agentapi.Client, error) {
	if pod == nil || pod.Status.PodIP == "" {
		return nil, errors.New("the agent pod has no IP address")
	}
	return agentapi.NewClient(l.URL(pod), tls[agentapi.CAFile], tls[agentapi.CertFile], tls[agentapi.KeyFile])
}

// Poll connects to the agent in a pod and makes one request. The client is nil only if the pod cannot be addressed.
func Poll[T any](
	ctx context.Context, l Locator, pod *corev1.Pod, tls Files, request func(*agentapi.Client, context.Context) (T, error),
) (c *agentapi.Client, response T, ok bool) {
	c, err := l.Connect(pod, tls)
	if err == nil {
		ctx, cancel := context.WithTimeout(ctx, CallTimeout)
		defer cancel()
		response, err = request(c, ctx)
	}
	if err != nil {
		ctrl.LoggerFrom(ctx).V(1).Info("The agent does not respond", "pod", pod.Name, "error", err.Error())
	}
	return c, response, err == nil
}

// ExitResult returns the result with which the agent in a pod has exited, or the zero value.
func ExitResult(pod *corev1.Pod) agentapi.Result {
	result, _ := agentapi.ParseResult(agentpod.TerminationMessage(pod)) // An agent that crashes leaves none.
	return result
}

// AsProblem converts an agent's refusal, which may be nil.
func AsProblem(refusal *agentapi.Refusal) agentpod.Problem {
	if refusal == nil {
		return agentpod.Problem{}
	}
	return agentpod.Problem{Reason: refusal.Reason, Message: agentpod.Truncate(refusal.Message)}
}

// denialText matches how the API server words a denial by a webhook, a ValidatingAdmissionPolicy or a ResourceQuota.
// The status code does not tell: a webhook may choose any.
var denialText = regexp.MustCompile(`denied the request|denied request|exceeded quota|failed quota`)

// IsDenied reports whether a webhook, a policy or a quota has rejected a write.
func IsDenied(err error) bool { return err != nil && denialText.MatchString(err.Error()) }

// IsRefused reports whether admission, validation or RBAC has rejected a write.
func IsRefused(err error) bool {
	return IsDenied(err) || apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err)
}

// CheckAdmission creates an object as a dry run, and returns why it is rejected.
func CheckAdmission(ctx context.Context, c client.Client, o client.Object) (agentpod.Problem, error) {
	err := client.IgnoreAlreadyExists(c.Create(ctx, o, client.DryRunAll))
	if IsRefused(err) {
		return agentpod.Refused(fmt.Sprintf("%s %s is rejected: %v", reflect.TypeOf(o).Elem().Name(), o.GetName(), err)), nil
	}
	return agentpod.Problem{}, err
}

// DeletePod deletes exactly this pod, which may be nil. With force it does not wait for the pod's node.
func DeletePod(ctx context.Context, c client.Client, pod *corev1.Pod, force bool) error {
	if pod == nil || pod.DeletionTimestamp != nil && !force {
		return nil
	}
	options := []client.DeleteOption{client.Preconditions{UID: &pod.UID}}
	if force {
		options = append(options, client.GracePeriodSeconds(0))
	}
	return client.IgnoreNotFound(c.Delete(ctx, pod, options...))
}

// RestoredData describes the database that a prepare agent has restored.
func RestoredData(r agentapi.Result) restorefit.Data {
	return restorefit.Data{
		EtcdVersion: r.EtcdVersion, SizeBytes: r.SizeBytes, KubernetesVersion: r.KubernetesVersion, ServiceCIDRs: r.ServiceCIDRs,
		KMSPlugins: r.KMSPlugins,
	}
}
