package doctor

import "context"

// checkAgentImage finds installations whose values name no image for etcd-agent, which nothing else shows until the
// first backup.
func (c *cluster) checkAgentImage(context.Context) (Result, error) {
	operator, err := c.deployment(masterOperator)
	if operator == nil {
		return pass("the master-operator is not installed yet"), err
	}
	if image := flagValue(operator, "etcd-agent-image"); image != "" {
		return pass("backups and restores run %s", image), nil
	}
	return warn("the master-operator has no etcd-agent image, so etcd cannot be backed up or restored",
		"set masterOperator.agentImage or images.repository in the values of the metapilot chart and run helm upgrade"), nil
}
