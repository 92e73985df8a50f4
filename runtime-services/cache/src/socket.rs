//! A connection that never blocks, with its buffers.

use std::io::{self, ErrorKind, Read as _, Write as _};

use bytes::{Buf as _, BytesMut};
use mio::{Interest, Registry, Token, event::Event, net::TcpStream};

/// Largest size of one read. It limits the work for one connection before the next one is served.
pub(crate) const READ_BYTES: usize = 64 << 10;
/// A buffer that was larger is freed when it is empty.
const KEPT_BYTES: usize = 4 * READ_BYTES;

#[derive(Debug)]
pub(crate) struct Socket {
    pub(crate) stream: TcpStream,
    pub(crate) input: BytesMut,
    pub(crate) output: BytesMut,
    /// Events report only changes, so both states are kept until a call would block.
    pub(crate) is_readable: bool,
    pub(crate) is_writable: bool,
    /// The peer has closed its side. Its data may still be unread.
    pub(crate) is_closed_by_peer: bool,
    /// Largest size of a buffer since both were empty.
    peak: usize,
}

impl Socket {
    pub(crate) fn new(
        mut stream: TcpStream,
        registry: &Registry,
        token: Token,
    ) -> io::Result<Self> {
        stream.set_nodelay(true)?;
        registry.register(&mut stream, token, Interest::READABLE | Interest::WRITABLE)?;
        Ok(Self {
            stream,
            input: BytesMut::new(),
            output: BytesMut::new(),
            is_readable: false,
            is_writable: false,
            is_closed_by_peer: false,
            peak: 0,
        })
    }

    pub(crate) fn note(&mut self, event: &Event) {
        self.is_closed_by_peer |= event.is_read_closed() || event.is_error();
        self.is_readable |= event.is_readable() || self.is_closed_by_peer;
        self.is_writable |= event.is_writable();
    }

    /// Reads once. The end of the stream is the error `UnexpectedEof`.
    pub(crate) fn read(&mut self, scratch: &mut [u8]) -> io::Result<()> {
        match self.stream.read(scratch) {
            Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
            Ok(length) => {
                self.input.extend_from_slice(&scratch[..length]);
                self.peak = self.peak.max(self.input.len());
                // A short read has emptied the socket, which saves the call that would block.
                self.is_readable = length == scratch.len() || self.is_closed_by_peer;
            }
            Err(error) if error.kind() == ErrorKind::WouldBlock => self.is_readable = false,
            Err(error) if error.kind() == ErrorKind::Interrupted => (),
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Writes as much as possible, and returns whether anything was written.
    pub(crate) fn write(&mut self) -> io::Result<bool> {
        let before = self.output.len();
        self.peak = self.peak.max(before);
        while self.is_writable && !self.output.is_empty() {
            match self.stream.write(&self.output) {
                Ok(0) => return Err(ErrorKind::WriteZero.into()),
                Ok(length) if length == self.output.len() => self.output.clear(),
                Ok(length) => self.output.advance(length),
                Err(error) if error.kind() == ErrorKind::WouldBlock => self.is_writable = false,
                Err(error) if error.kind() == ErrorKind::Interrupted => (),
                Err(error) => return Err(error),
            }
        }
        Ok(self.output.len() < before)
    }

    /// Frees large buffers that are empty.
    pub(crate) fn shrink(&mut self) {
        if self.peak > KEPT_BYTES && self.input.is_empty() && self.output.is_empty() {
            (self.input, self.output, self.peak) = (BytesMut::new(), BytesMut::new(), 0);
        }
    }
}
