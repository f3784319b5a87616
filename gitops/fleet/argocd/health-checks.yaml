# Health checks of Metapilot's kinds for Argo CD. Flux does not need them. Install them with:
#   kubectl patch configmap argocd-cm -n argocd --type merge --patch-file argocd/health-checks.yaml
data:
  resource.customizations.health.metapilot.io_TenantCluster: &health |
    local status = obj.status or {}
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end
    local function isTrue(name)
      return conditions[name] ~= nil and conditions[name].status == "True"
    end
    local function health(state, name)
      return {status = state, message = conditions[name].message or conditions[name].reason}
    end

    local ready = conditions.Ready
    local observed = status.observedGeneration or (ready and ready.observedGeneration)
    local reconciling = isTrue("Reconciling") and conditions.Reconciling
    local current = reconciling and reconciling.observedGeneration == obj.metadata.generation
    if current and (reconciling.reason == "UpgradePaused" or reconciling.reason == "Paused") then
      return health("Suspended", "Reconciling")
    elseif current and status.upgrade ~= nil then
      return health("Progressing", "Reconciling")
    elseif observed ~= nil and observed < (obj.metadata.generation or 0) then
      return {status = "Progressing", message = "Waiting for the controller to observe the latest spec"}
    elseif isTrue("Stalled") then
      return health("Degraded", "Stalled")
    elseif isTrue("RollingOut") then
      return health("Progressing", "RollingOut")
    elseif isTrue("Ready") then
      return health("Healthy", "Ready")
    elseif isTrue("Reconciling") then
      return health("Progressing", "Reconciling")
    elseif ready ~= nil and ready.status == "False" then
      return health("Degraded", "Ready")
    end
    return {status = "Progressing", message = "Waiting for the controller to report a status"}
  resource.customizations.health.metapilot.io_ClusterScaler: *health
  resource.customizations.health.metapilot.io_ScalingPolicy: *health
  resource.customizations.health.metapilot.io_WorkloadProfile: *health
  resource.customizations.health.metapilot.io_EtcdCluster: *health
  resource.customizations.health.metapilot.io_EtcdBackup: *health
  resource.customizations.health.metapilot.io_EtcdRestore: *health
  resource.customizations.health.metapilot.io_EtcdMigration: *health
  resource.customizations.health.metapilot.io_EtcdInspection: *health
  resource.customizations.health.metapilot.io_EtcdMirror: *health
  resource.customizations.health.metapilot.io_UpgradePolicy: *health
  resource.customizations.health.metapilot.io_NodeGroup: *health
