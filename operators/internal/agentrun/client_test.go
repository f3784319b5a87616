package agentrun

import (
	"net/http"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestAWebhookMayDenyWithAnyStatusCode(t *testing.T) {
	for _, code := range []int32{http.StatusForbidden, http.StatusPreconditionFailed, http.StatusInternalServerError} {
		err := &apierrors.StatusError{ErrStatus: metav1.Status{Code: code, Message: `admission webhook "a.example.com" denied the request: no`}}
		if !IsRefused(err) {
			t.Errorf("a denial with the code %d is taken for a transient error", code)
		}
	}
	down := &apierrors.StatusError{ErrStatus: metav1.Status{Code: http.StatusInternalServerError, Message: `failed calling webhook "a.example.com"`}}
	if IsRefused(down) || IsRefused(nil) {
		t.Error("a webhook that is down, or a success, is taken for a denial")
	}
}
