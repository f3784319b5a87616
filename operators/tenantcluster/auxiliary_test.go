package tenantcluster_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/internal/testing/sizingpolicy"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/etcdbackup"
	"github.com/metapilot/metapilot/operators/etcdgateway"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
	"github.com/metapilot/metapilot/operators/tenantcluster"
)

func withGatewaysAndBackups(m ctrl.Manager, sizer *tenantcluster.Sizer) (err error) {
	if sizer.Agents, err = etcdcache.New(m, nil); err != nil {
		return err
	}
	c, direct, recorder, config := m.GetClient(), m.GetAPIReader(), m.GetEventRecorder("test"), etcdbackup.Config{Image: "example.org/x"}
	return errors.Join(
		(&etcdbackup.Reconciler{
			Client: c, Direct: direct, Cache: sizer.Agents, Recorder: recorder, Clock: clock.RealClock{}, Config: config,
		}).SetupWithManager(m),
		(&etcdgateway.Reconciler{
			Client: c, Direct: direct, Cache: sizer.Agents, Recorder: recorder, Clock: clock.RealClock{}, Config: config,
		}).SetupWithManager(m))
}

// The real controllers and the chart's admission policy; the test stands in for the scheduler and the kubelet.
func TestAuxiliaryComponentsAreSized(t *testing.T) {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}, ControllerManager: true})
	c := startOperator(t, env.Config, withGatewaysAndBackups)
	sizingpolicy.Install(t, "../../charts/metapilot", c, env.Config)
	h := initializedTenant(t, c, "aux", map[string]any{"apiGateway": map[string]any{"memoryLimit": "64Mi"}, "workers": map[string]any{}})
	h.addNodeGatewayAndBackup()
	gateway, tunnel := auxiliary.Sidecar(auxiliary.APIGateway), auxiliary.Sidecar(auxiliary.TunnelServer)
	etcdGateway, agent := auxiliary.EtcdGateway(""), auxiliary.BackupAgent("nightly")
	all := []auxiliary.Component{gateway, tunnel, etcdGateway, agent}

	// These are the sizes of earlier releases' templates.
	pods, templates := map[string]*corev1.Pod{}, map[string]string{}
	for i, want := range []string{
		"requests.cpu=10m, requests.memory=32Mi, limits.memory=64Mi, GOMEMLIMIT=50331648",
		"requests.cpu=10m, requests.memory=32Mi, limits.memory=256Mi, GOMEMLIMIT=200MiB",
		"requests.cpu=50m, requests.memory=64Mi, limits.memory=128Mi",
		"requests.cpu=20m, requests.memory=64Mi, limits.cpu=2, limits.memory=256Mi",
	} {
		pods[all[i].Deployment], templates[all[i].Name] = h.awaitPodWith(all[i], want), want
	}
	for _, pod := range pods {
		h.must(c.SubResource("binding").Create(t.Context(), pod.DeepCopy(), &corev1.Binding{Target: corev1.ObjectReference{Name: "node"}}))
		h.reportContainers(pod, "")
	}
	h.awaitReportedLimits("api-gateway=64Mi/64Mi konnectivity-server=256Mi/256Mi etcd-gateway=128Mi/128Mi nightly-backup=256Mi/256Mi")

	// Running pods are resized in place. The second etcd gateway must run too, or it would be replaced for its size.
	h.runRemainingPods(etcdGateway)
	h.decideAuxiliary(all, "384Mi")
	for _, component := range all {
		pod := pods[component.Deployment]
		h.await(pod.Namespace, pod.Name, pod, func() bool {
			return podresize.Container(pod, component.Container).Resources.Limits.Memory().String() == "384Mi"
		})
	}
	h.awaitReportedLimits("api-gateway=384Mi/64Mi konnectivity-server=384Mi/256Mi etcd-gateway=384Mi/128Mi nightly-backup=384Mi/256Mi")
	for _, component := range all {
		if got := h.templateOf(component); got != templates[component.Name] {
			t.Errorf("the template of %s was changed to %s", component.Name, got)
		}
	}

	// Pods that crash are replaced by ones that start with the decided size.
	for _, component := range []auxiliary.Component{gateway, etcdGateway, agent} {
		h.reportContainers(pods[component.Deployment], component.Container)
	}
	h.decideAuxiliary(all, "640Mi")
	h.awaitPodWith(gateway, "requests.cpu=30m, requests.memory=32Mi, limits.memory=640Mi, GOMEMLIMIT=503316480")
	h.awaitPodWith(tunnel, "requests.cpu=30m, requests.memory=32Mi, limits.memory=640Mi, GOMEMLIMIT=603979776")
	for component, want := range map[auxiliary.Component]string{
		gateway:     templates[gateway.Name],
		etcdGateway: "requests.cpu=30m, requests.memory=64Mi, limits.memory=640Mi",
		agent:       "requests.cpu=30m, requests.memory=64Mi, limits.cpu=2, limits.memory=640Mi",
	} {
		eventually(t, func() string {
			if got := h.templateOf(component); got != want {
				return fmt.Sprintf("the template of %s has %s, want %s", component.Name, got, want)
			}
			return ""
		})
	}

	// A user's higher limit wins over the decision.
	h.patch(h.tc, `{"spec":{"apiGateway":{"memoryLimit":"1Gi"}}}`)
	h.patch(&v1alpha1.EtcdBackup{Namespace: "default", Name: "nightly"}, `{"spec":{"memoryLimit":"2Gi"}}`)
	h.awaitReportedLimits("api-gateway=1Gi/1Gi konnectivity-server=640Mi/256Mi etcd-gateway=640Mi/128Mi nightly-backup=2Gi/2Gi")

	// An extra sidecar gets its size from the policy, and no GOMEMLIMIT.
	plugin := auxiliary.ExtraSidecar("kms")
	h.decideAuxiliary([]auxiliary.Component{plugin}, "384Mi")
	h.patch(h.tc, `{"spec":{"extraComponents":[{"name":"kms","sidecar":true,"image":"kms"}]}}`)
	h.awaitPodWith(plugin, "requests.cpu=30m, requests.memory=32Mi, limits.memory=384Mi")
}

