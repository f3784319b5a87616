package report

import (
	"testing"

	"github.com/metapilot/metapilot/scaler/model"
)

func TestFirstRequestIsAddedButFirstLimitIsNot(t *testing.T) {
	var c change
	memory := model.Amounts{Memory: 300 << 20}
	c.setResize(model.Size{}, model.Size{Requests: memory, Limits: memory}, 2)
	if want := (change{added: model.Size{Requests: model.Amounts{Memory: 600 << 20}}}); c != want {
		t.Errorf("got %+v, want %+v", c, want)
	}
}
