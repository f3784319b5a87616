package console

import (
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/explain"
)

func TestCachedTenantKeepsTheCauseOfItsHibernation(t *testing.T) {
	const asleep = `hibernation: {phase: Hibernated}, conditions: [{type: Ready, status: "True"}],
  hibernationSchedule: {active: true, nextTransitionTime: "2027-01-04T06:00:00Z"}`
	for cause, manifest := range map[string]string{
		"spec.hibernate stops":       `{spec: {hibernate: true}, status: {` + asleep + `}}`,
		"until 2027-01-04T06:00:00Z": `{status: {` + asleep + `}}`,
		"was idle": `{spec: {hibernationSchedule: {idleAfter: 1h}},
  status: {idle: {hibernationTime: "2027-01-03T00:00:00Z"}, ` + asleep + `}}`,
	} {
		e := explain.Explanation{Scaler: &v1alpha1.ClusterScaler{}}
		if err := yaml.UnmarshalStrict([]byte(manifest), &e.Tenant); err != nil {
			t.Fatal(err)
		}
		trim(e.Tenant)
		if got := e.Headline().Summary; !strings.Contains(got, cause) {
			t.Errorf("got %q, want %q in it", got, cause)
		}
	}
}
