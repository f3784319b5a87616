package mirror

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/mounted"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	scrapeTimeout   = 10 * time.Second
	maxMetricsBytes = 16 << 20
)

// scrape returns the values of metrics without labels, in the order of their names.
func scrape(ctx context.Context, baseURL, credentialsDir string, names ...string) ([]int64, error) {
	ctx, cancel := context.WithTimeout(ctx, scrapeTimeout)
	defer cancel()
	trust, tlsErr := mounted.TLS(credentialsDir)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, baseURL+agentapi.MetricsPath, nil)
	if err = errors.Join(tlsErr, err); err != nil {
		return nil, err
	}
	response, err := (&http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	found := map[string]string{}
	for lines := bufio.NewScanner(io.LimitReader(response.Body, maxMetricsBytes)); lines.Scan(); {
		name, value, _ := strings.Cut(lines.Text(), " ")
		found[name] = value
	}
	values := make([]int64, len(names))
	for i, name := range names {
		value, err := strconv.ParseFloat(found[name], 64)
		if err != nil {
			return nil, fmt.Errorf("%s has no metric %s", baseURL, name)
		}
		values[i] = int64(value)
	}
	return values, nil
}
