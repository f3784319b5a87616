package fleetreport

import (
	"context"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/report"
)

type oversizedFleet struct {
	client.Reader
	nodesErr error
}

func (f oversizedFleet) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) (err error) {
	switch list := list.(type) {
	case *v1alpha1.ClusterScalerList:
		err = yaml.Unmarshal([]byte(`items: [{status: {components: [{replicas: 5, size: {requests: {cpu: 4}}, leastRequests: {cpu: 1}}]}}]`), list)
	case *corev1.NodeList:
		if f.nodesErr != nil {
			return f.nodesErr
		}
		err = yaml.Unmarshal([]byte(`items: [{status: {allocatable: {cpu: 4, pods: 9}, conditions: [{type: Ready, status: "True"}]}}]`), list)
		list.Items = slices.Repeat(list.Items, 5)
	}
	return err
}

func TestUnusedSavingsNeedNoAccessToNodes(t *testing.T) {
	for want, nodesErr := range map[string]error{
		"about 2 nodes": nil, "15.0 cores and 0.0 GiB": apierrors.NewForbidden(corev1.Resource("nodes"), "", nil),
	} {
		r, err := Reader{Client: oversizedFleet{nodesErr: nodesErr}}.Gather(t.Context(), report.Options{})
		if err != nil || !strings.HasSuffix(r.Status.UnusedSavings.Message, want) {
			t.Errorf("got %+v, %v, want %q", r, err, want)
		}
	}
}
