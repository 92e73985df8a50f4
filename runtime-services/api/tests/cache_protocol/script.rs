//! Compares the script with its specification.

use std::time::Duration;

use bytes::Bytes;
use orlop_api::cache::{
    Key, RowFormat,
    protocol::Epoch,
    script::{Operation, Reply, Script, Token},
};
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};

use crate::{
    entry::{self, Entry, Found},
    support::redis::Redis,
};

const STEPS: u32 = 20_000;
const FORMAT: RowFormat = RowFormat(9);

#[tokio::test]
#[ignore = "needs redis-server"]
async fn the_script_does_what_its_specification_says() {
    let redis = Redis::start().await;
    let client = redis::Client::open(redis.url()).unwrap();
    let mut connection = client.get_multiplexed_async_connection().await.unwrap();
    let scripts = [Script::new(Epoch(0)), Script::new(Epoch(1))];
    for script in &scripts {
        let loaded = script.load().query_async::<String>(&mut connection).await;
        assert_eq!(loaded.unwrap().len(), 40);
    }
    let seed = 20_261_122;
    let mut random = StdRng::seed_from_u64(seed);
    let key = Key::new("item:", "item", 1);
    let mut entry: Entry = None;
    for step in 0..STEPS {
        let (epoch, token, version) = (
            random.random_range(0..2_u8),
            random.random_range(0..4_u8),
            random.random_range(0..100_u8),
        );
        let row = Bytes::copy_from_slice(&[version]);
        let before = entry.clone();
        let (operation, expected) = match random.random_range(0..8) {
            0..3 => read(&mut entry, epoch, token),
            3..5 => store(&mut entry, epoch, token, (version, &row)),
            5..6 => {
                entry::mark(&mut entry, epoch, token);
                let token = long(token);
                (Operation::Mark { token }, Reply::Stored)
            }
            _ => invalidate(&mut entry, epoch, token),
        };
        let command = scripts[usize::from(epoch)].call(&key, &operation);
        let value = command.query_async(&mut connection).await.unwrap();
        assert_eq!(
            Reply::parse(value),
            Some(expected),
            "step {step} of seed {seed}: {operation:?} in {epoch} on {before:?}"
        );
    }
}

fn read(entry: &mut Entry, epoch: u8, token: u8) -> (Operation<'static>, Reply) {
    let expected = match entry::read(entry, epoch, token) {
        Found::Hit(version) => Reply::Hit(Bytes::copy_from_slice(&[version])),
        Found::Load => Reply::Load,
        Found::Loading(reader) => Reply::Loading(long(reader)),
        Found::Writing => Reply::Writing,
    };
    let operation = Operation::Read {
        token: long(token),
        format: FORMAT,
    };
    (operation, expected)
}

fn store<'a>(
    entry: &mut Entry,
    epoch: u8,
    token: u8,
    (version, row): (u8, &'a Bytes),
) -> (Operation<'a>, Reply) {
    let is_stored = entry::store(entry, epoch, token, version);
    let operation = Operation::Store {
        token: long(token),
        ttl: Duration::from_mins(1),
        format: FORMAT,
        row,
    };
    let expected = if is_stored {
        Reply::Stored
    } else {
        Reply::None
    };
    (operation, expected)
}

/// The reply is `Stored` if marks of other writes are left.
fn invalidate(entry: &mut Entry, epoch: u8, token: u8) -> (Operation<'static>, Reply) {
    entry::invalidate(entry, epoch, token);
    let has_marks = matches!(entry, Some((of, _)) if *of == epoch);
    let token = long(token);
    let expected = if has_marks {
        Reply::Stored
    } else {
        Reply::None
    };
    (Operation::Invalidate { token }, expected)
}

fn long(token: u8) -> Token {
    Token(u64::from(token))
}
