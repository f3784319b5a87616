# Entry points for developers and CI. Keep recipes short, and put logic into programs under e2e or hack.
SHELL := /bin/bash -o pipefail
.DEFAULT_GOAL := help

# One set of compiler flags for binaries, tests, linters and the meta cluster's components (e2e/metacluster/component), so that they
# share the build cache, also across checkouts. The linter runs go vet.
export CGO_ENABLED := 0
export GOFLAGS := $(filter-out -trimpath -gcflags=% -vet=%,$(GOFLAGS)) -trimpath -gcflags=all=-dwarf=false -vet=off
# Omit the cloud SDKs of kvass, which take minutes to compile. Images, releases and make test-discovery have them.
GOFLAGS += -tags=remove_all_sd

# One seed per run, for all randomized tests (internal/testing/testseed). SEED=<n> repeats a run.
ifeq ($(SEED),)
override SEED := $(shell echo $$((RANDOM << 15 | RANDOM)))
endif
export SEED

RUN ?= .
# Thanos and Karpenter are left out so that CI does not download their dependencies; tidy them by hand.
MODULES := $(filter-out e2e/components/thanos/ e2e/components/karpenter/,$(dir $(shell git ls-files '*go.mod')))
# What make demo and make test build. The modules of each group use the same version of every library that they share: the latest
# for the product, and for the cluster that of its Kubernetes and etcd releases.
ALIGNED_PRODUCT := . e2e $(addprefix e2e/components/,helm prometheus)
ALIGNED_CLUSTER := $(addprefix e2e/components/,kubernetes etcd coredns metrics-server volume-provisioner konnectivity cloud-controller)
# Linting a module type-checks all that it imports: for a main.go of a few lines on top of Kubernetes or CoreDNS that takes minutes.
LINTED := . e2e hack/codegen $(addprefix e2e/components/,etcd network-policies pause volume-provisioner workload)
# What make test runs: the suites need a meta cluster, and e2e/kvass, e2e/migration and hack/compat have targets of their own.
UNITS = $$(go list ./... | grep -v '/hack/compat$$')
E2E_UNITS = $$(go list ./... | grep -v -e /suites/ -e '/e2e/kvass$$' -e '/e2e/migration$$')
GOTESTSUM := "$(CURDIR)/bin/gotestsum" --format pkgname --hide-summary skipped
# Integration tests mostly wait for their API server, so more packages run at once than there are cores.
TEST_FLAGS = -count=1 -p $(shell echo $$(($$(nproc) + 2))) -timeout 30m
# The tests, their API servers and the linker have small heaps. Collecting them less often saves a quarter of the CPU time.
test test-race test-etcd-3.5 test-etcd-3.7 test-pairs compat sim-seeds sim-large: export GOGC ?= 400
# make test-race runs every package of this module but these. List them one by one, so that a new package is covered.
# Checks of the repository, whose work is done by the compiler or by other programs.
NO_RACE := hack/compat hack/doccheck internal/archtest
# Decisions as pure functions. They start no goroutine, and their property tests are many times slower with the detector.
NO_RACE += $(addsuffix /plan,scaler $(addprefix operators/,etcdbackup etcdcluster etcdcluster/workload etcdmigration etcdmirror \
	etcdrestore nodegroup nodeoperation tenantcluster tenantworkers upgradepolicy))
NO_RACE += kvass/assign recommender/estimator recommender/model internal/node/nodefit internal/node/nodeplan internal/controller/disruption \
	internal/etcd/etcdinspect/check $(addprefix scaler/,estimator fit fleet model policy record sizetable)
# Parsers, renderers and reports that start no goroutine.
NO_RACE += forecast gitops/proposal gitops/report kvass/config scaler/explain scaler/report \
	$(addprefix internal/,controller/conditions contract/etcdgatewayapi etcd/etcdkeys etcd/etcdnames format/render) \
	$(addprefix internal/credentials/,jointoken pki) \
	$(addprefix operators/internal/,agentpod etcdflags etcdset phase)
