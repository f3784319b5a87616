package tenant

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/overload/liststorm"
	"github.com/metapilot/metapilot/scaler/model"
)

// allowStormAnnotation must hold the tenant's own name, so that a copied manifest does not allow a storm on another.
const allowStormAnnotation = "metapilot.io/allow-storm"

const (
	// A storm adds clients in waves, because a fast machine may serve the first ones without running out of memory.
	stormWaves   = 4
	waveDuration = 30 * time.Second
	// stormStepTimeout bounds the preparation, and the wait for recovery.
	stormStepTimeout = 5 * time.Minute
	stormPollPeriod  = 500 * time.Millisecond
)

// StormCommand returns metapilot storm.
func StormCommand(o *cli.Options) *cobra.Command {
	return &cobra.Command{
		Use:   "storm TENANT",
		Short: "Make a test tenant run out of memory, and watch it being rescued",
		Long: `Make a test tenant run out of memory, and watch it being rescued. This interrupts its API.

It writes 50 MB of Events, which expire after an hour by default, and lists them with 8 to 32
clients. The load ends as soon as the cluster-scaler reports an OOM kill or memory pressure, or
after two minutes. The command succeeds once the tenant serves requests with a larger memory limit.

To protect tenants that are in use, it refuses one that has nodes, or whose annotation
` + allowStormAnnotation + ` is not set to the tenant's name.`,
		Example: `  kubectl annotate tenantcluster demo ` + allowStormAnnotation + `=demo
  metapilot storm demo`,
		Args: cli.ExactArgs("TENANT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			t, err := newTunnel(cmd.Context(), o, args[0])
			if err != nil {
				return err
			}
			s := &storm{tunnel: t, out: cmd.OutOrStdout(), objects: liststorm.Objects, waveDuration: waveDuration}
			err = s.run(cmd.Context())
			if err != nil && cmd.Context().Err() != nil {
				return errors.New("interrupted; the load has stopped")
			}
			return err
		},
	}
}

// storm is one run of metapilot storm, which overloads a test tenant with list requests until it runs out of memory.
type storm struct {
	*tunnel
	out          io.Writer
	objects      int
	waveDuration time.Duration

	config         *rest.Config
	api            kubernetes.Interface
	scaler         string
	earlierRecords map[string]bool // Names of the records from before the storm. Timestamps could be skewed.
	printed        map[string]bool
}

func (s *storm) run(ctx context.Context) error {
	if err := s.prepare(ctx); err != nil {
		return err
	}
	explain := fmt.Sprintf("metapilot explain %s -n %s", s.tenant.Name, s.tenant.Namespace)
	if err := s.overload(ctx); err != nil {
		return fmt.Errorf("%w; see %s", err, explain)
	}
	fmt.Fprintln(s.out, "Stopped the load. Waiting for the tenant to recover.")
	if err := wait.PollUntilContextTimeout(ctx, stormPollPeriod, stormStepTimeout, true, s.recovered); err != nil {
		return fmt.Errorf("the tenant has not recovered with a larger limit: %w; see %s", err, explain)
	}
	fmt.Fprintln(s.out, "The tenant serves requests with the new limit. For details, run:", explain)
	return nil
}

// prepare checks that the tenant may be overloaded, and only then fills it with Events.
func (s *storm) prepare(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, stormStepTimeout)
	defer cancel()
	if tc := s.tenant; tc.Annotations[allowStormAnnotation] != tc.Name {
		return fmt.Errorf("a storm would take down the API of tenant %[1]s; if nobody depends on it, allow that with: "+
			"kubectl annotate --overwrite tenantcluster %[1]s -n %[2]s %[3]s=%[1]s", tc.Name, tc.Namespace, allowStormAnnotation)
	}
	if err := s.findActiveScaler(ctx); err != nil {
		return err
	}
	if err := s.connectIfUnused(ctx); err != nil {
		return err
	}
	records, err := cli.ListRecords(ctx, s.meta, s.tenant.Namespace, s.scaler)
	if err != nil {
		return err
	}
	s.earlierRecords, s.printed = map[string]bool{}, map[string]bool{}
	for i := range records {
		s.earlierRecords[records[i].Name] = true
	}
	fmt.Fprintf(s.out, "Writing %d MB of Events to tenant %s.\n", s.objects*liststorm.ObjectBytes/1e6, s.tenant.Name)
	if err := liststorm.Fill(ctx, s.config, liststorm.EtcdScan, s.objects, liststorm.ObjectBytes); err != nil {
		return fmt.Errorf("writing Events: %w", err)
	}
	return nil
}

