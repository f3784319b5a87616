package effect

// NodeGroup is what a change does to the number of nodes in a NodeGroup.
type NodeGroup struct {
	// Snapshot is the file that describes the group.
	Snapshot string `json:"snapshot"`
	Name     string `json:"name"`
	// Nodes is what the group had. Before and After are how many its pods need, if they are well packed.
	Nodes  int64 `json:"nodes"`
	Before int64 `json:"neededBefore"`
	After  int64 `json:"neededAfter"`
	// MonthlyCostChange is the price of the difference.
	MonthlyCostChange int64 `json:"monthlyCostChange"`
	// LimitedBy is the limit that decides After.
	LimitedBy string `json:"limitedBy"`
	Remedy    string `json:"remedy,omitempty"`
}
