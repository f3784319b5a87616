package inspect

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apiserver/pkg/authentication/serviceaccount"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	parallelReviews = 4
	// authorizerLag is the time that API servers get to see a repaired binding.
	authorizerLag = 2 * time.Second
)

// Permission is an RBAC permission that a component cannot work without.
type Permission struct {
	// Component is the name for messages.
	Component   string
	User, Group string
	// Action is "VERB RESOURCE[.GROUP][/SUBRESOURCE] [NAMESPACE[/NAME]]".
	Action string
}

// controllerActions has a permission of each controller that kube-controller-manager runs by default, by the name of its
// ServiceAccount.
var controllerActions = map[string]string{
	"attachdetach-controller":                     "create volumeattachments.storage.k8s.io",
	"bootstrap-signer":                            "update configmaps kube-public/cluster-info",
	"certificate-controller":                      "update certificatesigningrequests.certificates.k8s.io/status",
	"clusterrole-aggregation-controller":          "escalate clusterroles.rbac.authorization.k8s.io",
	"cronjob-controller":                          "create jobs.batch",
	"daemon-set-controller":                       "create pods",
	"deployment-controller":                       "create replicasets.apps",
	"disruption-controller":                       "update poddisruptionbudgets.policy/status",
	"endpoint-controller":                         "update endpoints",
	"endpointslice-controller":                    "create endpointslices.discovery.k8s.io",
	"endpointslicemirroring-controller":           "create endpointslices.discovery.k8s.io",
	"ephemeral-volume-controller":                 "create persistentvolumeclaims",
	"expand-controller":                           "patch persistentvolumeclaims/status",
	"generic-garbage-collector":                   "delete pods",
	"horizontal-pod-autoscaler":                   "update deployments.apps/scale",
	"job-controller":                              "create pods",
	"legacy-service-account-token-cleaner":        "delete secrets",
	"namespace-controller":                        "update namespaces/finalize",
	"node-controller":                             "update nodes/status",
	"persistent-volume-binder":                    "update persistentvolumes",
	"pod-garbage-collector":                       "delete pods",
	"pv-protection-controller":                    "update persistentvolumes",
	"pvc-protection-controller":                   "update persistentvolumeclaims",
	"replicaset-controller":                       "create pods",
	"replication-controller":                      "create pods",
	"resourcequota-controller":                    "update resourcequotas/status",
	"root-ca-cert-publisher":                      "create configmaps",
	"service-account-controller":                  "create serviceaccounts",
	"statefulset-controller":                      "create pods",
	"token-cleaner":                               "delete secrets kube-system",
	"ttl-after-finished-controller":               "delete jobs.batch",
	"ttl-controller":                              "patch nodes",
	"validatingadmissionpolicy-status-controller": "patch validatingadmissionpolicies.admissionregistration.k8s.io/status",
}

// gatedControllerActions is the same for controllers whose roles depend on the version or a feature gate. One counts if
// it has a ServiceAccount, which kube-controller-manager creates when it starts it.
var gatedControllerActions = map[string]string{
	"device-taint-eviction-controller":            "delete pods",
	"resource-claim-controller":                   "create resourceclaims.resource.k8s.io",
	"service-cidrs-controller":                    "patch servicecidrs.networking.k8s.io",
	"volumeattributesclass-protection-controller": "update volumeattributesclasses.storage.k8s.io",
}

// defaultPermissions are those that API servers restore when they start.
var defaultPermissions = sync.OnceValue(func() (all []Permission) {
	for component, actions := range map[string][]string{
		"kube-scheduler": {
			"create pods/binding", "watch pods", "watch nodes", "watch storageclasses.storage.k8s.io",
			"update leases.coordination.k8s.io kube-system/kube-scheduler",
			"get configmaps kube-system/extension-apiserver-authentication",
		},
		"kube-controller-manager": {
			"watch deployments.apps", "create serviceaccounts/token",
			"update leases.coordination.k8s.io kube-system/kube-controller-manager",
		},
	} {
		for _, action := range actions {
			all = append(all, Permission{Component: component, User: "system:" + component, Action: action})
		}
	}
	for _, actions := range []map[string]string{controllerActions, gatedControllerActions} {
		for name, action := range actions {
			all = append(all, Permission{Component: name, User: serviceaccount.MakeUsername(metav1.NamespaceSystem, name), Action: action})
		}
	}
	return all
})