# Offline tools, whose tests keep the CPU busy with rendering charts or replaying weeks of usage.
NO_RACE += cmd/metapilot $(addprefix cmd/metapilot/internal/,gitops scaling) gitops scaler/replay scaler/simulate
# Single-threaded simulations and parsers, and long scenarios that run the same goroutines as each package's TestOnAPIServer.
RACE_SKIP := RatesOfLargeFleets|UntrustedTargetsHaveBoundedCost|MemoryOfAResponseIsBounded|.+OnAPIServer|BesideOtherControllers|SizerWithAdmission|LifeCycle|OverlappingOperations
TESTED = $(patsubst $(CURDIR)/%,%,$(shell go list -find -f '{{if or .TestGoFiles .XTestGoFiles}}{{.Dir}}{{end}}' ./...))
RACE = $(foreach gone,$(filter-out $(wildcard $(NO_RACE)),$(NO_RACE)),$(error NO_RACE lists $(gone), which does not exist)) \
	$(filter-out $(NO_RACE),$(TESTED))
# CI runs both targets, so make test SKIP_RACED=1 runs only what make test-race does not: NO_RACE, and the tests of RACE_SKIP.
ifdef SKIP_RACED
PARTLY_RACED = $(filter $(patsubst %/,%,$(dir $(shell git grep --untracked -lE '^func Test($(RACE_SKIP)).t ' -- '*_test.go'))),$(RACE))
UNITS = $(addprefix ./,$(filter-out hack/compat $(RACE),$(TESTED)))
endif

.PHONY: help
help: ## Show this help
	@awk -F ':.*## ' '/^[a-z0-9%-]+:.*## / {printf "  make %-20s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: demo
demo: bin/metacluster bin/metapilot ## Start a local meta cluster and show a tenant being created, overloaded and rescued
	bin/metacluster demo

.PHONY: seed
seed:
	@echo "SEED=$(SEED)"

.PHONY: test
test: seed assets bin/gotestsum bin/helm ## Unit, property and integration tests; SEED=<n> repeats a run, and ARGS=-cover prints coverage
	$(GOTESTSUM) --jsonfile bin/test.json -- $(TEST_FLAGS) $(ARGS) $(UNITS)
ifdef SKIP_RACED
	$(GOTESTSUM) --jsonfile bin/test-unraced.json -- -run '^Test($(RACE_SKIP))$$' $(TEST_FLAGS) $(PARTLY_RACED:%=./%)
endif
	cd e2e && $(GOTESTSUM) --jsonfile ../bin/test-e2e.json -- $(TEST_FLAGS) $(E2E_UNITS)
	cd hack/codegen && $(GOTESTSUM) -- -count=1 ./...
	@echo "slowest tests:"; cat bin/test.json bin/test-e2e.json | bin/gotestsum tool slowest --num 10

.PHONY: test-race
test-race: seed assets bin/gotestsum ## All packages but those in NO_RACE under the race detector; needs a C compiler
	CGO_ENABLED=1 $(GOTESTSUM) --jsonfile bin/test-race.json -- -race -skip '^Test($(RACE_SKIP))$$' $(TEST_FLAGS) $(RACE:%=./%)

.PHONY: test-discovery
test-discovery: bin/gotestsum ## kvass with every service discovery of Prometheus, against local fake servers, and the images as released
	$(GOTESTSUM) -- -count=1 -tags= ./cmd/kvass
	cd e2e && $(GOTESTSUM) -- -count=1 -tags= -timeout 30m -run TestImagesArePushed ./release

.PHONY: test-etcd-3.7
test-etcd-3.7: seed assets bin/gotestsum ## The tests of the etcd agent, gateway and controllers on etcd 3.7
	METAPILOT_ETCD=3.7 $(GOTESTSUM) -- $(TEST_FLAGS) ./cmd/etcd-agent ./etcdagent/... ./gateway/etcd/... ./internal/etcd/... ./operators/etcd...

.PHONY: test-pairs
test-pairs: seed assets bin/gotestsum ## Pairs of overlapping operations on real etcds, of which make test runs a sample
	$(GOTESTSUM) -- -run '^TestOverlappingOperations$$' $(TEST_FLAGS) ./operators/etcdcluster -all-pairs

.PHONY: test-etcd-3.5
test-etcd-3.5: seed assets bin/gotestsum ## The life cycle of a standalone cluster on etcd 3.5, which tenants cannot run
	cd e2e/components/etcd && go build -modfile=v3.5.mod -o $(CURDIR)/bin/assets/etcd-3.5 go.etcd.io/etcd/server/v3
	METAPILOT_ETCD=3.5 $(GOTESTSUM) -- -run '^TestLifeCycle$$' $(TEST_FLAGS) ./operators/etcdcluster

