package userconfig

import (
	"bytes"
	"errors"
	"fmt"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// Names of the entries in an admin kubeconfig.
const adminCluster, adminUser = "tenant", "admin"

// Admin is all that a tenant's admin kubeconfig may contain.
type Admin struct {
	Server        string
	CA, Cert, Key []byte
}

// ReadAdmin is the only way to read a tenant's kubeconfig Secret. The tenant's author may be able to write it, and
// anything else in it could name a command, a file or a proxy on the reader's machine.
func ReadAdmin(kubeconfig []byte) (Admin, error) {
	config, err := clientcmd.Load(kubeconfig)
	if err != nil {
		return Admin{}, fmt.Errorf("invalid kubeconfig: %w", err)
	}
	user, cluster := config.AuthInfos[adminUser], config.Clusters[adminCluster]
	if user == nil || cluster == nil {
		return Admin{}, errors.New("invalid kubeconfig: the user or cluster entry is missing")
	}
	return Admin{Server: cluster.Server, CA: cluster.CertificateAuthorityData, Cert: user.ClientCertificateData, Key: user.ClientKeyData}, nil
}

// Encode returns the kubeconfig.
func (a Admin) Encode() ([]byte, error) {
	config := clientcmdapi.NewConfig()
	config.Clusters[adminCluster] = &clientcmdapi.Cluster{Server: a.Server, CertificateAuthorityData: a.CA}
	config.AuthInfos[adminUser] = &clientcmdapi.AuthInfo{ClientCertificateData: a.Cert, ClientKeyData: a.Key}
	config.Contexts[adminCluster] = &clientcmdapi.Context{Cluster: adminCluster, AuthInfo: adminUser}
	config.CurrentContext = adminCluster
	return clientcmd.Write(*config)
}

// IsUnedited reports whether a kubeconfig is what Encode writes for a server. The formatting may differ, as it does
// between versions of client-go.
func IsUnedited(kubeconfig []byte, server string) bool {
	admin, err := ReadAdmin(kubeconfig)
	if err != nil || admin.Server != server {
		return false
	}
	want, err := admin.Encode()
	if err != nil || bytes.Equal(kubeconfig, want) {
		return err == nil
	}
	config, _ := clientcmd.Load(kubeconfig) // ReadAdmin has parsed it.
	formatted, err := clientcmd.Write(*config)
	return err == nil && bytes.Equal(formatted, want)
}
