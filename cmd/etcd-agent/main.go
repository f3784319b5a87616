// Command etcd-agent backs up etcd, verifies and restores backups, and builds a member's data directory.
package main

import "github.com/metapilot/metapilot/internal/process"

func main() { process.Main("etcd-agent", rootCommand().ExecuteContext) }
