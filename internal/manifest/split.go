package manifest

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strings"
)

// document is one YAML document or JSON value of a file.
type document struct {
	text   []byte
	offset int // The number of lines before it.
	isJSON bool
}

// lineBreaks also removes the byte order marks of concatenated files.
var lineBreaks = strings.NewReplacer(
	"\r\n"+byteOrderMark, "\n", "\n"+byteOrderMark, "\n", "\r\n", "\n", "\r", "\n")

// split returns the documents of a file, including empty ones.
func split(text []byte) (documents []document) {
	text = []byte(lineBreaks.Replace(string(text)))
	var start, startLine, position, number int
	for line := range bytes.Lines(text) {
		if length := separatorLength(line); length > 0 {
			documents = append(documents, splitJSON(document{text: text[start:position], offset: startLine})...)
			start, startLine = position+length, number
		}
		position, number = position+len(line), number+1
	}
	return append(documents, splitJSON(document{text: text[start:], offset: startLine})...)
}

// separatorLength returns the length of the marker with which a line starts or ends a document, or zero. Content may
// follow the marker on the same line.
func separatorLength(line []byte) int {
	if !bytes.HasPrefix(line, []byte("---")) && !bytes.HasPrefix(line, []byte("...")) {
		return 0
	}
	rest := bytes.TrimLeft(line[3:], " \t")
	if len(rest) > 0 && len(rest) == len(line)-3 && rest[0] != '\n' && rest[0] != '#' {
		return 0
	}
	return len(line) - len(rest)
}

// splitJSON returns the values of a JSON stream. Any other document is returned unchanged.
func splitJSON(d document) (values []document) {
	if !bytes.HasPrefix(bytes.TrimSpace(d.text), []byte("{")) {
		return []document{d}
	}
	decoder := json.NewDecoder(bytes.NewReader(d.text))
	for start, offset := 0, d.offset; ; {
		var raw json.RawMessage
		switch err := decoder.Decode(&raw); {
		case errors.Is(err, io.EOF):
			return values
		case err != nil:
			return append(values, document{text: d.text[start:], offset: offset})
		}
		end := int(decoder.InputOffset())
		values = append(values, document{text: d.text[start:end], offset: offset, isJSON: true})
		start, offset = end, offset+bytes.Count(d.text[start:end], []byte("\n"))
	}
}
