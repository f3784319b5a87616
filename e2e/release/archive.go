package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"strings"
	"time"
)

// fileTime is the modification time of every archived file. It is not 1970, which some versions of tar warn about.
var fileTime = time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)

// entry is a file, or a directory if its name ends in a slash.
type entry struct {
	name string
	mode int64
	data []byte
}

// tarGzip returns an archive that depends on nothing but the entries: it has no owners and no real times.
func tarGzip(entries ...entry) ([]byte, error) {
	var out bytes.Buffer
	compressed := gzip.NewWriter(&out)
	w := tar.NewWriter(compressed)
	for _, e := range entries {
		header := &tar.Header{Name: e.name, Mode: e.mode, Size: int64(len(e.data)), ModTime: fileTime, Typeflag: tar.TypeReg}
		if strings.HasSuffix(e.name, "/") {
			header.Typeflag = tar.TypeDir
		}
		if err := w.WriteHeader(header); err != nil {
			return nil, err
		}
		if _, err := w.Write(e.data); err != nil {
			return nil, err
		}
	}
	err := errors.Join(w.Close(), compressed.Close())
	return out.Bytes(), err
}
