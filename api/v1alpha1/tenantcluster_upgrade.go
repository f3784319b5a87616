package v1alpha1

// TenantUpgrade controls upgrades.
type TenantUpgrade struct{}

// UpgradeStatus is the progress of an upgrade.
type UpgradeStatus struct{}
