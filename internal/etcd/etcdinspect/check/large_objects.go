package check

import "cmp"

const defaultObjectBytes = 512 << 10

func checkLargeObjects(d *Data, o *outcome) {
	o.addMissingData(d.Keyspace.Error)
	var largest int64
	for _, object := range d.Keyspace.Largest {
		largest = max(largest, object.Bytes)
		if object.Bytes >= cmp.Or(d.Thresholds.ObjectBytes, defaultObjectBytes) {
			o.addFinding(warning, object.Key, "the value has "+FormatBytes(object.Bytes)+
				"; each update stores a full copy, and by default etcd rejects requests above 1.5Mi",
				"split the object, or keep its content outside etcd")
		}
	}
	o.summary = "the largest value has " + FormatBytes(largest)
}
