package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/metapilot/metapilot/internal/program"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// options are the flags.
type options struct {
	program.Options
	images plan.Images
	policy bool // the MutatingAdmissionPolicy of the chart gives pods their sizes

	pullSecrets  []types.NamespacedName
	fixedUserIDs bool
}

func parse(args []string) (options, error) {
	var o options
	var exact, secrets []string
	f := pflag.NewFlagSet("master-operator", pflag.ContinueOnError)
	f.StringVar(&o.images.Repository, "image-repository", "registry.k8s.io", "where images of tenants' components come from; empty for none but those of --image")
	f.StringArrayVar(&exact, "image", nil, "image of one version, such as kubernetes@v1.36.3=<image> (holds all its components), kube-apiserver@v1.36.3=<image> (one component) or etcd@v3.6.14=<image>; may be repeated")
	f.BoolVar(&o.policy, "sizing-policy", true, "MutatingAdmissionPolicy sizing.metapilot.io gives tenants' pods their sizes; without it, sizes are in their templates, and a new one restarts them")
	f.StringArrayVar(&secrets, "image-pull-secret", nil, "image pull secret for all tenants, as <namespace>/<name>; it is copied to their namespaces; may be repeated")
	f.BoolVar(&o.fixedUserIDs, "fixed-user-ids", true, "run tenants' pods as user and group 65532; set it to false on OpenShift, which assigns the IDs itself")
	o.Register(f, "TenantClusters")
	if err := f.Parse(args); err != nil {
		return o, err
	}
	o.images.Exact = map[string]string{}
	for _, pair := range exact {
		of, image, ok := strings.Cut(pair, "=")
		if !ok || !strings.Contains(of, "@v") || image == "" {
			return o, fmt.Errorf("--image %s: write <kubernetes, etcd or a component>@<version>=<image>, such as kubernetes@v1.36.3=example.org/kubernetes:v1.36.3", pair)
		}
		o.images.Exact[of] = image
	}
	var err error
	if o.pullSecrets, err = parsePullSecrets(secrets); err != nil {
		return o, err
	}
	return o, o.Check()
}

func parsePullSecrets(values []string) (all []types.NamespacedName, err error) {
	for _, value := range values {
		namespace, name, _ := strings.Cut(value, "/")
		if len(validation.IsDNS1123Label(namespace)) > 0 || len(validation.IsDNS1123Subdomain(name)) > 0 {
			return nil, fmt.Errorf("--image-pull-secret %s: write <namespace>/<name>, such as metapilot-system/registry", value)
		}
		if secret := (types.NamespacedName{Namespace: namespace, Name: name}); !slices.Contains(all, secret) {
			all = append(all, secret)
		}
	}
	return all, nil
}
