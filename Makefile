# All that people and CI do with this repository. Recipes stay short: what needs thought is a program below e2e or hack.
SHELL := /bin/bash -o pipefail
.DEFAULT_GOAL := help

# One set of compiler flags for binaries, tests, linters and the meta cluster's components (e2e/metacluster/component), so that they
# share the build cache, also across checkouts. The linter runs go vet.
export CGO_ENABLED := 0
export GOFLAGS := $(filter-out -trimpath -gcflags=% -vet=%,$(GOFLAGS)) -trimpath -gcflags=all=-dwarf=false -vet=off

# One seed per run, for all randomized tests (internal/testseed). SEED=<n> repeats a run.
ifeq ($(SEED),)
override SEED := $(shell echo $$((RANDOM << 15 | RANDOM)))
endif
export SEED

RUN ?= .
MODULES := $(dir $(shell git ls-files '*go.mod'))
# What make demo and make test build; these modules use the same version of every library that they share.
ALIGNED := . e2e $(addprefix e2e/components/,kubernetes etcd coredns metrics-server volume-provisioner helm prometheus)
# Linting a module type-checks all that it imports: for a main.go of a few lines on top of Kubernetes or CoreDNS that takes minutes.
LINTED := . e2e $(addprefix e2e/components/,etcd pause volume-provisioner workload)
# What make test runs: the suites need a meta cluster, and e2e/kvass and hack/compat have targets of their own.
UNITS = $$(go list ./... | grep -v '/hack/compat$$')
E2E_UNITS = $$(go list ./... | grep -v -e /suites/ -e '/e2e/kvass$$')
GOTESTSUM := "$(CURDIR)/bin/gotestsum" --format pkgname --hide-summary skipped
# Integration tests mostly wait for their API server, so more packages run at once than there are cores.
TEST_FLAGS = -count=1 -p $(shell echo $$(($$(nproc) + 1))) -timeout 20m
# Packages whose goroutines share state. The race detector needs a second compilation of everything that they import.
RACE := ./scaler ./scaler/notify ./scaler/source/... ./operators/tenantcluster ./recommender/profile ./internal/packed \
	./kvass/coordinator/... ./kvass/sidecar
# Single-threaded simulations and parsers, and long scenarios that run the same goroutines as each package's TestOnAPIServer.
RACE_SKIP := ^Test(RatesOfLargeFleets|TheFleetHasItsBytes.*|StrangersCost.*|MemoryOfAnAnswer.*|.+OnAPIServer|BesideOtherControllers|SizerWithAdmission)$$

.PHONY: help
help: ## Show this help
	@awk -F ':.*## ' '/^[a-z0-9%-]+:.*## / {printf "  make %-20s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: demo
demo: bin/metacluster bin/metapilot ## Set everything up, run a meta cluster with a tenant in it, and show it
	bin/metacluster demo

.PHONY: seed
seed:
	@echo "SEED=$(SEED)"

.PHONY: test
test: seed assets bin/gotestsum ## Unit, property and integration tests; SEED=<n> repeats a run
	$(GOTESTSUM) --jsonfile bin/test.json -- $(TEST_FLAGS) $(UNITS)
	cd e2e && $(GOTESTSUM) --jsonfile ../bin/test-e2e.json -- $(TEST_FLAGS) $(E2E_UNITS)
	@echo "slowest tests:"; cat bin/test.json bin/test-e2e.json | bin/gotestsum tool slowest --num 10

.PHONY: test-race
test-race: seed assets bin/gotestsum ## The concurrent packages under the race detector; needs a C compiler
	CGO_ENABLED=1 $(GOTESTSUM) -- -race -skip '$(RACE_SKIP)' $(TEST_FLAGS) $(RACE)

.PHONY: compat
compat: bin/gotestsum ## Check that the Go API, CRDs, flags, Helm values, metrics and stored data of the last release still work
	$(GOTESTSUM) -- -count=1 -timeout 30m ./hack/compat

.PHONY: sim
sim: seed ## Fleets in virtual time: a thousand seeds of small ones, and a thousand tenants for a week (half an hour)
	cd e2e && SEEDS=1000 go test ./sim -count=1 -timeout 3h
	cd e2e && FLEET=full SEEDS=0 go test ./sim -count=1 -timeout 3h -v | grep -v '^=== '

.PHONY: e2e
e2e: seed bin/metacluster bin/metapilot bin/gotestsum ## Scenarios on the real meta cluster; SUITE=<folder of e2e/suites> and RUN=<regexp> select some
	SUITE='$(SUITE)' RUN='$(value RUN)' hack/e2e

.PHONY: e2e-smoke
e2e-smoke: seed bin/metacluster bin/metapilot bin/gotestsum ## The scenarios that CI runs, listed in .ci/smoke
	hack/e2e .ci/smoke

.PHONY: e2e-kvass
e2e-kvass: seed bin/gotestsum ## kvass with real Prometheus servers, judged by what they scrape (half an hour); RUN=<regexp> picks some
	cd e2e && ../bin/gotestsum --format standard-verbose -- ./kvass -count=1 -timeout 2h -run '$(value RUN)'

.PHONY: e2e-cgroupv2
e2e-cgroupv2: bin/metacluster bin/metapilot ## The meta cluster on cgroup v2 and systemd, in an emulated guest (slow; not part of CI)
	hack/e2e-cgroupv2

.PHONY: up
up: bin/metacluster ## Bring the meta cluster up, or go on with one that is half up; NODES=<n>
	bin/metacluster up $(if $(NODES),--nodes $(NODES))

.PHONY: down
down: bin/metacluster ## Take the meta cluster down and leave nothing of it
	bin/metacluster down

