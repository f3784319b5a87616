package upgradecheck

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/ptr"

	"github.com/metapilot/metapilot/operators/internal/tenantaccess"
)

const (
	webhookTimeout   = 4 * time.Second
	parallelWebhooks = 16
	maxWebhooks      = 500
)

type webhook struct {
	name    string
	service *admissionregistrationv1.ServiceReference // nil for a URL
}

// unresponsiveWebhooks describes the fail-closed admission webhooks that do not answer.
func unresponsiveWebhooks(ctx context.Context, api kubernetes.Interface, scraped counters, scrapeErr error) (unresponsive []string, _ error) {
	hooks, err := failClosedWebhooks(ctx, api)
	if err != nil {
		return nil, err
	}
	causes := make([]string, len(hooks))
	var group errgroup.Group
	group.SetLimit(parallelWebhooks)
	for i, hook := range hooks {
		group.Go(func() (err error) {
			causes[i], err = probe(ctx, api, hook, scraped, scrapeErr)
			return err
		})
	}
	err = group.Wait()
	for i, cause := range causes {
		if cause != "" {
			unresponsive = append(unresponsive, fmt.Sprintf("webhook %s fails closed and %s", hooks[i].name, cause))
		}
	}
	return unresponsive, err
}

func failClosedWebhooks(ctx context.Context, api kubernetes.Interface) (hooks []webhook, err error) {
	add := func(name string, policy *admissionregistrationv1.FailurePolicyType, rules int, config admissionregistrationv1.WebhookClientConfig) {
		if rules == 0 || ptr.Deref(policy, admissionregistrationv1.Fail) != admissionregistrationv1.Fail || len(hooks) > maxWebhooks {
			return
		}
		hook := webhook{name: name}
		if s := config.Service; s != nil {
			hook.service = &admissionregistrationv1.ServiceReference{
				Namespace: fmt.Sprintf("%.253s", s.Namespace), Name: fmt.Sprintf("%.253s", s.Name), Port: s.Port,
			}
		}
		hooks = append(hooks, hook)
	}
	err = tenantaccess.Each(ctx, api.AdmissionregistrationV1().ValidatingWebhookConfigurations().List, metav1.ListOptions{},
		func(c *admissionregistrationv1.ValidatingWebhookConfiguration) error {
			for _, w := range c.Webhooks {
				add(w.Name, w.FailurePolicy, len(w.Rules), w.ClientConfig)
			}
			return nil
		})
	if err != nil {
		return nil, fmt.Errorf("listing ValidatingWebhookConfigurations: %w", err)
	}
	err = tenantaccess.Each(ctx, api.AdmissionregistrationV1().MutatingWebhookConfigurations().List, metav1.ListOptions{},
		func(c *admissionregistrationv1.MutatingWebhookConfiguration) error {
			for _, w := range c.Webhooks {
				add(w.Name, w.FailurePolicy, len(w.Rules), w.ClientConfig)
			}
			return nil
		})
	if err != nil {
		return nil, fmt.Errorf("listing MutatingWebhookConfigurations: %w", err)
	}
	if len(hooks) > maxWebhooks {
		return nil, fmt.Errorf("%w: more than %d webhooks fail closed", tenantaccess.ErrExceeded, maxWebhooks)
	}
	return hooks, nil
}

// probe returns why a webhook does not answer, or "". A webhook that pods serve is called through the API server's
// Service proxy. The proxy cannot reach any other webhook, and the operator must not dial an address that a tenant
// chose, so those are judged by the API servers' metrics.
func probe(ctx context.Context, api kubernetes.Interface, hook webhook, scraped counters, scrapeErr error) (cause string, err error) {
	if ref := hook.service; ref != nil {
		service, err := api.CoreV1().Services(ref.Namespace).Get(ctx, ref.Name, metav1.GetOptions{})
		switch {
		case apierrors.IsNotFound(err):
			return fmt.Sprintf("its Service %s/%s does not exist", ref.Namespace, ref.Name), nil
		case err != nil:
			return "", fmt.Errorf("reading Service %s/%s: %w", ref.Namespace, ref.Name, err)
		case len(service.Spec.Selector) > 0:
			return probeService(ctx, api, ref)
		}
	}
	if scraped.neverAnswered(hook.name) {
		return "has answered none of the API servers' calls", nil
	}
	return "", scrapeErr
}

// probeService calls a webhook's Service. Any response counts as an answer, even an error or a refused TLS handshake.
func probeService(ctx context.Context, api kubernetes.Interface, ref *admissionregistrationv1.ServiceReference) (string, error) {
	limited, cancel := context.WithTimeout(ctx, webhookTimeout)
	defer cancel()
	target := utilnet.JoinSchemeNamePort("https", ref.Name, strconv.Itoa(int(ptr.Deref(ref.Port, 443))))
	err := api.CoreV1().RESTClient().Get().Namespace(ref.Namespace).Resource("services").Name(target).
		SubResource("proxy").Suffix("/").MaxRetries(0).Do(limited).Error()
	switch {
	case ctx.Err() != nil:
		return "", fmt.Errorf("probing Service %s/%s: %w", ref.Namespace, ref.Name, ctx.Err())
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Sprintf("its Service %s/%s does not answer within %s", ref.Namespace, ref.Name, webhookTimeout), nil
	case hasNoEndpoints(err):
		return fmt.Sprintf("its Service %s/%s has no ready endpoint on that port", ref.Namespace, ref.Name), nil
	case isUnavailable(err, "error trying to reach service") && !isUnavailable(err, "remote error"):
		return fmt.Sprintf("the API server cannot connect to its Service %s/%s", ref.Namespace, ref.Name), nil
	}
	return "", nil
}

// hasNoEndpoints also recognizes a Service without an Endpoints object. A webhook's own 404 is not a Status.
func hasNoEndpoints(err error) bool {
	if apierrors.IsNotFound(err) {
		return !apierrors.IsUnexpectedServerError(err)
	}
	return isUnavailable(err, "no endpoints available") || isUnavailable(err, "no service port")
}

func isUnavailable(err error, cause string) bool {
	return apierrors.IsServiceUnavailable(err) && strings.Contains(err.Error(), cause)
}
