package report

import (
	_ "embed" // the page
	"io"
	"strings"

	"github.com/metapilot/metapilot/internal/render"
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

// object is a manifest whose lines know what they are.
type object struct {
	Cell, Object string
	Lines        []struct{ Kind, Text string }
}

// HTML is one page that needs no network: no script, no font, no picture.
func HTML(out io.Writer, r *Report, l Limits) error {
	s := pageData{Document: r.document(l), Errors: r.Red, Risks: r.flags(), Warnings: r.Warnings}
	for i := range r.Manifests {
		s.Objects = append(s.Objects, objectOf(&r.Manifests[i]))
	}
	return page.Execute(out, s)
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
