// Package review assesses the parts of a change that cannot be rendered. These gaps include remote charts, encrypted
// values, and files that nothing is known to apply.
//
// A change passes if its effect is rendered, or if it cannot affect Metapilot's objects. [Reach] decides the latter by
// following what owners, files and charts include and deploy. A gap that the change does not touch never fails it.
package review
