package sizetable

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/format/units"
)

// components are a tenant's components. Other workloads have no cluster size, so a table cannot apply to them.
var components = []string{"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"}

func checkComponent(name string) error {
	if !slices.Contains(components, name) && !etcdnames.IsEtcd(name) {
		return fmt.Errorf("components.%s: unknown component; use one of %s", name, strings.Join(components, ", "))
	}
	return nil
}

var documentSeparator = regexp.MustCompile(`(?m)^---`)

// checkSingleDocument rejects a second YAML document, which the parser would ignore.
func checkSingleDocument(text []byte) error {
	documents := 0
	for _, document := range documentSeparator.Split(string(text), -1) {
		if value, err := yaml.YAMLToJSON([]byte(document)); err != nil || string(value) != "null" {
			documents++
		}
	}
	if documents > 1 {
		return errors.New("the size table has several YAML documents: list all components in one")
	}
	return nil
}

// invalidQuantities returns an error with each invalid quantity's path and a remedy. The parser's error has neither.
func invalidQuantities(text []byte) (err error) {
	var loose struct {
		Components map[string][]struct{ UpTo, Floor map[string]any }
	}
	if yaml.Unmarshal(text, &loose) != nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(loose.Components)) {
		for i, row := range loose.Components[name] {
			path := fmt.Sprintf("components.%s[%d].", name, i)
			err = errors.Join(err, checkQuantity(path+"upTo.bytes", row.UpTo["bytes"]),
				checkQuantity(path+"floor.cpu", row.Floor["cpu"]), checkQuantity(path+"floor.memory", row.Floor["memory"]))
		}
	}
	return err
}

func checkQuantity(path string, value any) error {
	text := fmt.Sprint(value)
	if _, err := resource.ParseQuantity(text); value != nil && err != nil {
		return fmt.Errorf("%s is %q: %s", path, text, units.QuantityHint(text))
	}
	return nil
}
