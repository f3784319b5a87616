package check

import (
	"context"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ProbeControllers implements API with a Deployment that has no pods.
func (c *Client) ProbeControllers(ctx context.Context) error { return c.ProbeDeployment(ctx, "probe") }

// ProbeDeployment checks that the named Deployment's last change was observed, and changes it again. The first call
// creates the Deployment, and so returns an error.
func (c *Client) ProbeDeployment(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	deployments := c.current.Load().typed.AppsV1().Deployments(Namespace)
	d, err := deployments.Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		labels := map[string]string{"app": name}
		d, err = deployments.Create(ctx, &appsv1.Deployment{Name: name, Spec: appsv1.DeploymentSpec{
			Replicas: new(int32(0)), Selector: &metav1.LabelSelector{MatchLabels: labels},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: labels}, Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "probe", Image: "probe"}}},
			},
		}}, metav1.CreateOptions{})
	}
	if err != nil {
		return err
	}
	if d.Status.ObservedGeneration < d.Generation {
		return fmt.Errorf("generation %d of Deployment %s has not been observed", d.Generation, name)
	}
	d.Spec.MinReadySeconds = 1 - d.Spec.MinReadySeconds
	_, err = deployments.Update(ctx, d, metav1.UpdateOptions{})
	return err
}
