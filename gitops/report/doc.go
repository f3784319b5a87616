// Package report renders a pull request's effects on tenants, the riskiest first, and its changes to manifests. The
// formats are Markdown of a bounded length, a self-contained HTML page, JSON, YAML and text.
//
// Package forecast computes the effects. The output does not depend on their order.
package report
