// Package timeout scales the timeouts of the meta cluster, the demo and the e2e scenarios for a slow or busy machine.
// The environment variable PATIENCE is the factor.
package timeout

import (
	"fmt"
	"os"
	"strconv"
	"time"
)

const variable = "PATIENCE"

// maxFactor keeps etcd's scaled election timeout within the 50 s that etcd accepts.
const maxFactor = 50

// Check returns an error if PATIENCE is set to an invalid value.
func Check() error {
	_, err := parse()
	return err
}

// Factor returns PATIENCE, or 1 if it is unset or invalid.
func Factor() int {
	factor, err := parse()
	if err != nil {
		return 1
	}
	return factor
}

// Scale multiplies a timeout by the factor.
func Scale(d time.Duration) time.Duration { return d * time.Duration(Factor()) }

func parse() (int, error) {
	text := os.Getenv(variable)
	if text == "" {
		return 1, nil
	}
	factor, err := strconv.Atoi(text)
	if err != nil || factor < 1 || factor > maxFactor {
		return 0, fmt.Errorf("%s is %q; it multiplies timeouts and must be a whole number from 1 to %d", variable, text, maxFactor)
	}
	return factor, nil
}
