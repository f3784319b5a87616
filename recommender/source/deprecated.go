package source

import "context"

// Deprecated: use HistoryReader.
type Historian = HistoryReader

// Deprecated: use Result.
type Answer = Result

// Deprecated: use NamedResult.
type Told = NamedResult

// Deprecated: use MergedReading.
type Known = MergedReading

// Deprecated: use ReadAll.
func Ask(ctx context.Context, sources []Source, namespaces []string) []NamedResult {
	return ReadAll(ctx, sources, namespaces)
}
