package check

import (
	"slices"
	"time"
)

const (
	warningExpiry  = 30 * 24 * time.Hour
	criticalExpiry = 7 * 24 * time.Hour
)

func checkCertificateExpiry(d *Data, o *outcome) {
	for _, cause := range d.CertificateErrors {
		o.addMissingData(cause)
	}
	if len(d.Certificates) == 0 {
		o.notApplicable, o.summary = true, "the cluster does not use TLS"
		return
	}
	for _, c := range d.Certificates {
		checkCertificate(d, o, c)
	}
	first := slices.MinFunc(d.Certificates, func(a, b Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
	o.summary = "the first certificate expires in " + formatDuration(first.NotAfter.Sub(d.Now))
}

func checkCertificate(d *Data, o *outcome, c Certificate) {
	warningAt, criticalAt := warningExpiry, criticalExpiry
	if !d.Cluster.Imported { // The operator renews with a third of the validity left, so scale the thresholds.
		validity := c.NotAfter.Sub(c.NotBefore)
		warningAt, criticalAt = min(warningAt, validity/5), min(criticalAt, validity/10)
	}
	remedy := d.remedy("check the master-operator's log and the conditions of the cluster for why it was not renewed",
		"renew the certificate, and update the Secret in spec.imported.secretRef if it is there")
	switch left := c.NotAfter.Sub(d.Now); {
	case left <= 0:
		o.addFinding(critical, c.Name, "the certificate expired "+formatDuration(-left)+" ago", remedy)
	case left < criticalAt:
		o.addFinding(critical, c.Name, "the certificate expires in "+formatDuration(left), remedy)
	case left < warningAt:
		o.addFinding(warning, c.Name, "the certificate expires in "+formatDuration(left), remedy)
	}
}
