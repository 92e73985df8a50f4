-- Lets wrk send the variable BODY, and print its requests, microseconds and failures as JSON.
wrk.body = os.getenv("BODY")
if wrk.body then
  wrk.method = "POST"
  wrk.headers["Content-Type"] = "application/json"
end

function done(summary)
  local failures = 0
  for _, count in pairs(summary.errors) do
    failures = failures + count
  end
  print(string.format("[%d, %d, %d]", summary.requests, summary.duration, failures))
end
