package etcdflags

import (
	"cmp"
	"math"
	"strconv"
	"strings"
)

const (
	// QuotaFlag limits the size of the database.
	QuotaFlag = "quota-backend-bytes"
	// DefaultQuota is what etcd uses if QuotaFlag is missing or 0.
	DefaultQuota int64 = 2 << 30
	// NoQuota is the quota of an etcd that accepts any amount of data.
	NoQuota int64 = math.MaxInt64
)

// ParseQuota returns the quota in bytes for a value of QuotaFlag, which is empty if the flag is missing. A negative value
// turns the quota off. So does an invalid one here, because the preflight pod reports that.
func ParseQuota(value string) int64 {
	quota, err := strconv.ParseInt(cmp.Or(value, "0"), 0, 64)
	if err != nil || quota < 0 {
		return NoQuota
	}
	return cmp.Or(quota, DefaultQuota)
}

// Quota returns the quota in bytes that a member's arguments set.
func Quota(args []string) int64 {
	value := ""
	for _, arg := range args {
		if v, found := strings.CutPrefix(arg, "--"+QuotaFlag+"="); found {
			value = v
		}
	}
	return ParseQuota(value)
}
