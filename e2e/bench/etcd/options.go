package main

import (
	"errors"
	"flag"
	"fmt"
	"time"

	"github.com/metapilot/metapilot/e2e/bench"
)

type options struct {
	// sizes are in MiB. The last one provides the restore ratio.
	sizes []int
	// latencySize is the size in MiB at which the latency of writes is measured.
	latencySize   int
	writeDuration time.Duration
	rounds        int
	// backupDir holds the bucket.
	backupDir string
	out       string
}

func parseFlags() (o options, err error) {
	sizes := flag.String("sizes", "100,1024", "amounts of data in MiB")
	seconds := flag.Int("seconds", 5, "duration of each period of writes")
	flag.IntVar(&o.latencySize, "latency-size", 2048, "amount of data in MiB for the latency of writes")
	flag.IntVar(&o.rounds, "rounds", 3, "repetitions of the throughput and restore measurements")
	flag.StringVar(&o.backupDir, "backup-dir", "", "folder for the bucket; by default on etcd's disk")
	flag.StringVar(&o.out, "out", "../bench", "folder for etcd.json")
	flag.Parse()
	o.writeDuration = time.Duration(*seconds) * time.Second
	if o.writeDuration <= 0 || o.rounds < 1 {
		return o, errors.New("-seconds and -rounds must be positive")
	}
	o.sizes, err = bench.ParseSizes(*sizes, 1, quotaMiB)
	return o, err
}

// checkNoDataLoss fails the benchmark if a restore or a member replacement lost data. Other targets are only reported.
func checkNoDataLoss(rows []bench.Row) error {
	for _, row := range rows {
		required := row.Metric == "restore_hash_mismatches" || row.Metric == "lost_acked_writes"
		if required && row.Holds != nil && !*row.Holds {
			return fmt.Errorf("%s is not 0", row.Metric)
		}
	}
	return nil
}
