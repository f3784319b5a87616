package apiserver

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/gateway/apiserver/internal/rules"
	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
)

const defaultListBudget = 32 << 20

// Options configure a Gateway. Register sets their defaults, and documents them.
type Options struct {
	ListenAddress, AdminAddress string

	CertFile, KeyFile, ClientCAFile string
	TLSMinVersion                   string
	TLSCipherSuites                 []string
	MaxStreams                      int
	GoawayChance                    float64

	Upstream, UpstreamCAFile, UpstreamServerName string
	ProxyCertFile, ProxyKeyFile                  string
	IdentityHeaderPrefixes                       []string
	User                                         string
	Groups                                       []string

	RulesFiles        []string
	FeatureGates      map[string]string
	UncachedResources []string

	WaitForUpstream, ShutdownTimeout time.Duration
}

// Register adds the flags.
func (o *Options) Register(f *pflag.FlagSet) {
	o.registerServing(f)
	o.registerUpstream(f)
	f.StringArrayVar(&o.RulesFiles, "rules-file", nil, "JSON file in the format of a TenantCluster's spec.apiGateway, "+
		"read every second. If repeated, the first file that exists and is not empty is used.")
	f.StringToStringVar(&o.FeatureGates, "feature-gates", nil, "Feature gates: "+rules.ReadCacheGate+
		" (ReadCache, default true) and "+rules.SkipLimitGate+" (SkipLimit, default false). The rules file overrides them.")
	f.StringSliceVar(&o.UncachedResources, "uncached-resources", nil,
		"Resources besides events that have no watch cache, or * for all. Their lists are never rewritten.")
	f.DurationVar(&o.WaitForUpstream, "shutdown-wait-for-upstream", 0,
		"After SIGTERM, keep serving until the API server stops listening, for at most this long. Set it in a sidecar.")
	f.DurationVar(&o.ShutdownTimeout, "shutdown-timeout", time.Minute, "Time that requests get to finish at shutdown.")
}

func (o *Options) registerServing(f *pflag.FlagSet) {
	f.StringVar(&o.ListenAddress, "listen-address", fmt.Sprint(":", gatewayapi.Port), "Address on which to serve the API.")
	f.StringVar(&o.AdminAddress, "admin-address", fmt.Sprint("127.0.0.1:", gatewayapi.AdminPort),
		"Address on which to serve the report and metrics without TLS or authentication. If empty, it is disabled.")
	f.StringVar(&o.CertFile, "tls-cert-file", "", "Serving certificate, usually the API server's. Required.")
	f.StringVar(&o.KeyFile, "tls-private-key-file", "", "Key of --tls-cert-file. Required.")
	f.StringVar(&o.ClientCAFile, "client-ca-file", "", "The API server's --client-ca-file. Required.")
	f.StringVar(&o.TLSMinVersion, "tls-min-version", "VersionTLS12", "Minimum TLS version: VersionTLS12 or VersionTLS13.")
	f.StringSliceVar(&o.TLSCipherSuites, "tls-cipher-suites", nil, "Cipher suites for TLS 1.2. If empty, Go's are used.")
	f.IntVar(&o.MaxStreams, "http2-max-streams-per-connection", 1000, "Concurrent requests on one HTTP/2 connection.")
	f.Float64Var(&o.GoawayChance, "goaway-chance", 0,
		"Probability, at most 0.02, that a request makes an HTTP/2 client reconnect, to rebalance API servers.")
}

func (o *Options) registerUpstream(f *pflag.FlagSet) {
	f.StringVar(&o.Upstream, "upstream", "https://127.0.0.1:6443", "URL of the API server.")
	f.StringVar(&o.UpstreamCAFile, "upstream-ca-file", "",
		"CA bundle that verifies the API server. If empty, --client-ca-file is used.")
	f.StringVar(&o.UpstreamServerName, "upstream-server-name", "",
		"Name to expect in the API server's certificate. If empty, the host of --upstream is used.")
	f.StringVar(&o.ProxyCertFile, "proxy-client-cert-file", "",
		"Front-proxy certificate that the API server's --requestheader-* flags accept. Required.")
	f.StringVar(&o.ProxyKeyFile, "proxy-client-key-file", "", "Key of --proxy-client-cert-file. Required.")
	f.StringSliceVar(&o.IdentityHeaderPrefixes, "strip-header-prefixes", nil, "Prefixes of further request headers "+
		"to remove. List every header in the API server's --requestheader-* flags that does not start with X-Remote-.")
	f.StringVar(&o.User, "user", "metapilot:api-gateway", "User for the gateway's own requests.")
	f.StringSliceVar(&o.Groups, "groups", []string{"system:masters"},
		"Groups for the gateway's own requests. API Priority and Fairness never queues system:masters.")
}

func (o *Options) validate() (*url.URL, error) {
	if slices.Contains([]string{o.CertFile, o.KeyFile, o.ClientCAFile, o.ProxyCertFile, o.ProxyKeyFile}, "") {
		return nil, errors.New("--tls-cert-file, --tls-private-key-file, --client-ca-file, --proxy-client-cert-file " +
			"and --proxy-client-key-file are required")
	}
	if !(o.GoawayChance >= 0 && o.GoawayChance <= 0.02) {
		return nil, fmt.Errorf("invalid --goaway-chance %v: must be between 0 and 0.02", o.GoawayChance)
	}
	upstream, err := url.Parse(o.Upstream)
	if err != nil || upstream.Host == "" || strings.TrimSuffix(o.Upstream, "/") != "https://"+upstream.Host {
		return nil, fmt.Errorf("invalid --upstream %q: must be https://HOST:PORT", o.Upstream)
	}
	return upstream, nil
}

func (o *Options) ruleDefaults() (rules.Defaults, error) {
	d := rules.Defaults{ReadCache: true, ListBudget: defaultListBudget}
	gates := map[string]*bool{rules.ReadCacheGate: &d.ReadCache, rules.SkipLimitGate: &d.SkipLimit}
	for name, value := range o.FeatureGates {
		enabled, err := strconv.ParseBool(value)
		if gates[name] == nil || err != nil {
			return d, fmt.Errorf("invalid --feature-gates %s=%s: the gates are %s and %s, each true or false",
				name, value, rules.ReadCacheGate, rules.SkipLimitGate)
		}
		*gates[name] = enabled
	}
	return d, nil
}

// servingTLS returns the TLS settings that do not depend on files. Client certificates are verified per request.
func (o *Options) servingTLS() (*tls.Config, error) {
	config := &tls.Config{ClientAuth: tls.RequestClientCert, NextProtos: []string{"h2", "http/1.1"}}
	config.MinVersion = map[string]uint16{"VersionTLS12": tls.VersionTLS12, "VersionTLS13": tls.VersionTLS13}[o.TLSMinVersion]
	if config.MinVersion == 0 {
		return nil, fmt.Errorf("invalid --tls-min-version %q: must be VersionTLS12 or VersionTLS13", o.TLSMinVersion)
	}
	suites := append(tls.CipherSuites(), tls.InsecureCipherSuites()...)
	for _, name := range o.TLSCipherSuites {
		// kube-apiserver also accepts the ChaCha20 suites without their hash.
		at := slices.IndexFunc(suites, func(s *tls.CipherSuite) bool { return s.Name == name || s.Name == name+"_SHA256" })
		if at < 0 {
			return nil, fmt.Errorf("invalid --tls-cipher-suites: unknown cipher suite %q", name)
		}
		config.CipherSuites = append(config.CipherSuites, suites[at].ID)
	}
	return config, nil
}
