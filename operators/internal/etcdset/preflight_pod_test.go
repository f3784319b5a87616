package etcdset

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdflags"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

func TestPreflightPodCannotReachTheClusterOrItsData(t *testing.T) {
	flags := etcdflags.Member{
		Names: etcdnames.ForTenant("tc-a"), Version: etcdnames.Release36, ServerDir: "/pki/server", PeerDir: "/pki/peer",
		Extra: []v1alpha1.Arg{{Name: "auth-token", Value: "jwt,priv-key=/pki/server/tls.key"}, {Name: "log-outputs", Value: "/tmp/log"}},
	}
	member, etcd := corev1.PodSpec{}, Container("etcd", flags.Args(), v1alpha1.Resources{})
	podspec.Mount(&member, &etcd, podspec.SecretVolume("server", "server"), "/pki/server")
	podspec.Mount(&member, &etcd, podspec.SecretVolume("peer", "peer"), "/pki/peer")
	podspec.Mount(&member, &etcd, podspec.EmptyDir("tmp"), "/tmp")
	member.Containers = []corev1.Container{etcd}

	for _, withFiles := range []bool{true, false} {
		if !withFiles {
			member.Volumes = nil
		}
		pod := PreflightPod(metav1.ObjectMeta{}, member, nil).Spec
		args := strings.Join(pod.Containers[0].Args, " ")
		for text, want := range map[string]bool{"/pki": withFiles, ".svc": false, "0.0.0.0:2379": false, "0.0.0.0:2380": false, "/tmp/log": true} {
			if strings.Contains(args, text) != want {
				t.Errorf("has %q: want %t in %s", text, want, args)
			}
		}
		isEmptyData := func(v corev1.Volume) bool { return v.Name == etcdnames.DataVolume && v.EmptyDir != nil }
		if !slices.ContainsFunc(pod.Volumes, isEmptyData) || (len(secretNames(pod)) == 2) != withFiles {
			t.Errorf("with files: %t: got the volumes %v", withFiles, pod.Volumes)
		}
	}
}

func TestPreflightIsRepeatedWithACorrectedFile(t *testing.T) {
	withFiles := func(secret string) corev1.PodSpec {
		member, etcd := corev1.PodSpec{}, Container("etcd", nil, v1alpha1.Resources{})
		podspec.Mount(&member, &etcd, podspec.SecretVolume("files", secret), "/etc/key")
		member.Containers = []corev1.Container{etcd}
		return member
	}
	meta := metav1.ObjectMeta{Annotations: map[string]string{startDigestAnnotation: StartDigest(withFiles("bad"))}}
	if pod := ReadPreflight(PreflightPod(meta, withFiles("bad"), nil)); !pod.tries(withFiles("bad")) || pod.tries(withFiles("good")) {
		t.Errorf("a pod with the Secrets %v must stand for no others", pod.Secrets)
	}
}
