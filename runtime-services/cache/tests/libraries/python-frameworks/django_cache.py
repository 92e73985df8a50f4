"""The cache and the sessions of Django."""

import os

from django.conf import settings

BACKEND = "django.core.cache.backends.redis.RedisCache"
settings.configure(SECRET_KEY="test", CACHES={"default": {"BACKEND": BACKEND, "LOCATION": os.environ["REDIS_URL"]}})

from django.contrib.sessions.backends.cache import SessionStore
from django.core.cache import cache

cache.set_many({"a": 1, "b": 2})
assert cache.incr("a") == 2 and cache.get_many(["a", "b"]) == {"a": 2, "b": 2}
session = SessionStore()
session["user"] = 7
session.save()
assert SessionStore(session.session_key)["user"] == 7
cache.clear()
assert cache.get("a") is None
