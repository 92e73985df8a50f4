//! The slot of a key: <https://valkey.io/topics/cluster-spec/>.

use super::SLOTS;

/// CRC-16/XMODEM of each byte.
const TABLE: [u16; 256] = {
    let mut table = [0; 256];
    let mut byte = 0_u16;
    while byte < 256 {
        let (mut sum, mut bit) = (byte << 8, 0);
        while bit < 8 {
            sum = (sum << 1) ^ if sum & 0x8000 == 0 { 0 } else { 0x1021 };
            bit += 1;
        }
        table[byte as usize] = sum;
        byte += 1;
    }
    table
};

pub(super) fn of(key: &[u8]) -> u16 {
    let sum = tag(key).unwrap_or(key).iter().fold(0_u16, |sum, byte| {
        (sum << 8) ^ TABLE[usize::from((sum >> 8) ^ u16::from(*byte))]
    });
    sum % SLOTS
}

/// The text between the first `{` and the next `}`, unless it is empty.
fn tag(key: &[u8]) -> Option<&[u8]> {
    let rest = &key[key.iter().position(|byte| *byte == b'{')? + 1..];
    let tag = &rest[..rest.iter().position(|byte| *byte == b'}')?];
    (!tag.is_empty()).then_some(tag)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_tag_with_content_counts() {
        assert_eq!(of(b"123456789"), 0x31c3);
        assert_eq!(of(b"a{123456789}{b}"), 0x31c3);
        assert_eq!(tag(b"a{}{b}"), None);
        assert_eq!(tag(b"a}{b"), None);
        assert_eq!(tag(b"{{a}}"), Some(&b"{a"[..]));
    }
}
