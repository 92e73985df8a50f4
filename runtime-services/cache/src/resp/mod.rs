//! The protocols RESP2 and RESP3: <https://valkey.io/topics/protocol/>.
//!
//! The proxy forwards requests and replies as they are. It only searches for their ends.

mod reply;
mod request;
#[cfg(test)]
mod tests;

use bytes::{BufMut as _, Bytes, BytesMut};
pub(crate) use reply::{Frame, Scanner, Value};
pub(crate) use request::{Parser, Request};
use thiserror::Error;

pub(crate) const OK: Bytes = Bytes::from_static(b"+OK\r\n");

/// Longest line with a number: a type, a sign, 19 digits and the line break.
const HEADER_BYTES_MAX: usize = 23;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Protocol {
    #[default]
    Resp2,
    Resp3,
}

/// The settings of a connection. Only clients with equal ones can share a link.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Session {
    pub(crate) protocol: Protocol,
    pub(crate) database: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub(crate) enum ProtocolError {
    #[error("invalid length")]
    Length,
    #[error("unexpected type")]
    Type,
    #[error("expected a line break")]
    LineBreak,
    #[error("the request is too large")]
    TooLarge,
    #[error("quotes are not supported in inline requests")]
    Quotes,
    #[error("HTTP is not supported")]
    Http,
}

impl Protocol {
    /// A session in database 0.
    pub(crate) fn session(self) -> Session {
        Session {
            protocol: self,
            database: 0,
        }
    }

    /// A text for people, such as the reply to `INFO`.
    pub(crate) fn text(self, text: &str) -> Bytes {
        match self {
            Self::Resp2 => string(text.as_bytes()),
            Self::Resp3 => format!("={}\r\ntxt:{text}\r\n", text.len() + 4).into(),
        }
    }

    pub(crate) fn version(self) -> &'static str {
        match self {
            Self::Resp2 => "2",
            Self::Resp3 => "3",
        }
    }

    pub(crate) fn null(self) -> Bytes {
        Bytes::from_static(match self {
            Self::Resp2 => b"$-1\r\n",
            Self::Resp3 => b"_\r\n",
        })
    }

    pub(crate) fn null_array(self) -> Bytes {
        Bytes::from_static(match self {
            Self::Resp2 => b"*-1\r\n",
            Self::Resp3 => b"_\r\n",
        })
    }
}

/// An array of strings, which is also the form of a request.
pub(crate) fn strings<T: AsRef<[u8]>>(items: &[T]) -> Bytes {
    let size: usize = items.iter().map(|item| item.as_ref().len() + 12).sum();
    let mut out = BytesMut::with_capacity(size + 12);
    put_header(&mut out, b'*', items.len());
    for item in items {
        put_string(&mut out, item.as_ref());
    }
    out.freeze()
}

/// An array of encoded elements.
pub(crate) fn array(elements: &[Bytes]) -> Bytes {
    let mut out = BytesMut::new();
    put_header(&mut out, b'*', elements.len());
    for element in elements {
        out.extend_from_slice(element);
    }
    out.freeze()
}

pub(crate) fn string(text: &[u8]) -> Bytes {
    let mut out = BytesMut::new();
    put_string(&mut out, text);
    out.freeze()
}

pub(crate) fn integer(number: impl std::fmt::Display) -> Bytes {
    format!(":{number}\r\n").into()
}

/// An error. The text can contain input of a client, so line breaks are replaced.
pub(crate) fn error(text: &str) -> Bytes {
    format!("-{}\r\n", text.replace(['\r', '\n'], " ")).into()
}

pub(crate) fn is_error(reply: &[u8]) -> bool {
    matches!(reply.first(), Some(b'-' | b'!'))
}

/// Text of a simple error.
pub(crate) fn error_text(reply: &[u8]) -> Option<&str> {
    Some(str::from_utf8(reply.strip_prefix(b"-")?).ok()?.trim_end())
}

/// Number of an integer reply.
pub(crate) fn integer_of(reply: &[u8]) -> Option<i64> {
    number(reply.strip_prefix(b":")?.strip_suffix(b"\r\n")?)
}

pub(crate) fn number<T: std::str::FromStr>(digits: &[u8]) -> Option<T> {
    str::from_utf8(digits).ok()?.parse().ok()
}

pub(crate) fn put_header(out: &mut BytesMut, kind: u8, length: usize) {
    out.put_u8(kind);
    put_digits(out, length);
    out.extend_from_slice(b"\r\n");
}

fn put_digits(out: &mut BytesMut, number: usize) {
    if number >= 10 {
        put_digits(out, number / 10);
    }
    out.put_u8(b"0123456789"[number % 10]);
}

pub(crate) fn put_string(out: &mut BytesMut, text: &[u8]) {
    put_header(out, b'$', text.len());
    out.extend_from_slice(text);
    out.extend_from_slice(b"\r\n");
}

/// A line with a type and a length.
struct Header {
    /// `None` for the length -1.
    length: Option<usize>,
    bytes: usize,
}

/// Reads the header at the start of the input, or returns `None` if it is incomplete.
///
/// Only the shortest form of a number is valid. A server refuses other forms and closes the
/// connection, which all clients share.
fn header(input: &[u8]) -> Result<Option<Header>, ProtocolError> {
    let line = &input[..input.len().min(HEADER_BYTES_MAX)];
    let Some(end) = line.iter().position(|byte| *byte == b'\n') else {
        let is_short = input.len() < HEADER_BYTES_MAX;
        return is_short.then_some(None).ok_or(ProtocolError::Length);
    };
    let length = match &line[..end] {
        [_, b'-', b'1', b'\r'] => None,
        [_, b'0', b'\r'] => Some(0),
        [_, digits @ .., b'\r'] if matches!(digits, [b'1'..=b'9', ..]) && digits.len() <= 12 => {
            let number = digits.iter().try_fold(0_usize, |sum, digit| {
                let digit = digit.is_ascii_digit().then(|| usize::from(digit - b'0'))?;
                sum.checked_mul(10)?.checked_add(digit)
            });
            Some(number.ok_or(ProtocolError::Length)?)
        }
        _ => return Err(ProtocolError::Length),
    };
    let bytes = end + 1;
    Ok(Some(Header { length, bytes }))
}
