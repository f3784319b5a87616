package tenants

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	_ "embed"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"text/template"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/kvass/internal/jobfiles"
)

// Secret names the Secret in each tenant's namespace whose certificate can only read metrics. The master-operator
// creates it; see docs/adr/0018-scraping-tenant-metrics.md.
const Secret = "cluster-scaler"

//go:embed jobs.yml.tmpl
var jobsTemplateText string

var jobsTemplate = template.Must(template.New("jobs").Parse(jobsTemplateText))

// Render returns the file of scrape jobs for the tenant that a Secret belongs to. An invalid certificate is an error,
// because Prometheus would reject all jobs for it.
func Render(s *corev1.Secret, metrics Metrics) ([]byte, error) {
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
	if err != nil {
		return nil, err
	}
	file := jobfiles.TenantHeader + out.String()
	selection := metrics.selection(s.Labels[v1alpha1.FleetLabel], s.Labels[v1alpha1.TenantLabel])
	for _, job := range []string{apiServerJob, othersJob} {
		fields, err := selection.jobFields(job)
		if err != nil {
			return nil, err
		}
		nameLine := "- job_name: " + s.Namespace + "/" + job + "\n"
		file = strings.Replace(file, nameLine, nameLine+fields, 1)
	}
	return []byte(file), nil
}
