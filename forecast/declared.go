package forecast

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/metapilot/metapilot/gitops/report"
)

// kindEffects declares the effects of creating, deleting or changing an object of one kind. A change without a rule is
// reported as not assessed.
type kindEffects struct {
	created, deleted rule
	// fields has the rules for changed fields, by their path below spec. A rule also covers nested fields, unless some
	// of them have rules of their own; then it applies only if the whole field is added or removed.
	fields map[string]rule
}

// change is the input of a rule.
type change struct {
	spec      map[string]any // The object's new spec, or the old one if it is deleted.
	old, next any            // The field's value before and after; nil if it is not set.
}

// outcome is the effect that a rule reports.
type outcome struct {
	kind    report.Kind
	message string // Empty if another part of the forecast reports the effect.
}

// rule returns the effect of a change. The functions below build and combine rules.
type rule func(change) outcome

func always(kind report.Kind, message string) rule {
	return func(change) outcome { return outcome{kind, message} }
}
func harmless(message string) rule { return always(report.Changed, message) }
func disrupts(message string) rule { return always(report.Disrupted, message) }

func ifElse(condition func(change) bool, then, otherwise rule) rule {
	return func(c change) outcome {
		if condition(c) {
			return then(c)
		}
		return otherwise(c)
	}
}

// specEquals returns a condition that is true if the spec's field at path equals value.
func specEquals(value any, path ...string) func(change) bool {
	return func(c change) bool {
		actual, _, _ := unstructured.NestedFieldNoCopy(c.spec, path...)
		return actual == value
	}
}

func isPromoted(c change) bool { return c.spec["promote"] != nil }

func isRemoved(c change) bool { return c.next == nil }

func isTurnedOff(c change) bool {
	fields, _ := c.next.(map[string]any)
	return fields["disabled"] == true
}

// losesItems is true if the new list lacks an item of the old one.
func losesItems(c change) bool { return addsItems(change{old: c.next, next: c.old}) }

func addsItems(c change) bool {
	old, _ := c.old.([]any)
	next, _ := c.next.([]any)
	return slices.ContainsFunc(next, func(item any) bool {
		return !slices.ContainsFunc(old, func(other any) bool { return reflect.DeepEqual(item, other) })
	})
}

// forFields assigns rule r to each of the space-separated spec fields, and merges in the rules of otherFields.
func forFields(r rule, fields string, otherFields ...map[string]rule) map[string]rule {
	rules := map[string]rule{}
	for field := range strings.FieldsSeq(fields) {
		rules[field] = r
	}
	for _, m := range otherFields {
		maps.Copy(rules, m)
	}
	return rules
}

var (
	// reportedByTenantPlan has no message, because addTenantUpdate lists the pods that are replaced, added or removed.
	reportedByTenantPlan = always(report.Changed, "")
	// reportedByReplay is for scaling settings, whose effects are found by simulating them on recorded usage.
	reportedByReplay  = harmless("the cluster-scaler applies it over time")
	immutable         = always(report.NotAssessed, "the field is not meant to change")
	controllerWritten = harmless("Metapilot writes this kind; it does not belong in Git")

	restoreRule = ifElse(specEquals(true, "dryRun"), harmless("it only verifies its source"),
		disrupts("the etcd cluster stops, and its data is replaced"))
	migrationRule = ifElse(specEquals(true, "dryRun"), harmless("it only runs the preflight checks"),
		disrupts("the data moves to another etcd cluster, and clients pause at the cutover"))
	promotionRule = ifElse(isPromoted, disrupts("the standby is promoted, which ends the mirror and cannot be undone"),
		harmless("the source is copied to the target"))
	drainRule = ifElse(specEquals(true, "dryRun"), harmless("it only plans a drain"),
		disrupts("nodes are drained, which moves the pods of tenants"))
	podTemplatesRule = ifElse(func(c change) bool { return c.next == "Latest" },
		disrupts("pods whose template has changed with Metapilot are replaced"), harmless("pods keep their template"))
	destroysOnDeletion = disrupts("a later deletion destroys the data, without a last snapshot")
	keepsOnDeletion    = harmless("a later deletion keeps the data or a snapshot of it")
	replacesNodes      = disrupts("nodes may be drained, which moves the pods of tenants")
	addonRule          = ifElse(isTurnedOff, disrupts("the add-on is removed from the workers"), harmless("the add-on is updated on the workers"))
)

