package etcdbackup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// awaitAgentArg returns the agent's pod once its arguments contain a text.
func (f *fixture) awaitAgentArg(text string) (pod corev1.PodSpec) {
	f.t.Helper()
	f.eventually(func(context.Context) error {
		d, _ := f.objects()
		if pod = d.Spec.Template.Spec; !strings.Contains(strings.Join(pod.Containers[0].Args, " "), text) {
			return fmt.Errorf("%q lacks %q", pod.Containers[0].Args, text)
		}
		return nil
	})
	return pod
}

func (f *fixture) checkRecipient() {
	key, err := age.GenerateX25519Identity()
	other, otherErr := age.GenerateX25519Identity()
	must(f.t, err, otherErr)
	public := key.Recipient().String() + "\n"
	f.secret("key", map[string]string{"recipient": key.String()})
	f.await("Stalled", "SecretInvalid", "one age public key")
	f.secret("key", map[string]string{"recipient": public, "key": other.String()})
	f.await("Stalled", "SecretInvalid", "could not be restored")

	f.secret("key", map[string]string{"recipient": public})
	for _, volume := range f.awaitAgentArg("/encryption/recipient").Volumes {
		if s := volume.Secret; s != nil && s.SecretName == "key" && (len(s.Items) != 1 || s.Items[0].Key != "recipient") {
			f.t.Errorf("the agent mounts more than the public key: %+v", s)
		}
	}
	snapshot := `{"status": {"lastSnapshot": {"time": "2026-01-01T00:00:00Z", "revision": 1}}}`
	must(f.t, f.Status().Patch(f.t.Context(), f.backup, client.RawPatch(types.MergePatchType, []byte(snapshot))))
	f.patch(`spec: {drillSchedule: "@every 1m"}`)
	f.finishDrill(`{"done": true, "checksumsOnly": true, "revision": 5}`)
	f.await("DrillSucceeded", "ChecksumsVerified", "only the public key")
	f.secret("key", map[string]string{"recipient": public, "key": other.String() + "\n" + key.String()})
}

func (f *fixture) checkScratch() {
	wantRequest := func(pod corev1.PodSpec, want string) {
		if got := pod.Containers[0].Resources.Requests.StorageEphemeral().String(); got != want {
			f.t.Errorf("the agent requests %s of ephemeral storage, want %s", got, want)
		}
	}
	wantRequest(f.awaitAgentArg("--chains=8"), "256Mi")
	f.patch(`spec: {retention: {chains: 7}, scratch: {class: fast, size: 3Gi}}`)
	pod := f.awaitAgentArg("--chains=7")
	wantRequest(pod, "0")
	if !slices.ContainsFunc(pod.Volumes, func(v corev1.Volume) bool {
		return v.Ephemeral != nil && v.Ephemeral.VolumeClaimTemplate.Spec.Resources.Requests.Storage().String() == "3Gi"
	}) {
		f.t.Errorf("the agent has no scratch volume of 3Gi: %+v", pod.Volumes)
	}
	f.patch(`spec: {retention: {chains: 8}, scratch: null}`)
	wantRequest(f.awaitAgentArg("--chains=8"), "256Mi")
}

// finishDrill waits for the next drill, and ends it with a result. The clock is an hour ahead of the API server's, so the
// controller may give the pod up before it has ended. The drill is then repeated.
func (f *fixture) finishDrill(result string) {
	if f.backup.Status.LastDrill != nil { // The first one is due already.
		f.clock.SetTime(f.clock.Now().Add(2 * time.Minute))
	}
	f.eventually(func(ctx context.Context) error {
		last := f.backup.Status.LastDrill
		switch {
		case last == nil || last.Time.Time.Before(f.clock.Now().Truncate(time.Second)):
			return errors.Join(f.endDrillPod(ctx, result), errors.New("the drill is not recorded"))
		case strings.Contains(last.Message, "has not started"):
			f.clock.SetTime(f.clock.Now().Add(2 * time.Minute))
			return errors.New(last.Message)
		}
		return nil
	})
}

func (f *fixture) endDrillPod(ctx context.Context, result string) error {
	pod := &corev1.Pod{ObjectMeta: named("b-drill")}
	if err := f.Get(ctx, client.ObjectKeyFromObject(pod), pod); err != nil || pod.Status.Phase == corev1.PodSucceeded {
		return err
	}
	key := "key"
	if strings.Contains(result, "checksumsOnly") {
		key = "recipient"
	}
	if args := pod.Spec.Containers[0].Args; !slices.Contains(args, "--key-file=/etc/etcd-agent/encryption/"+key) ||
		!slices.Contains(args, "--compare-since=1970-01-01T00:00:00Z") {
		f.t.Errorf("the drill has the wrong key, or does not compare all snapshots after a failure: %q", args)
	}
	exit := &corev1.ContainerStateTerminated{Message: result}
	pod.Status.Phase = corev1.PodSucceeded
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "agent", State: corev1.ContainerState{Terminated: exit}}}
	return f.Status().Update(ctx, pod)
}

func (f *fixture) checkDrillFit() {
	f.finishDrill(`{"done": true, "revision": 7, "sizeBytes": 1610612736}`)
	f.await("DrillSucceeded", "DrillFailed", "DoesNotFit: the restored database takes 1536 MiB, and each volume has 1024 MiB")
	f.finishDrill(`{"refusal": {"reason": "HashMismatch", "message": "a member is damaged"}}`)
	f.eventually(func(context.Context) error {
		d, _ := f.objects()
		if args := d.Spec.Template.Spec.Containers[0].Args; slices.Contains(args, "--chains=8") {
			return fmt.Errorf("retention goes on: %q", args)
		}
		return nil
	})
	f.finishDrill(`{"done": true, "revision": 7, "sizeBytes": 1048576}`)
	f.awaitAgentArg("--chains=8")
	f.await("DrillSucceeded", "DrillPassed", "revision 7")
	f.patch(`spec: {drillSchedule: null}`)
}

func (f *fixture) checkMove() {
	ctx := f.t.Context()
	must(f.t, f.Create(ctx, &v1alpha1.EtcdBackup{ObjectMeta: named("nightly"), Spec: v1alpha1.EtcdBackupSpec{
		ClusterRef: v1alpha1.EtcdClusterRef{Name: "next"}, Storage: v1alpha1.BackupStorage{S3: &v1alpha1.S3Storage{Bucket: "etcd"}},
	}}))
	routes := `{"status": {"gateway": {"routes": [{"prefix": "", "cluster": "next"}]}}}`
	must(f.t, f.Status().Patch(ctx, &v1alpha1.EtcdCluster{ObjectMeta: named("prod")}, client.RawPatch(types.MergePatchType, []byte(routes))))
	f.awaitAgentArg("--moved-to=default/next --moved-to-backup=EtcdBackup default/nightly (s3://etcd/default/next)")
	must(f.t, f.Delete(ctx, &v1alpha1.EtcdBackup{ObjectMeta: named("nightly")}))
	f.awaitAgentArg("--moved-to=default/next --owner")
}

func TestChecksumsAreNotReportedAsARestore(t *testing.T) {
	checksums := agentapi.Result{Done: true, ChecksumsOnly: true, Revision: 5, Seconds: 1}
	if got := drillResult(checksums); *got != (v1alpha1.RestoreDrill{Succeeded: true, ChecksumsOnly: true, Revision: 5}) {
		t.Errorf("checksums are reported as %+v", got)
	}
	if got := drillResult(agentapi.Result{Done: true}); !got.Succeeded || got.ChecksumsOnly || got.Duration == nil {
		t.Errorf("a restore is reported as %+v", got)
	}
}
