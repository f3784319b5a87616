# One configuration for all modules: run golangci-lint in a module's folder with --config set to this file. Paths are
# relative to this file. Import rules, file sizes and package names are checked by internal/archtest.
version: "2"

linters:
  default: none
  enable:
    # Bugs.
    - bodyclose
    - errcheck
    - govet
    - ineffassign
    - staticcheck
    - unparam
    - unused
    # Errors are wrapped, so they must be compared with errors.Is and errors.As.
    - errorlint
    # A new enum value must be handled in every switch.
    - exhaustive
    # No sleeping or printing in libraries.
    - forbidigo
    # Style.
    - gocyclo
    - godot
    - importas
    - misspell
    - revive
    # Prometheus naming conventions.
    - promlinter
    # Tests end with their context, and clean up after themselves.
    - usetesting
    # An exception names its linter and its reason, and goes when it is no longer needed.
    - nolintlint

  settings:
    errcheck:
      exclude-functions:
        # A failure to print cannot be reported.
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - (*text/tabwriter.Writer).Flush
        # Ending a process fails only when it has ended.
        - (*os.Process).Kill
        - (*os.Process).Signal
        # Like those of os, they are deferred to clean up.
        - github.com/metapilot/metapilot/etcdagent/internal/writeback.RemoveAll
        - github.com/metapilot/metapilot/etcdagent/internal/writeback.Remove
    exhaustive:
      default-signifies-exhaustive: true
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
      # Commands may print, and test workloads may sleep.
      - path: (^|/)(cmd|command)/|^e2e/bench/
        linters: [forbidigo]
        text: fmt\.Print
      - path: ^e2e/components/
        linters: [forbidigo]
      # Sleeping is how a test moves the fake clock of testing/synctest, and how a suite lets a real machine run on.
      - path: _test\.go$|^e2e/(bench|scenario)/
        linters: [forbidigo]
        text: time\.Sleep
      # A failed Close loses nothing: written files are synced first (renameio, Sync).
      - linters: [errcheck]
        text: Error return value of `[^`]*\.Close`
      # Deferred cleanup is best effort.
      - linters: [errcheck]
        source: ^\s*defer os\.Remove(All)?\(
      # So is cleanup in tests.
      - path: _test\.go$
        linters: [errcheck]
        text: Error return value of `([^`]*\.Wait|syscall\.Kill|syscall\.Unmount|os\.RemoveAll)`
      # These names are documented where they are declared.
      - path: ^operators/tenantcluster/plan/aliases\.go$|/deprecated\.go$
        linters: [revive]
        text: ^exported
      # The backup format has X25519 keys, for which age now recommends post-quantum ones.
      - linters: [staticcheck]
        text: SA1019.*age\.\w+X25519
      # The replacement, http.Transport, dials once for each waiting request: thousands of watches would flood a restarted etcd.
      - path: ^gateway/etcd/internal/backend/
        linters: [staticcheck]
        text: SA1019.*x/net/http2\.
      # Tests need no doc comments.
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