func (h *hosted) addNodeGatewayAndBackup() {
	node := &corev1.Node{Name: "node"}
	node.Status.Allocatable = corev1.ResourceList{"cpu": resource.MustParse("4"), "memory": resource.MustParse("8Gi")}
	h.must(h.c.Create(h.Context(), node))
	cluster := &v1alpha1.EtcdCluster{}
	h.patchStatus("default", h.tc.Name, cluster, `{"identity":{"id":"id","clusterID":"a1"}}`)
	h.patch(cluster, `{"spec":{"gateway":{}}}`)
	h.must(h.c.Create(h.Context(), &v1alpha1.EtcdBackup{
		Namespace: "default", Name: "nightly",
		Spec: v1alpha1.EtcdBackupSpec{
			ClusterRef: v1alpha1.EtcdClusterRef{Name: h.tc.Name}, Storage: v1alpha1.BackupStorage{S3: &v1alpha1.S3Storage{Bucket: "etcd"}},
		},
	}))
}

func (h *hosted) decideAuxiliary(components []auxiliary.Component, limit string) {
	var entries []string
	for _, c := range components {
		entries = append(entries, fmt.Sprintf(`%q:{"resources":{"requests":{"cpu":"30m"},"limits":{"memory":%q}}}`, c.Name, limit))
	}
	h.patch(h.tc, `{"spec":{"sizing":{"auxiliary":{`+strings.Join(entries, ",")+`}}}}`)
}

func describeContainer(spec corev1.PodSpec, name string) string {
	c := podresize.Container(&corev1.Pod{Spec: spec}, name)
	if c == nil {
		return "no such container"
	}
	text := podresize.Describe(c.Resources)
	for _, env := range c.Env {
		if env.Name == "GOMEMLIMIT" {
			text += ", GOMEMLIMIT=" + env.Value
		}
	}
	return text
}

func (h *hosted) templateOf(c auxiliary.Component) string {
	var d appsv1.Deployment
	h.await(c.Namespace("default", h.home), c.Deployment, &d, nil)
	return describeContainer(d.Spec.Template.Spec, c.Container)
}

func (h *hosted) podsOf(c auxiliary.Component) []corev1.Pod {
	var list corev1.PodList
	h.must(h.c.List(h.Context(), &list, client.InNamespace(c.Namespace("default", h.home)), client.MatchingLabels(c.Selector(h.tc.Name))))
	return slices.DeleteFunc(list.Items, func(pod corev1.Pod) bool { return pod.DeletionTimestamp != nil })
}

func (h *hosted) awaitPodWith(c auxiliary.Component, want string) (found *corev1.Pod) {
	h.Helper()
	eventually(h.T, func() string {
		var got []string
		for _, pod := range h.podsOf(c) {
			if got = append(got, describeContainer(pod.Spec, c.Container)); slices.Contains(got, want) {
				found = &pod
				return ""
			}
		}
		return fmt.Sprintf("the pods of %s have %q, want %s", c.Name, got, want)
	})
	return found
}

func (h *hosted) runRemainingPods(c auxiliary.Component) {
	for _, pod := range h.podsOf(c) {
		if pod.Spec.NodeName == "" {
			h.must(h.c.SubResource("binding").Create(h.Context(), pod.DeepCopy(), &corev1.Binding{Target: corev1.ObjectReference{Name: "node"}}))
			h.reportContainers(&pod, "")
		}
	}
}

// reportContainers reports a pod's containers as running with their size, and the named one as in CrashLoopBackOff.
func (h *hosted) reportContainers(pod *corev1.Pod, crashing string) {
	h.await(pod.Namespace, pod.Name, pod, nil)
	before := pod.DeepCopy()
	statuses := func(containers []corev1.Container) (all []corev1.ContainerStatus) {
		for i := range containers {
			s := corev1.ContainerStatus{Name: containers[i].Name, Resources: &containers[i].Resources}
			if s.Ready = s.Name != crashing; s.Ready {
				s.State.Running = &corev1.ContainerStateRunning{}
			} else {
				s.State.Waiting = &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}
			}
			all = append(all, s)
		}
		return all
	}
	pod.Status.Phase, pod.Status.Conditions = corev1.PodRunning, []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	pod.Status.ContainerStatuses, pod.Status.InitContainerStatuses = statuses(pod.Spec.Containers), statuses(pod.Spec.InitContainers)
	h.must(h.c.Status().Patch(h.Context(), pod, client.MergeFrom(before)))
}

// awaitReportedLimits waits for the memory limits of status.sizes, as NAME=DECIDED/INITIAL.
func (h *hosted) awaitReportedLimits(want string) {
	h.Helper()
	eventually(h.T, func() string {
		h.await("default", h.tc.Name, h.tc, nil)
		var got []string
		for _, s := range h.tc.Status.Sizes {
			if _, found := auxiliary.Parse(s.Name); found {
				got = append(got, fmt.Sprintf("%s=%s/%s", s.Name, s.Size.Limits.Memory, s.Initial.Limits.Memory))
			}
		}
		if strings.Join(got, " ") != want {
			return fmt.Sprintf("status.sizes has %q, want %s", got, want)
		}
		return ""
	})
}
