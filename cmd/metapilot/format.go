package main

import (
	"github.com/metapilot/metapilot/internal/render"
	"github.com/metapilot/metapilot/scaler/explain"
)

func column(name string) render.Column { return render.Column{Name: name} }
func wrappedColumn(name string) render.Column {
	return render.Column{Name: name, Layout: render.Wrapped}
}
func belowColumn(name string) render.Column { return render.Column{Name: name, Layout: render.Below} }
func wideColumn(name string) render.Column  { return render.Column{Name: name, Layout: render.WideOnly} }

func field(name, value string) render.Field { return render.Field{Name: name, Value: value} }

const tenantNotReconciled = explain.TenantNotReconciled

// Helpers that the commands share with the console.
var (
	formatAge          = explain.FormatAge
	formatTime         = explain.FormatTime
	formatCondition    = explain.FormatCondition
	formatSize         = explain.FormatSize
	sizeChanges        = explain.SizeChanges
	formatSaving       = explain.FormatSaving
	abnormalConditions = explain.AbnormalConditions
	tenantMessage      = explain.TenantMessage
	trueCondition      = explain.TrueCondition
	formatOverride     = explain.FormatOverride
	targetName         = explain.TargetName
	takesPrecedence    = explain.TakesPrecedence
	scalerDowntime     = explain.ScalerDowntime
)
