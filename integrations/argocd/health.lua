local status = obj.status or {}
local conditions = {}
for _, condition in ipairs(status.conditions or {}) do
  conditions[condition.type] = condition
end
local ready, stalled = conditions.Ready, conditions.Stalled or {}
local release = status.release or {}

if ready == nil or status.observedGeneration ~= obj.metadata.generation then
  return {status = "Progressing", message = "the operator has not processed this spec yet"}
elseif stalled.status == "True" then
  return {status = "Degraded", message = ready.message}
elseif release.pausedSince ~= nil then
  return {status = "Suspended", message = "the release of revision " .. release.to .. " is paused"}
elseif ready.reason == "AwaitingPromotion" then
  return {status = "Suspended", message = ready.message}
elseif ready.status == "True" then
  return {status = "Healthy", message = ready.message}
end
return {status = "Progressing", message = ready.message}
