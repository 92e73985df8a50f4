if not revisions[verb] then
  error("there is nothing to " .. verb .. "; `orlop release status` shows the state", 0)
end
-- The operator executes each text once. The resource version makes a repeated command a new text.
obj.metadata.annotations = obj.metadata.annotations or {}
obj.metadata.annotations["release.orlop.dev/command"] =
  verb .. "@" .. revisions[verb] .. "#argocd-" .. obj.metadata.resourceVersion
return obj
