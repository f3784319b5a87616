package drift

import (
	"testing"

	"github.com/metapilot/metapilot/scaler/model"
)

func TestRestored(t *testing.T) {
	size := func(cpu, cpuLimit, memory, limit int64) model.Size {
		return model.Size{Requests: model.Amounts{CPU: cpu, Memory: memory}, Limits: model.Amounts{CPU: cpuLimit, Memory: limit}}
	}
	decided := size(50, 100, 512, 768)
	for name, c := range map[string]struct{ template, want model.Size }{
		"everything was removed":          {model.Size{}, decided},
		"only the changed limit is left":  {size(0, 0, 0, 768), decided},
		"memory was removed, CPU is set":  {size(200, 0, 0, 0), size(200, 0, 512, 768)},
		"the CPU limit was removed alone": {size(50, 0, 512, 768), model.Size{}},
		"other limits without requests":   {size(0, 300, 0, 256), model.Size{}},
	} {
		if got := restored(c.template, decided); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