func (s *storm) findActiveScaler(ctx context.Context) error {
	cs, err := cli.FindScaler(ctx, s.meta, s.tenant.Namespace, s.tenant.Name)
	if err != nil {
		return err
	}
	if pause := cs.Spec.Pause; pause != nil && (pause.Until == nil || pause.Until.After(time.Now())) {
		return fmt.Errorf("nothing would rescue the tenant: ClusterScaler %s is paused", cs.Name)
	}
	switch mode := cmp.Or(cs.Spec.Mode.Up, cs.Status.Mode.Up); {
	case cs.Status.Mode.Up == "":
		return fmt.Errorf("nothing would rescue the tenant: ClusterScaler %s has no status yet; see metapilot doctor", cs.Name)
	case mode != v1alpha1.ModeAuto:
		return fmt.Errorf("nothing would rescue the tenant: ClusterScaler %s has mode.up %s; set it to Auto", cs.Name, mode)
	}
	s.scaler = cs.Name
	return nil
}

func (s *storm) connectIfUnused(ctx context.Context) (err error) {
	if s.config, err = s.adminConfig(ctx); err != nil {
		return err
	}
	s.config.UserAgent = "metapilot-storm"
	if s.api, err = kubernetes.NewForConfig(s.config); err != nil {
		return err
	}
	nodes, err := s.api.CoreV1().Nodes().List(ctx, metav1.ListOptions{Limit: 1})
	if err != nil {
		return fmt.Errorf("checking that tenant %s has no nodes: %w", s.tenant.Name, err)
	}
	if len(nodes.Items) > 0 {
		return fmt.Errorf("tenant %s has nodes, so it may be in use; create a separate tenant for the storm", s.tenant.Name)
	}
	return nil
}

// overload lists the Events until the cluster-scaler has noticed a lack of memory.
func (s *storm) overload(ctx context.Context) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	for wave := 1; wave <= stormWaves; wave++ {
		fmt.Fprintf(s.out, "Listing them with %d clients.\n", wave*liststorm.Clients)
		if _, err := liststorm.Start(ctx, liststorm.EtcdScan.List, liststorm.Clients, s.config); err != nil {
			return err
		}
		err := wait.PollUntilContextTimeout(ctx, stormPollPeriod, s.waveDuration, false, func(ctx context.Context) (bool, error) {
			scaleUps, err := s.printEmergencyScaleUps(ctx)
			return len(scaleUps) > 0, cmp.Or(ctx.Err(), err)
		})
		if !errors.Is(err, context.DeadlineExceeded) {
			return err
		}
	}
	return errors.New("the cluster-scaler reported no lack of memory: the tenant may be large enough already, or have a gateway")
}

// printEmergencyScaleUps prints each emergency scale-up since the storm began once, and returns all their records.
func (s *storm) printEmergencyScaleUps(ctx context.Context) ([]v1alpha1.ScalingRecord, error) {
	records, err := cli.ListRecords(ctx, s.meta, s.tenant.Namespace, s.scaler)
	records = slices.DeleteFunc(records, func(r v1alpha1.ScalingRecord) bool {
		return s.earlierRecords[r.Name] || !model.IsRescue(r.Spec.Source)
	})
	for _, r := range slices.Backward(records) {
		if !s.printed[r.Name] {
			fmt.Fprintf(s.out, "  %s: %s\n", r.Spec.Component, r.Spec.Reason)
			s.printed[r.Name] = true
		}
	}
	return records, err
}

// recovered reports whether the emergency scale-ups have taken effect in the containers, and the API is ready.
func (s *storm) recovered(ctx context.Context) (bool, error) {
	scaleUps, err := s.printEmergencyScaleUps(ctx)
	effective := slices.ContainsFunc(scaleUps, func(r v1alpha1.ScalingRecord) bool { return r.Status.EffectiveAt != nil })
	pending := slices.ContainsFunc(scaleUps, func(r v1alpha1.ScalingRecord) bool {
		return r.Status.Phase == v1alpha1.PhaseDecided || r.Status.Phase == v1alpha1.PhaseApplied
	})
	if err != nil || !effective || pending {
		return false, err
	}
	ready := s.api.Discovery().RESTClient().Get().AbsPath("/readyz").Timeout(5 * time.Second).Do(ctx)
	return ready.Error() == nil, nil
}
