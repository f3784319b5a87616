// Command apisplit splits the output of crd-ref-docs into an index, one page for each kind, and a page of shared types.
//
// It writes the index to api.md and the other pages to api/ in the output directory, and removes all other Markdown
// files from api/.
//
// Usage: apisplit <output of crd-ref-docs> <output directory>
package main

import (
	"log"
	"os"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 3 {
		log.Fatal("usage: apisplit <output of crd-ref-docs> <output directory>")
	}
	if err := run(os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
}
