package console

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/format/units"
)

const (
	requestTimeout = time.Minute
	// pageSize is the number of rows in a page of any list.
	pageSize = 50
)

// request is an authenticated API request.
type request struct {
	ctx   context.Context
	query url.Values
	key   client.ObjectKey // From the path, if it names an object.
	// viewer is nil on loopback, where the console already has the user's credentials.
	viewer *viewer
	// regions has the region that the query names, or else all.
	regions  []*region
	warnings []string
	now      time.Time
}

// response is the body of every API response.
type response struct {
	Data     any       `json:"data,omitempty"`
	Warnings []string  `json:"warnings,omitempty"`
	Error    *apiError `json:"error,omitempty"`
}

// apiError is an API error with an HTTP status and a reason, by which the UI chooses what to show.
type apiError struct {
	status  int
	Reason  string `json:"reason"`
	Message string `json:"message"`
}

func (p *apiError) Error() string { return p.Message }

func apiErrorConstructor(status int, reason string) func(string, ...any) *apiError {
	return func(format string, args ...any) *apiError {
		return &apiError{status, reason, fmt.Sprintf(format, args...)}
	}
}

var (
	badRequest   = apiErrorConstructor(http.StatusBadRequest, "BadRequest")
	unauthorized = apiErrorConstructor(http.StatusUnauthorized, "Unauthorized")
	forbidden    = apiErrorConstructor(http.StatusForbidden, "Forbidden")
	notFound     = apiErrorConstructor(http.StatusNotFound, "NotFound")
	loading      = apiErrorConstructor(http.StatusServiceUnavailable, "Loading")
	unavailable  = apiErrorConstructor(http.StatusBadGateway, "Unavailable")
)

func toAPIError(err error) *apiError {
	if p, ok := errors.AsType[*apiError](err); ok {
		return p
	}
	switch {
	case apierrors.IsForbidden(err):
		return forbidden("%v", err)
	case apierrors.IsNotFound(err):
		return notFound("%v", err)
	}
	return unavailable("%v", err)
}

func (c *Console) api(handle func(*request) (any, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, raw *http.Request) {
		ctx, cancel := context.WithTimeout(raw.Context(), requestTimeout)
		defer cancel()
		var data any
		r, err := c.newRequest(ctx, raw)
		if err == nil {
			data, err = handle(r)
		}
		if r.viewer != nil && apierrors.IsUnauthorized(err) {
			err = errTokenRejected
		}
		w.Header().Set("Content-Type", "application/json")
		body := response{Data: data, Warnings: r.warnings}
		if err != nil {
			body = response{Error: toAPIError(err)}
			w.WriteHeader(body.Error.status)
		}
		_ = json.NewEncoder(w).Encode(body) // It fails only if the browser has gone.
	})
}

func (c *Console) newRequest(ctx context.Context, raw *http.Request) (r *request, err error) {
	r = &request{
		ctx: ctx, query: raw.URL.Query(), regions: c.regions, now: time.Now(),
		key: client.ObjectKey{Namespace: raw.PathValue("namespace"), Name: raw.PathValue("name")},
	}
	scheme, token, _ := strings.Cut(raw.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		token = ""
	}
	if r.viewer, err = c.auth.authenticate(ctx, strings.TrimSpace(token)); err != nil {
		return r, err
	}
	for _, name := range []string{r.key.Namespace, r.key.Name} {
		if name != "" && len(validation.IsDNS1123Subdomain(name)) > 0 {
			return r, badRequest("%q is not the name of a Kubernetes object", name)
		}
	}
	return r, r.selectRegion(r.query.Get("region"))
}

func (r *request) selectRegion(name string) error {
	for _, candidate := range r.regions {
		if candidate.Name == name {
			r.regions = []*region{candidate}
			return nil
		}
	}
	if name != "" {
		return notFound("this console has no region %q", name)
	}
	return nil
}

// region returns the region of a request for one object: the named one, or else the first.
func (r *request) region() *region { return r.regions[0] }

// client reads from the region with the viewer's credentials, so that the API server enforces their RBAC.
func (r *request) client() client.Client {
	if r.viewer != nil {
		return r.viewer.client
	}
	return r.region().client
}

func (r *request) warn(format string, args ...any) {
	r.warnings = append(r.warnings, fmt.Sprintf(format, args...))
}

// eachRegion calls visit for each region. It fails only if all calls fail; other failures become warnings.
func (r *request) eachRegion(visit func(*region) error) error {
	var failures []error
	for _, region := range r.regions {
		if err := visit(region); err != nil {
			r.warn("Region %s is not included: %v", region.Name, err)
			failures = append(failures, err)
		}
	}
	if len(failures) == len(r.regions) {
		return failures[0]
	}
	return nil
}

// since returns the start of the period that the query asks for.
func (r *request) since(fallback time.Duration) (time.Time, error) {
	text := r.query.Get("since")
	if text == "" {
		return r.now.Add(-fallback), nil
	}
	d, err := units.ParseDuration(text)
	if err != nil || d < time.Minute || d > 90*24*time.Hour {
		return time.Time{}, badRequest("invalid period %q: use a duration between 1m and 90d", text)
	}
	return r.now.Add(-d), nil
}

// page is a part of a sorted list.
type page[T any] struct {
	Items []T `json:"items"`
	Total int `json:"total"`
	Page  int `json:"page"` // From 1.
	Size  int `json:"size"`
}

// pageOf returns the page that the query asks for, or the nearest one that exists, because live lists shrink.
func pageOf[T any](r *request, all []T) page[T] {
	number, _ := strconv.Atoi(r.query.Get("page"))
	number = max(1, min(number, (len(all)+pageSize-1)/pageSize))
	items := append([]T{}, all[(number-1)*pageSize:min(len(all), number*pageSize)]...)
	return page[T]{Items: items, Total: len(all), Page: number, Size: pageSize}
}

// matcher returns a predicate that reports whether a lower-case text contains every word of the search parameter q.
func (r *request) matcher() func(string) bool {
	words := strings.Fields(strings.ToLower(r.query.Get("q")))
	return func(text string) bool {
		isMissing := func(word string) bool { return !strings.Contains(text, word) }
		return !slices.ContainsFunc(words, isMissing)
	}
}
