//! Random bytes for passwords. The engine gets them as an argument.

use std::fmt;

use sha2::{Digest as _, Sha256};

/// 32 random bytes, new in every pass. `Debug` does not show them.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Entropy([u8; 32]);

/// 62 symbols that need no escaping in URLs, shells and configuration files.
const SYMBOLS: &[u8; 62] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
/// 32 of 62 symbols are 190 bits.
const PASSWORD_CHARS: usize = 32;
/// Largest multiple of 62 that fits into a byte. Higher bytes would favour the first symbols.
const UNBIASED_BYTES: u8 = 248;

impl Entropy {
    #[must_use]
    pub const fn new(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    /// A password for one purpose. The passwords of different purposes are independent.
    pub(crate) fn password(&self, purpose: &str) -> String {
        self.letters_and_digits(purpose, PASSWORD_CHARS)
    }

    pub(crate) fn letters_and_digits(&self, purpose: &str, count: usize) -> String {
        self.bytes(purpose)
            .filter(|byte| *byte < UNBIASED_BYTES)
            .map(|byte| char::from(SYMBOLS[usize::from(byte % 62)]))
            .take(count)
            .collect()
    }

    /// Endless bytes for one purpose.
    pub(crate) fn bytes(&self, purpose: &str) -> impl Iterator<Item = u8> {
        (0_u32..).flat_map(move |block| {
            Sha256::new()
                .chain_update(self.0)
                .chain_update(block.to_be_bytes())
                .chain_update(purpose.as_bytes())
                .finalize()
        })
    }
}

impl fmt::Debug for Entropy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Entropy(***)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_purpose_and_each_pass_has_its_own_password() {
        let (one, other) = (Entropy::new([1; 32]), Entropy::new([2; 32]));
        let passwords = [
            one.password("app"),
            one.password("admin"),
            other.password("app"),
        ];
        assert!(passwords.iter().all(|password| {
            password.len() == PASSWORD_CHARS && password.bytes().all(|byte| SYMBOLS.contains(&byte))
        }));
        assert_ne!(passwords[0], passwords[1]);
        assert_ne!(passwords[0], passwords[2]);
        assert_eq!(passwords[0], one.password("app"));
    }
}
