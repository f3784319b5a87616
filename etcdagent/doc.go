// Package etcdagent is the parent of the packages that back up and restore etcd: backup writes the format of
// docs/reference/backup-format.md, restore reads it, and seed builds a member's data directory.
package etcdagent
