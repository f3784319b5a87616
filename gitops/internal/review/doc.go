// Package review assesses the parts of a change that cannot be rendered. They include remote charts, encrypted
// values, and files that nothing is known to apply.
//
// A change passes if its effect is rendered, or if it cannot affect Metapilot's objects. [DependencyGraph] decides the
// latter by following what files include and deploy. Parts that the change does not touch never fail the review.
package review
