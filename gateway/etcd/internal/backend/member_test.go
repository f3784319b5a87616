package backend

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

func TestCheckThatOverlapsAuthEnableDoesNotCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, c := &member{}, &Cluster{}
		c.members.Store(&[]*member{m})
		check := func(when string, wantAnonymous bool) {
			m.authOffAt.Store(new(time.Now()))
			headers := m.withoutOwnUser(&transport{user: "root"}, http.Header{}, "guest")
			if got := headers.Get(anonymousHeader) != ""; got != wantAnonymous {
				t.Errorf("%s: the request is anonymous: %t", when, got)
			}
		}
		check("without auth", false)
		c.order("/etcdserverpb.Auth/AuthEnable", nil)
		time.Sleep(time.Second)
		check("before etcd has applied AuthEnable", true)
		time.Sleep(authInterval)
		check("after AuthEnable has failed", false)
	})
}
