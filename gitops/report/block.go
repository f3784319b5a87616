package report

import (
	"strings"

	"github.com/metapilot/metapilot/internal/render"
)

// block is a part of a page whose rows may be left out from the last one on, and never cut.
type block struct {
	title string // of what is left out altogether
	open  string
	rows  []string
	close string
	top   int // rows at most
}

// stub stands where there is no room for a block.
func (b *block) stub() string {
	return "\n**" + b.title + "**: " + render.Count(len(b.rows), "line") + " omitted to fit the size limit.\n"
}

func (b *block) more(left int) string {
	if left == 0 {
		return ""
	}
	return "\n" + render.More(left) + "\n"
}

// within a room, as much of the block as there is place for.
func (b *block) within(room int) string {
	var out strings.Builder
	out.WriteString(b.open)
	room -= len(b.open) + len(b.close) + len(b.more(len(b.rows)))
	shown := 0
	for shown < min(len(b.rows), b.top) && len(b.rows[shown]) <= room {
		room -= len(b.rows[shown])
		out.WriteString(b.rows[shown])
		shown++
	}
	if shown == 0 {
		return b.stub()
	}
	return out.String() + b.close + b.more(len(b.rows)-shown)
}

// fit blocks into a room together: the first ones have it first, and each has its stub at least.
func fit(blocks []block, room int) string {
	for i := range blocks {
		room -= len(blocks[i].stub())
	}
	var out strings.Builder
	for i := range blocks {
		room += len(blocks[i].stub())
		text := blocks[i].within(room)
		room -= len(text)
		out.WriteString(text)
	}
	return out.String()
}
