package scenario

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
)

// systemNamespace is the namespace of Metapilot's controllers.
const systemNamespace = "metapilot-system"

// forbiddenPattern matches an RBAC denial in a log, with or without escaped quotes. It captures the object's name, the
// user, verb, resource, API group and namespace.
var forbiddenPattern = regexp.MustCompile(`(?:\\?"([^"\\ ]+)\\?" )?is forbidden: User \\?"(system:serviceaccount:[^"\\]+)\\?" cannot (\w+) resource \\?"([^"\\]+)\\?" in API group \\?"([^"\\]*)\\?"(?: in the namespace \\?"([^"\\]+))?`)

// checkRBAC fails the test if a pod of Metapilot or the scenario has logged an RBAC denial. Each one is verified, because a
// restarted API server denies requests until it has loaded the roles.
func (s *Scenario) checkRBAC(ctx context.Context) {
	s.Helper()
	checked := map[string]bool{}
	for _, namespace := range []string{systemNamespace, s.Namespace} {
		pods, err := s.Client.CoreV1().Pods(namespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			s.Errorf("looking for Metapilot's programs: %v", err)
			return
		}
		for i := range pods.Items {
			for _, found := range forbiddenPattern.FindAllStringSubmatch(s.podLogs(ctx, &pods.Items[i]), -1) {
				if !checked[found[0]] && !s.deniedElsewhere(found) && !s.allowedSoon(ctx, found) {
					s.Errorf("%s %s", pods.Items[i].Name, found[0])
				}
				checked[found[0]] = true
			}
		}
	}
}

// deniedElsewhere reports whether the cluster-scaler was denied in another scenario's namespace. When that scenario
// ends, its RoleBinding may be deleted before its ClusterScaler.
func (s *Scenario) deniedElsewhere(match []string) bool {
	user, namespace := match[2], match[6]
	return strings.HasSuffix(user, ":cluster-scaler") && strings.HasPrefix(namespace, "e2e-") && namespace != s.Namespace
}

// podLogs returns the available logs of all containers since the scenario began.
func (s *Scenario) podLogs(ctx context.Context, pod *corev1.Pod) (all string) {
	since := metav1.NewTime(s.startedAt)
	for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		logs, err := s.Client.CoreV1().Pods(pod.Namespace).GetLogs(pod.Name, &corev1.PodLogOptions{Container: c.Name, SinceTime: &since}).DoRaw(ctx)
		if err == nil {
			all += string(logs)
		}
	}
	return all
}

const rbacSyncTimeout = 15 * time.Second

// allowedSoon reports whether the denied request becomes allowed within rbacSyncTimeout.
func (s *Scenario) allowedSoon(ctx context.Context, match []string) bool {
	err := wait.PollUntilContextTimeout(ctx, time.Second, rbacSyncTimeout, true, func(ctx context.Context) (bool, error) {
		got, err := s.Client.AuthorizationV1().SubjectAccessReviews().Create(ctx, reviewOf(match), metav1.CreateOptions{})
		return err == nil && got.Status.Allowed, nil
	})
	return err == nil
}

// reviewOf converts a match of forbiddenPattern to a SubjectAccessReview. It includes the object's name, because a role
// may be limited to resourceNames.
func reviewOf(match []string) *authorizationv1.SubjectAccessReview {
	resource, subresource, _ := strings.Cut(match[4], "/")
	namespace, _, _ := strings.Cut(strings.TrimPrefix(match[2], "system:serviceaccount:"), ":")
	return &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
		User: match[2], Groups: []string{"system:serviceaccounts", "system:serviceaccounts:" + namespace, "system:authenticated"},
		ResourceAttributes: &authorizationv1.ResourceAttributes{
			Name: match[1], Verb: match[3], Resource: resource, Subresource: subresource, Group: match[5], Namespace: match[6],
		},
	}}
}
