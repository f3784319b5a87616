package nodegroup

import (
	"context"
	"errors"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

type forbiddenLists struct{}

func (forbiddenLists) Get(context.Context, client.ObjectKey, client.Object, ...client.GetOption) error {
	return nil
}

func (forbiddenLists) List(context.Context, client.ObjectList, ...client.ListOption) error {
	return apierrors.NewForbidden(clusterAPI.WithResource("machines").GroupResource(), "", errors.New("no role"))
}

func TestUnreadableMachinesAreNotAnEmptyDeployment(t *testing.T) {
	got, err := readDeployment(t.Context(), forbiddenLists{}, client.ObjectKey{Name: "workers"})
	if got != nil || !apierrors.IsForbidden(err) {
		t.Errorf("got %+v, %v", got, err)
	}
}
