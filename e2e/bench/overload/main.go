// Command overload (bench) measures what the API gateway and the etcd gateway cost, and what they save in a storm.
package main

import (
	"context"
	"flag"

	"github.com/metapilot/metapilot/e2e/bench"
)

// options are the flags.
type options struct {
	assets, oldAPIServer, only, out string
	brief                           bool
}

func main() {
	var o options
	flag.StringVar(&o.assets, "assets", "../bin/assets", "folder with etcd and kube-apiserver 1.36")
	flag.StringVar(&o.oldAPIServer, "kube-apiserver-1.30", "../bin/kubernetes-1.30/bin/kube-apiserver", "kube-apiserver 1.30")
	flag.StringVar(&o.only, "only", "1.30,1.36,etcd,oom", "parts to run; oom needs the local meta cluster")
	flag.StringVar(&o.out, "out", "../bench", "folder for overload.json")
	flag.BoolVar(&o.brief, "brief", false, "measure only long enough to see that the benchmark works")
	flag.Parse()
	bench.Main("overload", func(ctx context.Context) error { return run(ctx, o) })
}
