"""Basic commands of redis-py."""

import os

import redis

for protocol in (2, 3):
    client = redis.from_url(
        os.environ["REDIS_URL"],
        protocol=protocol,
        decode_responses=True,
        client_name="check",
        socket_timeout=60,
    )
    assert client.mset({"near-a": 1, "near-b": 2, "near-c": 3})
    assert client.mget("near-c", "missing", "near-a") == ["3", None, "1"]
    assert [client.get("near-a") for _ in range(20)] == ["1"] * 20
    assert sorted(client.scan_iter("near-?")) == ["near-a", "near-b", "near-c"]
    client.hset("hash", mapping={"field": "value"})
    assert client.hgetall("hash") == {"field": "value"}

    pipeline = client.pipeline(transaction=False)
    assert pipeline.incr("near-a").get("near-a").get("near-b").execute() == [2, "2", "2"]
    with client.pipeline() as transaction:
        transaction.watch("near-a")
        transaction.multi()
        assert transaction.incr("near-a").execute() == [3]
    with client.pipeline() as transaction:
        transaction.watch("near-a")
        client.incr("near-a")
        transaction.multi()
        try:
            transaction.incr("near-a").execute()
        except redis.WatchError:
            assert client.get("near-a") == "4"
        else:
            raise AssertionError("the transaction was not aborted")

    assert client.register_script("return redis.call('incr', KEYS[1])")(["near-b"]) == 3
    with client.lock("lock", timeout=600):
        assert client.exists("lock") == 1
    client.rpush("jobs", "first")
    assert list(client.blpop("jobs", 30)) == ["jobs", "first"]

    with client.pubsub() as subscriber:
        subscriber.subscribe("news")
        assert subscriber.get_message(timeout=60)["type"] == "subscribe"
        client.publish("news", "text")
        assert subscriber.get_message(timeout=60)["data"] == "text"
    assert client.delete("near-a", "near-b", "near-c", "hash") == 4
