package check

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/internal/format/timeutil"
)

const (
	defaultBackupDelay = 15 * time.Minute
	// criticalBackupDelays is the multiple of the tolerated delay from which a late backup is critical.
	criticalBackupDelays = 4
	// backupStatusDelay is how often the status of a ready EtcdBackup is refreshed.
	backupStatusDelay = 5 * time.Minute
)

func checkBackupAge(d *Data, o *outcome) {
	o.addMissingData(d.BackupsError)
	if len(d.Backups) == 0 && d.BackupsError == "" {
		severity := warning
		if d.Cluster.Imported { // Its owner may have other backups.
			severity, o.notApplicable = info, true
		}
		o.addFinding(severity, "", "no EtcdBackup refers to the cluster", "create an EtcdBackup")
	}
	var latest time.Time
	for _, b := range d.Backups {
		checkBackup(d, o, b)
		if b.DrillFailed {
			o.addFinding(critical, b.Name+" drill", "the last restore drill failed: "+b.DrillError,
				"take a new snapshot with "+d.command("backup")+", and verify it with "+d.command("restore")+" --dry-run")
		}
		latest = timeutil.Later(latest, b.BackedUpUntil)
	}
	o.summary = "the latest backup is " + formatDuration(d.Now.Sub(latest)) + " old"
}

func checkBackup(d *Data, o *outcome, b Backup) {
	tolerance := defaultBackupDelay
	if d.Thresholds.BackupDelay != nil {
		tolerance = d.Thresholds.BackupDelay.Duration
	}
	remedy := fmt.Sprintf("run kubectl -n %s describe etcdbackup %s for the cause", d.Cluster.Namespace, b.Name)
	due, message := b.nextDue(d.Now)
	switch delay := d.Now.Sub(due); {
	case b.Lost:
		o.addFinding(critical, b.Name, "the latest data cannot be restored, because objects or their key are missing", remedy)
	case b.Suspended:
		o.addFinding(warning, b.Name, "the EtcdBackup is suspended; "+message, "set spec.suspend to false")
	case delay > criticalBackupDelays*tolerance:
		o.addFinding(critical, b.Name, message, remedy)
	case delay > tolerance:
		o.addFinding(warning, b.Name, message, remedy)
	case b.BackedUpUntil.IsZero():
		o.addMissingData(b.Name + " has yet to store its first snapshot")
	case d.Now.Sub(b.SnapshotDue) > tolerance:
		o.addFinding(warning, b.Name, "deltas are current, but the scheduled snapshot is "+
			formatDuration(d.Now.Sub(b.SnapshotDue))+" overdue, so a restore takes longer", remedy)
	}
}

// nextDue returns when more data had to be stored, and describes what is stored.
func (b *Backup) nextDue(now time.Time) (time.Time, string) {
	if b.BackedUpUntil.IsZero() {
		return b.Created, "nothing has been backed up in " + formatDuration(now.Sub(b.Created))
	}
	message := "the changes of the last " + formatDuration(now.Sub(b.BackedUpUntil)) + " are not backed up"
	switch {
	case b.DeltaInterval == 0:
		return b.SnapshotDue, message
	case b.Ready:
		return b.BackedUpUntil.Add(b.DeltaInterval + backupStatusDelay), message
	}
	return b.BackedUpUntil.Add(b.DeltaInterval), message
}
