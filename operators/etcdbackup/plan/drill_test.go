package plan

import (
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

func TestOnlyARestoreEndsAHashMismatch(t *testing.T) {
	const finding = "a member is damaged"
	p, now := &Plan{}, time.Unix(1e9, 0)
	p.recordDrill(now, v1alpha1.RestoreDrill{Reason: agentapi.ReasonHashMismatch, Message: finding})
	for want, result := range map[string]v1alpha1.RestoreDrill{
		"timed out":           {Message: "timed out"},
		"object is truncated": {Reason: agentapi.ReasonTruncated, Message: "object is truncated"},
		"add the private key": {Succeeded: true, ChecksumsOnly: true},
	} {
		p.recordDrill(now, result)
		got := *p.Status.LastDrill
		if got.Succeeded || got.Reason != agentapi.ReasonHashMismatch || !strings.Contains(got.Message, want) ||
			!strings.HasSuffix(got.Message, finding) {
			t.Errorf("after %+v: got %+v", result, got)
		}
		p.recordDrill(now, result)
		if *p.Status.LastDrill != got {
			t.Errorf("the same result has changed %+v to %+v", got, *p.Status.LastDrill)
		}
	}
	p.recordDrill(now, v1alpha1.RestoreDrill{Succeeded: true})
	if got := p.Status.LastDrill; !got.Succeeded || got.Reason != "" {
		t.Errorf("a restore has not ended the failure: %+v", got)
	}
}

func TestChecksumsEndOtherFailures(t *testing.T) {
	p := &Plan{}
	p.recordDrill(time.Time{}, v1alpha1.RestoreDrill{Reason: agentapi.ReasonTruncated})
	p.recordDrill(time.Time{}, v1alpha1.RestoreDrill{Succeeded: true, ChecksumsOnly: true})
	if got := p.Status.LastDrill; !got.Succeeded || got.Reason != "" {
		t.Errorf("after a damaged object was replaced: %+v", got)
	}
}
