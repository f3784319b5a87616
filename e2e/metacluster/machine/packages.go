package machine

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/e2e/metacluster/logtail"
)

// Package is a Debian package. It counts as installed if the binary Program exists.
type Package struct {
	Name    string
	Program string
}

func packages() []Package {
	return []Package{
		{"containerd", "/usr/bin/containerd"},
		{"runc", "runc"},
		{"containernetworking-plugins", "/usr/lib/cni/ptp"},
		{"iptables", "iptables"}, // CNI's portmap
		{"iproute2", "ip"},       // worker nodes of tenants
		{"nftables", "nft"},      // kube-proxy
	}
}

// MissingPackages returns the required packages that are not installed.
func MissingPackages() []Package {
	return slices.DeleteFunc(packages(), func(p Package) bool {
		_, err := exec.LookPath(p.Program)
		return err == nil
	})
}

// InstallPackages installs the packages with apt-get; its output goes to the log file.
func InstallPackages(missing []Package, log string) error {
	if err := os.MkdirAll(filepath.Dir(log), 0o755); err != nil {
		return err
	}
	out, err := os.Create(log)
	if err != nil {
		return err
	}
	defer out.Close()
	_, systemdErr := os.Stat("/run/systemd/system") // It exists if systemd runs; see sd_booted(3).
	for _, args := range installCommands(missing, systemdErr == nil) {
		cmd := exec.Command(args[0], args[1:]...)
		cmd.Env = append(os.Environ(), "DEBIAN_FRONTEND=noninteractive")
		cmd.Stdout, cmd.Stderr = out, out
		if err := cmd.Run(); err != nil {
			return fmt.Errorf("%s: %w; last lines of %s:\n%s", strings.Join(args, " "), err, log, logtail.Last(log))
		}
	}
	return nil
}

func installCommands(missing []Package, systemd bool) [][]string {
	// Wait for dpkg's lock, which the apt-get of an interrupted earlier run may still hold.
	install := []string{"apt-get", "-o", "DPkg::Lock::Timeout=300", "install", "--yes", "--no-install-recommends"}
	for _, p := range missing {
		install = append(install, p.Name)
	}
	commands := [][]string{{"apt-get", "update"}, install}
	// Debian's package enables and starts a service. Nodes run their own containerd, so it would only outlive the
	// cluster. A containerd that the machine already had is left alone.
	if systemd && slices.Contains(install, "containerd") {
		commands = append(commands, []string{"systemctl", "disable", "--now", "containerd.service"})
	}
	return commands
}
