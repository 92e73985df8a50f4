"""Leaves out the refusals that are right, but that Schemathesis cannot derive from a document."""

import schemathesis

# The name of a failure, and the problems for which it is none.
EXPECTED = {
    # These depend on stored data: the id of no object, a used idempotency key, another version.
    "RejectedPositiveData": ("dangling", "key-reused", "changed"),
    # Status 428 is the one for a missing If-Match (RFC 6585).
    "MissingHeaderNotRejected": ("condition-missing",),
    # The document omits an operation that no access rule allows, and the API says so.
    "UnsupportedMethodResponse": ("forbidden",),
}


@schemathesis.hook
def filter_failure(_context, failure, _case, response) -> bool:
    name = type(failure).__name__
    if name not in EXPECTED or response.status_code < 400:
        return True
    problem = response.json()
    parameters = [fault.get("parameter") for fault in problem.get("errors", [])]
    is_invented_cursor = name == "RejectedPositiveData" and parameters == ["after"]
    return not is_invented_cursor and problem["type"].rsplit("/", 1)[1] not in EXPECTED[name]
