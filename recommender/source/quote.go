package source

import "github.com/metapilot/metapilot/internal/promclient"

// Quote reduces text from a server to one short printable line, which is safe to store in a status.
func Quote(text string) string { return promclient.Quote(text) }
