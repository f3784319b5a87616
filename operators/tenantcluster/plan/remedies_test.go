package plan

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/finalbackup"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/locate"
)

func wantInOrder(t *testing.T, message string, parts ...string) {
	t.Helper()
	rest := message
	for _, part := range parts {
		var found bool
		if _, rest, found = strings.Cut(rest, part); !found {
			t.Fatalf("%q lacks %q in this order", message, parts)
		}
	}
}

func TestRemediesNameTheSafeActionFirst(t *testing.T) {
	tc := &v1alpha1.TenantCluster{Namespace: "prod", Name: "shop", UID: "0123abcd"}
	tc.Spec.InitialData, tc.Spec.DeletionPolicy = v1alpha1.InitialDataRestore, v1alpha1.DeletionPolicyBackupAndDelete
	rebuild := locate.StallOf(locate.Locate(tc, locate.Evidence{}, locate.NamespaceMissing))
	wantInOrder(t, rebuild.Message, "metapilot etcd restore shop --namespace prod", "only if", v1alpha1.RegenerateCredentialsAnnotation)

	tc.DeletionTimestamp = new(metav1.Unix(1, 0))
	wantInOrder(t, finalbackup.Fault(tc, nil, start).Message, "namespace prod is being deleted", "Retain", "adopts", "create or resume", "discard")
}
