import java.time.Instant;
import java.util.function.BooleanSupplier;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.serializer.RedisSerializer;
import org.springframework.session.Session;
import org.springframework.session.SessionRepository;
import org.springframework.session.data.redis.RedisIndexedSessionRepository;
import org.springframework.session.data.redis.RedisSessionRepository;
import org.springframework.session.data.redis.config.ConfigureNotifyKeyspaceEventsAction;

/** The cache of Spring Data, and both kinds of sessions of Spring Session. */
public class Check {
    public static void main(String[] arguments) {
        var factory = new LettuceConnectionFactory(LettuceConnectionFactory.createRedisConfiguration(System.getenv("REDIS_URL")));
        factory.afterPropertiesSet();
        var cache = RedisCacheManager.create(factory).getCache("pages");
        // put and clear may return before the server has the change.
        cache.put("a", "one");
        eventually(() -> "one".equals(cache.get("a", String.class)), "get");
        cache.clear();
        eventually(() -> cache.get("a") == null, "clear");

        var template = new RedisTemplate<String, Object>();
        template.setConnectionFactory(factory);
        template.setKeySerializer(RedisSerializer.string());
        template.setHashKeySerializer(RedisSerializer.string());
        template.afterPropertiesSet();
        signIn(new RedisSessionRepository(template));
        new ConfigureNotifyKeyspaceEventsAction().configure(factory.getConnection());
        signIn(new RedisIndexedSessionRepository(template));
        factory.destroy();
    }

    /** A new id renames the key of the session, which a cache with shards refuses. */
    static <S extends Session> void signIn(SessionRepository<S> sessions) {
        S session = sessions.createSession();
        sessions.save(session);
        session.setAttribute("user", 7);
        String id = session.changeSessionId();
        sessions.save(session);
        check(Integer.valueOf(7).equals(sessions.findById(id).getAttribute("user")), "session");
    }

    static void eventually(BooleanSupplier holds, String what) {
        var deadline = Instant.now().plusSeconds(10);
        while (!holds.getAsBoolean()) {
            check(Instant.now().isBefore(deadline), what);
        }
    }

    static void check(boolean holds, String what) {
        if (!holds) {
            throw new AssertionError(what);
        }
    }
}
