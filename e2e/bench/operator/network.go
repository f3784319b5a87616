package main

import (
	"context"
	"net"
	"net/http"

	"golang.org/x/net/dns/dnsmessage"
)

const dnsHost = "127.0.0.53"

// serveDNS resolves every name that contains a tenant's name to that tenant's address, until conn is closed.
func serveDNS(conn net.PacketConn) {
	for buffer := make([]byte, 1500); ; {
		n, from, err := conn.ReadFrom(buffer)
		if err != nil {
			return
		}
		if response := resolve(buffer[:n]); response != nil {
			_, _ = conn.WriteTo(response, from) // The resolver retries.
		}
	}
}

func resolve(query []byte) []byte {
	var m dnsmessage.Message
	if m.Unpack(query) != nil || len(m.Questions) != 1 {
		return nil
	}
	m.Response, m.Authoritative, m.Additionals = true, true, nil
	question := m.Questions[0]
	if tenant, found := tenantIndex(question.Name.String()); !found {
		m.RCode = dnsmessage.RCodeNameError
	} else if question.Type == dnsmessage.TypeA {
		m.Answers = []dnsmessage.Resource{{
			Header: dnsmessage.ResourceHeader{Name: question.Name, Class: dnsmessage.ClassINET, TTL: 30},
			Body:   &dnsmessage.AResource{A: address(tenantNetwork, tenant).As4()},
		}}
	}
	response, _ := m.Pack() // It is nil after an error.
	return response
}

// tenantListener accepts connections to the addresses of tenants.
type tenantListener struct {
	net.Listener
	tenants []tenant
}

func (l tenantListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if network, i := splitAddress(conn.LocalAddr()); network == tenantNetwork && i < len(l.tenants) {
			return &tenantConn{conn, &l.tenants[i]}, nil
		}
		conn.Close()
	}
}

func splitAddress(a net.Addr) (network byte, index int) {
	ip := a.(*net.TCPAddr).IP.To4()
	return ip[1], int(ip[2])<<8 | int(ip[3])
}

// tenantConn drops all data while its tenant is unreachable, so that the client waits until its own timeout.
type tenantConn struct {
	net.Conn
	tenant *tenant
}

func (c *tenantConn) Read(p []byte) (int, error) {
	for {
		if n, err := c.Conn.Read(p); err != nil || !c.tenant.unreachable.Load() {
			return n, err
		}
	}
}

func (c *tenantConn) Write(p []byte) (int, error) {
	if c.tenant.unreachable.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

// localIndex returns the index of the tenant or node that a request was sent to.
func localIndex(ctx context.Context) int {
	_, i := splitAddress(ctx.Value(http.LocalAddrContextKey).(net.Addr))
	return i
}
