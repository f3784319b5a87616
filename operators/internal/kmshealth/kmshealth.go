// Package kmshealth finds out whether an API server is unready because of a KMS plugin.
package kmshealth

import (
	"context"
	"regexp"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

// noise matches what clean removes: boilerplate, and the request's UID, which would change the status with every probe.
var noise = regexp.MustCompile(`(?i)internal (server error|error occurred): |uid="[^"]*", `)

// Failure returns the API server's own report; "" if it has none or does not respond. A plugin with the wrong key
// passes the health check, so a stored Secret is read as well.
func Failure(ctx context.Context, api kubernetes.Interface, secret types.NamespacedName) string {
	err := api.CoreV1().RESTClient().Get().AbsPath("/readyz/kms-providers").Do(ctx).Error()
	if body, found := apierrors.StatusCause(err, metav1.CauseTypeUnexpectedServerResponse); found && apierrors.IsInternalError(err) {
		return clean(body.Message)
	}
	_, err = api.CoreV1().Secrets(secret.Namespace).Get(ctx, secret.Name, metav1.GetOptions{})
	if err != nil && strings.Contains(err.Error(), "failed to decrypt DEK") {
		return clean(err.Error())
	}
	return ""
}

func clean(text string) string { return agentpod.Truncate(noise.ReplaceAllString(text, "")) }
