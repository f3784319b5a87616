package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/kvass/coordinator/web"
	"github.com/metapilot/metapilot/kvass/wire"
)

func explainCommand() *cobra.Command {
	var address string
	var access wire.Access
	c := &cobra.Command{
		Use: "explain <target>", Short: "Show which shard scrapes a target, and why",
		Args: func(c *cobra.Command, args []string) error {
			if len(args) != 1 {
				return fmt.Errorf("expected one target, got %d; usage: %s", len(args), c.UseLine())
			}
			return nil
		},
		Example: "  kvass explain 10.0.0.1:9100\n  kvass explain http://10.0.0.1:9100/metrics\n  kvass explain 'tenant=\"a\"'",
		RunE: func(c *cobra.Command, args []string) error {
			found, err := fetchExplanations(c.Context(), &access, address, args[0])
			if err != nil {
				return err
			}
			if found.Waits != "" { // The reason why the coordinator has not assigned targets yet.
				return fmt.Errorf("no assignment yet: %s", found.Waits)
			}
			if len(found.Targets) == 0 {
				return fmt.Errorf("no target has %q in its URL or labels; check whether the job's relabel_configs drop it", args[0])
			}
			for i := range found.Targets {
				printExplanation(c.OutOrStdout(), &found.Targets[i])
			}
			return nil
		},
	}
	c.Flags().StringVar(&address, "coordinator", "http://127.0.0.1:9096", "URL of a coordinator.")
	accessFlags(c.Flags(), &access)
	return c
}

func fetchExplanations(ctx context.Context, access *wire.Access, address, target string) (*web.Explanations, error) {
	client, err := access.Client()
	if err != nil {
		return nil, err
	}
	endpoint := strings.TrimSuffix(address, "/") + "/v1/explain?target=" + url.QueryEscape(target)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, endpoint, http.NoBody)
	if err != nil {
		return nil, err
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, fmt.Errorf("%w; set --coordinator to the URL of a coordinator", err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		body, _ := io.ReadAll(io.LimitReader(response.Body, 1000)) // The status suffices if this fails.
		return nil, fmt.Errorf("%s returned %s: %s", address, response.Status, strings.TrimSpace(string(body)))
	}
	found := &web.Explanations{}
	return found, json.NewDecoder(response.Body).Decode(found)
}

func printExplanation(w io.Writer, e *web.Explanation) {
	fmt.Fprintf(w, "%s\n  job %s, key %s\n", e.Target, e.Job, e.Key)
	if e.Shard == "" {
		fmt.Fprintf(w, "  not scraped: no shard has free capacity\n")
	} else {
		fmt.Fprintf(w, "  on shard %s, which is %.0f%% full: %s\n", e.Shard, 100*e.Full, e.Stage)
	}
	fmt.Fprintf(w, "  %.0f series (source: %s)\n", e.Series, e.Estimate)
	if s := e.Status; s != nil {
		fmt.Fprintf(w, "  health %s, assigned at %s", s.Health, s.Since.Format(time.RFC3339))
		if !s.Scraped.IsZero() {
			fmt.Fprintf(w, ", last scraped at %s", s.Scraped.Format(time.RFC3339))
		}
		if s.Error != "" {
			fmt.Fprintf(w, ": %s", s.Error)
		}
		fmt.Fprintln(w)
	}
	for _, m := range e.Moves {
		fmt.Fprintf(w, "  %s moved from %s to %s: %s\n", m.At.Format(time.RFC3339), m.From, m.To, m.Why)
	}
}
