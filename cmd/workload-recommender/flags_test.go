package main

import (
	"testing"
	"time"

	"github.com/metapilot/metapilot/internal/controller/program/programtest"
	"github.com/metapilot/metapilot/recommender/source/prometheus"
)

func TestFlagReference(t *testing.T) {
	programtest.CheckFlagReference(t, new(options).flagSet())
}

func TestPrometheusFlagsReachTheSource(t *testing.T) {
	o, err := parse([]string{
		"--source=prometheus", "--prometheus-url=url", "--prometheus-tenant=tenant", "--prometheus-header=header",
		"--prometheus-token-file=token", "--prometheus-username=user", "--prometheus-password-file=password",
		"--prometheus-ca-file=ca", "--prometheus-cert-file=cert", "--prometheus-key-file=key",
		"--prometheus-timeout=5s", "--prometheus-window=1m", "--prometheus-matchers=matchers",
	})
	want := prometheus.Options{
		URL: "url", Tenant: "tenant", Header: "header", TokenFile: "token", Username: "user", PasswordFile: "password",
		CAFile: "ca", CertFile: "cert", KeyFile: "key", Timeout: 5 * time.Second, Window: time.Minute, Matchers: "matchers",
	}
	if got := o.prometheusOptions(); err != nil || got != want {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}
