package rig

import (
	"net"
	"strings"
	"sync"
	"testing"
)

// Link is a TCP proxy with which tests cut or stall a connection.
type Link struct {
	// URL leads to the server through the link.
	URL string

	mu           sync.Mutex
	changed      *sync.Cond
	cut, stalled bool
	conns        map[net.Conn]bool
}

// NewLink returns a link to a URL on loopback.
func NewLink(t testing.TB, url string) *Link {
	t.Helper()
	scheme, address, _ := strings.Cut(url, "://")
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	Must(t, err)
	l := &Link{URL: scheme + "://" + listener.Addr().String(), conns: map[net.Conn]bool{}}
	l.changed = sync.NewCond(&l.mu)
	t.Cleanup(func() {
		listener.Close()
		l.Cut()
	})
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go l.serve(client, address)
		}
	}()
	return l
}

// Cut closes all connections, also those that are made until Heal.
func (l *Link) Cut() { l.set(true, false) }

// Stall delays all data until Heal. The data is then delivered, even if its sender has disconnected.
func (l *Link) Stall() { l.set(false, true) }

// Heal undoes Cut and Stall.
func (l *Link) Heal() { l.set(false, false) }

func (l *Link) set(cut, stalled bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cut, l.stalled = cut, stalled
	if cut {
		for conn := range l.conns {
			conn.Close()
		}
		clear(l.conns)
	}
	l.changed.Broadcast()
}

func (l *Link) serve(client net.Conn, address string) {
	defer client.Close()
	server, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer server.Close()
	l.mu.Lock()
	cut := l.cut
	l.conns[client], l.conns[server] = true, true
	l.mu.Unlock()
	if !cut {
		go l.pass(client, server)
		l.pass(server, client)
	}
}

func (l *Link) pass(to, from net.Conn) {
	defer to.Close()
	for buffer := make([]byte, 32<<10); ; {
		n, readErr := from.Read(buffer)
		l.mu.Lock()
		for l.stalled {
			l.changed.Wait()
		}
		l.mu.Unlock()
		if _, err := to.Write(buffer[:n]); err != nil || readErr != nil {
			return
		}
	}
}
