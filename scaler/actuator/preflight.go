package actuator

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
)

// Refusal is admission's answer to a size that it rejects or rewrites.
type Refusal struct {
	Message string
	Granted corev1.ResourceRequirements // the size after mutating admission; empty if it was rejected
}

// Preflight uses server-side dry runs to test whether admission accepts a size, both in the workload's template and in
// a pod made from it. It returns a nil Refusal if so, and an error if the answer is unknown.
func (a Workload) Preflight(
	ctx context.Context, workload client.Object, container string, pods []*corev1.Pod, size v1alpha1.Resources,
) (*Refusal, error) {
	kind, want := podresize.Kind(workload), Requirements(size)
	if a.PodsOnly {
		return a.preflightPod(ctx, pods, podresize.Replacement{Owner: workload, Container: container, Size: want})
	}
	written, err := a.patch(ctx, workload, container, size, client.DryRunAll)
	if why := refusal(err); why != "" {
		return &Refusal{Message: fmt.Sprintf("admission rejected the new size in the %s: %s", kind, why)}, nil
	} else if err != nil {
		return nil, err
	}
	if c := podresize.TemplateContainer(written, container); c != nil && !podresize.Matches(c.Resources, want) {
		return rewritten(kind, c.Resources), nil
	}
	return a.preflightPod(ctx, pods, podresize.Replacement{Owner: written, Container: container, Size: want})
}

func (a Workload) preflightPod(ctx context.Context, pods []*corev1.Pod, next podresize.Replacement) (*Refusal, error) {
	why, err := podresize.CheckSize(ctx, a.Client, pods, 1, next)
	if why != "" {
		return &Refusal{Message: "admission would reject a pod of the new size: " + why}, nil
	} else if err != nil {
		return nil, err
	}
	// Some platforms rewrite the requests of every pod, which is harmless. A lowered memory limit is not.
	admitted, err := podresize.AdmittedSize(ctx, a.Client, next)
	if admitted != nil && admitted.Limits.Memory().Cmp(*next.Size.Limits.Memory()) < 0 {
		return rewritten("pod", *admitted), nil
	}
	return nil, err
}

func rewritten(kind string, granted corev1.ResourceRequirements) *Refusal {
	return &Refusal{
		Message: fmt.Sprintf("a mutating admission webhook or policy changes the size in the %s to %s", kind, podresize.Describe(granted)),
		Granted: granted,
	}
}

// refusal returns the API server's message if validation, a webhook or a policy rejected a workload, and "" otherwise.
func refusal(err error) string {
	var api apierrors.APIStatus
	if !errors.As(err, &api) || api.Status().Code >= http.StatusInternalServerError {
		return ""
	}
	message := api.Status().Message
	denied := strings.Contains(message, "denied the request") || strings.Contains(message, "denied request")
	if denied || apierrors.IsInvalid(err) && strings.Contains(message, ".resources") {
		return strings.ToValidUTF8(message[:min(len(message), 512)], "")
	}
	return ""
}
