import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.ScanArgs;
import io.lettuce.core.ScanIterator;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.protocol.ProtocolVersion;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Basic commands of Lettuce. */
public class Check {
  public static void main(String[] arguments) throws Exception {
    for (var protocol : ProtocolVersion.values()) {
      try (var client = RedisClient.create(System.getenv("REDIS_URL"))) {
        client.setOptions(ClientOptions.builder().protocolVersion(protocol).build());
        check(client);
      }
    }
    try (var client = RedisClusterClient.create(System.getenv("REDIS_URL"))) {
      var commands = client.connect().sync();
      equal(client.getPartitions().size(), "3");
      for (var key : new String[] {"a", "b", "c"}) {
        commands.set(key, key);
        equal(commands.get(key), key);
      }
    }
  }

  static void check(RedisClient client) throws Exception {
    var commands = client.connect().sync();
    commands.mset(Map.of("near-a", "1", "near-b", "2", "near-c", "3"));
    var values = commands.mget("near-c", "missing", "near-a").stream();
    equal(values.map(value -> value.getValueOrElse(null)).toList(), "[3, null, 1]");
    for (int read = 0; read < 20; read++) {
      equal(commands.get("near-a"), "1");
    }
    var found = new TreeSet<String>();
    ScanIterator.scan(commands, ScanArgs.Builder.matches("near-?")).forEachRemaining(found::add);
    equal(found, "[near-a, near-b, near-c]");
    commands.hset("hash", "field", "value");
    equal(commands.hgetall("hash"), "{field=value}");

    for (boolean isChanged : new boolean[] {false, true}) {
      commands.watch("near-a");
      if (isChanged) {
        commands.incr("near-a");
      }
      commands.multi();
      commands.incr("near-a");
      equal(commands.exec().wasDiscarded(), String.valueOf(isChanged));
    }
    equal(commands.get("near-a"), "3");

    var hash = commands.scriptLoad("return redis.call('incr', KEYS[1])");
    equal(commands.evalsha(hash, ScriptOutputType.INTEGER, "near-b"), "3");
    commands.rpush("jobs", "first");
    equal(commands.blpop(30, "jobs").getValue(), "first");

    var received = new CompletableFuture<String>();
    var subscriber = client.connectPubSub();
    subscriber.addListener(
        new RedisPubSubAdapter<>() {
          @Override
          public void message(String channel, String message) {
            received.complete(message);
          }
        });
    subscriber.sync().subscribe("news");
    commands.publish("news", "text");
    equal(received.get(60, TimeUnit.SECONDS), "text");
    equal(commands.del("near-a", "near-b", "near-c", "hash"), "4");
  }

  static void equal(Object value, String expected) {
    if (!String.valueOf(value).equals(expected)) {
      throw new AssertionError("got " + value + ", expected " + expected);
    }
  }
}
