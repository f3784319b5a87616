package gitops

import (
	"archive/zip"
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os/exec"
	"strconv"
	"strings"
)

// blob is a file of a commit.
type blob struct {
	name, hash string
	mode       fs.FileMode
}

// pack returns the files of a commit as a zip archive. It does not use git archive, which omits or changes the files
// that have the attributes export-ignore or export-subst.
func pack(ctx context.Context, top, commit string) ([]byte, error) {
	blobs, size, err := listBlobs(ctx, top, commit)
	if err != nil {
		return nil, err
	}
	var hashes strings.Builder
	for _, b := range blobs {
		hashes.WriteString(b.hash + "\n")
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	cmd := exec.CommandContext(ctx, "git", "-C", top, "cat-file", "--buffer", "--batch=%(objectsize)")
	cmd.Stdin = strings.NewReader(hashes.String())
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, err
	}
	packed := bytes.NewBuffer(make([]byte, 0, size))
	if err = writeArchive(packed, blobs, bufio.NewReader(out)); err != nil {
		cancel()
	}
	if err = errors.Join(err, cmd.Wait()); err != nil {
		return nil, fmt.Errorf("reading the files of commit %s: %w", commit, err)
	}
	return packed.Bytes(), nil
}

// listBlobs also returns an upper bound of the archive's size.
func listBlobs(ctx context.Context, top, commit string) (blobs []blob, size int, err error) {
	listing, err := git(ctx, top, "ls-tree", "-r", "-z", "--long", commit)
	for line := range strings.SplitSeq(string(listing), "\x00") {
		description, name, _ := strings.Cut(line, "\t")
		fields := strings.Fields(description) // Mode, type, hash and size.
		if len(fields) != 4 || fields[1] != "blob" {
			continue
		}
		b := blob{name: name, hash: fields[2], mode: 0o644}
		if fields[0] == "120000" {
			b.mode |= fs.ModeSymlink
		}
		n, _ := strconv.Atoi(fields[3])
		blobs, size = append(blobs, b), size+n+2*len(name)+128
	}
	return blobs, size, err
}

func writeArchive(out io.Writer, blobs []blob, contents *bufio.Reader) error {
	archive := zip.NewWriter(out)
	for _, b := range blobs {
		var size int64
		if _, err := fmt.Fscanln(contents, &size); err != nil {
			return fmt.Errorf("%s: %w", b.name, err)
		}
		header := &zip.FileHeader{Name: b.name}
		header.SetMode(b.mode)
		w, err := archive.CreateHeader(header)
		if err != nil {
			return err
		}
		if _, err := io.CopyN(w, contents, size); err != nil {
			return err
		}
		if _, err := contents.Discard(len("\n")); err != nil {
			return err
		}
	}
	return archive.Close()
}
