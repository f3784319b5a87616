package plan

// UpgradeState is what the upgrade feature has observed.
type UpgradeState struct{}

// UpgradeSteps are the actions of the upgrade feature.
type UpgradeSteps struct{}

func upgradeFeature() feature { return feature{} }
