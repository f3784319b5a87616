package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestNameserversOfThePod(t *testing.T) {
	for text, want := range map[string]string{
		"": "[]",
		"search a.svc\r\n nameserver\t169.254.20.10 # cache\r\nnameserver fe80::1%eth0": "[169.254.20.10 fe80::1]",
		"#nameserver 10.0.0.1\nnameserver 127.0.0.53\nnameserver\nnameserver dns\n":     "[]",
	} {
		if got := fmt.Sprint(parseResolvConf(text)); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestInvalidIsolationFlagsAreNamed(t *testing.T) {
	for flag, want := range map[string]string{
		"--cluster-dns=10.0.0.0/8":  `invalid --cluster-dns "10.0.0.0/8"`,
		"--fleet-namespaces=a,eu-*": `"eu-*" is not a namespace name`,
	} {
		if _, err := parse([]string{flag}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got error %v, want %q", flag, err, want)
		}
	}
}
