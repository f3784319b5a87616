package model

import (
	"slices"
	"strings"
	"time"
)

// NewRefusal returns the refusal of a change at the given time, with the API server's message.
func NewRefusal(from, to Size, message string, at time.Time) Refusal {
	r := Refusal{From: from, To: to, Message: message, Until: at.Add(RetryWebhook)}
	// The wording of the ResourceQuota and LimitRanger admission plugins.
	for _, text := range [...]string{"exceeded quota", "status unknown for quota", " usage per ", "limit to request ratio per"} {
		if strings.Contains(message, text) {
			r.Until = at.Add(RetryQuota)
		}
	}
	return r
}

// rememberRefusal keeps every refused size, not only the last one: otherwise two refused resources would be retried
// in turn without a pause.
func (o *Observed) rememberRefusal(d *Decided) {
	if d.Source == SourceAdmission {
		o.Admission.Refusals = append(slices.Clip(o.Admission.Refusals), NewRefusal(d.To, d.From, d.Reason, d.At))
	}
}