// effectsByKind declares what the forecast reports when a Git change touches one of Metapilot's kinds. Each entry is
// {rule for creating the object, rule for deleting it, rules for changing the fields of its spec}.
var effectsByKind = map[string]kindEffects{
	"TenantCluster": {reportedByTenantPlan, reportedByTenantPlan, forFields(reportedByTenantPlan, `apiGateway apiServer audit authentication controllerManager hibernate
		imagePullSecrets imageRepository placement podMetadata preset replicas scheduler standbyControllers version
		etcd.env etcd.extraArgs etcd.files etcd.image etcd.members etcd.probes etcd.version`, tenantFields)},
	"EtcdCluster": {
		harmless("it is created or imported"), deletesEtcd,
		forFields(disrupts("its members restart one at a time"),
			"managed.extraArgs managed.image managed.imagePullSecrets managed.placement managed.resources managed.version",
			forFields(harmless("its members keep running"), "maintenance monitoring managed.initialData managed.storage imported"),
			forFields(ifElse(specEquals("Delete", "managed", "deletionPolicy"), destroysOnDeletion, keepsOnDeletion), "managed.deletionPolicy"),
			forFields(ifElse(losesRedundancy, disrupts(noRedundancy), harmless("its members keep running")), "managed.members"),
			forFields(harmless("the gateway applies it without a restart"), "gateway.classes gateway.observeOnly gateway.presets gateway.quota gateway.replicas gateway.rules"),
			forFields(harmless("the gateway's pods are replaced one at a time, and its clients reconnect"), "gateway.memoryLimit"),
			forFields(disrupts("its clients, including a tenant's API servers, are restarted or must reconnect"), "gateway gateway.tlsSecretRef"),
			forFields(immutable, "managed tenant")),
	},
	"EtcdBackup": {
		harmless("backups start"), disrupts("backups stop; those that are stored stay"),
		forFields(harmless("backups continue"), "deltaInterval memoryLimit retention schedule scratch", map[string]rule{
			"drillSchedule": ifElse(isRemoved, harmless("backups continue, but no drill restores them"), harmless("drills follow the schedule")),
			"clusterRef":    immutable,
			"storage":       disrupts("backups go to another storage, which may lack the earlier ones"),
			"suspend":       ifElse(specEquals(true, "suspend"), disrupts("backups stop"), harmless("backups resume")),
		}),
	},
	"EtcdRestore": {restoreRule, harmless("a finished restore is not undone"),
		forFields(restoreRule, "agent backup clusterRef dryRun empty minRevision replaceClusterID survivor", forFields(harmless("it applies to new pods"), "memoryLimit scratch"))},
	"EtcdMigration": {migrationRule, harmless("clients stay where they are, and a rollback is no longer possible"),
		forFields(migrationRule, "dryRun mode resource source target", forFields(harmless("it paces the migration"), "maxPause memoryLimit soak"), map[string]rule{
			"rollback": ifElse(specEquals(true, "rollback"), disrupts("clients return to the source, with a second cutover"), migrationRule),
		})},
	"EtcdMirror": {promotionRule, ifElse(isPromoted, harmless("it has been promoted"), disrupts("the standby is no longer updated")),
		forFields(harmless("the mirror continues"), "consistencyCheck maxLag memoryLimit replicas workers",
			forFields(immutable, "learner prefixes source target"), forFields(promotionRule, "promote"))},
	"EtcdInspection": {harmless("it only reads"), harmless("inspections stop"),
		forFields(harmless("it only reads"), "checks clusterRef interval keyPrefix suspend thresholds")},
	"NodeOperation": {drainRule, harmless("an unfinished drain is cancelled"),
		forFields(drainRule, "deleteEmptyDirData dryRun evictUnmanagedPods mode nodes pods", forFields(harmless("it paces the drain"), "limits moveTimeout"), map[string]rule{
			"cancel": ifElse(specEquals(true, "cancel"), harmless("the drain is cancelled"), drainRule),
			"paused": ifElse(specEquals(true, "paused"), harmless("the drain is paused"), drainRule),
		})},
	"NodeGroup": {
		ifElse(drainsNodes, replacesNodes, harmless("it only reports the nodes that it needs or could free")),
		ifElse(specEquals("Auto", "packing", "mode"), harmless("its nodes are no longer managed or packed, so CPU requests rise"),
			harmless("its nodes stay, and are no longer managed")),
		forFields(ifElse(drainsNodes, replacesNodes, harmless("no node is drained")), "catchAll paused provider repair scaleIn selector upgrade",
			forFields(harmless("it changes how many nodes the group has, or how fast"), "headroom maxNodes minNodes rollout scaleOut"),
			forFields(ifElse(specEquals("Auto", "packing", "mode"), disrupts("CPU requests fall toward the mean usage, and pods are moved off hot nodes"),
				harmless("pods have their usual CPU requests, which may take more nodes")), "packing"),
			forFields(harmless("it describes or labels the nodes"), "monthlyNodePrice template.architecture template.cpu template.gpu template.labels template.memory"),
			forFields(ifElse(addsItems, disrupts("a new taint may keep the new pods of tenants off these nodes"), harmless("taints are removed")), "template.taints")),
	},
	"TenantClusterTemplate": {
		harmless("a ClusterClass can use it"), harmless("its tenants stay"),
		forFields(always(report.NotAssessed, "Cluster API applies it to all tenants of its ClusterClass"), "template"),
	},
	"UpgradePolicy": {
		ifElse(specEquals("Latest", "podTemplates"), disrupts("pods whose template has changed with Metapilot are replaced"), harmless("it paces upgrades")),
		harmless("upgrades are no longer paced"),
		forFields(harmless("it paces upgrades"), "canaries maxConcurrent maxFailures paused selector timeout", forFields(podTemplatesRule, "podTemplates")),
	},
	"ClusterScaler": {reportedByReplay, always(report.Abandoned, "sizes stay as they are"),
		forFields(reportedByReplay, "components defaults maintenance mode overrides pause records tenantCluster workloads")},
	"ScalingPolicy": {reportedByReplay, reportedByReplay, forFields(reportedByReplay, "components defaults discovery fleet freezes maintenance mode pause priority selector")},
	"WorkloadProfile": {harmless("it only recommends"), harmless("its usage history is lost"),
		forFields(harmless("recommendations follow it over time"), "algorithm containers policyTargetExceedance targetExceedance targetRef")},
	"FleetReport":               {harmless("it only reports"), harmless("it only reports"), forFields(harmless("it only reports"), "by from namespace to top")},
	"WorkloadProfileCheckpoint": {controllerWritten, controllerWritten, forFields(controllerWritten, "containers samples saved")},
	"ScalingRecord": {controllerWritten, controllerWritten, forFields(controllerWritten, `boostedFrom causes component decidedAt decision disruptive dryRun evidence from guards kills
		pods proposals reason rule saving scaler seenAt signalAt source targetUID to unserved`)},
}

