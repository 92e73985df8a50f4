-- Revision of each verb, as `orlop release` chooses it. It is nil or false if the verb does not apply.
local status = obj.status or {}
local release, hold = status.release or {}, status.hold or {}
local beforeSwitch = {Migrating = true, Starting = true, Checking = true, Gated = true, Scaling = true}
local waiting = beforeSwitch[release.phase] and release.to
-- The migration of the first revision has no revision to return to.
local from = release.from ~= release.to and release.from
local revisions = {
  promote = release.phase == "Gated" and release.to or hold.revision or waiting,
  abort = from and not hold.revision and release.to,
  undo = from or status.previousRevision,
  pause = not release.pausedSince and waiting,
  resume = release.pausedSince and waiting,
}
