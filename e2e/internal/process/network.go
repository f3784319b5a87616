package process

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"sync"
)

var usedAddresses sync.Map

// FreeAddress returns an unused loopback address, and never the same one twice. It panics if it cannot listen.
func FreeAddress() string {
	for {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			panic(err)
		}
		address := listener.Addr().String()
		listener.Close()
		if _, used := usedAddresses.LoadOrStore(address, true); !used {
			return address
		}
	}
}

// Get returns the body of a response, whose status must be 200.
func Get(ctx context.Context, c *http.Client, url string) ([]byte, error) {
	body, err := Open(ctx, c, url)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return io.ReadAll(body)
}

// Open is like Get, but streams the body.
func Open(ctx context.Context, c *http.Client, url string) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	response, err := c.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		response.Body.Close()
		return nil, fmt.Errorf("GET %s: %s", url, response.Status)
	}
	return response.Body, nil
}

// SaveProfiles writes the profiles of a pprof endpoint to <prefix>-<kind>.pprof. The CPU profile takes 30 seconds.
func SaveProfiles(ctx context.Context, address, prefix string) error {
	for _, kind := range []string{"heap", "allocs", "goroutine", "profile"} {
		profile, err := Get(ctx, http.DefaultClient, "http://"+address+"/debug/pprof/"+kind)
		if err != nil {
			return err
		}
		if err := os.WriteFile(prefix+"-"+kind+".pprof", profile, 0o644); err != nil {
			return err
		}
	}
	return nil
}
