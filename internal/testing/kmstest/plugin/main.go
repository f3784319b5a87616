// Command plugin runs the test KMS plugin in the local meta cluster.
package main

import (
	"flag"
	"log"

	"github.com/metapilot/metapilot/internal/testing/kmstest"
)

func main() {
	socket, keyFile := flag.String("listen", "", "Path of the socket."), flag.String("key-file", "", "File with the key.")
	flag.Parse()
	log.Fatal(kmstest.Serve(*socket, *keyFile))
}
