// Command metricsdoc writes docs/reference/metrics.md from the metric definitions in the source.
//
// It parses the source because a Prometheus registry does not expose the type of a vector that has no samples. The
// monitoring test of each component compares the result with the metrics that are really registered.
//
// Usage: metricsdoc <repository root>
package main

import (
	"log"
	"os"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: metricsdoc <repository root>")
	}
	if err := writePage(os.Args[1]); err != nil {
		log.Fatal(err)
	}
}
