package render_test

import (
	"errors"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"github.com/metapilot/metapilot/internal/format/render"
)

func exampleTable() *render.Table {
	table := &render.Table{Columns: []render.Column{
		{Name: "Tenant"}, {Name: "Pods", Numeric: true}, {Name: "Node", Layout: render.WideOnly},
		{Name: "Change", Layout: render.Wrapped}, {Name: "Reason", Layout: render.Below},
	}}
	table.Add("shop", "3", "node-1", "cpu 200m -> 150m, memory 512Mi -> 384Mi", "usage stayed below 40% of the request for 12h")
	table.Add("search", "12", "", "replicas 2 -> 1", "")
	table.Add("third", "1", "", "", "")
	table.Limit(2)
	return table
}

func TestTextTable(t *testing.T) {
	for wide, want := range map[bool]string{false: `
TENANT  PODS  CHANGE
shop       3  cpu 200m -> 150m, memory
              512Mi -> 384Mi
  Reason: usage stayed below 40% of the
          request for 12h
search    12  replicas 2 -> 1
and 1 more
`, true: `
TENANT  PODS  NODE    CHANGE                                   REASON
shop       3  node-1  cpu 200m -> 150m, memory 512Mi -> 384Mi  usage stayed below 40% of the request for 12h
search    12  -       replicas 2 -> 1                          -
and 1 more
`} {
		var out strings.Builder
		render.NewText(render.Terminal{Writer: &out, Width: 40}, wide).Table("", exampleTable())
		if "\n"+out.String() != want {
			t.Errorf("wide=%t: got\n%swant%s", wide, &out, want)
		}
	}
}

func TestSentencesWrapOnlyOnATerminal(t *testing.T) {
	for width, want := range map[int]string{
		0:  "Remedy:  raise the quota of the namespace, or free some of it\n",
		40: "Remedy:  raise the quota of the\n         namespace, or free some of it\n",
	} {
		var out strings.Builder
		text := render.NewText(&out, false)
		text.Terminal = width
		text.Fields("", render.Field{Name: "Skipped because empty"},
			render.Field{Name: "Remedy", Value: "raise the quota of the namespace, or free some of it"})
		if out.String() != want {
			t.Errorf("width %d: got\n%swant\n%s", width, &out, want)
		}
	}
}

// documentWith has the text in every place that takes one.
func documentWith(text string) *render.Document {
	field := []render.Field{{Name: "Name", Value: text}}
	columns := []render.Column{{Name: text}, {Name: "Below", Layout: render.Below}}
	return &render.Document{Title: text, Alerts: field, Fields: field, Notes: []string{text}, Tables: []render.Table{
		{Title: text, Description: text, Columns: columns, Rows: [][]string{{text, text}}},
		{Title: text, Empty: text},
	}}
}

const markup = "<b>x</b>\x1b[2J\n# a | *b* [c](https://www.example.org) @d `e` %s"

func TestTextHasNoControlCharactersFromInput(t *testing.T) {
	var got, plain strings.Builder
	err := errors.Join(render.WriteText(&got, documentWith(markup), false), render.WriteText(&plain, documentWith("x"), false))
	if err != nil {
		t.Fatal(err)
	}
	if strings.ContainsAny(got.String(), "\x1b!") || strings.Count(got.String(), "\n") != strings.Count(plain.String(), "\n") {
		t.Errorf("input changed the layout:\n%s", &got)
	}
}

func TestMarkdownEscapesInput(t *testing.T) {
	const escaped = "&lt;b&gt;x&lt;/b&gt; \\[2J &#35; a \\| \\*b\\* \\[c\\](https:&#47;/www&#46;example.org) &#64;d \\`e\\` %s"
	var got, plain strings.Builder
	if err := errors.Join(render.Markdown(&got, documentWith(markup)), render.Markdown(&plain, documentWith("X"))); err != nil {
		t.Fatal(err)
	}
	if want := strings.ReplaceAll(plain.String(), "X", escaped); got.String() != want {
		t.Errorf("got\n%swant\n%s", &got, want)
	}
	if got, want := render.MarkdownCode("diff", "```\n"), "````diff\n```\n````\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestHTMLEscapesInput(t *testing.T) {
	var out strings.Builder
	page := render.MustParsePage(`<style>{{template "style"}}</style>{{template "document" .}}`)
	if err := page.Execute(&out, documentWith(markup)); err != nil {
		t.Fatal(err)
	}
	root, err := html.Parse(strings.NewReader(out.String()))
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for node := range root.Descendants() {
		if node.Type == html.TextNode && strings.TrimSpace(node.Data) == markup {
			found++
		}
	}
	if found != 9 {
		t.Errorf("the text appears literally %d times, want 9:\n%s", found, &out)
	}
}

type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, errors.New("no space left") }

func TestWriteErrorsAreReturned(t *testing.T) {
	if render.WriteText(fullDisk{}, documentWith("x"), false) == nil || render.Markdown(fullDisk{}, documentWith("x")) == nil {
		t.Error("a write error was dropped")
	}
}

func TestCount(t *testing.T) {
	for n, want := range map[int]string{0: "0 pods", 1: "1 pod", 999: "999 pods", 1234567: "1,234,567 pods", -100: "-100 pods"} {
		if got := render.Count(n, "pod"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
