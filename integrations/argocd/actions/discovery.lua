local actions = {}
for _, verb in ipairs({"abort", "pause", "promote", "resume", "undo"}) do
  actions[verb] = {disabled = not revisions[verb]}
end
return actions