.PHONY: build
build: bin/metacluster ## Compile everything of our own
	go build ./...
	cd e2e && go build ./...

.PHONY: images
images: ## Build and push amd64 and arm64 images; REGISTRY=<host/path> [VERSION=<version>] [PLATFORMS=linux/amd64]
	cd e2e && go run ./release images --registry "$(REGISTRY)" --version "$(VERSION)" --platforms "$(PLATFORMS)" $(ARGS)

.PHONY: release
release: ## Package the CLI and the charts with checksums into dist/; [REGISTRY=<host/path>] [VERSION=<version>] [PLATFORMS=linux/amd64]
	cd e2e && go run ./release package --out ../dist --registry "$(REGISTRY)" --version "$(VERSION)" --platforms "$(PLATFORMS)" $(ARGS)

.PHONY: assets
assets: bin/metacluster ## Build etcd and the Kubernetes control plane for integration tests
	bin/metacluster assets bin/assets

KINDS := clusterscalers scalingpolicies tenantclusters # that are read from files, or rendered

.PHONY: generate
generate: bin/controller-gen ## Regenerate everything that is generated: kinds, deep copies, module files, formatting
	bin/controller-gen object crd paths=./api/... output:crd:dir=charts/metapilot-crds/templates
	cp $(KINDS:%=charts/metapilot-crds/templates/metapilot.io_%.yaml) internal/manifest/kinds
	@set -e; for module in $(MODULES); do echo "tidy $$module"; (cd $$module && go mod tidy); done
	hack/align-modules $(ALIGNED)
	git ls-files -z '*.go' | xargs -0 gofmt -w
	cd e2e/components/kubernetes && go mod tidy -modfile=v1.35.mod

.PHONY: lint
lint: bin/golangci-lint ## Run the linters
	@set -e; for module in $(LINTED); do echo "lint $$module"; \
		(cd $$module && "$(CURDIR)/bin/golangci-lint" run --config "$(CURDIR)/.golangci.yaml" ./...); done

.PHONY: verify
verify: generate lint ## Regenerate and lint; fail if that changes a file
	@changed=$$(git status --porcelain); test -z "$$changed" || \
		{ echo "$$changed"; echo "make verify: these files are not committed as they should be: run make generate and commit"; exit 1; }

.PHONY: bench-metacluster
bench-metacluster: assets ## How fast is a warm up, how much memory does each part use
	cd e2e && go run ./bench/metacluster

.PHONY: bench-tenant
bench-tenant: assets ## How fast is a tenant usable, what does it cost idle, what does the operator cost
	bin/metacluster up --tenant-version v1.36.3 && bin/metacluster install
	cd e2e && go run ./bench/tenant

.PHONY: bench-scaler
bench-scaler: bin/metacluster ## How fast is a killed tenant mended, beside VPA under the same storm; what does a decision cost
	bin/metacluster up --tenant-version v1.36.3 && bin/metacluster install
	cd e2e && go run ./bench/scaler $(ARGS)

.PHONY: bench-rescue
bench-rescue: bin/metacluster ## Are ten seeded storms rescued, and how fast, beside the same storm with the pressure source off
	bin/metacluster up --tenant-version v1.36.3 && bin/metacluster install
	cd e2e && go run ./bench/rescue -out ../bench $(ARGS)

.PHONY: bench-fleet
bench-fleet: assets ## What does the cluster-scaler cost with 100, 1,000 and 10,000 tenants (an hour); SIZES=100,1000 picks some
	cd e2e && go run ./bench/fleet -out ../bench $(if $(SIZES),-sizes $(SIZES)) $(ARGS)

.PHONY: bench-year
bench-year: ## What does a year of 1,000 tenants cost, and what is lacking, beside VPA, a size table and an oracle (45 minutes); ARGS="-tenants 100 -days 60" is short
	cd e2e && nice -n 19 go run ./bench/year -out ../bench $(ARGS)

.PHONY: bench-kvass
bench-kvass: ## What does a plan for 100,000 targets cost, how even are shards and how much moves, beside hash_mod, a hash ring and least-count
	cd e2e && go run ./bench/kvass -out ../bench $(ARGS)

.PHONY: bench-gitops
bench-gitops: bin/metapilot bin/helm ## What does a report on a pull request cost for 1,000 tenants in 40 cells, beside helm template of the same cells
	cd e2e && go run ./bench/gitops -out ../bench $(ARGS)

.PHONY: bench-recommender
bench-recommender: ## How well do recommendations fit usage, beside VPA's own packages; TRACES=<folder> holds nab/*.csv and crane/*.csv
	cd e2e && go run ./bench/recommender -traces "$(abspath $(TRACES))" -out ../bench $(ARGS)

.PHONY: bin/metacluster
bin/metacluster:
	@test -x bin/metacluster || echo "compiling metacluster (about 2 min the first time)"
	cd e2e && go build -o ../bin/metacluster ./metacluster

.PHONY: bin/metapilot
bin/metapilot:
	go build -o bin/metapilot ./cmd/metapilot

bin/gotestsum: PACKAGE := gotest.tools/gotestsum
bin/golangci-lint: PACKAGE := github.com/golangci/golangci-lint/v2/cmd/golangci-lint
bin/gotestsum bin/golangci-lint: hack/tools/go.mod
	@echo "compiling $(@F) (up to 5 min the first time)"
	cd hack/tools && go build -o ../../$@ $(PACKAGE)

bin/helm: e2e/components/helm/go.mod
	cd e2e/components/helm && go build -o ../../../$@ helm.sh/helm/v4/cmd/helm

bin/controller-gen: hack/codegen/go.mod
	cd hack/codegen && go build -o ../../$@ sigs.k8s.io/controller-tools/cmd/controller-gen
