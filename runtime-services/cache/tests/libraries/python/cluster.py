"""The cluster client of redis-py, with the proxy as its first server."""

import os

from redis.cluster import RedisCluster

for reads_replicas in (False, True):
    client = RedisCluster.from_url(os.environ["REDIS_URL"], read_from_replicas=reads_replicas)
    assert len(client.get_primaries()) == 3
    for key in "abc":
        assert client.set(key, key)
        assert client.get(key) == key.encode()
