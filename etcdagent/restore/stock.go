package restore

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"os"

	"github.com/metapilot/metapilot/etcdagent/internal/database"
	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/writeback"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	// stockName is the name of a file from "etcdctl snapshot save" (a stock snapshot). It is restored if the prefix
	// holds no backup.
	stockName = agentapi.StockSnapshotName
	// stockAlignment is a divisor of every database size, so the remainder shows whether etcd appended its SHA-256.
	stockAlignment = 512
)

func isNoBackup(err error) bool {
	return err != nil && agentapi.AsRefusal(err).Reason == agentapi.ReasonNoBackup
}

// openStock opens the stock snapshot. If there is none, it returns the error noBackup.
func (b *Backup) openStock(ctx context.Context, request Request, noBackup error) (io.ReadCloser, Result, error) {
	in, err := b.store.Get(ctx, stockName)
	if errors.Is(err, fs.ErrNotExist) {
		err = noBackup
	}
	if err != nil {
		return nil, Result{}, err
	}
	result := Result{Foreign: request.Owner != "" || request.Cluster != ""}
	if result.Foreign && !request.AllowForeign {
		in.Close()
		return nil, result, agentapi.Refuse(agentapi.ReasonForeign,
			"%s does not say which cluster it belongs to; set allowForeign to accept it", stockName)
	}
	return in, result, nil
}

func (b *Backup) restoreStock(ctx context.Context, request Request, path string, noBackup error) (Result, error) {
	in, result, err := b.openStock(ctx, request, noBackup)
	if err != nil {
		return result, err
	}
	defer in.Close()
	request.report("downloading %s", stockName)
	if err := saveStock(ctx, in, path); err != nil {
		return result, err
	}
	summary, err := database.Summarize(path, nil)
	if err == nil {
		result.EtcdVersion, err = database.ClusterVersion(path)
	}
	if err != nil {
		return result, format.Corrupt(stockName, err.Error())
	}
	if !request.Time.IsZero() || request.Revision != 0 && request.Revision != summary.Revision {
		return result, agentapi.Refuse(agentapi.ReasonOutOfRange, "%s has only revision %d, and no time", stockName, summary.Revision)
	}
	return result, compactAndFillResult(ctx, request, path, summary, &result)
}

// saveStock writes a stock snapshot to path, and verifies and removes its checksum, as etcdutl does.
func saveStock(ctx context.Context, in io.Reader, path string) (err error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	size, err := io.Copy(cancelableWriter{ctx, writeback.NewWriter(file)}, in)
	if err != nil {
		return err
	}
	if size%stockAlignment != sha256.Size {
		return agentapi.Refuse(agentapi.ReasonTruncated,
			"%s does not end with a checksum; it is incomplete, or was not made by etcdctl snapshot save", stockName)
	}
	size -= sha256.Size
	sum, recorded := sha256.New(), make([]byte, sha256.Size)
	_, hashErr := io.Copy(sum, io.NewSectionReader(file, 0, size))
	if _, err := file.ReadAt(recorded, size); err != nil || hashErr != nil {
		return errors.Join(hashErr, err)
	}
	if !bytes.Equal(sum.Sum(nil), recorded) {
		return format.Corrupt(stockName, "its checksum does not match")
	}
	return file.Truncate(size)
}
