//! Requests of clients.

use std::{mem, ops::Range};

use bytes::{Buf as _, Bytes, BytesMut};

use super::{ProtocolError, header, strings};

/// Largest number of arguments. The position of each one takes 16 bytes.
const ARGUMENTS_MAX: usize = 1 << 20;
/// Longest request that is written as a line of words, as in Redis.
const INLINE_BYTES_MAX: usize = 64 << 10;
/// A longer list of positions is not kept for the next request.
const KEPT_ARGUMENTS: usize = 256;

/// A command with at least one argument, its name.
#[derive(Debug)]
pub(crate) struct Request {
    /// The request as an array of strings.
    pub(crate) frame: Bytes,
    arguments: Vec<Range<usize>>,
}

impl Request {
    pub(crate) fn len(&self) -> usize {
        self.arguments.len()
    }

    /// The argument, or nothing if there are fewer.
    pub(crate) fn argument(&self, index: usize) -> &[u8] {
        let range = self.arguments.get(index);
        range.map_or(&[], |range| &self.frame[range.clone()])
    }

    /// The argument without a copy.
    pub(crate) fn shared(&self, index: usize) -> Bytes {
        self.frame.slice_ref(self.argument(index))
    }

    /// Compares as a server does, for which a word ends at a zero byte.
    pub(crate) fn is(&self, index: usize, word: impl AsRef<[u8]>) -> bool {
        let (argument, word) = (self.argument(index), word.as_ref());
        let is_prefix = argument
            .get(..word.len())
            .is_some_and(|start| start.eq_ignore_ascii_case(word));
        is_prefix && argument.get(word.len()).is_none_or(|next| *next == 0)
    }

    /// The start of an argument for an error message.
    pub(crate) fn shown(&self, index: usize) -> String {
        let argument = self.argument(index);
        String::from_utf8_lossy(&argument[..argument.len().min(64)]).to_lowercase()
    }

    /// The requests at the start of the bytes, up to the first invalid one.
    pub(crate) fn all(bytes: &[u8]) -> impl Iterator<Item = Self> + use<> {
        let (mut input, mut parser) = (BytesMut::from(bytes), Parser::default());
        std::iter::from_fn(move || parser.next(&mut input, usize::MAX).ok().flatten())
    }
}

/// Splits input into requests. It continues where the previous call has stopped.
#[derive(Debug, Default)]
pub(crate) struct Parser {
    /// Number of arguments of the incomplete request, or 0 between requests.
    expected: usize,
    position: usize,
    arguments: Vec<Range<usize>>,
}

impl Parser {
    /// Removes the next request from the input, or returns `None` if it is incomplete.
    pub(crate) fn next(
        &mut self,
        input: &mut BytesMut,
        bytes_max: usize,
    ) -> Result<Option<Request>, ProtocolError> {
        while self.expected == 0 {
            match input.first() {
                None => return Ok(None),
                Some(b'*') => {
                    let Some(header) = header(input)? else {
                        return Ok(None);
                    };
                    match header.length {
                        None | Some(0) => input.advance(header.bytes),
                        Some(count) if count > ARGUMENTS_MAX => {
                            return Err(ProtocolError::TooLarge);
                        }
                        Some(count) => (self.expected, self.position) = (count, header.bytes),
                    }
                }
                Some(_) => {
                    let Some(line) = self.line(input, bytes_max.min(INLINE_BYTES_MAX))? else {
                        return Ok(None);
                    };
                    if let Some(request) = inline(&line)? {
                        return Ok(Some(request));
                    }
                }
            }
        }
        while self.arguments.len() < self.expected {
            if !self.argument(input, bytes_max)? {
                return Ok(None);
            }
        }
        self.expected = 0;
        Ok(Some(Request {
            frame: input.split_to(mem::take(&mut self.position)).freeze(),
            arguments: mem::take(&mut self.arguments),
        }))
    }

    /// Keeps the memory of the last request for the next one.
    pub(crate) fn recycle(&mut self, mut request: Request) {
        if self.arguments.is_empty() && request.arguments.capacity() <= KEPT_ARGUMENTS {
            request.arguments.clear();
            self.arguments = request.arguments;
        }
    }

    /// Reads one argument, and returns whether it is complete.
    fn argument(&mut self, input: &[u8], bytes_max: usize) -> Result<bool, ProtocolError> {
        let rest = &input[self.position..];
        if rest.first().is_some_and(|kind| *kind != b'$') {
            return Err(ProtocolError::Type);
        }
        let Some(header) = header(rest)? else {
            return Ok(false);
        };
        let start = self.position + header.bytes;
        let end = start + header.length.ok_or(ProtocolError::Length)?;
        if end + 2 > bytes_max {
            return Err(ProtocolError::TooLarge);
        }
        match input.get(end..end + 2) {
            None => Ok(false),
            Some(b"\r\n") => {
                self.arguments.push(start..end);
                self.position = end + 2;
                Ok(true)
            }
            Some(_) => Err(ProtocolError::LineBreak),
        }
    }

    fn line(
        &mut self,
        input: &mut BytesMut,
        bytes_max: usize,
    ) -> Result<Option<BytesMut>, ProtocolError> {
        let end = input.len().min(bytes_max);
        let rest = &input[self.position..end];
        match rest.iter().position(|byte| *byte == b'\n') {
            Some(at) => Ok(Some(input.split_to(mem::take(&mut self.position) + at + 1))),
            None if end == bytes_max => Err(ProtocolError::TooLarge),
            None => {
                self.position = end;
                Ok(None)
            }
        }
    }
}

/// The request in a line of words, or `None` for an empty line.
fn inline(line: &[u8]) -> Result<Option<Request>, ProtocolError> {
    if line.iter().any(|byte| matches!(byte, b'"' | b'\'')) {
        return Err(ProtocolError::Quotes);
    }
    let words = line.split(u8::is_ascii_whitespace);
    let words: Vec<_> = words.filter(|word| !word.is_empty()).collect();
    let request = Request::all(&strings(&words)).next();
    // A web page can make a browser send a body with commands to a port on loopback.
    match request {
        Some(request) if request.is(0, "post") || request.is(0, "host:") => {
            Err(ProtocolError::Http)
        }
        request => Ok(request),
    }
}
