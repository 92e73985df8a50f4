"""Runs Schemathesis with all its checks, as the administrator if the API has one."""

import json
import os
import subprocess
import sys
import urllib.request

API = os.environ["API"]
# Largest share of all requests that `hooks.py` may leave out for one refusal. No generator can make a cursor.
SHARES_MAX = {"invented-cursor": 0.10}
SHARE_MAX = 0.02


def authorization() -> list[str]:
    with urllib.request.urlopen(f"{API}/openapi.json", timeout=30) as response:
        if "/auth/login" not in json.load(response)["paths"]:
            return []
    login = json.dumps({"email": os.environ["EMAIL"], "password": os.environ["PASSWORD"]})
    request = urllib.request.Request(f"{API}/auth/login", login.encode(), {"content-type": "application/json"})
    with urllib.request.urlopen(request, timeout=30) as response:
        return ["--header", f"Authorization: Bearer {json.load(response)['accessToken']}"]


program = os.path.join(os.path.dirname(sys.executable), "schemathesis")
options = ["--checks", "all", "--seed", "1", "--max-examples", "50", "--generation-database", "none"]
command = [program, "run", f"{API}/openapi.json", *options, *authorization()]
status = subprocess.run(command, env={**os.environ, "SCHEMATHESIS_HOOKS": "hooks.py"}, check=False).returncode
if status:
    sys.exit(status)
with open("counts.json", encoding="utf-8") as file:
    counts = json.load(file)
os.remove("counts.json")
requests = counts.pop("requests")
print(f"Of {requests} requests, these refusals were left out: {counts}", flush=True)
frequent = [refusal for refusal, count in counts.items() if count > requests * SHARES_MAX.get(refusal, SHARE_MAX)]
if frequent:
    sys.exit(f"these refusals are too frequent to be left out: {frequent}")
