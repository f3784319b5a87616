package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

const (
	zones       = 20
	podsPerNode = 10
	// Each tenant has one ReplicaSet for each of the components, with a budget that allows one disruption.
	replicas     = 5
	minAvailable = replicas - 1
)

var components = []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd-gateway"}

func nodeName(i int) string { return fmt.Sprintf("node-%04d", i) }
func zoneName(i int) string { return fmt.Sprint("zone-", i%zones) }

func parallel(ctx context.Context, count int, do func(int) error) error {
	failures := make([]error, count)
	workqueue.ParallelizeUntil(ctx, 8, count, func(i int) { failures[i] = do(i) })
	firstFailure := cmp.Or(failures...)
	return cmp.Or(firstFailure, ctx.Err())
}

// populate creates the nodes and workloads. It binds ten random pods to each node itself, because their initial
// scheduling is not measured.
func (p *simulatedCluster) populate(ctx context.Context, nodes int) error {
	log.Print("creating nodes and pods")
	if err := parallel(ctx, nodes, func(i int) error { return p.Create(ctx, newNode(i)) }); err != nil {
		return err
	}
	if err := p.startKwok(); err != nil {
		return err
	}
	slots, perTenant := rand.New(rand.NewPCG(1, 1)).Perm(nodes*podsPerNode), replicas*len(components)
	if err := parallel(ctx, len(slots)/perTenant, func(i int) error {
		return p.createTenant(ctx, fmt.Sprint("tenant-", i), slots[i*perTenant:(i+1)*perTenant])
	}); err != nil {
		return err
	}
	log.Print("waiting for pods")
	if err := p.await(ctx, func(ctx context.Context) (bool, error) {
		var pending corev1.PodList
		err := p.List(ctx, &pending, client.MatchingFields{"status.phase": "Pending"}, client.Limit(1))
		return len(pending.Items) == 0, err
	}); err != nil {
		return err
	}
	return errors.Join(p.startControllers(), p.awaitBudgets(ctx))
}

func (p *simulatedCluster) await(ctx context.Context, done wait.ConditionWithContextFunc) error {
	return wait.PollUntilContextCancel(ctx, 2*time.Second, true, done)
}

// awaitBudgets waits until every PodDisruptionBudget allows a disruption, which means that all replicas are ready.
func (p *simulatedCluster) awaitBudgets(ctx context.Context) error {
	log.Print("waiting for budgets")
	return p.await(ctx, func(ctx context.Context) (bool, error) {
		var budgets policyv1.PodDisruptionBudgetList
		err := p.List(ctx, &budgets)
		unsettled := func(b policyv1.PodDisruptionBudget) bool { return b.Status.DisruptionsAllowed != 1 }
		return !slices.ContainsFunc(budgets.Items, unsettled), err
	})
}

func resources(cpu, memory string) corev1.ResourceList {
	return corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(cpu), corev1.ResourceMemory: resource.MustParse(memory)}
}

func newNode(i int) *corev1.Node {
	capacity := resources("16", "64Gi")
	capacity[corev1.ResourcePods] = resource.MustParse("110")
	return &corev1.Node{
		Name: nodeName(i), Labels: map[string]string{
			corev1.LabelHostname: nodeName(i), corev1.LabelTopologyZone: zoneName(i),
		},
		Status: corev1.NodeStatus{Capacity: capacity, Allocatable: capacity},
	}
}

func (p *simulatedCluster) createTenant(ctx context.Context, name string, slots []int) error {
	if err := p.Create(ctx, &corev1.Namespace{Name: name}); err != nil {
		return err
	}
	for i, component := range components {
		if err := p.createWorkload(ctx, name, component, slots[i*replicas:(i+1)*replicas]); err != nil {
			return err
		}
	}
	return nil
}

func (p *simulatedCluster) createWorkload(ctx context.Context, tenant, component string, slots []int) error {
	labels := map[string]string{v1alpha1.TenantLabel: tenant, v1alpha1.FleetLabel: "fleet", v1alpha1.ComponentLabel: component}
	meta := metav1.ObjectMeta{Namespace: tenant, Name: component}
	selector := &metav1.LabelSelector{MatchLabels: map[string]string{v1alpha1.ComponentLabel: component}}
	template := corev1.PodTemplateSpec{Labels: labels, Spec: corev1.PodSpec{
		Containers: []corev1.Container{{
			Name: component, Image: "example.org/" + component, Resources: corev1.ResourceRequirements{Requests: resources("1", "4Gi")},
		}},
	}}
	set := &appsv1.ReplicaSet{ObjectMeta: meta, Spec: appsv1.ReplicaSetSpec{
		Replicas: new(int32(replicas)), Selector: selector, Template: *template.DeepCopy(),
	}}
	err := errors.Join(p.Create(ctx, set), p.Create(ctx, &policyv1.PodDisruptionBudget{
		ObjectMeta: meta, Spec: policyv1.PodDisruptionBudgetSpec{MinAvailable: new(intstr.FromInt32(minAvailable)), Selector: selector},
	}))
	for i, slot := range slots {
		t := template.DeepCopy()
		t.Namespace, t.Name, t.Spec.NodeName = tenant, fmt.Sprint(component, "-", i), nodeName(slot/podsPerNode)
		t.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(set, appsv1.SchemeGroupVersion.WithKind("ReplicaSet"))}
		err = errors.Join(err, p.Create(ctx, &corev1.Pod{ObjectMeta: t.ObjectMeta, Spec: t.Spec}))
	}
	return err
}
