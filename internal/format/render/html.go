package render

import (
	_ "embed" // For the shared templates.
	"html/template"
)

//go:embed document.html
var sharedTemplates string

// MustParsePage parses the template of an HTML page, and panics if it is invalid. The page can call the templates
// "style", inside its style element, and "document", with a Document. The latter omits the title and the alerts.
func MustParsePage(page string) *template.Template {
	functions := template.FuncMap{"more": More[int], "notesTitle": func() string { return NotesTitle }}
	shared := template.Must(template.New("shared").Funcs(functions).Parse(sharedTemplates))
	return template.Must(shared.New("page").Parse(page))
}