.PHONY: test-etcd-clients
test-etcd-clients: assets bin/patroni ## Kubernetes' etcd3 storage tests and Patroni through the etcd gateway
	PYTHONPATH="$(CURDIR)/bin/patroni" go test ./gateway/etcd -count=1 -run TestPatroni -patroni-python /usr/bin/python3
	go build -o bin/etcd-gateway ./cmd/etcd-gateway
	hack/storage-tests/run "$(CURDIR)/bin/etcd-gateway" $(ARGS)

.PHONY: test-console
test-console: assets console/ui/node_modules chromium ## The console in headless Chromium; SCREENSHOTS=<absolute folder> saves every page
	cd e2e && go test ./console -count=1 -v -run TestBrowser -browser 'npm test'

.PHONY: compat
compat: assets bin/gotestsum ## Check that the Go API, CRDs, flags, Helm values, metrics and stored data of every release still work
	$(GOTESTSUM) -- -count=1 -timeout 30m ./hack/compat ./operators/internal/agentrun

.PHONY: sim sim-seeds sim-large
sim: sim-seeds sim-large ## The scaler's invariants in virtual time (many hours on two cores)

sim-seeds: seed ## The part of sim with small fleets and many seeds; [SEEDS=1000] [FIRST_SEED=1]
	cd e2e && SEEDS=$(or $(SEEDS),1000) go test ./sim -count=1 -timeout 12h

sim-large: seed ## The part of sim with a thousand tenants for a week
	cd e2e && FLEET=full SEEDS=0 go test ./sim -count=1 -timeout 5h -v | grep -v '^=== '

.PHONY: e2e
e2e: seed bin/metacluster bin/metapilot bin/gotestsum ## Scenarios on the real meta cluster; SUITE=<folder of e2e/suites> and RUN=<regexp> select some
	SUITE='$(SUITE)' RUN='$(value RUN)' hack/e2e

.PHONY: e2e-smoke
e2e-smoke: seed bin/metacluster bin/metapilot bin/gotestsum ## The scenarios that CI always runs, listed in .ci/smoke
	hack/e2e .ci/smoke

.PHONY: e2e-rotation
e2e-rotation: seed bin/metacluster bin/metapilot bin/gotestsum ## What CI runs: e2e-smoke, and scenarios of .ci/rotation that SEED picks; [BUDGET=4m]
	cd e2e && go run ./rotation pick ../.ci/rotation $(SEED) $(or $(BUDGET),4m) | tee ../bin/rotation.list
	cat .ci/smoke >>bin/rotation.list
	hack/e2e bin/rotation.list

.PHONY: e2e-durations
e2e-durations: ## Record in .ci/rotation how long its scenarios took in the last run of their suites
	cd e2e && go run ./rotation update ../.ci/rotation ../bin/e2e-*.json

.PHONY: soak
soak: seed bin/metacluster bin/metapilot bin/gotestsum ## Overlapping operations and faults under a checker; [SEED=<n>] [DURATION=20m] [TENANTS=1] [SHRINK=4] [SEQUENCE=<operations>]
	DURATION='$(DURATION)' TENANTS='$(TENANTS)' SHRINK='$(SHRINK)' SEQUENCE='$(SEQUENCE)' SUITE=soak RUN=. hack/e2e

.PHONY: conformance
conformance: seed bin/metacluster bin/metapilot bin/gotestsum ## Upstream's api-machinery and auth conformance tests on a tenant, without and with gateways; FOCUS=<regexp> picks some
	SUITE=conformance RUN='$(value RUN)' hack/e2e

.PHONY: e2e-kvass
e2e-kvass: seed bin/gotestsum ## kvass with real Prometheus servers, checking what they scrape (half an hour); RUN=<regexp> picks some
	cd e2e && ../bin/gotestsum --format standard-verbose -- ./kvass -count=1 -timeout 2h -run '$(value RUN)'

.PHONY: e2e-migration
e2e-migration: seed assets bin/gotestsum bin/etcd-3.4 ## Migrations between real processes under faults, and from etcd's v2 store; RUN=<regexp> picks some
	cd e2e && ../bin/gotestsum --format testname -- ./migration -count=1 -parallel 4 -timeout 40m -run '$(value RUN)'

.PHONY: e2e-flux-oracle
e2e-flux-oracle: seed assets bin/metapilot ## gitops report against Flux's controllers, on generated repositories; [SEED=<n>] [CASES=60]
	cd e2e && go test ./suites/flux/oracle -count=1 -v -parallel 8 -timeout 1h $(if $(CASES),-cases $(CASES))

