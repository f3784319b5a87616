# One configuration for every module: run golangci-lint in the module's folder and point --config at this file. Paths below are relative
# to this file. A linter is here because a rule of the house needs it; "default: none" keeps upgrades from adding others.
# internal/archtest enforces what needs a look at the whole repository (import directions, what kvass links, sizes, names).
version: "2"

linters:
  default: none
  enable:
    # Plain faults.
    - bodyclose
    - errcheck
    - govet
    - ineffassign
    - staticcheck
    - unparam # an argument that is always the same is a decision in disguise
    - unused
    # Errors have three fates, and callers tell them apart by errors.Is and As: a wrapped error must not slip through.
    - errorlint
    # A new verdict, mode or component must not fall through a switch that nobody looked at.
    - exhaustive
    # Rooms: early word in the editor; archtest has the last one.
    - depguard
    - forbidigo
    # One way to read: names of imports, comments as sentences, functions that need no second look.
    - gocyclo
    - godot
    - importas
    - misspell
    - revive
    # Metrics are an interface: units and suffixes as Prometheus wants them.
    - promlinter
    # Tests end with their context, and clean up after themselves.
    - usetesting
    # An exception names its linter and its reason, and goes when it is no longer needed.
    - nolintlint

  settings:
    depguard:
      rules:
        api:
          list-mode: strict
          files: ["${config-path}/api/**/*.go", "!$test"]
          allow: [$gostd, k8s.io/apimachinery, github.com/metapilot/metapilot/api]
        # The rooms and libraries are those of internal/archtest/pure_test.go, which says for each what to do instead.
        pure:
          list-mode: strict
          files:
            - "${config-path}/operators/*/plan/**.go"
            - "${config-path}/operators/internal/{agentpod,cmdline,etcdflags,etcdset,phase,podspec,restorefit}/**.go"
            - "${config-path}/operators/tenantcluster/internal/{config,credential,expose,locate,netpol,podstate,rotation,sizing,tenant,upgrade}/**.go"
            - "${config-path}/internal/etcd/etcdinspect/check/**.go"
            - "${config-path}/recommender/{model,estimator}/**.go"
            - "${config-path}/scaler/{model,plan,estimator,cause,fleet,policy,replay}/**.go"
            - "${config-path}/scaler/internal/{boost,convert}/**.go"
            - "${config-path}/kvass/assign/**.go"
            - "${config-path}/internal/{contract/auxiliary,contract/drainapi,etcd/etcdnames,node/nodefit,node/nodeplan,node/nodepack,node/nodeusage,sizing/savings,controller/disruption,format/timeutil,format/units}/**.go"
            - "${config-path}/e2e/metacluster/supervisor/plan/**.go"
            - "!$test"
          allow:
            - $gostd
            - sigs.k8s.io/yaml$
            - net/netip
            - k8s.io/api/apps/v1$
            - k8s.io/api/core/v1$
            - k8s.io/api/policy/v1$
            - k8s.io/apimachinery/pkg/api/meta$
            - k8s.io/apimachinery/pkg/api/resource$
            - k8s.io/apimachinery/pkg/apis/meta/v1$
            - k8s.io/apimachinery/pkg/types$
            - k8s.io/apimachinery/pkg/util/intstr$
            - k8s.io/apimachinery/pkg/labels$
            - k8s.io/api/networking/v1$
            - k8s.io/api/storage/v1$
            - k8s.io/component-helpers
            - k8s.io/klog/v2$
            - github.com/metapilot/metapilot/internal/contract/auxiliary
            - github.com/metapilot/metapilot/internal/contract/drainapi
            - github.com/metapilot/metapilot/internal/node/nodefit
            - github.com/metapilot/metapilot/internal/node/nodeplan
            - github.com/metapilot/metapilot/internal/node/nodepack
            - github.com/metapilot/metapilot/internal/node/nodeusage
            - k8s.io/apimachinery/pkg/apis/meta/v1/validation$
            - k8s.io/apimachinery/pkg/util/validation/field$
            - k8s.io/apimachinery/pkg/util/version$
            - k8s.io/autoscaler/vertical-pod-autoscaler/pkg/apis/autoscaling.k8s.io/v1$
            - k8s.io/autoscaler/vertical-pod-autoscaler/pkg/recommender/util$
            - github.com/metapilot/metapilot/api/v1alpha1
            - github.com/metapilot/metapilot/internal/etcd/etcdnames
            - github.com/metapilot/metapilot/internal/format/render
            - github.com/metapilot/metapilot/internal/sizing/savings
            - github.com/metapilot/metapilot/internal/controller/disruption
            - github.com/metapilot/metapilot/internal/format/timeutil
            - github.com/metapilot/metapilot/internal/format/units
            - github.com/metapilot/metapilot/kvass/assign
            - github.com/metapilot/metapilot/operators # the pure ones of them; allow has no patterns, so archtest tells which
            - github.com/metapilot/metapilot/recommender/estimator
            - github.com/metapilot/metapilot/recommender/model
            - github.com/metapilot/metapilot/scaler/internal/boost
            - github.com/metapilot/metapilot/scaler/cause
            - github.com/metapilot/metapilot/scaler/estimator
            - github.com/metapilot/metapilot/scaler/fleet
            - github.com/metapilot/metapilot/scaler/internal/convert
            - github.com/metapilot/metapilot/scaler/model
            - github.com/metapilot/metapilot/scaler/plan
          deny:
            - {pkg: context, desc: "nothing waits in a pure room"}
            - {pkg: crypto/rand, desc: "take the drawn numbers as an argument"}
            - {pkg: log, desc: "say it in the plan's reason and message"}
            - {pkg: math/rand, desc: "take the drawn numbers as an argument"}
            - {pkg: net, desc: "observe outside, take values"}
            - {pkg: os, desc: "observe outside, take values"}
            - {pkg: sync, desc: "arguments are read-only, there is nothing to lock"}
            - {pkg: syscall, desc: "observe outside, take values"}
    errcheck:
      exclude-functions:
        # What is said to people is said as well as possible: nobody could be told that it failed.
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - (*text/tabwriter.Writer).Flush
        # Ending a process fails only when it has ended.
        - (*os.Process).Kill
        - (*os.Process).Signal
    exhaustive:
      default-signifies-exhaustive: true # a default is a decision about what is to come
    forbidigo:
      analyze-types: true # also under another name of the import
      forbid:
        - pattern: ^time\.Sleep$
          msg: wait for what happens (a watch, a poll with a context), or return how long to wait as Recheck
        - pattern: ^fmt\.Print(f|ln)?$
          msg: return the text, write to an io.Writer that the caller gives, or log it
    gocyclo:
      min-complexity: 12
    importas:
      no-unaliased: true
      alias:
        - {pkg: 'k8s.io/api/(\w+)/(v\w+)', alias: $1$2}
        - {pkg: k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1, alias: apiextensionsv1}
        - {pkg: k8s.io/apimachinery/pkg/api/errors, alias: apierrors}
        - {pkg: k8s.io/apimachinery/pkg/api/meta, alias: apimeta}
        - {pkg: 'k8s.io/apimachinery/pkg/apis/meta/(v\w+)', alias: meta$1}
        - {pkg: k8s.io/apimachinery/pkg/util/errors, alias: utilerrors}
        - {pkg: k8s.io/apimachinery/pkg/util/runtime, alias: utilruntime}
        - {pkg: k8s.io/autoscaler/vertical-pod-autoscaler/pkg/apis/autoscaling.k8s.io/v1, alias: vpav1}
        - {pkg: 'k8s.io/metrics/pkg/apis/(\w+)/(v\w+)', alias: $1$2}
        - {pkg: sigs.k8s.io/controller-runtime, alias: ctrl}
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: context-keys-type
        - name: dot-imports
        - name: early-return
          arguments: [preserve-scope]
        - name: empty-block
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: exported
        - name: increment-decrement
        - name: indent-error-flow
          arguments: [preserve-scope]
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
          arguments: [preserve-scope]
        - name: time-naming
        - name: unexported-return
        - name: unreachable-code
        - name: unused-parameter
        - name: use-any
        - name: var-declaration
        - name: var-naming
    staticcheck:
      checks:
        - all
        - -ST1000 # package comments: revive
        - -ST1003 # names: revive
        - -ST1020 # comments on exported things: revive
        - -ST1021
        - -ST1022
        - -QF1008 # naming the embedded field can say which one of two is meant
    usetesting:
      context-background: true
      context-todo: true
      os-temp-dir: true

  exclusions:
    rules:
      # Programs speak to people, and those that stand in for workloads pass the time.
      - path: (^|/)(cmd|command)/|^e2e/bench/
        linters: [forbidigo]
        text: fmt\.Print
      - path: ^e2e/components/
        linters: [forbidigo]
      # Sleeping is how a test moves the fake clock of testing/synctest, and how a suite lets a real machine run on.
      - path: _test\.go$|^e2e/(bench|scenario)/
        linters: [forbidigo]
        text: time\.Sleep
      # Closing what was read loses nothing, and what was written has to be made durable before it is closed (renameio, Sync).
      - linters: [errcheck]
        text: Error return value of `[^`]*\.Close`
      # A deferred removal clears away what a failure left half done; after success there is nothing to remove.
      - linters: [errcheck]
        source: ^\s*defer os\.Remove(All)?\(
      # A test that ends or clears away what it started sees by its own checks whether that went well.
      - path: _test\.go$
        linters: [errcheck]
        text: Error return value of `([^`]*\.Wait|syscall\.Kill|syscall\.Unmount|os\.RemoveAll)`
      # These names are documented where they are declared.
      - path: ^operators/tenantcluster/plan/aliases\.go$|/deprecated\.go$
        linters: [revive]
        text: ^exported
      # A test is read from its name and its table.
      - path: _test\.go$
        linters: [revive]
        text: "^(exported|package-comments)"

formatters:
  enable:
    - gofmt
    - goimports
  settings:
    goimports:
      local-prefixes: [github.com/metapilot/metapilot]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
