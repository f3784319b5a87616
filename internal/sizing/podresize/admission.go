package podresize

import (
	"errors"
	"net/http"
	"regexp"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// The API server uses the same status codes for admission, authorization and its own warm-up, so only the message
// tells them apart. The patterns are those of Kubernetes 1.36.
var (
	// denied matches a denial by a validating webhook or policy, which may use any status code.
	denied = regexp.MustCompile(`admission webhook ".*" denied the request|ValidatingAdmissionPolicy '.*' denied request`)

	// inconclusive matches errors that say nothing about whether the pod's size is acceptable.
	inconclusive = regexp.MustCompile(strings.Join([]string{
		`User ".*" cannot \w+ resource`,
		`status unknown for quota`,
		`not yet ready to handle request`,
		`not yet synced`,
		`error enforcing limit ranges`,
		`error looking up service account`,
		`because it is being terminated`,
		`failed to get node|node ".*" not found`,
		`metadata\.uid: Invalid value`, // the pod was replaced meanwhile
	}, "|"))

	// unsupported matches errors for a pod that cannot be resized in place, although a new pod may get the size.
	unsupported = regexp.MustCompile(strings.Join([]string{
		`QOS Class may not change`,
		`cannot be resized`,
		`without support for resize`,
		`resize of pods with pod-level resources is forbidden`,
		`resize is only supported on linux`,
		`pod update requires features`,
	}, "|"))

	podErrorPrefix = regexp.MustCompile(`^[Pp]ods? "[^"]*" is (forbidden|invalid): `)
)

const maxMessage = 512

// refusalMessage returns the API server's explanation if err is a refusal by admission or validation, and "" for nil,
// missing RBAC and transient errors.
func refusalMessage(err error) string {
	var apiErr apierrors.APIStatus
	if !errors.As(err, &apiErr) {
		return ""
	}
	status := apiErr.Status()
	switch {
	case status.Code >= http.StatusInternalServerError, status.Code == http.StatusTooManyRequests,
		inconclusive.MatchString(status.Message):
		return ""
	case denied.MatchString(status.Message), apierrors.IsForbidden(err), apierrors.IsInvalid(err):
		message := podErrorPrefix.ReplaceAllString(status.Message, "")
		return strings.ToValidUTF8(message[:min(len(message), maxMessage)], "")
	}
	return ""
}

// ExceedsNode reports whether a refusal says that the pod's node can never hold the size. A new pod of that size is
// admitted, but may never be scheduled.
func ExceedsNode(refusal string) bool {
	return strings.Contains(refusal, "enough allocatable resources")
}

func exceedsQuota(refusal string) bool {
	return strings.HasPrefix(refusal, "exceeded quota: ")
}

func resizeKind(message string) refusalKind {
	if !denied.MatchString(message) && unsupported.MatchString(message) {
		return notResizable
	}
	return resizeRefused
}
