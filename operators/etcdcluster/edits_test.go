package etcdcluster_test

import (
	"fmt"
	"strings"
	"syscall"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// editConstantly changes the cluster's metadata before each check of await, which is far more often than a probe times out.
func (f *fixture) editConstantly() {
	sync := f.sync
	f.sync = func(ec *v1alpha1.EtcdCluster) {
		if sync != nil {
			sync(ec)
		}
		f.patch(ec.DeepCopy(), fmt.Sprintf(`{"metadata":{"labels":{"example.com/sync":"%d"},`+
			`"annotations":{"reconcile.fluxcd.io/requestedAt":"%[1]d"}}}`, time.Now().UnixNano()))
	}
}

func testOutageUnderEdits(f *fixture) {
	member := etcdtest.Start(f.t, etcdtest.Options{}).Members[0]
	address := strings.TrimPrefix(member.ClientURL, "http://")
	f.addresses.Store(address, address)
	f.create(&v1alpha1.EtcdCluster{ObjectMeta: f.objectMeta(), Spec: v1alpha1.EtcdClusterSpec{
		Imported: &v1alpha1.ImportedEtcd{Endpoints: []string{member.ClientURL}},
	}})
	f.awaitRest("the member", hasMembers("1/1"))

	f.editConstantly()
	member.Signal(syscall.SIGSTOP)
	defer member.Signal(syscall.SIGCONT)
	f.await("the outage", func(ec *v1alpha1.EtcdCluster) bool {
		return apimeta.IsStatusConditionFalse(ec.Status.Conditions, v1alpha1.AvailableCondition)
	})
}

func testRepairUnderEdits(f *fixture) {
	w := f.startManaged(3)
	before := f.cluster().Status.Members[2].ID
	f.patch(f.cluster(), `{"spec":{"maintenance":{"replaceAfter":"10s"}}}`)
	f.editConstantly()
	w.etcd.Members[2].Signal(syscall.SIGSTOP)
	f.awaitRest("a replacement", func(s v1alpha1.EtcdClusterStatus) bool {
		return s.ReadyMembers == "3/3" && s.Members[2].ID != before
	})
}