.PHONY: e2e-cgroupv2
e2e-cgroupv2: bin/metacluster bin/metapilot ## The meta cluster on cgroup v2 and systemd, in an emulated guest (slow; not part of CI)
	hack/e2e-cgroupv2

.PHONY: up
up: bin/metacluster ## Start or resume the local meta cluster; NODES=<n>
	bin/metacluster up $(if $(NODES),--nodes $(NODES))

.PHONY: down
down: bin/metacluster ## Stop the local meta cluster and delete its state
	bin/metacluster down

.PHONY: build
build: bin/metacluster ## Compile all packages
	go build ./...
	cd e2e && go build ./...

.PHONY: images
images: ## Build and push amd64 and arm64 images; REGISTRY=<host/path> [VERSION=<version>] [PLATFORMS=linux/amd64]
	cd e2e && go run ./release images --registry "$(REGISTRY)" --version "$(VERSION)" --platforms "$(PLATFORMS)" $(ARGS)

.PHONY: image-archive
image-archive: ## Write the images to dist/images.tar, for kind or k3d; [REGISTRY=<host/path>] [VERSION=<version>] [PLATFORMS=linux/arm64]
	cd e2e && go run ./release image-archive --out ../dist/images.tar --registry "$(REGISTRY)" --version "$(VERSION)" --platforms "$(PLATFORMS)"

.PHONY: build-macos
build-macos: ## Check that the CLI, and the program behind make images and make release, compile for macOS
	GOOS=darwin GOARCH=arm64 go build -o /dev/null ./cmd/metapilot
	cd e2e && GOOS=darwin GOARCH=arm64 go build -o /dev/null ./release

.PHONY: release
release: ## Package the CLI and the charts with checksums into dist/; [REGISTRY=<host/path>] [VERSION=<version>] [PLATFORMS=linux/amd64]
	cd e2e && go run ./release package --out ../dist --registry "$(REGISTRY)" --version "$(VERSION)" --platforms "$(PLATFORMS)" $(ARGS)

.PHONY: assets
assets: bin/metacluster ## Build etcd and the Kubernetes control plane for integration tests
	bin/metacluster assets bin/assets

