package tenants

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	_ "embed"
	"errors"
	"fmt"
	"strconv"
	"text/template"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Secret with the certificate that may read metrics of a tenant and nothing else; the master-operator makes it in each tenant's namespace
// (docs/adr/0018-scraping-tenant-metrics.md).
const Secret = "cluster-scaler"

//go:embed jobs.yml.tmpl
var text string

var jobsTemplate = template.Must(template.New("jobs").Parse(text))

// jobs that scrape a tenant's control plane, as a file for scrape_config_files. A Secret that Prometheus could not use is an error: it would refuse all jobs.
func jobs(s *corev1.Secret) ([]byte, error) {
	ca, cert, key := s.Data[corev1.ServiceAccountRootCAKey], s.Data[corev1.TLSCertKey], s.Data[corev1.TLSPrivateKeyKey]
	_, err := tls.X509KeyPair(cert, key)
	if err == nil && !x509.NewCertPool().AppendCertsFromPEM(ca) {
		err = errors.New("ca.crt contains no certificate")
	}
	if err != nil {
		return nil, fmt.Errorf("invalid certificate in Secret %s/%s; "+
			"delete the Secret so that the master-operator recreates it: %w", s.Namespace, s.Name, err)
	}
	var out bytes.Buffer
	err = jobsTemplate.Execute(&out, map[string]string{
		"Home": s.Namespace, "Tenant": strconv.Quote(s.Labels[v1alpha1.TenantLabel]), "Fleet": strconv.Quote(s.Labels[v1alpha1.FleetLabel]),
		"CA": strconv.Quote(string(ca)), "Cert": strconv.Quote(string(cert)), "Key": strconv.Quote(string(key)),
	})
	return out.Bytes(), err
}
