use serde_json::json;

use super::*;

const BYTES_MAX: usize = 1 << 16;
const SECOND: Duration = Duration::from_secs(1);

fn cache() -> NearCache {
    let classes = json!([
        {"prefix": "a", "ttlMillis": 10_000},
        {"prefix": "a-never", "ttlMillis": 0},
        {"prefix": "a-stale", "ttlMillis": 10_000, "staleMillis": 2000},
        {"prefix": "b", "ttlMillis": 0},
    ]);
    let config = json!({"maxBytes": BYTES_MAX, "classes": classes});
    NearCache::new(&serde_json::from_value(config).unwrap())
}

fn read(key: &str) -> Read<'_> {
    Read {
        key: key.as_bytes(),
        request: key.as_bytes(),
        protocol: Protocol::Resp2,
        generation: 1,
    }
}

fn begin(cache: &mut NearCache, key: &str, fill: Id) {
    cache.begin_fill(read(key), cache.class(key.as_bytes()).unwrap(), fill);
}

fn end(cache: &mut NearCache, key: &str, fill: Id, sent: Instant, life: Option<Duration>) {
    let reply = b"value";
    cache.end_fill(key.as_bytes(), fill, Some(Filled { reply, sent, life }));
}

fn store(cache: &mut NearCache, key: &str, sent: Instant, life: Option<Duration>) {
    begin(cache, key, 1);
    end(cache, key, 1, sent, life);
}

#[test]
fn the_longest_prefix_decides_and_tracked_prefixes_do_not_overlap() {
    let cache = cache();
    let keys = ["a1", "a-never1", "b1", "c1"];
    let is_cached = keys.map(|key| cache.class(key.as_bytes()).is_some());
    assert_eq!(is_cached, [true, false, false, false]);
    assert_eq!(cache.prefixes(), ["a"]);
}

#[test]
fn a_reply_that_a_change_has_overtaken_is_not_stored() {
    let now = Instant::now();
    let changes: [fn(&mut NearCache, &str, Instant); 3] = [
        |cache, key, now| cache.invalidate(key.as_bytes(), now),
        |cache, _, _| cache.clear(),
        |cache, key, _| {
            let written = Written::Keys(vec![key.to_owned().into()]);
            cache.begin_write(&written);
            cache.end_write(&written);
        },
    ];
    for (change, key) in changes.iter().flat_map(|c| [(c, "a"), (c, "a-stale")]) {
        let mut cache = cache();
        begin(&mut cache, key, 1);
        assert_eq!(cache.lookup(read(key), now), Lookup::Filling(1));
        change(&mut cache, key, now);
        assert_eq!(cache.lookup(read(key), now), Lookup::Miss);
        begin(&mut cache, key, 2);
        end(&mut cache, key, 1, now, None);
        assert_eq!(cache.lookup(read(key), now), Lookup::Filling(2));
    }
}

#[test]
fn a_key_is_bypassed_until_its_last_write_is_answered() {
    for written in [Written::Keys(vec!["a-stale".into()]), Written::All] {
        let (mut cache, now) = (cache(), Instant::now());
        store(&mut cache, "a-stale", now, None);
        cache.begin_write(&written);
        cache.begin_write(&written);
        cache.end_write(&written);
        assert_eq!(cache.lookup(read("a-stale"), now), Lookup::Bypass);
        cache.end_write(&written);
        assert_eq!(cache.lookup(read("a-stale"), now), Lookup::Miss);
    }
}

#[test]
fn a_reply_ends_with_its_ttl_its_key_or_its_generation() {
    let (mut cache, now) = (cache(), Instant::now());
    store(&mut cache, "a", now, None);
    store(&mut cache, "a-stale", now, Some(SECOND));
    let hit = Lookup::Hit(b"value");
    assert_eq!(cache.lookup(read("a"), now + 9 * SECOND), hit);
    assert_eq!(cache.lookup(read("a"), now + 10 * SECOND), Lookup::Miss);
    assert_eq!(cache.lookup(read("a-stale"), now + SECOND / 2), hit);
    assert_eq!(cache.lookup(read("a-stale"), now + SECOND), Lookup::Miss);
    let moved = Read {
        generation: 2,
        ..read("a")
    };
    assert_eq!(cache.lookup(moved, now), Lookup::Miss);
}

#[test]
fn further_changes_do_not_extend_the_time_of_stale_answers() {
    let (mut cache, now) = (cache(), Instant::now());
    store(&mut cache, "a-stale", now, None);
    cache.invalidate(b"a-stale", now);
    cache.invalidate(b"a-stale", now + SECOND);
    let stale = Lookup::Stale {
        reply: b"value",
        is_filling: false,
    };
    assert_eq!(cache.lookup(read("a-stale"), now + SECOND), stale);
    let late = now + 2 * SECOND;
    assert_eq!(cache.lookup(read("a-stale"), late), Lookup::Miss);
}

#[test]
fn the_size_is_bounded_and_a_frequent_key_stays() {
    let (mut cache, now) = (cache(), Instant::now());
    store(&mut cache, "a-hot", now, None);
    for number in 0..5000 {
        assert_eq!(cache.lookup(read("a-hot"), now), Lookup::Hit(b"value"));
        store(&mut cache, &format!("a{number}"), now, None);
        assert!(cache.bytes <= BYTES_MAX);
    }
    let sizes = cache.items.iter().map(|(key, item)| item.bytes(key));
    assert_eq!(cache.bytes, sizes.sum::<usize>());
    assert_eq!(cache.hottest(1), [(Protocol::Resp2, &b"a-hot"[..])]);
}
