package tenantcluster

import (
	"net"

	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/metapilot/metapilot/operators/tenantcluster/internal/safeguard"
)

// SetupSafeguards registers the controller that checks what tenants rely on outside their own pods.
func SetupSafeguards(m ctrl.Manager, workers int) error {
	r := &safeguard.Reconciler{
		Client: m.GetClient(), Direct: m.GetAPIReader(), Recorder: m.GetEventRecorder(Owner), Clock: clock.RealClock{},
		Dial: (&net.Dialer{}).DialContext,
	}
	return r.SetupWithManager(m, workers, tenantOf)
}
