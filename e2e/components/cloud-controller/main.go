// Command cloud-controller is upstream's cloud controller manager for a cloud in which every machine exists. Its
// --cloud-config holds the name of the region.
package main

import (
	"context"
	"log"
	"os"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	cloudprovider "k8s.io/cloud-provider"
	"k8s.io/cloud-provider/app"
	"k8s.io/cloud-provider/app/config"
	"k8s.io/cloud-provider/names"
	"k8s.io/cloud-provider/options"
	"k8s.io/component-base/cli"
	cliflag "k8s.io/component-base/cli/flag"
)

func main() {
	o, err := options.NewCloudControllerManagerOptions()
	if err != nil {
		log.Fatal(err)
	}
	os.Exit(cli.Run(app.NewCloudControllerManagerCommand(
		o, newCloud, app.DefaultInitFuncConstructors, names.CCMControllerAliases(), cliflag.NamedFlagSets{}, wait.NeverStop)))
}

type cloud struct{ region string }

func newCloud(c *config.CompletedConfig) cloudprovider.Interface {
	region, err := os.ReadFile(c.ComponentConfig.KubeCloudShared.CloudProvider.CloudConfigFile)
	if err != nil {
		log.Fatal(err)
	}
	return cloud{strings.TrimSpace(string(region))}
}

func (c cloud) InstancesV2() (cloudprovider.InstancesV2, bool) { return c, true }

func (c cloud) InstanceMetadata(_ context.Context, node *corev1.Node) (*cloudprovider.InstanceMetadata, error) {
	return &cloudprovider.InstanceMetadata{ProviderID: "example://" + c.region + "/" + node.Name, Region: c.region}, nil
}

func (cloud) InstanceExists(context.Context, *corev1.Node) (bool, error)   { return true, nil }
func (cloud) InstanceShutdown(context.Context, *corev1.Node) (bool, error) { return false, nil }

func (cloud) Initialize(cloudprovider.ControllerClientBuilder, <-chan struct{}) {}

func (cloud) ProviderName() string                             { return "example" }
func (cloud) HasClusterID() bool                               { return true }
func (cloud) LoadBalancer() (cloudprovider.LoadBalancer, bool) { return nil, false }
func (cloud) Instances() (cloudprovider.Instances, bool)       { return nil, false }
func (cloud) Zones() (cloudprovider.Zones, bool)               { return nil, false }
func (cloud) Clusters() (cloudprovider.Clusters, bool)         { return nil, false }
func (cloud) Routes() (cloudprovider.Routes, bool)             { return nil, false }
