//! Replies of servers.

use std::mem;

use bytes::{Buf as _, Bytes, BytesMut};

use super::{ProtocolError, header};

/// Deepest value that the proxy reads itself. The reply to `COMMAND` has 8 levels.
const DEPTH_MAX: usize = 16;

/// One reply or push message.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Frame {
    Whole(Bytes),
    /// The frame was dropped while it arrived, so that the connection stays usable.
    TooLarge,
}

/// Finds the ends of frames without recursion. It continues where the previous call has stopped.
#[derive(Debug, Default)]
pub(crate) struct Scanner {
    position: usize,
    /// Number of values whose header has not arrived.
    values: usize,
    /// Rest of the present string, with its line break.
    string_bytes: usize,
    is_dropping: bool,
}

impl Scanner {
    /// Removes the next frame from the input, or returns `None` if it is incomplete.
    pub(crate) fn next(
        &mut self,
        input: &mut BytesMut,
        bytes_max: usize,
    ) -> Result<Option<Frame>, ProtocolError> {
        if self.values == 0 && self.string_bytes == 0 {
            self.values = 1;
        }
        let is_complete = self.scan(input)?;
        self.is_dropping |= self.position > bytes_max;
        if self.is_dropping {
            input.advance(mem::take(&mut self.position));
        }
        if !is_complete {
            return Ok(None);
        }
        if mem::take(&mut self.is_dropping) {
            return Ok(Some(Frame::TooLarge));
        }
        let frame = input.split_to(mem::take(&mut self.position));
        Ok(Some(Frame::Whole(frame.freeze())))
    }

    fn scan(&mut self, input: &[u8]) -> Result<bool, ProtocolError> {
        loop {
            let arrived = self.string_bytes.min(input.len() - self.position);
            self.position += arrived;
            self.string_bytes -= arrived;
            if self.string_bytes > 0 || self.values == 0 {
                return Ok(self.string_bytes == 0);
            }
            let rest = &input[self.position..];
            let Some(&kind) = rest.first() else {
                return Ok(false);
            };
            if matches!(kind, b'+' | b'-' | b':' | b'_' | b',' | b'#' | b'(') {
                let Some(end) = rest.iter().position(|byte| *byte == b'\n') else {
                    return Ok(false);
                };
                self.position += end + 1;
                self.values -= 1;
                continue;
            }
            let Some(header) = header(rest)? else {
                return Ok(false);
            };
            let (values, string_bytes) = match (kind, header.length) {
                (b'$' | b'*', None) => (0, 0),
                (b'$' | b'=' | b'!', Some(length)) => (0, length + 2),
                (b'*' | b'~' | b'>', Some(length)) => (length, 0),
                (b'%', Some(length)) => (2 * length, 0),
                // Attributes precede the value that they describe.
                (b'|', Some(length)) => (2 * length + 1, 0),
                _ => return Err(ProtocolError::Type),
            };
            self.position += header.bytes;
            self.values = (self.values - 1).saturating_add(values);
            self.string_bytes = string_bytes;
        }
    }
}

/// A reply whose content the proxy needs.
#[derive(Debug)]
pub(crate) struct Value {
    /// The encoded value.
    pub(crate) frame: Bytes,
    /// Content of a string, a number or an error.
    pub(crate) text: Bytes,
    /// Elements of an array or a set, or the alternating keys and values of a map.
    pub(crate) items: Vec<Self>,
}

impl Value {
    pub(crate) fn parse(frame: &Bytes) -> Option<Self> {
        Self::at(frame, 0, 0)
    }

    /// Value of a key in a map.
    pub(crate) fn get(&self, key: &str) -> Option<&Self> {
        let mut pairs = self.items.as_chunks().0.iter();
        pairs.find_map(|[name, value]| (name.text == key).then_some(value))
    }

    pub(crate) fn number<T: std::str::FromStr>(&self) -> Option<T> {
        super::number(&self.text)
    }

    pub(crate) fn contains(&self, text: &str) -> bool {
        self.items.iter().any(|item| item.text == text)
    }

    fn at(input: &Bytes, start: usize, depth: usize) -> Option<Self> {
        let rest = input.get(start..).filter(|_| depth < DEPTH_MAX)?;
        let kind = *rest.first()?;
        let line = rest.iter().position(|byte| *byte == b'\n')? + 1;
        let (mut text, mut items, mut end) = (&rest[..0], Vec::new(), line);
        if matches!(kind, b'$' | b'=' | b'!' | b'*' | b'~' | b'>' | b'%') {
            match (kind, header(rest).ok()??.length) {
                (_, None) => (),
                (b'$' | b'=' | b'!', Some(length)) => {
                    // A verbatim string starts with its format, such as `txt:`.
                    let format = if kind == b'=' { 4 } else { 0 };
                    text = rest.get(line + format..line + length)?;
                    end += length + 2;
                }
                (_, Some(length)) => {
                    for _ in 0..if kind == b'%' { 2 * length } else { length } {
                        let item = Self::at(input, start + end, depth + 1)?;
                        end += item.frame.len();
                        items.push(item);
                    }
                }
            }
        } else {
            text = rest.get(1..line.checked_sub(2)?)?;
        }
        Some(Self {
            frame: input.slice_ref(rest.get(..end)?),
            text: input.slice_ref(text),
            items,
        })
    }
}
