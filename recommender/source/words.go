package source

import "github.com/metapilot/metapilot/internal/promclient"

// Quote reduces text from a server to one short printable line, which is safe to store in a status.
func Quote(said string) string { return promclient.Quote(said) }
