-- Argo CD health check for an OpenBaoCluster, OpenBaoRestore or OpenBaoTenant.
local status = obj.status or {}
if status.observedGeneration ~= obj.metadata.generation then
  return { status = "Progressing", message = "waiting for the operator" }
end
local conditions = {}
for _, condition in ipairs(status.conditions or {}) do
  conditions[condition.type] = condition
end
local function isTrue(type)
  return conditions[type] ~= nil and conditions[type].status == "True"
end
local backups = (status.backup or {}).summary or { state = "Healthy" }

if isTrue("Stalled") then
  return { status = "Degraded", message = conditions.Stalled.message }
elseif backups.state ~= "Healthy" and backups.state ~= "Pending" then
  return { status = "Degraded", message = "backups: " .. backups.message }
elseif obj.spec and obj.spec.paused then
  return { status = "Suspended", message = "spec.paused is true" }
end
-- Restores have Complete, the others Ready. Members also serve during an upgrade: it ends when all are replaced.
local goal = isTrue("Reconciling") and "Reconciling" or conditions.Complete and "Complete" or "Ready"
local health = { status = "Progressing", message = (conditions[goal] or {}).message or "" }
if goal ~= "Reconciling" and isTrue(goal) then
  if backups.state == "Pending" then
    return { status = "Progressing", message = "backups: " .. backups.message }
  end
  health.status = "Healthy"
end
return health