.PHONY: generate
generate: bin/controller-gen bin/crd-ref-docs ## Regenerate CRDs, deep copies, the API and metrics references, module files and formatting
	bin/controller-gen object crd paths=./api/... output:crd:dir=charts/metapilot-crds/templates
	cp charts/metapilot-crds/templates/*.yaml internal/manifest/kinds
	bin/crd-ref-docs --log-level=error --source-path=api/v1alpha1 --config=hack/codegen/apidocs/config.yaml \
		--templates-dir=hack/codegen/apidocs/templates --renderer=markdown --max-depth=20 --output-path=bin/api-reference.md
	cd hack/codegen && go run ./apisplit ../../bin/api-reference.md ../../docs/reference
	cd hack/codegen && go run ./metricsdoc ../..
	@set -e; for module in $(MODULES); do echo "tidy $$module"; (cd $$module && go mod tidy); done
	hack/align-modules $(ALIGNED_PRODUCT)
	hack/align-modules $(ALIGNED_CLUSTER)
	git ls-files -z '*.go' | xargs -0 gofmt -w
	cd e2e/components/kubernetes && go mod tidy -modfile=v1.35.mod

.PHONY: console-assets
console-assets: console/ui/node_modules ## Type-check and lint the console's UI, and rebuild the embedded files; needs Node.js
	cd console/ui && npm run --silent check && npm run --silent build

.PHONY: lint
lint: bin/golangci-lint ## Run the linters
	@set -e; for module in $(LINTED); do echo "lint $$module"; \
		(cd $$module && "$(CURDIR)/bin/golangci-lint" run --config "$(CURDIR)/.golangci.yaml" ./...); done

.PHONY: verify
verify: generate console-assets lint ## Regenerate and lint; fail if that changes a file
	@changed=$$(git status --porcelain); test -z "$$changed" || \
		{ echo "$$changed"; echo "make verify: these files are out of date; run make generate and commit"; exit 1; }

.PHONY: bench-metacluster
bench-metacluster: assets ## Start time and memory of the local meta cluster
	cd e2e && go run ./bench/metacluster

.PHONY: bench-tenant
bench-tenant: assets ## Creation time, idle cost and latency, beside an earlier release; PEER=<checkout> adds Kamaji
	bin/metacluster up --tenant-version v1.36.3 && bin/metacluster install
	cd e2e && go run ./bench/tenant -peer "$(abspath $(PEER))" $(ARGS)

.PHONY: bench-scaler
bench-scaler: bin/metacluster ## Recovery time after an OOM kill, compared with VPA, and the cost of a decision
	bin/metacluster up --tenant-version v1.36.3 && bin/metacluster install
	cd e2e && go run ./bench/scaler $(ARGS)

.PHONY: bench-foreign
bench-foreign: bin/metacluster ## Rescue of a real Kamaji's API server, compared with VPA; PEER=<checkout of Kamaji>
	@test -d "$(PEER)/charts/kamaji" || { echo "set PEER to a checkout of Kamaji" >&2; exit 2; }
	bin/metacluster up --tenant-version v1.36.3 && bin/metacluster install
	cd e2e && go run ./bench/scaler -peer "$(abspath $(PEER))" -limit 3m $(ARGS)

.PHONY: bench-rescue
bench-rescue: bin/metacluster ## Recovery from ten seeded storms, compared with the pressure source turned off
	bin/metacluster up --tenant-version v1.36.3 && bin/metacluster install
	cd e2e && go run ./bench/rescue -out ../bench $(ARGS)

.PHONY: bench-etcd
bench-etcd: assets bin/weed ## Member replacement, backup RPO and cost, and restore time compared with etcdutl; needs micromamba
	bin/metacluster up --tenant-version v1.36.3 && bin/metacluster install
	cd e2e && go run ./bench/etcd -out ../bench $(ARGS)

.PHONY: bench-lifecycle
bench-lifecycle: bin/metacluster bin/metapilot ## Joining a worker, an upgrade, a CA rotation, waking, and an idle tenant's memory
	bin/metacluster up --tenant-version v1.36.3 --tenant-version v1.35.4 && bin/metacluster install
	cd e2e && go test ./bench/lifecycle -count=1 -v -timeout 40m -out "$(CURDIR)/bench"

.PHONY: bench-overload
bench-overload: assets bin/kubernetes-1.30 ## Effect and cost of both gateways, on Kubernetes 1.30 and 1.36; needs micromamba
	bin/metacluster up --tenant-version v1.36.3 && bin/metacluster install
	cd e2e && go run ./bench/overload -out ../bench $(ARGS)

.PHONY: bench-migration
bench-migration: assets ## Pause, informer lag and memory of etcd migrations, splits and mirrors; KEYS=1000000 adds keys
	cd e2e && go test ./bench/migration -count=1 -v -timeout $(if $(KEYS),3h,30m) -out "$(CURDIR)/bench" $(if $(KEYS),-keys $(KEYS)) $(ARGS)

.PHONY: bench-fleet
bench-fleet: assets ## cluster-scaler footprint and latency with 100, 1,000 and 10,000 tenants (an hour); SIZES=100,1000 picks some
	cd e2e && go run ./bench/fleet -out ../bench $(if $(SIZES),-sizes $(SIZES)) $(ARGS)

.PHONY: bench-operator
bench-operator: assets ## Footprint and latency of the controllers with 200 and 2,000 simulated tenants; SIZES=20,200 picks others; needs root
	cd e2e && go run ./bench/operator -out ../bench $(if $(SIZES),-sizes $(SIZES)) $(ARGS)

.PHONY: bench-savings
bench-savings: ## Requests that reach the pods, compared with the recommendation and VPA; TRACES=<folder> holds the usage traces
	cd e2e && go run ./bench/savings -traces "$(abspath $(TRACES))" -out ../bench $(ARGS)

.PHONY: bench-year
bench-year: ## bench-savings on a year of 12 synthetic tenants; needs no traces
	cd e2e && go run ./bench/savings -sets synthetic -days 365 -out ../bench $(ARGS)

.PHONY: bench-nodes
bench-nodes: assets bin/metapilot ## Planning for 1,000 simulated nodes, and draining a zone, compared with kubectl drain
	cd e2e && go run ./bench/nodes -out ../bench $(ARGS)

.PHONY: bench-kvass
bench-kvass: assets ## Cost of monitoring 1,000 and 10,000 tenants, and the planner compared with hashmod, a hash ring and least-count
	go build -o bin/kvass ./cmd/kvass
	cd e2e && go run ./bench/kvass -out ../bench $(ARGS)

.PHONY: bench-gitops
bench-gitops: bin/metapilot bin/helm ## Time and memory of a pull request report for 1,000 tenants, compared with helm template
	cd e2e && go run ./bench/gitops -out ../bench $(ARGS)

.PHONY: bench-recommender
bench-recommender: ## Accuracy of recommendations, compared with VPA; TRACES=<folder> holds nab/*.csv and crane/*.csv
	cd e2e && go run ./bench/recommender -traces "$(abspath $(TRACES))" -out ../bench $(ARGS)

.PHONY: bench-console
bench-console: assets bin/metapilot console/ui/node_modules chromium ## First page, live updates and memory of the console with 10,000 tenants
	cd e2e && go run ./bench/console -out ../bench $(ARGS)

console/ui/node_modules: console/ui/package.json console/ui/package-lock.json
	@command -v npm >/dev/null || { echo "install Node.js 26 with npm"; exit 1; }
	cd console/ui && npm ci --engine-strict && touch node_modules

.PHONY: chromium
chromium:
	@test -n "$$CHROMIUM" || command -v chromium chromium-browser google-chrome >/dev/null || hack/require-package chromium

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

# The S3 server of the etcd suite and benchmark.
bin/weed:
	@command -v micromamba >/dev/null || { echo "install micromamba, or put SeaweedFS's weed binary at bin/weed"; exit 1; }
	micromamba create -qy -p "$(CURDIR)/bin/seaweedfs" -c conda-forge seaweedfs=4.18
	ln -sf seaweedfs/bin/weed $@

# Traefik, and the Gateway API CRDs that it is built for.
bin/traefik:
	@command -v micromamba >/dev/null || { echo "install micromamba, which downloads Traefik"; exit 1; }
	micromamba create -qy -p "$(CURDIR)/$@.d" -c conda-forge traefik=3.7.1
	cd / && go mod download sigs.k8s.io/gateway-api@v1.5.1
	install -D -m 644 -t $@.d/crds "$$(go env GOMODCACHE)"/sigs.k8s.io/gateway-api@v1.5.1/config/crd/standard/*.yaml
	rm $@.d/crds/*_vap_* && ln -sf traefik.d/bin/traefik $@

# HAProxy with the libraries that a minimal Debian 12 lacks. The packages are only unpacked, so no service starts.
bin/haproxy:
	mkdir -p $@.d && cd $@.d && apt-get download haproxy liblua5.3-0 libopentracing-c-wrapper0 libopentracing1
	cd $@.d && for package in *.deb; do dpkg-deb -x $$package . && rm $$package || exit; done
	printf '#!/bin/sh\nLD_LIBRARY_PATH=$$(echo "$$0".d/usr/lib/*-gnu) exec "$$0".d/usr/sbin/haproxy "$$@"\n' >$@ && chmod +x $@

# An etcd that serves the v2 API. The package is only unpacked, so no service starts.
bin/etcd-3.4:
	mkdir -p $@.d && cd $@.d && apt-get download etcd-server && dpkg-deb -x etcd-server_*.deb .
	$@.d/usr/bin/etcd --version | grep 'Version: 3\.4\.' || { echo "this needs Debian 12, or put an etcd 3.4 binary at $@"; exit 1; }
	mv $@.d/usr/bin/etcd $@ && rm -r $@.d

# Patroni's Python package. It is only unpacked, so no service starts.
bin/patroni:
	for package in etcd yaml dateutil psutil; do dpkg -s python3-$$package >/dev/null || hack/require-package python3-$$package || exit; done
	mkdir -p $@.d && cd $@.d && apt-get download patroni && dpkg-deb -x patroni_*.deb .
	mv $@.d/usr/lib/python3/dist-packages $@ && rm -r $@.d

# An API server whose lists reach etcd.
bin/kubernetes-1.30:
	@command -v micromamba >/dev/null || { echo "install micromamba, or put kube-apiserver 1.30 into $@/bin"; exit 1; }
	micromamba create -qy -p "$(CURDIR)/$@" -c conda-forge kubernetes-server=1.30.3

# The kubectl plugin with which the admin suite logs in by OIDC.
bin/kubelogin:
	GOBIN="$(CURDIR)/bin" go install github.com/int128/kubelogin@v1.36.4

bin/helm: e2e/components/helm/go.mod
	cd e2e/components/helm && go build -o ../../../$@ helm.sh/helm/v4/cmd/helm

bin/controller-gen: PACKAGE := sigs.k8s.io/controller-tools/cmd/controller-gen
bin/crd-ref-docs: PACKAGE := github.com/elastic/crd-ref-docs
bin/controller-gen bin/crd-ref-docs: hack/codegen/go.mod
	cd hack/codegen && go build -o ../../$@ $(PACKAGE)
