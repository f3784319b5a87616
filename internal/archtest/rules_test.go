package archtest

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// module is the prefix of all import paths in this repository.
const module = "github.com/metapilot/metapilot"

// problem says what is wrong at a place, and what to do instead.
type problem struct {
	path    string
	line    int
	wrong   string
	instead string
}

func (p problem) String() string {
	return fmt.Sprintf("%s:%d: %s; %s", p.path, p.line, p.wrong, p.instead)
}

// checkAll applies every rule.
func checkAll(t tree) []problem {
	var all []problem
	for _, rule := range []func(tree) []problem{
		checkDirections, checkAPI, checkLinks, checkZones, checkPureImports, checkClock, checkNames, checkHeaders,
		checkFiles, checkReconcilers, checkFunctions, checkScalerSize, checkScalerImports,
	} {
		all = append(all, rule(t)...)
	}
	return all
}

var components = []string{"operators", "recommender", "scaler", "kvass", "gitops", "etcdagent", "gateway"}

// importable lists what each top-level directory may import besides itself: cmd -> forecast -> components -> internal
// -> api. e2e and hack use the whole product from outside, so they may import what cmd may.
var importable = map[string][]string{
	"api":         {},
	"charts":      {},
	"internal":    {"api"},
	"operators":   {"internal", "api"},
	"recommender": {"internal", "api"},
	"scaler":      {"internal", "api"},
	"kvass":       {"internal", "api"},
	"gitops":      {"charts", "internal", "api"},
	"etcdagent":   {"internal", "api"},
	"gateway":     {"internal", "api"},
	"forecast":    append([]string{"internal", "api"}, components...),
	"console":     append([]string{"internal", "api"}, components...),
	"cmd":         append([]string{"charts", "console", "forecast", "internal", "api"}, components...),
	"e2e":         append([]string{"console", "forecast", "internal", "api"}, components...),
	"hack":        append([]string{"forecast", "internal", "api"}, components...),
}

// layerOf returns a folder's top-level directory, or cmd/<binary>.
func layerOf(folder string) string {
	elements := strings.SplitN(folder, "/", 3)
	if elements[0] == "cmd" && len(elements) > 1 {
		return path.Join(elements[:2]...)
	}
	return elements[0]
}

// kindOf returns a layer's key in importable.
func kindOf(layer string) string { return strings.SplitN(layer, "/", 2)[0] }

// ours returns the folder of an imported package if it is one of this repository.
func ours(imported string) (folder string, ok bool) { return strings.CutPrefix(imported, module+"/") }

// shown is how messages name an imported package: those of ours by their folder.
func shown(imported string) string { return strings.TrimPrefix(imported, module+"/") }

func standard(imported string) bool {
	first, _, _ := strings.Cut(imported, "/")
	return !strings.Contains(first, ".")
}

// within reports whether a slash-separated path is parent or below it.
func within(name, parent string) bool { return name == parent || strings.HasPrefix(name, parent+"/") }

func withinAny(name string, parents []string) bool {
	return slices.ContainsFunc(parents, func(parent string) bool { return within(name, parent) })
}

// checkDirections keeps imports going one way. A test may use internal's tools wherever it lies.
func checkDirections(t tree) []problem {
	var found []problem
	for _, f := range t {
		layer := layerOf(f.folder())
		allowed, known := importable[kindOf(layer)]
		if !known {
			found = append(found, problem{f.path, f.pkg.line, "is in an unknown top-level directory",
				"move it to one of " + strings.Join(slices.Sorted(maps.Keys(importable)), ", ")})
			continue
		}
		for _, i := range f.imports {
			folder, own := ours(i.name)
			to := layerOf(folder)
			if !own || to == layer || slices.Contains(allowed, to) || f.test() && to == "internal" {
				continue
			}
			found = append(found, problem{f.path, i.line, fmt.Sprintf("%s imports %s", layer, folder), importAdvice(layer, to)})
		}
	}
	return found
}

// importAdvice returns what to do instead of a forbidden import.
func importAdvice(from, to string) string {
	switch {
	case kindOf(to) == "cmd":
		return "nothing imports cmd, so move what both need to internal or into a component"
	case from == "api":
		return "api imports nothing of ours, so move the type to api, or what uses it out of api"
	case from == "internal":
		return "internal must not depend on a component, so take the value as an argument, or move the code into the component"
	case slices.Contains(components, from) && slices.Contains(components, to):
		return "components communicate through the API server, so read the object there, or move what both need to internal"
	}
	return "imports go cmd -> forecast -> components -> internal -> api, so move what both need to internal"
}

