package plan

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// UninitializedAnnotation is on the CAs of a cluster until its members have formed.
const UninitializedAnnotation = "metapilot.io/uninitialized"

const (
	caValidity   = 10 * 365 * 24 * time.Hour
	leafValidity = 365 * 24 * time.Hour
)

// Issue asks for a CA or a certificate.
type Issue struct {
	Secret string
	// Signer is the Secret of the CA; empty for a CA itself.
	Signer   string
	Hosts    []string
	Validity time.Duration
}

// CASecrets returns the names of the Secrets with the cluster's CAs.
func CASecrets(ec *v1alpha1.EtcdCluster) []string {
	return []string{Names(ec).ClientCASecret(), Names(ec).PeerCASecret()}
}

// Leaves returns the certificates of a cluster. They cover the largest cluster, so scaling up needs no new ones.
func Leaves(ec *v1alpha1.EtcdCluster) []Issue {
	n := Names(ec)
	hosts := []string{"localhost", "127.0.0.1"}
	for i := range int32(etcdnames.MaxMembers) {
		hosts = append(hosts, n.Host(i), n.Host(i)+".cluster.local")
	}
	for _, service := range []string{ec.Name, ClientService(ec)} {
		qualified := service + "." + ec.Namespace
		hosts = append(hosts, service, qualified, qualified+".svc", qualified+".svc.cluster.local")
	}
	return []Issue{
		{Secret: n.ServerSecret(), Signer: n.ClientCASecret(), Hosts: hosts, Validity: leafValidity},
		{Secret: n.PeerSecret(), Signer: n.PeerCASecret(), Hosts: hosts, Validity: leafValidity},
		{Secret: ClientSecret(ec), Signer: n.ClientCASecret(), Validity: leafValidity},
	}
}

func missingCAs(o Observed) (all []Issue) {
	for _, name := range CASecrets(o.Cluster) {
		if _, exists := o.Certificates[name]; !exists {
			all = append(all, Issue{Secret: name, Validity: caValidity})
		}
	}
	return all
}

// dueCertificates are those that are missing, invalid or in the last third of their validity. etcd reloads them without
// a restart. includeClient adds the applications' certificate; set it only once no member can start empty.
func dueCertificates(o Observed, includeClient bool) (all []Issue) {
	for _, leaf := range Leaves(o.Cluster) {
		if ca, exists := o.Certificates[leaf.Signer]; !exists || ca.Invalid != "" {
			continue
		}
		have, exists := o.Certificates[leaf.Secret]
		expiring := have.NotAfter.Sub(o.Now) <= have.NotAfter.Sub(have.NotBefore)/3
		if (!exists || have.Invalid != "" || expiring) && (includeClient || leaf.Secret != ClientSecret(o.Cluster)) {
			all = append(all, leaf)
		}
	}
	return all
}

func caProblem(o Observed) problem {
	const remedy = "restore the Secret, or create an EtcdRestore; to start a new, empty cluster instead, " +
		"delete the EtcdCluster, its EtcdBackups, and the Secrets and volumes with the label " +
		v1alpha1.EtcdClusterLabel + "="
	for _, name := range CASecrets(o.Cluster) {
		switch ca, exists := o.Certificates[name]; {
		case !exists && o.StatefulSet == nil && awaitsRestore(o):
			return etcdset.WaitingForRestore(o.Cluster)
		case !exists && dataEvidence(o) == "":
			return problem{Reason: CAUnavailableReason, Message: fmt.Sprintf(
				"Secret %s was deleted while the cluster was starting; delete StatefulSet %s to get a new CA",
				name, o.Cluster.Name)}
		case !exists && isLostTarget(o):
			return problem{Reason: CAUnavailableReason, Message: fmt.Sprintf("the cluster has no CA and no volumes, and does not start "+
				"empty, because %s routes clients to it; restore a backup, or accept the loss with metapilot etcd restore %s --empty",
				o.RoutedFrom, o.Cluster.Name)}
		case !exists:
			return problem{Reason: CAUnavailableReason, Message: fmt.Sprintf("Secret %s is missing, and no new CA is created because %s; %s%s",
				name, dataEvidence(o), remedy, o.Cluster.Name)}
		case ca.Invalid != "":
			return problem{Reason: CAUnavailableReason, Message: fmt.Sprintf(
				"Secret %s is invalid: %s; recreate it with the same labels and a valid tls.crt and tls.key", name, ca.Invalid)}
		}
	}
	return problem{}
}
