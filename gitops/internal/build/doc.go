// Package build has the types that all renderers share: objects with their origins, target clusters, failures for the
// parts that are not rendered, and the record of which files were read.
package build