// tenantFields has the rules for the TenantCluster fields whose effect the master-operator's plan does not fully show.
var tenantFields = map[string]rule{
	"allowUnsupportedVersion": harmless("it decides whether a minor newer than Metapilot knows may run"),
	"certificates":            harmless("it applies to certificates at their renewal"),
	"controlPlaneEndpoint":    immutable,
	"deletionPolicy":          tenantDeletionPolicy,
	"encryption": ifElse(isRemoved, disrupts("the API servers are replaced, and Secrets are stored unencrypted"),
		disrupts("the API servers are replaced, and stored objects are rewritten")),
	"etcd.dedicated": disrupts("resources move between etcd clusters, and the API servers are replaced"),
	"etcd.splitSoak": harmless("it also moves the time until which a running split can be rolled back"),
	"etcd.storage":   harmless("volumes are expanded"),
	"expose":         harmless("its Services, routes and certificates are updated"),
	"extraComponents": ifElse(losesItems, disrupts("an extra component is replaced or removed, and a sidecar with its API servers"),
		harmless("an extra component starts")),
	"hibernationSchedule": ifElse(isRemoved, harmless("the tenant no longer hibernates on a schedule"),
		disrupts("the tenant's API is unavailable while it hibernates")),
	"identity":          always(report.NotAssessed, "the master-operator writes it, and stops the tenant if it does not match the data"),
	"initialData":       harmless("it has no effect on an initialized tenant"),
	"namespaceMetadata": harmless("the namespace's labels and annotations are updated"),
	"network":           immutable,
	"networkPolicy": ifElse(isRemoved, harmless("traffic is no longer denied"),
		disrupts("clients and webhooks that it does not list lose their connection")),
	"rotation.requests": ifElse(addsItems, disrupts("a rotation replaces pods and cannot be aborted; "+
		"that of the cluster CA also needs a script on every node"), harmless("no rotation starts")),
	"rotation.serviceAccountKeyOverlap": harmless("it applies to later rotations"),
	"sizing":                            disrupts("pods are resized or replaced, and a component that is sized in Git is not autoscaled"),
	"upgrade.paused":                    harmless("it holds or continues an upgrade"),
	"upgrade.podTemplates":              podTemplatesRule,
	"upgrade.requireBackup": ifElse(func(c change) bool { return c.old == true }, disrupts("upgrades no longer need a backup"),
		harmless("it applies to the checks before an upgrade")),
	"upgrade.skipChecks":           harmless("it applies to the checks before an upgrade"),
	"workers":                      ifElse(isRemoved, disrupts("the tunnel to the workers and the add-ons are no longer run"), harmless("add-ons are installed")),
	"workers.addons":               ifElse(losesItems, disrupts("an add-on is removed from the tenant"), harmless("an add-on is applied in the tenant")),
	"workers.coreDNS":              addonRule,
	"workers.konnectivity":         addonRule,
	"workers.kubeProxy":            addonRule,
	"workers.kubeletConfiguration": harmless("it applies to nodes that join later"),
	"workers.takeOverJoinConfig":   harmless("it applies to nodes that join later"),
}

