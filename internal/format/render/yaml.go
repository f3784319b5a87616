package render

import (
	"io"

	"sigs.k8s.io/yaml"
)

// YAML writes a value with the same fields as [JSON].
func YAML(out io.Writer, value any) error {
	text, err := yaml.Marshal(value)
	if err == nil {
		_, err = out.Write(text)
	}
	return err
}
