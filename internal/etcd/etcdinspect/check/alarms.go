package check

func checkAlarms(d *Data, o *outcome) {
	seen := map[Alarm]bool{}
	for _, m := range d.responding(o) {
		for _, alarm := range m.Alarms {
			if !seen[alarm] {
				seen[alarm] = true
				reportAlarm(d, o, alarm)
			}
		}
	}
	o.summary = "no alarms"
}

func reportAlarm(d *Data, o *outcome, alarm Alarm) {
	subject := d.memberName(alarm.MemberID) + " " + alarm.Type
	if alarm.MemberID == 0 { // etcd could not determine the member.
		subject = alarm.Type
	}
	switch alarm.Type {
	case "NOSPACE":
		o.addFinding(critical, subject, "the cluster accepts only reads and deletes, because the database reached its quota",
			"delete data or raise --quota-backend-bytes; "+d.remedy(
				"unless maintenance is paused, the operator then defragments and clears the alarm",
				"then compact, defragment and run etcdctl alarm disarm"))
	case "CORRUPT":
		o.addFinding(critical, subject, "the cluster rejects requests, because etcd found that members have different data",
			d.remedy("unless maintenance is paused, the operator replaces a corrupt member; otherwise restore a backup",
				"replace the corrupt member or restore a backup, then run etcdctl alarm disarm"))
	default:
		o.addFinding(critical, subject, "the member has raised an alarm", "check the member's log")
	}
}
