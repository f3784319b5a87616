package doccheck

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	fencedBlock  = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	codeSpan     = regexp.MustCompile("`[^`\n]*`")
	inlineLink   = regexp.MustCompile(`\[([^\]]*)\]\(([^)\s]+)\)`)
	heading      = regexp.MustCompile(`(?m)^#{1,6} +(.+?) *$`)
	htmlAnchor   = regexp.MustCompile(`<a (?:id|name)="([^"]+)"`)
	notInAnchors = regexp.MustCompile(`[^\pL\pN_ -]`)
	urlScheme    = regexp.MustCompile(`^[a-z]+:`)
)

// relativeLinks returns the targets of the inline links and images outside code that are not URLs.
func relativeLinks(markdown string) []string {
	prose := codeSpan.ReplaceAllString(fencedBlock.ReplaceAllString(markdown, ""), "")
	var targets []string
	for _, link := range inlineLink.FindAllStringSubmatch(prose, -1) {
		if !urlScheme.MatchString(link[2]) {
			targets = append(targets, link[2])
		}
	}
	return targets
}

// anchors returns the fragments that GitHub derives from the headings, followed by the explicit HTML anchors.
func anchors(markdown string) []string {
	prose := fencedBlock.ReplaceAllString(markdown, "")
	var all []string
	seen := map[string]int{}
	for _, h := range heading.FindAllStringSubmatch(prose, -1) {
		title := strings.ToLower(inlineLink.ReplaceAllString(h[1], "$1"))
		anchor := strings.ReplaceAll(notInAnchors.ReplaceAllString(title, ""), " ", "-")
		repeats := seen[anchor]
		seen[anchor]++
		if repeats > 0 {
			anchor = fmt.Sprintf("%s-%d", anchor, repeats)
		}
		all = append(all, anchor)
	}
	for _, a := range htmlAnchor.FindAllStringSubmatch(prose, -1) {
		all = append(all, a[1])
	}
	return all
}

func TestMarkdownScanning(t *testing.T) {
	const page = "# Why is `mode.down` blocked?\n" +
		"See [a\nwrapped link](a.md#b), ![a picture](c.svg), [`code`](#d), [a URL](https://example.org) and `[x](y)`.\n" +
		"```sh\n# a comment\n[not](a-link)\n```\n" +
		"## Roll back, [undo](e.md)\n## Roll back, undo\n<a id=\"old\"></a>\n"
	if got, want := relativeLinks(page), []string{"a.md#b", "c.svg", "#d", "e.md"}; !slices.Equal(got, want) {
		t.Errorf("links are %q, want %q", got, want)
	}
	want := []string{"why-is-modedown-blocked", "roll-back-undo", "roll-back-undo-1", "old"}
	if got := anchors(page); !slices.Equal(got, want) {
		t.Errorf("anchors are %q, want %q", got, want)
	}
}