// redundantMembers is the size of the smallest etcd cluster that survives the failure of a member.
const redundantMembers = 3

const noRedundancy = "etcd loses its redundancy, so a restart is an outage, and a lost volume loses the data"

func losesRedundancy(c change) bool {
	old, _ := c.old.(int64)
	next, isSet := c.next.(int64)
	return isSet && old >= redundantMembers && next < redundantMembers
}

// drainsNodes is true if a NodeGroup may remove or replace nodes by itself.
func drainsNodes(c change) bool {
	return c.spec["paused"] != true && (c.spec["provider"] != nil || specEquals("Auto", "scaleIn", "mode")(c) ||
		specEquals("Auto", "packing", "mode")(c))
}

func tenantDeletionPolicy(c change) outcome {
	keeps := func(policy any) bool { return policy == "Retain" || policy == "BackupAndDelete" }
	switch {
	case keeps(c.next):
		return keepsOnDeletion(c)
	case keeps(c.old):
		return destroysOnDeletion(c)
	}
	return outcome{report.Changed, "a later deletion still destroys the data"}
}

func deletesEtcd(c change) outcome {
	switch {
	case specEquals("Delete", "managed", "deletionPolicy")(c):
		return outcome{report.Disrupted, "its members stop, and its data is deleted"}
	case c.spec["managed"] != nil:
		return outcome{report.Disrupted, "its members stop; its volumes are retained"}
	case c.spec["gateway"] != nil:
		return outcome{report.Disrupted, "its gateway stops"}
	}
	return outcome{report.Changed, "its members keep running"}
}
