package check

import (
	"fmt"
	"slices"
	"time"
)

// responding returns the members that reported their status, and records the others as missing data.
func (d *Data) responding(o *outcome) (members []Member) {
	if len(d.Members) == 0 {
		o.addMissingData("the cluster has no endpoints")
	}
	for _, m := range d.Members {
		switch {
		case m.Unlisted:
			o.addMissingData(m.Name + " is not in spec.imported.endpoints")
		case m.Error != "":
			o.addMissingData(m.Name + " is unreachable")
		default:
			members = append(members, m)
		}
	}
	return members
}

// scraped returns the members that have metrics, and records the others as missing data.
func (d *Data) scraped(o *outcome) []Member {
	return slices.DeleteFunc(d.responding(o), func(m Member) bool {
		if m.MetricsError != "" {
			o.addMissingData("cannot scrape " + m.Name + ": " + m.MetricsError)
		}
		return m.MetricsError != ""
	})
}

// value returns a gauge or counter, or records it as missing data.
func (m *Member) value(o *outcome, name string) (float64, bool) {
	value, ok := m.Metrics.Values[name]
	if !ok {
		o.addMissingData(m.Name + " does not export " + name)
	}
	return value, ok
}

// memberName returns the name of the member with the ID, or else the ID as etcdctl prints it.
func (d *Data) memberName(id uint64) string {
	for _, m := range d.Members {
		if m.ID == id {
			return m.Name
		}
	}
	return fmt.Sprintf("%x", id)
}

// command returns a CLI command for the cluster.
func (d *Data) command(verb string) string {
	return fmt.Sprintf("metapilot -n %s etcd %s %s", d.Cluster.Namespace, verb, d.Cluster.Name)
}

// remedy selects the remedy for a cluster that Metapilot runs, or that for an imported one.
func (d *Data) remedy(managed, imported string) string {
	if d.Cluster.Imported {
		return imported
	}
	return managed
}

// FormatBytes formats a size with a binary unit, such as 1.5Mi.
func FormatBytes(bytes int64) string {
	for i, unit := range []string{"Gi", "Mi", "Ki"} {
		if scale := int64(1) << (30 - 10*i); bytes >= scale {
			return fmt.Sprintf("%.1f%s", float64(bytes)/float64(scale), unit)
		}
	}
	return fmt.Sprintf("%dB", bytes)
}

// formatDuration rounds a duration down to its largest unit of which it has at least two.
func formatDuration(d time.Duration) string {
	switch {
	case d >= 48*time.Hour:
		return fmt.Sprintf("%dd", int(d.Hours()/24))
	case d >= 2*time.Hour:
		return fmt.Sprintf("%dh", int(d.Hours()))
	case d >= 2*time.Minute:
		return fmt.Sprintf("%dm", int(d.Minutes()))
	}
	return fmt.Sprintf("%ds", int(max(d, 0).Seconds()))
}
