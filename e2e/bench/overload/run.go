package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/internal/process"
)

func run(ctx context.Context, o options) error {
	binaries, err := os.MkdirTemp("", "bench-overload-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(binaries)
	if err := process.Build(ctx, binaries, "api-gateway", "etcd-gateway"); err != nil {
		return err
	}
	var all []bench.Row
	for part := range strings.SplitSeq(o.only, ",") {
		fmt.Println("measuring", part)
		rows, err := measurePart(ctx, o, binaries, part)
		if err != nil {
			return fmt.Errorf("part %s: %w", part, err)
		}
		all = append(all, rows...)
	}
	return bench.Write(os.Stdout, o.out, "overload", all)
}

func measurePart(ctx context.Context, o options, binaries, part string) ([]bench.Row, error) {
	paths := programs{
		etcd: filepath.Join(o.assets, "etcd"), apiServer: filepath.Join(o.assets, "kube-apiserver"),
		gateway: filepath.Join(binaries, "api-gateway"),
	}
	switch part {
	case "1.30":
		paths.apiServer = o.oldAPIServer
		return apiGatewayRows(ctx, paths, part, o.brief)
	case "1.36":
		return apiGatewayRows(ctx, paths, part, o.brief)
	case "etcd":
		return etcdRows(ctx, o.assets, filepath.Join(binaries, "etcd-gateway"), o.brief)
	case "oom":
		return stormRows(ctx)
	}
	return nil, fmt.Errorf("unknown part %q in -only; use 1.30, 1.36, etcd and oom", part)
}
