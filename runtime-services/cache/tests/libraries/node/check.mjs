// Basic commands of ioredis.

import assert from "node:assert/strict";
import { once } from "node:events";
import Redis from "ioredis";

for (const protocol of [2, 3]) {
  const options = { protocol, connectionName: "check", commandTimeout: 60_000 };
  const client = new Redis(process.env.REDIS_URL, options);
  client.on("error", assert.ifError);
  await client.mset({ "near-a": 1, "near-b": 2, "near-c": 3 });
  assert.deepEqual(await client.mget("near-c", "missing", "near-a"), ["3", null, "1"]);
  for (let read = 0; read < 20; read++) assert.equal(await client.get("near-a"), "1");
  const pages = await client.scanStream({ match: "near-?" }).toArray();
  assert.deepEqual(pages.flat().sort(), ["near-a", "near-b", "near-c"]);
  await client.hset("hash", { field: "value" });
  assert.deepEqual({ ...(await client.hgetall("hash")) }, { field: "value" });

  const replies = await client.pipeline().incr("near-a").get("near-a").get("near-b").exec();
  assert.deepEqual(replies, [[null, 2], [null, "2"], [null, "2"]]);
  await client.watch("near-a");
  assert.deepEqual(await client.multi().incr("near-a").exec(), [[null, 3]]);
  await client.watch("near-a");
  await client.incr("near-a");
  assert.equal(await client.multi().incr("near-a").exec(), null);

  // The library sends the text of a script once for each connection, and then its hash.
  const lua = `return redis.call('incr', KEYS[1]) -- ${protocol}`;
  client.defineCommand("count", { numberOfKeys: 1, lua });
  assert.equal(await client.count("near-a"), 5);
  assert.equal(await client.count("near-b"), 3);
  assert.equal(await client.count("near-c"), 4);
  const counts = await client.pipeline().count("a").count("b").count("c").del("a", "b", "c").exec();
  assert.deepEqual(counts, [[null, 1], [null, 1], [null, 1], [null, 3]]);
  await client.rpush("jobs", "first");
  assert.deepEqual(await client.blpop("jobs", 30), ["jobs", "first"]);

  const subscriber = client.duplicate();
  await subscriber.subscribe("news");
  const message = once(subscriber, "message", { signal: AbortSignal.timeout(60_000) });
  await client.publish("news", "text");
  assert.deepEqual(await message, ["news", "text"]);
  assert.equal(await client.del("near-a", "near-b", "near-c", "hash"), 4);
  await Promise.all([client.quit(), subscriber.quit()]);
}

const { hostname, port, username, password } = new URL(process.env.REDIS_URL);
for (const scaleReads of ["master", "all"]) {
  const options = { scaleReads, slotsRefreshTimeout: 60_000, redisOptions: { username, password } };
  const cluster = new Redis.Cluster([{ host: hostname, port: Number(port) }], options);
  cluster.on("error", assert.ifError);
  for (const key of ["a", "b", "c"]) {
    await cluster.set(key, key);
    assert.equal(await cluster.get(key), key);
  }
  assert.equal(cluster.nodes("master").length, 3);
  await cluster.quit();
}
