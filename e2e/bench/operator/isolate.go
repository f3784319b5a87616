package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"github.com/vishvananda/netlink"

	"github.com/metapilot/metapilot/e2e/internal/process"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

// runIsolated builds what needs the network, and then runs this program again in new network and mount namespaces.
func runIsolated(ctx context.Context, o options) (err error) {
	workDir, err := os.MkdirTemp("", "bench-operator-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(workDir)) }()
	if err := providePrograms(ctx, o.binaries, workDir); err != nil {
		return err
	}
	if err := provideKwok(ctx, workDir); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "/proc/self/exe", os.Args[1:]...)
	cmd.Env = append(os.Environ(), workDirVariable+"="+workDir, "TMPDIR="+workDir)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGTERM}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("creating network and mount namespaces, which needs root: %w", err)
	}
	return cmd.Wait()
}

// providePrograms links the programs into workDir, or builds them there if binaries is empty.
func providePrograms(ctx context.Context, binaries, workDir string) error {
	if binaries == "" {
		log.Printf("building the programs")
		return process.Build(ctx, workDir, programNames...)
	}
	for _, name := range programNames {
		path, err := filepath.Abs(filepath.Join(binaries, name))
		if err == nil {
			_, err = os.Stat(path)
		}
		if err = errors.Join(err, os.Symlink(path, filepath.Join(workDir, name))); err != nil {
			return fmt.Errorf("invalid -binaries: %w", err)
		}
	}
	return nil
}

func provideKwok(ctx context.Context, workDir string) error {
	kwok, err := process.BuildComponent(ctx, component.Kwok, "", filepath.Join(workDir, "build.log"))
	if err != nil {
		return err
	}
	return os.Symlink(kwok, filepath.Join(workDir, "kwok"))
}

// configureNamespaces brings up the loopback interface, and points the resolver at serveDNS.
func configureNamespaces(workDir string) error {
	for _, kind := range []string{"mnt", "net"} {
		own, err := os.Readlink("/proc/self/ns/" + kind)
		parents, parentErr := os.Readlink(fmt.Sprintf("/proc/%d/ns/%s", os.Getppid(), kind))
		if err != nil || parentErr != nil || own == parents {
			return fmt.Errorf("not in a %s namespace of its own; unset %s", kind, workDirVariable)
		}
	}
	if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("making mounts private: %w", err)
	}
	resolvConf := filepath.Join(workDir, "resolv.conf")
	if err := os.WriteFile(resolvConf, []byte("nameserver "+dnsHost+"\n"), 0o644); err != nil {
		return err
	}
	if err := syscall.Mount(resolvConf, "/etc/resolv.conf", "", syscall.MS_BIND, ""); err != nil {
		return fmt.Errorf("replacing /etc/resolv.conf in the mount namespace: %w", err)
	}
	loopback, err := netlink.LinkByName("lo")
	if err != nil {
		return err
	}
	return netlink.LinkSetUp(loopback)
}
