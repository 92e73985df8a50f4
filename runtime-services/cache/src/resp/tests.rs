//! Random tests. `ORLOP_TEST_SEEDS` sets their number, and a failure prints its seed.

use rand::{RngExt as _, SeedableRng as _, rngs::StdRng, seq::IndexedRandom as _};

use super::*;

fn seeds() -> impl Iterator<Item = (u64, StdRng)> {
    let count = std::env::var("ORLOP_TEST_SEEDS").map_or(2000, |count| count.parse().unwrap());
    (0..count).map(|seed| (seed, StdRng::seed_from_u64(seed)))
}

/// Bytes that resemble the protocol.
fn noise(random: &mut StdRng, length_max: usize) -> Vec<u8> {
    let length = random.random_range(0..=length_max);
    let bytes = (0..length).map(|_| *b"*$%|>-+:_=0119\r\n\r\na \xff".choose(random).unwrap());
    bytes.collect()
}

fn random_request(random: &mut StdRng) -> Vec<Vec<u8>> {
    let count = random.random_range(1..5);
    (0..count).map(|_| noise(random, 30)).collect()
}

fn put_random_reply(random: &mut StdRng, out: &mut BytesMut, depth: usize) {
    let simple = [
        "+OK", "-ERR a", ":-7", "_", ",1.5", "#t", "(12", "$-1", "*-1",
    ];
    match random.random_range(0..if depth < 4 { 3 } else { 2 }) {
        0 => out.extend_from_slice(format!("{}\r\n", simple.choose(random).unwrap()).as_bytes()),
        1 => put_string(out, &noise(random, 40)),
        _ => {
            let (kind, length) = (*b"*~>%|".choose(random).unwrap(), random.random_range(0..4));
            put_header(out, kind, length);
            let values = match kind {
                b'%' => 2 * length,
                b'|' => 2 * length + 1,
                _ => length,
            };
            (0..values).for_each(|_| put_random_reply(random, out, depth + 1));
        }
    }
}

/// Passes the input in chunks of random sizes, and collects the results up to the first error.
fn in_chunks<T>(
    mut rest: &[u8],
    mut size: impl FnMut() -> usize,
    mut next: impl FnMut(&mut BytesMut) -> Result<Option<T>, ProtocolError>,
) -> (Vec<T>, Option<ProtocolError>) {
    let (mut input, mut results) = (BytesMut::new(), Vec::new());
    while !rest.is_empty() {
        input.extend_from_slice(rest.split_off(..size().min(rest.len())).unwrap());
        loop {
            match next(&mut input) {
                Ok(Some(result)) => results.push(result),
                Ok(None) => break,
                Err(error) => return (results, Some(error)),
            }
        }
    }
    (results, None)
}

type Parsed = (Vec<Vec<Vec<u8>>>, Option<ProtocolError>);

fn requests(input: &[u8], size: impl FnMut() -> usize) -> Parsed {
    let mut parser = Parser::default();
    in_chunks(input, size, |input| {
        Ok(parser.next(input, 1000)?.map(|request| {
            let arguments = (0..request.len()).map(|index| request.argument(index).to_vec());
            let arguments: Vec<_> = arguments.collect();
            // A server must see the same arguments as the proxy.
            assert_eq!(request.frame, strings(&arguments));
            parser.recycle(request);
            arguments
        }))
    })
}

#[test]
fn requests_are_found_in_any_chunks() {
    for (seed, mut random) in seeds() {
        let sent: Vec<_> = (0..4).map(|_| random_request(&mut random)).collect();
        let input: Vec<u8> = sent.iter().flat_map(|request| strings(request)).collect();
        let parsed = requests(&input, || random.random_range(1..40));
        assert_eq!(parsed, (sent, None), "seed {seed}");
    }
}

#[test]
fn damaged_input_has_the_same_result_in_any_chunks() {
    for (seed, mut random) in seeds() {
        let mut input = BytesMut::new();
        input.extend_from_slice(&strings(&random_request(&mut random)));
        put_random_reply(&mut random, &mut input, 0);
        let mut input = input.to_vec();
        for _ in 0..random.random_range(1..4) {
            let at = random.random_range(0..input.len().min(30));
            let end = at + random.random_range(0..2);
            input.splice(at..end, noise(&mut random, 3));
        }
        let whole = requests(&input, || usize::MAX);
        let chunked = requests(&input, || random.random_range(1..9));
        assert_eq!(whole, chunked, "seed {seed}");
        let replies = |size| {
            let mut scanner = Scanner::default();
            in_chunks(&input, || size, |input| scanner.next(input, 60))
        };
        assert_eq!(replies(usize::MAX), replies(3), "seed {seed}");
        if let Some(value) = Value::parse(&input.clone().into()) {
            assert!(input.starts_with(&value.frame), "seed {seed}");
        }
    }
}

#[test]
fn replies_are_found_in_any_chunks_and_only_large_ones_are_dropped() {
    for (seed, mut random) in seeds() {
        let (mut input, mut expected) = (Vec::new(), Vec::new());
        for _ in 0..4 {
            let mut reply = BytesMut::new();
            put_random_reply(&mut random, &mut reply, 0);
            input.extend_from_slice(&reply);
            expected.push(match reply.len() {
                0..=100 => Frame::Whole(reply.freeze()),
                _ => Frame::TooLarge,
            });
        }
        let mut scanner = Scanner::default();
        let size = || random.random_range(1..40);
        let found = in_chunks(&input, size, |input| scanner.next(input, 100));
        assert_eq!(found, (expected, None), "seed {seed}");
    }
}

#[test]
fn requests_that_a_server_would_refuse_are_refused() {
    for (input, error) in [
        ("*01\r\n$1\r\na\r\n", ProtocolError::Length),
        ("*1\r\n$+1\r\na\r\n", ProtocolError::Length),
        ("*1\r\n$-1\r\n", ProtocolError::Length),
        ("*1\n$1\na\n", ProtocolError::Length),
        ("*1\r\n$99999999999999999999\r\n", ProtocolError::Length),
        ("*1\r\n:1\r\n", ProtocolError::Type),
        ("*1\r\n$1\r\nabc", ProtocolError::LineBreak),
        ("*1\r\n$2000\r\n", ProtocolError::TooLarge),
        ("*2000000\r\n", ProtocolError::TooLarge),
        ("SET a \"b c\"\r\n", ProtocolError::Quotes),
        ("POST / HTTP/1.1\r\n", ProtocolError::Http),
    ] {
        let parsed = requests(input.as_bytes(), || 1);
        assert_eq!(parsed, (Vec::new(), Some(error)), "{input:?}");
    }
}

#[test]
fn empty_requests_are_skipped_and_a_line_is_split_into_words() {
    let (parsed, error) = requests(b"\r\n*0\r\n*-1\r\n GET  a\n", || 2);
    assert_eq!(parsed, [[b"GET".to_vec(), b"a".to_vec()]]);
    assert_eq!(error, None);
}
