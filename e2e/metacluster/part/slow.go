package part

import "time"

// timeoutArgs returns the flags that scale a control-plane program's default timeouts by TimeoutFactor.
func (c Config) timeoutArgs(program string) []string {
	if c.TimeoutFactor <= 1 {
		return nil
	}
	switch program {
	case "etcd": // its request timeout grows with the election timeout
		return []string{
			flag("heartbeat-interval", c.scale(100*time.Millisecond).Milliseconds()),
			flag("election-timeout", c.scale(time.Second).Milliseconds()),
		}
	case "kube-apiserver":
		return []string{
			flag("etcd-healthcheck-timeout", c.scale(2*time.Second)),
			flag("etcd-readycheck-timeout", c.scale(2*time.Second)),
		}
	default: // kube-controller-manager and kube-scheduler exit when they cannot renew their lease in time
		return []string{
			flag("leader-elect-lease-duration", c.scale(15*time.Second)),
			flag("leader-elect-renew-deadline", c.scale(10*time.Second)),
			flag("leader-elect-retry-period", c.scale(2*time.Second)),
		}
	}
}

func (c Config) scale(d time.Duration) time.Duration {
	return d * time.Duration(max(1, c.TimeoutFactor))
}
