package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/e2e/internal/process"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
	"github.com/metapilot/metapilot/internal/credentials/pki"
)

// programs holds the paths of the binaries that a controlPlane runs.
type programs struct{ etcd, apiServer, gateway string }

// controlPlane is etcd, kube-apiserver and an API gateway on loopback.
// It does not use controlplane.Plane, whose CRDs and envtest flags would change the API server that is measured.
type controlPlane struct {
	process.Group
	ca                           *pki.Authority
	storeURL, direct, viaGateway string
}

func (c *controlPlane) start(ctx context.Context, paths programs) (err error) {
	c.Group, err = process.NewGroup()
	if err != nil {
		return err
	}
	if err := errors.Join(c.writeCredentials(), c.Write("rules.json", "{}")); err != nil {
		return err
	}
	apiServer, gateway := process.FreeAddress(), process.FreeAddress()
	_, apiPort, _ := strings.Cut(apiServer, ":")
	c.storeURL, c.direct, c.viaGateway = "http://"+process.FreeAddress(), "https://"+apiServer, "https://"+gateway
	serving := []string{"--tls-cert-file=serving.crt", "--tls-private-key-file=serving.key", "--client-ca-file=ca.crt"}
	if err := errors.Join(
		c.Run("etcd", paths.etcd, "--data-dir=data", "--unsafe-no-fsync", "--listen-client-urls="+c.storeURL,
			"--advertise-client-urls="+c.storeURL, "--listen-peer-urls=http://"+process.FreeAddress()),
		c.Run("kube-apiserver", paths.apiServer, append(serving, "--etcd-servers="+c.storeURL, "--bind-address=127.0.0.1", "--secure-port="+apiPort,
			"--advertise-address=192.0.2.1", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/16",
			"--authorization-mode=RBAC", "--service-account-issuer=https://bench",
			"--service-account-key-file=serving.crt", "--service-account-signing-key-file=serving.key",
			"--requestheader-client-ca-file=proxy-ca.crt", "--requestheader-allowed-names=proxy",
			"--requestheader-username-headers=X-Remote-User", "--requestheader-group-headers=X-Remote-Group",
			"--requestheader-extra-headers-prefix=X-Remote-Extra-")...),
		c.Run("gateway", paths.gateway, append(serving, "--upstream="+c.direct, "--listen-address="+gateway, "--admin-address=",
			"--proxy-client-cert-file=proxy.crt", "--proxy-client-key-file=proxy.key", "--rules-file=rules.json")...),
	); err != nil {
		return err
	}
	return c.awaitReady(ctx)
}

func (c *controlPlane) writeCredentials() (err error) {
	now := time.Now()
	proxyCA, proxyErr := pki.NewAuthority("front-proxy", now, time.Hour)
	c.ca, err = pki.NewAuthority("ca", now, time.Hour)
	if err != nil || proxyErr != nil {
		return errors.Join(err, proxyErr)
	}
	serving, servingErr := c.ca.Issue(pki.Request{CommonName: "server", Hosts: []string{"127.0.0.1"}, Validity: time.Hour}, now)
	proxy, proxyErr := proxyCA.Issue(pki.Request{CommonName: "proxy", Client: true, Validity: time.Hour}, now)
	err = errors.Join(servingErr, proxyErr)
	for name, pair := range map[string]pki.Pair{"ca": c.ca.Pair, "proxy-ca": proxyCA.Pair, "serving": serving, "proxy": proxy} {
		err = errors.Join(err, os.WriteFile(c.Path(name+".crt"), pair.Cert, 0o600), os.WriteFile(c.Path(name+".key"), pair.Key, 0o600))
	}
	return err
}

// caller is an API client with its own user and connection.
type caller struct {
	config *rest.Config
	client *http.Client
}

func (c *controlPlane) caller(url, user, group string) (caller, error) {
	pair, err := c.ca.Issue(pki.Request{CommonName: user, Organizations: []string{group}, Client: true, Validity: time.Hour}, time.Now())
	if err != nil {
		return caller{}, err
	}
	config := &rest.Config{Host: url, UserAgent: user + "/1", QPS: -1}
	config.CAData, config.CertData, config.KeyData = c.ca.Cert, pair.Cert, pair.Key
	client, err := rest.HTTPClientFor(config)
	return caller{config, client}, err
}

func (c caller) open(ctx context.Context, path string) (io.ReadCloser, error) {
	return process.Open(ctx, c.client, c.config.Host+path)
}

// get returns the latency of a request in milliseconds.
func (c caller) get(ctx context.Context, path string) (float64, error) {
	start := time.Now()
	body, err := c.open(ctx, path)
	if err != nil {
		return 0, err
	}
	defer body.Close()
	_, err = io.Copy(io.Discard, body)
	return time.Since(start).Seconds() * 1000, err
}

func (c *controlPlane) awaitReady(ctx context.Context) error {
	admin, err := c.caller(c.viaGateway, "admin", "system:masters")
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	return cluster.Poll(ctx, func(ctx context.Context) (bool, string) {
		_, notReady := admin.get(ctx, "/readyz")
		_, noNamespace := admin.get(ctx, "/api/v1/namespaces/default")
		return notReady == nil && noNamespace == nil, fmt.Sprintf("%v; kube-apiserver: %s", notReady, c.Running["kube-apiserver"].LogTail())
	})
}

// setRules replaces the gateway's rule file, and waits until the gateway has loaded it.
func (c *controlPlane) setRules(ctx context.Context, admin caller, rules string) error {
	if err := c.Write("rules.json", rules); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return cluster.Poll(ctx, func(ctx context.Context) (bool, string) {
		report, err := gatewayapi.Get(ctx, admin.client, c.viaGateway+gatewayapi.StatusPath)
		return report.Digest == gatewayapi.Digest([]byte(rules)), fmt.Sprint(report.Errors, err)
	})
}
