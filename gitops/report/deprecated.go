package report

// This file keeps the names that earlier releases exported.

// Deprecated: use MinBytes.
const Least = MinBytes
