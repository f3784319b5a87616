package agentrun

import (
	"bytes"
	"context"
	"time"

	"k8s.io/client-go/util/cert"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
)

// An agent's client certificate is renewed daily, which lets it outlast an outage of the operator.
const (
	certificateValidity = 7 * 24 * time.Hour
	certificateRenewal  = 6 * 24 * time.Hour
)

// EtcdCredentials returns the files with which an agent connects to a cluster, as Secret data. A certificate among the
// stored files is kept while it is fresh. The errors are those of etcdaccess.LoadCredentials.
func EtcdCredentials(
	ctx context.Context, r client.Reader, t etcdaccess.Target, stored map[string][]byte, now time.Time,
) (map[string][]byte, error) {
	c, err := etcdaccess.LoadCredentials(ctx, r, t, Name, certificateValidity)
	if err != nil {
		return nil, err
	}
	if !t.Imported && bytes.Equal(c.CA, stored[agentapi.CAFile]) && isFresh(stored, now) {
		c.Cert, c.Key = stored[agentapi.CertFile], stored[agentapi.KeyFile]
	}
	data := map[string][]byte{}
	for file, value := range map[string][]byte{
		agentapi.CAFile: c.CA, agentapi.CertFile: c.Cert, agentapi.KeyFile: c.Key,
		agentapi.UsernameFile: []byte(c.Username), agentapi.PasswordFile: []byte(c.Password),
	} {
		if len(value) > 0 {
			data[file] = value
		}
	}
	return data, nil
}

func isFresh(stored map[string][]byte, now time.Time) bool {
	certs, err := cert.ParseCertsPEM(stored[agentapi.CertFile])
	return err == nil && len(stored[agentapi.KeyFile]) > 0 && certs[0].NotAfter.Sub(now) > certificateRenewal
}
