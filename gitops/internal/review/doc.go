// Package review judges the parts of a change that rendering does not cover.
//
// A change passes if its effect is rendered, or if it does not reach Metapilot's objects. [Reach] decides the latter
// for owners, files and charts alike, by following what they include and deploy. What a change leaves alone never
// fails it.
package review