// deniedComponents repairs Metapilot's own bindings, and returns the components that still lack a permission.
// If the API server fails to answer a review, the previous result stands, unconfirmed.
func (t Tenant) deniedComponents(ctx context.Context) (components []string, unconfirmed bool) {
	own, ownErr := t.denied(ctx, t.Own)
	if len(own) > 0 && t.RepairOwn(ctx) == nil {
		// A timeout is no error: own then lists the permissions that are still denied.
		_ = wait.PollUntilContextTimeout(ctx, authorizerLag/8, authorizerLag, false, func(context.Context) (bool, error) {
			own, ownErr = t.denied(ctx, own)
			return len(own) == 0, nil
		})
	}
	defaults, defaultsErr := t.deniedDefaults(ctx)
	// A webhook may reject reviews for good, which must not preserve a finding for good.
	if err := errors.Join(ownErr, defaultsErr); err != nil && !IsRefusal(err) && len(t.Previous.Denied) > 0 {
		return t.Previous.Denied, true
	}
	for _, p := range append(own, defaults...) {
		components = append(components, p.Component)
	}
	slices.Sort(components)
	return slices.Compact(components), false
}

// deniedDefaults reviews the default permissions if they may have changed.
func (t Tenant) deniedDefaults(ctx context.Context) ([]Permission, error) {
	if t.Reviews != nil && !t.Reviews.refreshAndCheckDue(ctx, t.Metadata) {
		return nil, nil
	}
	denied, err := t.denied(ctx, defaultPermissions())
	denied = slices.DeleteFunc(denied, func(p Permission) bool {
		if gatedControllerActions[p.Component] == "" {
			return false
		}
		_, getErr := t.API.CoreV1().ServiceAccounts(metav1.NamespaceSystem).Get(ctx, p.Component, metav1.GetOptions{})
		err = errors.Join(err, client.IgnoreNotFound(getErr))
		return getErr != nil
	})
	if t.Reviews != nil && err == nil && len(denied) == 0 {
		t.Reviews.cleanReviews++
	}
	return denied, err
}

// denied returns the permissions that SubjectAccessReviews deny. It stops at an error, as a webhook may fail all.
func (t Tenant) denied(ctx context.Context, all []Permission) (denied []Permission, _ error) {
	reviews, ctx := errgroup.WithContext(ctx)
	reviews.SetLimit(parallelReviews)
	var mu sync.Mutex
	for _, p := range all {
		reviews.Go(func() error {
			review, err := t.API.AuthorizationV1().SubjectAccessReviews().Create(ctx, p.review(), metav1.CreateOptions{})
			mu.Lock()
			defer mu.Unlock()
			if err == nil && !review.Status.Allowed {
				denied = append(denied, p)
			}
			return err
		})
	}
	err := reviews.Wait()
	return denied, err
}

func (p Permission) review() *authorizationv1.SubjectAccessReview {
	a := &authorizationv1.ResourceAttributes{}
	words := append(strings.Fields(p.Action), "")
	a.Verb = words[0]
	a.Resource, a.Subresource, _ = strings.Cut(words[1], "/")
	a.Resource, a.Group, _ = strings.Cut(a.Resource, ".")
	a.Namespace, a.Name, _ = strings.Cut(words[2], "/")
	spec := authorizationv1.SubjectAccessReviewSpec{User: p.User, Groups: []string{"system:authenticated"}, ResourceAttributes: a}
	if p.Group != "" {
		spec.Groups = append(spec.Groups, p.Group)
	}
	if strings.HasPrefix(p.User, serviceaccount.ServiceAccountUsernamePrefix) {
		spec.Groups = append(spec.Groups, serviceaccount.MakeGroupNames(metav1.NamespaceSystem)...)
	}
	return &authorizationv1.SubjectAccessReview{Spec: spec}
}
