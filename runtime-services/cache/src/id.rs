//! Numbers of clients, links, nodes and fills. No number is used twice, so a late reply cannot
//! reach a later client.

use std::{
    collections::HashMap,
    hash::{BuildHasherDefault, Hasher},
};

pub(crate) type Id = usize;

pub(crate) type IdMap<T> = HashMap<Id, T, BuildHasherDefault<IdHasher>>;

/// Source of numbers. The first one is 1.
#[derive(Debug, Default)]
pub(crate) struct Ids(Id);

impl Ids {
    pub(crate) fn next(&mut self) -> Id {
        self.0 += 1;
        self.0
    }
}

/// Multiplicative hash. Clients cannot choose the numbers, so it needs no secret.
#[derive(Debug, Default)]
pub(crate) struct IdHasher(u64);

impl Hasher for IdHasher {
    fn finish(&self) -> u64 {
        self.0.wrapping_mul(0x9e37_79b9_7f4a_7c15)
    }

    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.0 = self.0.rotate_left(8) ^ u64::from(*byte);
        }
    }

    fn write_usize(&mut self, id: usize) {
        self.0 = id as u64;
    }
}
