# Written by `cargo xtask gen`; edit the Lua files in this folder instead.
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
  labels:
    app.kubernetes.io/part-of: argocd
data:
  resource.customizations.health.orlop.dev_AppPlatform: |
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
  resource.customizations.health.orlop.dev_AppService: |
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
  resource.customizations.actions.orlop.dev_AppService: |
    discovery.lua: |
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
      local actions = {}
      for _, verb in ipairs({"abort", "pause", "promote", "resume", "undo"}) do
        actions[verb] = {disabled = not revisions[verb]}
      end
      return actions
    definitions:
    - name: promote
      action.lua: |
        local verb = "promote"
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
        if not revisions[verb] then
          error("there is nothing to " .. verb .. "; `orlop release status` shows the state", 0)
        end
        -- The operator executes each text once. The resource version makes a repeated command a new text.
        obj.metadata.annotations = obj.metadata.annotations or {}
        obj.metadata.annotations["release.orlop.dev/command"] =
          verb .. "@" .. revisions[verb] .. "#argocd-" .. obj.metadata.resourceVersion
        return obj
    - name: abort
      action.lua: |
        local verb = "abort"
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
        if not revisions[verb] then
          error("there is nothing to " .. verb .. "; `orlop release status` shows the state", 0)
        end
        -- The operator executes each text once. The resource version makes a repeated command a new text.
        obj.metadata.annotations = obj.metadata.annotations or {}
        obj.metadata.annotations["release.orlop.dev/command"] =
          verb .. "@" .. revisions[verb] .. "#argocd-" .. obj.metadata.resourceVersion
        return obj
    - name: undo
      action.lua: |
        local verb = "undo"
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
        if not revisions[verb] then
          error("there is nothing to " .. verb .. "; `orlop release status` shows the state", 0)
        end
        -- The operator executes each text once. The resource version makes a repeated command a new text.
        obj.metadata.annotations = obj.metadata.annotations or {}
        obj.metadata.annotations["release.orlop.dev/command"] =
          verb .. "@" .. revisions[verb] .. "#argocd-" .. obj.metadata.resourceVersion
        return obj
    - name: pause
      action.lua: |
        local verb = "pause"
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
        if not revisions[verb] then
          error("there is nothing to " .. verb .. "; `orlop release status` shows the state", 0)
        end
        -- The operator executes each text once. The resource version makes a repeated command a new text.
        obj.metadata.annotations = obj.metadata.annotations or {}
        obj.metadata.annotations["release.orlop.dev/command"] =
          verb .. "@" .. revisions[verb] .. "#argocd-" .. obj.metadata.resourceVersion
        return obj
    - name: resume
      action.lua: |
        local verb = "resume"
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
        if not revisions[verb] then
          error("there is nothing to " .. verb .. "; `orlop release status` shows the state", 0)
        end
        -- The operator executes each text once. The resource version makes a repeated command a new text.
        obj.metadata.annotations = obj.metadata.annotations or {}
        obj.metadata.annotations["release.orlop.dev/command"] =
          verb .. "@" .. revisions[verb] .. "#argocd-" .. obj.metadata.resourceVersion
        return obj
  resource.customizations.health.orlop.dev_Backup: |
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
  resource.customizations.health.orlop.dev_BrokerTier: |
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
  resource.customizations.health.orlop.dev_CacheTier: |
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
  resource.customizations.health.orlop.dev_DatabaseTier: |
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
  resource.customizations.health.orlop.dev_Environment: |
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
  resource.customizations.health.orlop.dev_EnvironmentNamespace: |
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
  resource.customizations.health.orlop.dev_Restore: |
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
  resource.customizations.health.orlop.dev_WorkerPool: |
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
  resource.customizations.actions.orlop.dev_WorkerPool: |
    discovery.lua: |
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
      local actions = {}
      for _, verb in ipairs({"abort", "pause", "promote", "resume", "undo"}) do
        actions[verb] = {disabled = not revisions[verb]}
      end
      return actions
    definitions:
    - name: promote
      action.lua: |
        local verb = "promote"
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
        if not revisions[verb] then
          error("there is nothing to " .. verb .. "; `orlop release status` shows the state", 0)
        end
        -- The operator executes each text once. The resource version makes a repeated command a new text.
        obj.metadata.annotations = obj.metadata.annotations or {}
        obj.metadata.annotations["release.orlop.dev/command"] =
          verb .. "@" .. revisions[verb] .. "#argocd-" .. obj.metadata.resourceVersion
        return obj
    - name: abort
      action.lua: |
        local verb = "abort"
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
        if not revisions[verb] then
          error("there is nothing to " .. verb .. "; `orlop release status` shows the state", 0)
        end
        -- The operator executes each text once. The resource version makes a repeated command a new text.
        obj.metadata.annotations = obj.metadata.annotations or {}
        obj.metadata.annotations["release.orlop.dev/command"] =
          verb .. "@" .. revisions[verb] .. "#argocd-" .. obj.metadata.resourceVersion
        return obj
    - name: undo
      action.lua: |
        local verb = "undo"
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
        if not revisions[verb] then
          error("there is nothing to " .. verb .. "; `orlop release status` shows the state", 0)
        end
        -- The operator executes each text once. The resource version makes a repeated command a new text.
        obj.metadata.annotations = obj.metadata.annotations or {}
        obj.metadata.annotations["release.orlop.dev/command"] =
          verb .. "@" .. revisions[verb] .. "#argocd-" .. obj.metadata.resourceVersion
        return obj
    - name: pause
      action.lua: |
        local verb = "pause"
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
        if not revisions[verb] then
          error("there is nothing to " .. verb .. "; `orlop release status` shows the state", 0)
        end
        -- The operator executes each text once. The resource version makes a repeated command a new text.
        obj.metadata.annotations = obj.metadata.annotations or {}
        obj.metadata.annotations["release.orlop.dev/command"] =
          verb .. "@" .. revisions[verb] .. "#argocd-" .. obj.metadata.resourceVersion
        return obj
    - name: resume
      action.lua: |
        local verb = "resume"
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
        if not revisions[verb] then
          error("there is nothing to " .. verb .. "; `orlop release status` shows the state", 0)
        end
        -- The operator executes each text once. The resource version makes a repeated command a new text.
        obj.metadata.annotations = obj.metadata.annotations or {}
        obj.metadata.annotations["release.orlop.dev/command"] =
          verb .. "@" .. revisions[verb] .. "#argocd-" .. obj.metadata.resourceVersion
        return obj
