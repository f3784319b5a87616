// Package build has what all renderers share: objects with their origins, the clusters that they go to, the failures that
// stand for what is not rendered, and the record of the files that are read.
package build
