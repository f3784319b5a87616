package main

import (
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"sync/atomic"
	"syscall"
)

func wait() error {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)
	<-signals
	return nil
}

// hog allocates memory, and writes to every page to make it resident.
func hog(mib string) error {
	n, err := strconv.Atoi(mib)
	if err != nil {
		return fmt.Errorf("MIB has to be a whole number: %w", err)
	}
	var held [][]byte
	for range n {
		block := make([]byte, 1<<20)
		for i := 0; i < len(block); i += os.Getpagesize() {
			block[i] = 1
		}
		held = append(held, block)
	}
	fmt.Println("holding", len(held), "MiB")
	defer runtime.KeepAlive(held)
	return wait()
}

// spin keeps one CPU busy until the process is terminated.
func spin() error {
	var end atomic.Bool
	go func() {
		for !end.Load() { //nolint:revive // The busy loop is intentional.
		}
	}()
	err := wait()
	end.Store(true)
	return err
}
