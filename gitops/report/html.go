package report

import (
	_ "embed" // the page
	"io"
	"strings"

	"github.com/metapilot/metapilot/internal/format/render"
)

//go:embed page.html
var pageText string

var page = render.MustParsePage(pageText)

// pageData is what the HTML template shows.
type pageData struct {
	*render.Document
	Errors, Risks, Warnings []string
	Objects                 []object
}

// object is a manifest's diff, with a CSS class for each line.
type object struct {
	Cell, Object string
	Lines        []struct{ Kind, Text string }
}

// HTML writes a self-contained page, without scripts or external resources.
func HTML(out io.Writer, r *Report, l Limits) error {
	data := pageData{Document: r.document(l), Errors: r.Red, Risks: r.risks(), Warnings: r.Warnings}
	for i := range r.Manifests {
		data.Objects = append(data.Objects, objectOf(&r.Manifests[i]))
	}
	return page.Execute(out, data)
}

func objectOf(m *Manifest) object {
	o := object{Cell: m.Cell, Object: m.Object}
	for line := range strings.Lines(m.Diff) {
		kind := "same"
		switch line[0] {
		case '+':
			kind = "more"
		case '-':
			kind = "less"
		case '@':
			kind = "at"
		}
		o.Lines = append(o.Lines, struct{ Kind, Text string }{kind, strings.TrimSuffix(line, "\n")})
	}
	return o
}
