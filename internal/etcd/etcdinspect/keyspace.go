package etcdinspect

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
	"github.com/metapilot/metapilot/internal/etcd/etcdkeys"
	"github.com/metapilot/metapilot/internal/format/render"
)

// Limits of what is kept about keys, whose names the cluster's users choose.
const (
	maxResources     = 2000
	maxResourceBytes = 200
	maxKeyBytes      = 600
)

// scanKeys reads all keys and values from one member, page by page.
func (c *collection) scanKeys(ctx context.Context) check.Keyspace {
	m := c.memberToRead()
	if m == nil {
		return check.Keyspace{Error: errNoMember.Error()}
	}
	ctx, cancel := context.WithTimeout(ctx, c.ScanTimeout)
	defer cancel()
	t := keyspaceCounter{prefix: c.keyPrefix, Resources: map[string]check.Usage{}}
	err := etcdkeys.Scan(ctx, m.client, etcdkeys.Range{}, t.add)
	switch deadline, _ := ctx.Deadline(); {
	case err != nil && !time.Now().Before(deadline):
		t.Error = fmt.Sprintf("the scan timed out after %s and %s", c.ScanTimeout, render.Count(t.keys, "key"))
	case err != nil:
		t.Error = m.Name + ": " + err.Error()
	}
	return t.Keyspace
}

// keyspaceCounter summarizes keys in constant memory.
type keyspaceCounter struct {
	check.Keyspace
	prefix string
	keys   int64
	// object is the subject of the last Event scanned, and events counts its consecutive Events.
	object string
	events int64
}

func (t *keyspaceCounter) add(kv *mvccpb.KeyValue) bool {
	key, size := string(kv.Key), int64(len(kv.Value))
	resource := resourceIn(t.Resources, key, t.prefix)
	usage := t.Resources[resource]
	t.Resources[resource] = check.Usage{Keys: usage.Keys + 1, Bytes: usage.Bytes + size + int64(len(key))}
	t.keys++
	if i := slices.IndexFunc(t.Largest, func(o check.Object) bool { return o.Bytes < size }); i >= 0 {
		t.Largest = slices.Insert(t.Largest, i, check.Object{Key: shorten(key, maxKeyBytes), Bytes: size})
		t.Largest = t.Largest[:min(len(t.Largest), check.MaxFindings)]
	} else if len(t.Largest) < check.MaxFindings {
		t.Largest = append(t.Largest, check.Object{Key: shorten(key, maxKeyBytes), Bytes: size})
	}
	if check.IsEvents(resource) {
		t.addEvent(key)
	}
	return true
}

// addEvent relies on client-go naming an Event OBJECT.TIMESTAMP, which makes the Events of an object adjacent.
func (t *keyspaceCounter) addEvent(key string) {
	dot := strings.LastIndexByte(key, '.')
	if dot < strings.LastIndexByte(key, '/') {
		return
	}
	if key[:dot] != t.object {
		t.object, t.events = key[:dot], 0
	}
	t.events++
	if t.events > t.NoisiestObjectEvents {
		t.NoisiestObject, t.NoisiestObjectEvents = shorten(t.object, maxKeyBytes), t.events
	}
}

// resourceIn returns the resource under which to count a key. Once counts has maxResources entries, further resources
// except Events share one entry.
func resourceIn[T any](counts map[string]T, key, prefix string) string {
	resource := shorten(etcdkeys.Resource(key, prefix), maxResourceBytes)
	if _, known := counts[resource]; !known && len(counts) >= maxResources && resource != "events" {
		return etcdkeys.OtherResource
	}
	return resource
}

// shorten returns a printable copy of limited size.
func shorten(key string, limit int) string {
	if len(key) > limit {
		key = key[:limit] + "..."
	}
	return strings.Clone(etcdkeys.Quote(key))
}

// sampleWrites watches all keys from now on. It does not replay history, which would load the member.
func (c *collection) sampleWrites(ctx context.Context) check.Writes {
	m := c.memberToRead()
	if m == nil {
		return check.Writes{Error: errNoMember.Error()}
	}
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), requestTimeout+c.Window)
	defer cancel()
	responses := m.client.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	rates := map[string]float64{}
	var end <-chan time.Time
	for {
		select {
		case <-end:
			return check.Writes{PerSecond: rates}
		case response, open := <-responses:
			if !open || response.Err() != nil {
				return check.Writes{Error: "cannot watch " + m.Name + ": " +
					describe(cmp.Or(response.Err(), ctx.Err(), error(context.Canceled)))}
			}
			if end == nil {
				end = time.After(c.Window)
			}
			for _, event := range response.Events {
				rates[resourceIn(rates, string(event.Kv.Key), c.keyPrefix)] += 1 / c.Window.Seconds()
			}
		}
	}
}
