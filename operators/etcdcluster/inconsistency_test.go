package etcdcluster_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

const goodValue, badValue = "value-GOOD-0001", "value-BAD!-0001"

// corrupt changes the value in the file of a running member, as a faulty disk would.
func (w *workload) corrupt(ordinal int) {
	m := w.etcd.Members[ordinal]
	file, err := os.OpenFile(filepath.Join(m.DataDir, "member/snap/db"), os.O_WRONLY, 0)
	w.must(err)
	defer file.Close()
	c := w.etcd.Client(m.ClientURL)
	etcdtest.Eventually(w.t, func(context.Context) error {
		data, err := os.ReadFile(file.Name())
		if at := bytes.Index(data, []byte(goodValue)); err == nil && at >= 0 {
			_, err = file.WriteAt([]byte(badValue), int64(at))
			return errors.Join(err, errors.New("there may be more copies"))
		}
		put(w.t, c, "other", "") // etcd serves recent values from a cached buffer until the next write.
		if w.setting(ordinal) != badValue {
			return errors.New("the member still serves the good value")
		}
		return err
	})
}

func (w *workload) setting(ordinal int) (value string) {
	c := w.etcd.Client(w.etcd.Members[ordinal].ClientURL)
	etcdtest.Eventually(w.t, func(ctx context.Context) error {
		response, err := c.Get(ctx, "setting")
		if err == nil {
			value = string(response.Kvs[0].Value)
		}
		return err
	})
	return value
}

func testInconsistency(f *fixture) {
	w := f.startManaged(3)
	w.flags = append(w.flags, "--feature-gates=InitialCorruptCheck=true")
	put(f.t, w.etcd.Client(), "filler", strings.Repeat("x", 8192)) // bbolt reads a smaller bucket from a copy in memory.
	put(f.t, w.etcd.Client(), "setting", goodValue)
	before := f.cluster().Status.Members

	w.corrupt(1)
	w.etcd.Members[1].Stop()
	before = f.awaitRest("the replacement of the corrupt member", func(s v1alpha1.EtcdClusterStatus) bool {
		return s.ReadyMembers == "3/3" && s.Members[1].ID != before[1].ID
	}).Status.Members
	if got := w.setting(1); got != goodValue {
		f.t.Fatalf("the new member has %q", got)
	}

	w.corrupt(0)
	w.etcd.Members[2].Stop()
	after := f.awaitReason(v1alpha1.StalledCondition, v1alpha1.CorruptReason, "a-2 cannot start because a peer has different data")
	for i, m := range after.Status.Members {
		if m.ID != before[i].ID {
			f.t.Errorf("%s was replaced although no majority is known", m.Name)
		}
	}
}
