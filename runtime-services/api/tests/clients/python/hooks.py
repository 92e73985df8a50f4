"""Leaves out the refusals that are right, but that Schemathesis cannot derive from a document.

An API that refused every request in one of these ways would pass too. So the refusals are counted, and
`check.py` limits their share.
"""

import atexit
import json
from collections import Counter
from pathlib import Path

import schemathesis

# The name of a failure, and the problems for which it is none.
EXPECTED = {
    # These depend on stored data: the id of no object, a used idempotency key, another version.
    "RejectedPositiveData": ("dangling", "key-reused", "changed", "invented-cursor"),
    # Status 428 is the one for a missing If-Match (RFC 6585).
    "MissingHeaderNotRejected": ("condition-missing",),
    # The document omits an operation that no access rule allows, and the API says so.
    "UnsupportedMethodResponse": ("forbidden",),
}

counts = Counter()
atexit.register(lambda: Path("counts.json").write_text(json.dumps(counts), encoding="utf-8"))


@schemathesis.hook
def after_call(_context, _case, _response) -> None:
    counts["requests"] += 1


@schemathesis.hook
def filter_failure(_context, failure, _case, response) -> bool:
    name = type(failure).__name__
    if name not in EXPECTED or response.status_code < 400:
        return True
    problem = response.json()
    parameters = [fault.get("parameter") for fault in problem.get("errors", [])]
    refusal = "invented-cursor" if parameters == ["after"] else problem["type"].rsplit("/", 1)[1]
    if refusal not in EXPECTED[name]:
        return True
    counts[refusal] += 1
    return False
