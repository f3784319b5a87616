package machine

import (
	"strings"
	"testing"
)

func TestOnlyAContainerdThatWeInstallIsDisabled(t *testing.T) {
	for _, tc := range []struct {
		missing           string
		systemd, disabled bool
	}{{"containerd", true, true}, {"containerd", false, false}, {"runc", true, false}} {
		commands := installCommands([]Package{{Name: tc.missing}}, tc.systemd)
		last := strings.Join(commands[len(commands)-1], " ")
		if disabled := last == "systemctl disable --now containerd.service"; disabled != tc.disabled {
			t.Errorf("%+v: the last command is %q", tc, last)
		}
	}
}
