// Package source reads the files of one revision of a Git repository, and mounts remote charts and bases beside them.
package source