// checkScalerImports keeps the packages below scaler/ independent of the controller.
func checkScalerImports(t tree) []problem {
	var found []problem
	for _, f := range t.production() {
		for _, i := range f.imports {
			if within(f.folder(), "scaler") && i.name == module+"/scaler" {
				found = append(found, problem{f.path, i.line, f.folder() + " imports the controller package scaler",
					"import the package in scaler/internal that scaler/compat.go forwards to"})
			}
		}
	}
	return found
}

// checkAPI limits the dependencies of api, because everyone who imports the types inherits them.
func checkAPI(t tree) []problem {
	var found []problem
	for _, f := range t.production() {
		if layerOf(f.folder()) != "api" {
			continue
		}
		for _, i := range f.imports {
			if _, own := ours(i.name); !own && !standard(i.name) && !within(i.name, "k8s.io/apimachinery") {
				found = append(found, problem{f.path, i.line, "api imports " + i.name,
					"api may import only k8s.io/apimachinery and the standard library, so declare the type here, or move the code out of api"})
			}
		}
	}
	return found
}

// sidecarBinary runs in users' Prometheus pods, so it must stay small and free of controller code.
const sidecarBinary = "cmd/kvass"

// tooHeavy is what the sidecar binary must not link.
var tooHeavy = []string{module + "/operators", module + "/recommender", module + "/scaler", "sigs.k8s.io/controller-runtime"}

// checkLinks checks the sidecar binary's transitive imports.
func checkLinks(t tree) []problem {
	chains := linked(t.production(), sidecarBinary, tooHeavy)
	var found []problem
	for _, f := range t.production() {
		chain, ok := chains[f.folder()]
		if !ok {
			continue
		}
		for _, i := range f.imports {
			if withinAny(i.name, tooHeavy) {
				found = append(found, problem{f.path, i.line, fmt.Sprintf("%s links %s (%s)", sidecarBinary, shown(i.name), chain),
					"it must not carry controller code, so move what needs this to a package that it does not import"})
			}
		}
	}
	return found
}

// linked returns the repository's packages that a binary links, each with its import chain. It does not follow imports of
// tooHeavy.
func linked(t tree, binary string, tooHeavy []string) map[string]string {
	next := map[string][]string{}
	chains := map[string]string{}
	for _, f := range t {
		if within(f.folder(), binary) {
			chains[f.folder()] = f.folder()
		}
		for _, i := range f.imports {
			if folder, own := ours(i.name); own && !withinAny(i.name, tooHeavy) {
				next[f.folder()] = append(next[f.folder()], folder)
			}
		}
	}
	for queue := slices.Sorted(maps.Keys(chains)); len(queue) > 0; queue = queue[1:] {
		for _, folder := range next[queue[0]] {
			if _, known := chains[folder]; !known {
				chains[folder] = chains[queue[0]] + " -> " + folder
				queue = append(queue, folder)
			}
		}
	}
	return chains
}

// timeZonePackage loads time zones by name.
const timeZonePackage = "scaler/calendar"

// checkZones requires binaries that load time zones to embed them, because images have no zoneinfo files.
func checkZones(t tree) []problem {
	var found []problem
	embeds := map[string]bool{}
	for _, f := range t.production() {
		for _, i := range f.imports {
			embeds[f.folder()] = embeds[f.folder()] || i.name == "time/tzdata"
		}
	}
	for _, f := range t.production() {
		if f.pkg.name != "main" || path.Base(f.path) != "main.go" || kindOf(layerOf(f.folder())) != "cmd" || embeds[f.folder()] {
			continue
		}
		if chain, reads := linked(t.production(), f.folder(), nil)[timeZonePackage]; reads {
			found = append(found, problem{f.path, f.pkg.line, fmt.Sprintf("%s reads time zones (%s), and images have no zoneinfo files", f.folder(), chain),
				`import _ "time/tzdata" there`})
		}
	}
	return found
}

// checkNames rejects generic package names.
func checkNames(t tree) []problem {
	var found []problem
	seen := map[string]bool{}
	for _, f := range t {
		name := strings.TrimSuffix(f.pkg.name, "_test")
		if seen[f.folder()] || !slices.Contains([]string{"util", "utils", "common", "helper", "helpers", "misc"}, name) {
			continue
		}
		seen[f.folder()] = true
		found = append(found, problem{f.path, f.pkg.line, fmt.Sprintf("package %s says nothing about what it holds", name),
			"name it after the one thing that it provides, in the singular, or move its parts to where they are used"})
	}
	return found
}
