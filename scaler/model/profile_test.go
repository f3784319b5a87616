package model

import (
	"strings"
	"testing"
	"time"
)

func TestNewProfileIsNotOutOfDate(t *testing.T) {
	p := Profile{Name: "etcd", Frozen: "NothingSeen"}
	if got := p.Problem(time.Time{}); !strings.Contains(got, "is still empty") {
		t.Errorf("got %q", got)
	}
}
