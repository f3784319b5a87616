package manifest

import (
	"bytes"
	"errors"
	"fmt"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
)

const byteOrderMark = "\ufeff"

// UTF8 converts UTF-16, which Windows PowerShell writes, to UTF-8, and removes a byte order mark. It returns an error
// for other encodings.
func UTF8(text []byte) ([]byte, error) {
	if order, found := utf16Order(text); found {
		if len(text)%2 != 0 {
			return nil, errors.New("the file is truncated UTF-16; save it as UTF-8")
		}
		var err error
		if text, err = unicode.UTF16(order, unicode.UseBOM).NewDecoder().Bytes(text); err != nil {
			return nil, fmt.Errorf("the file is invalid UTF-16 (%w); save it as UTF-8", err)
		}
	}
	number := 0
	for line := range bytes.Lines(text) {
		number++
		if !utf8.Valid(line) || bytes.IndexByte(line, 0) >= 0 {
			return nil, fmt.Errorf("line %d: the text is neither UTF-8 nor UTF-16; save the file as UTF-8", number)
		}
	}
	return bytes.TrimPrefix(text, []byte(byteOrderMark)), nil
}

// utf16Order detects UTF-16 by its byte order mark, or else by the zero byte of a first ASCII character.
func utf16Order(text []byte) (order unicode.Endianness, found bool) {
	if len(text) < 2 {
		return order, false
	}
	switch first := string(text[:2]); {
	case first == "\xff\xfe", text[0] != 0 && text[1] == 0:
		return unicode.LittleEndian, true
	case first == "\xfe\xff", text[0] == 0 && text[1] != 0:
		return unicode.BigEndian, true
	}
	return order, false
}
