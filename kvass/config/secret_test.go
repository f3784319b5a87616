package config_test

import (
	"strings"
	"testing"
)

// FuzzSecret checks that no error contains a password, whatever its value and syntax.
func FuzzSecret(f *testing.F) {
	for place := range secrets {
		for _, around := range [][2]string{{"", ""}, {"*", ""}, {"&", " x"}, {"!", ""}, {"{{ ", " }}"}, {"a/", "#b"}, {"%", ": x"}, {`"`, `\q"`}} {
			f.Add(uint8(place), around[0], around[1])
		}
	}
	folder := f.TempDir()
	f.Fuzz(func(t *testing.T, place uint8, before, after string) {
		if strings.ContainsAny(before+after, "\n\r\u0085\u2028\u2029") {
			return // it may be the name of a job then
		}
		text := strings.Replace(secrets[int(place)%len(secrets)], "SECRET", before+"hunter2"+after, 1)
		said := ""
		if read, err := readText(t, folder, []byte(text)); err != nil {
			said = err.Error()
		} else {
			said = strings.Join(read.Warnings, "\n")
		}
		if strings.Contains(said, "hunter2") {
			t.Errorf("a secret is said: %s\n%s", said, text)
		}
	})
}

// secrets are places where one can be.
var secrets = []string{
	"scrape_configs:\n- job_name: a\n  basic_auth:\n    username: u\n    password: SECRET\n",
	"scrape_configs:\n- job_name: a\n  bearer_token: SECRET\n  scrape_interval: soon\n",
	"scrape_configs:\n- job_name: a\n  authorization:\n    credentials: SECRET\n  basic_auth: {username: u}\n",
	"scrape_configs:\n- job_name: a\n  proxy_url: http://u:SECRET@localhost:1\n",
	"scrape_configs:\n- job_name: a\n  http_headers:\n    X-Token:\n      secrets:\n      - SECRET\n",
	"scrape_configs:\n- job_name: a\n  http_sd_configs:\n  - url: http://u:SECRET@localhost:1/targets\n",
	"remote_write:\n- url: http://u:SECRET@localhost:1/write\n",
	"remote_write:\n- url: http://localhost:1/write\n  oauth2:\n    client_id: a\n    client_secret: SECRET\n",
}
