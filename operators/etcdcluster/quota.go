package etcdcluster

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
)

const (
	quotaMetric     = "etcd_server_quota_backend_bytes "
	maxMetricsBytes = 16 << 20
)

// scrapeQuota reads the quota from the metrics of a member before etcd 3.6, whose status lacks it. It returns 0 if that
// fails, and the plan then assumes etcd's default.
func (s *session) scrapeQuota(ctx context.Context, endpoint string) int64 {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	trust, err := s.credentials.TLSConfig()
	if err != nil {
		return 0
	}
	transport := &http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}
	if s.Dialer != nil {
		transport.DialContext = func(ctx context.Context, _, address string) (net.Conn, error) { return s.Dialer(ctx, address) }
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, endpoint+"/metrics", nil)
	if err != nil {
		return 0
	}
	response, err := transport.RoundTrip(request) // Unlike a client, this follows no redirect to an unlisted address.
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	for lines := bufio.NewScanner(io.LimitReader(response.Body, maxMetricsBytes)); lines.Scan(); {
		if text, found := strings.CutPrefix(lines.Text(), quotaMetric); found {
			quota, _ := strconv.ParseFloat(text, 64)
			return int64(quota)
		}
	}
	return 0
}
