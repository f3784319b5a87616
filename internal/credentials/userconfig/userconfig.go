// Package userconfig makes kubeconfigs for the people and programs that use a tenant, so that they need not share the
// admin's.
package userconfig

import (
	"errors"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// Embedded returns the certificates of a kubeconfig's current context.
func Embedded(kubeconfig []byte) (rest.TLSClientConfig, error) {
	config, err := clientcmd.Load(kubeconfig)
	if err != nil {
		return rest.TLSClientConfig{}, err
	}
	current := config.Contexts[config.CurrentContext]
	if current == nil || config.Clusters[current.Cluster] == nil || config.AuthInfos[current.AuthInfo] == nil {
		return rest.TLSClientConfig{}, errors.New("its current context, cluster or user is missing")
	}
	user := config.AuthInfos[current.AuthInfo]
	return rest.TLSClientConfig{
		CAData: config.Clusters[current.Cluster].CertificateAuthorityData, CertData: user.ClientCertificateData, KeyData: user.ClientKeyData,
	}, nil
}

// Write returns a kubeconfig for the server and CA of a configuration. Its names include that of the cluster, so that
// several can be merged.
func Write(cluster string, server *rest.Config, user string, credentials *clientcmdapi.AuthInfo) ([]byte, error) {
	config, name := clientcmdapi.NewConfig(), user+"@"+cluster
	config.Clusters[cluster] = &clientcmdapi.Cluster{Server: server.Host, CertificateAuthorityData: server.CAData}
	config.AuthInfos[name], config.CurrentContext = credentials, name
	config.Contexts[name] = &clientcmdapi.Context{Cluster: cluster, AuthInfo: name}
	return clientcmd.Write(*config)
}
