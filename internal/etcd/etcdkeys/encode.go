package etcdkeys

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"

	"go.yaml.in/yaml/v3"
)

// JSON encodes the entry, with every unprintable character escaped.
func (e Entry) JSON() ([]byte, error) {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	err := encoder.Encode(e)
	return escapeUnprintable(out.String(), func(r rune) (escaped string) {
		for _, unit := range utf16.AppendRune(nil, r) {
			escaped += fmt.Sprintf(`\u%04x`, unit)
		}
		return escaped
	}), err
}

// YAML encodes the entry, with every unprintable character escaped.
func (e Entry) YAML() ([]byte, error) {
	value, err := toJSONValue(e)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	encoder.CompactSeqIndent()
	err = encoder.Encode(yamlNode(value))
	return escapeUnprintable(out.String(), func(r rune) string { return fmt.Sprintf(`\U%08x`, r) }), err
}

// escapeUnprintable escapes what the encoders leave as it is, such as C1 controls and bidirectional overrides. Those
// occur only within double quotes.
func escapeUnprintable(text string, escape func(rune) string) []byte {
	var out bytes.Buffer
	for _, r := range text {
		if r == '\n' || unicode.IsPrint(r) {
			out.WriteRune(r)
		} else {
			out.WriteString(escape(r))
		}
	}
	return out.Bytes()
}

func yamlNode(value any) *yaml.Node {
	switch v := value.(type) {
	case map[string]any:
		node := &yaml.Node{Kind: yaml.MappingNode}
		for _, name := range slices.Sorted(maps.Keys(v)) {
			node.Content = append(node.Content, yamlNode(name), yamlNode(v[name]))
		}
		return node
	case []any:
		node := &yaml.Node{Kind: yaml.SequenceNode}
		for _, item := range v {
			node.Content = append(node.Content, yamlNode(item))
		}
		return node
	case string:
		return yamlString(v)
	case nil:
		return &yaml.Node{Kind: yaml.ScalarNode, Value: "null"}
	}
	return &yaml.Node{Kind: yaml.ScalarNode, Value: fmt.Sprint(value)}
}

// ambiguous lists the strings that Kubernetes, which reads YAML 1.1, takes for something else unless they are quoted.
var ambiguous = []string{"y", "yes", "n", "no", "on", "off", "<<"}

func yamlString(text string) *yaml.Node {
	node := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: text}
	if !printable(strings.ReplaceAll(text, "\n", "")) || strings.TrimLeft(text, " \n") != text ||
		slices.Contains(ambiguous, strings.ToLower(text)) {
		node.Style = yaml.DoubleQuotedStyle
	}
	return node
}
