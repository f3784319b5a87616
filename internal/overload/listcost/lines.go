package listcost

import (
	"bytes"
	"io"
)

// lineFeeds turns the line ends CRLF and CR into LF.
type lineFeeds struct {
	from    io.Reader
	afterCR bool
}

func (l *lineFeeds) Read(p []byte) (int, error) {
	n, err := l.from.Read(p)
	if !l.afterCR && bytes.IndexByte(p[:n], '\r') < 0 {
		return n, err
	}
	converted := p[:0]
	for _, c := range p[:n] {
		if c == '\r' {
			converted = append(converted, '\n')
		} else if c != '\n' || !l.afterCR {
			converted = append(converted, c)
		}
		l.afterCR = c == '\r'
	}
	return len(converted), err
}
