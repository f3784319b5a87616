package tenant

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
)

// ConnectCommand returns metapilot connect.
func ConnectCommand(o *cli.Options) *cobra.Command {
	return &cobra.Command{
		Use:   "connect TENANT [flags] [-- COMMAND...]",
		Short: "Reach a tenant's API from this machine, even if it is not exposed",
		Long: `Reach a tenant's API from this machine as its admin, even if it is not exposed.

This forwards a local port through the meta cluster's API server, and writes a temporary kubeconfig
for it. With a command, it runs that with KUBECONFIG set and returns its exit code. Without one, it
prints the kubeconfig's path and runs until interrupted. The port keeps working when the tenant's
API servers restart.

You need permission to read the tenant's kubeconfig Secret, and to list and port-forward its pods.`,
		Example: `  metapilot connect demo -- kubectl get namespaces

  # Keep the connection open for another terminal
  metapilot connect demo -n fleet`,
		Args: func(cmd *cobra.Command, args []string) error {
			if dash := cmd.ArgsLenAtDash(); dash >= 0 {
				args = args[:dash]
			}
			return cli.ExactArgs("TENANT")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			t, err := newTunnel(cmd.Context(), o, args[0])
			if err != nil {
				return err
			}
			return t.withLocalPort(cmd.Context(), log.New(cmd.ErrOrStderr(), "metapilot: ", 0), func(kubeconfig string) error {
				if len(args) > 1 {
					return runWithKubeconfig(kubeconfig, args[1:])
				}
				ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGHUP)
				defer stop()
				fmt.Fprintf(cmd.OutOrStdout(), "Connected to tenant %s until you press Ctrl-C. In another terminal, run:\n"+
					"  export KUBECONFIG=%s\n", args[0], shellCommand([]string{kubeconfig}))
				<-ctx.Done()
				return nil
			})
		},
	}
}

// withLocalPort forwards a local port to the tenant, and calls use with the path of a kubeconfig for it. The port and
// the file last until use returns, even if ctx is canceled, so that an interrupted command can still clean up.
func (t *tunnel) withLocalPort(ctx context.Context, warnings *log.Logger, use func(kubeconfig string) error) error {
	admin, err := t.admin(ctx)
	if err != nil {
		return err
	}
	probe, err := t.dial(ctx) // Fail early: a client of the port would see only a closed connection.
	if err != nil {
		return err
	}
	probe.Close()
	listener, err := net.Listen("tcp", net.JoinHostPort(loopback, "0"))
	if err != nil {
		return err
	}
	defer listener.Close()
	serving, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	go t.serve(serving, listener, warnings)

	admin.Server = "https://" + listener.Addr().String()
	kubeconfig, err := admin.Encode()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "metapilot-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, t.tenant.Name+".kubeconfig")
	if err := os.WriteFile(path, kubeconfig, 0o600); err != nil {
		return err
	}
	return use(path)
}

func (t *tunnel) serve(ctx context.Context, listener net.Listener, warnings *log.Logger) {
	warn := func(err error) {
		if err != nil && ctx.Err() == nil {
			warnings.Print(err)
		}
	}
	for {
		local, err := listener.Accept()
		if err != nil {
			warn(err)
			return
		}
		go func() { warn(t.relay(ctx, local)) }()
	}
}

// relay copies data between a local connection and an API server, until either side closes.
func (t *tunnel) relay(ctx context.Context, local net.Conn) error {
	defer local.Close()
	remote, err := t.dial(ctx)
	if err != nil {
		return err
	}
	defer remote.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	copyAll := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // The client sees an error as a closed connection, and reconnects.
		cancel()
	}
	go copyAll(local, remote)
	go copyAll(remote, local)
	<-ctx.Done()
	return nil
}

// runWithKubeconfig runs a command on this terminal, and leaves it to the command how to respond to a signal.
func runWithKubeconfig(kubeconfig string, argv []string) error {
	child := exec.Command(argv[0], argv[1:]...)
	child.Env = append(os.Environ(), "KUBECONFIG="+kubeconfig)
	child.Stdin, child.Stdout, child.Stderr = os.Stdin, os.Stdout, os.Stderr
	signals := make(chan os.Signal, 1)
	defer close(signals)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer signal.Stop(signals)
	if err := child.Start(); err != nil {
		return err
	}
	go func() {
		for s := range signals {
			if s != os.Interrupt { // The terminal sends Ctrl-C to the child as well.
				child.Process.Signal(s)
			}
		}
	}()
	err := child.Wait()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return cli.ExitError{Code: max(exit.ExitCode(), 1), Err: fmt.Errorf("%s: %w", argv[0], err)}
	}
	return err
}
