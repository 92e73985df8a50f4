//! A connection that never blocks, with its buffers.

use std::{
    io::{self, ErrorKind, Read as _, Write as _},
    net::Shutdown,
};

use bytes::{Buf as _, BytesMut};
use mio::{Interest, Registry, Token, event::Event, net::TcpStream};

use crate::tls::{Acceptor, Tls};

/// Largest size of one read. It limits the work for one connection before the next one is served.
pub(crate) const READ_BYTES: usize = 64 << 10;
/// A buffer that was larger is freed when it is empty.
const KEPT_BYTES: usize = 4 * READ_BYTES;

#[derive(Debug)]
pub(crate) enum Security {
    Plain,
    /// The first bytes of the client decide.
    Undecided(Acceptor),
    Tls(Box<Tls>),
}

#[derive(Debug)]
pub(crate) struct Socket {
    stream: TcpStream,
    security: Security,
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
        security: Security,
        registry: &Registry,
        token: Token,
    ) -> io::Result<Self> {
        stream.set_nodelay(true)?;
        registry.register(&mut stream, token, Interest::READABLE | Interest::WRITABLE)?;
        Ok(Self {
            stream,
            security,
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
        if self.has_tls_ended() {
            return Err(ErrorKind::UnexpectedEof.into());
        }
        match self.stream.read(scratch) {
            Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
            Ok(length) => {
                self.receive(&scratch[..length])?;
                self.is_closed_by_peer |= self.has_tls_ended();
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
        while self.is_writable && self.has_output() {
            let written = match &mut self.security {
                Security::Tls(tls) => match tls.write(&mut self.output, &mut self.stream) {
                    // The rest of the output waits for the handshake.
                    Ok(()) => break,
                    Err(error) => Err(error),
                },
                Security::Plain | Security::Undecided(_) => self.stream.write(&self.output),
            };
            match written {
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

    pub(crate) fn has_output(&self) -> bool {
        !self.output.is_empty() || matches!(&self.security, Security::Tls(tls) if tls.has_output())
    }

    /// Closes the own side.
    pub(crate) fn end_output(&mut self) -> io::Result<()> {
        if let Security::Tls(tls) = &mut self.security {
            tls.end();
            self.write()?;
        }
        self.stream.shutdown(Shutdown::Write)
    }

    fn has_tls_ended(&self) -> bool {
        matches!(&self.security, Security::Tls(tls) if tls.has_ended)
    }

    fn receive(&mut self, bytes: &[u8]) -> io::Result<()> {
        if let Security::Undecided(acceptor) = &self.security {
            self.security = match acceptor.accept(bytes)? {
                Some(tls) => Security::Tls(Box::new(tls)),
                None if acceptor.allows_plaintext => Security::Plain,
                None => {
                    self.stream
                        .write_all(b"-ERR this cache requires TLS; use rediss://\r\n")?;
                    return Err(io::Error::other("the client does not use TLS"));
                }
            };
        }
        let Security::Tls(tls) = &mut self.security else {
            self.input.extend_from_slice(bytes);
            return Ok(());
        };
        let decrypted = tls.decrypt(bytes, &mut self.input);
        if decrypted.is_err() {
            // An alert tells the peer the cause. The connection ends whether or not it arrives.
            drop(tls.write(&mut BytesMut::new(), &mut self.stream));
        }
        decrypted
    }

    /// Frees large buffers that are empty.
    pub(crate) fn shrink(&mut self) {
        if self.peak > KEPT_BYTES && self.input.is_empty() && self.output.is_empty() {
            (self.input, self.output, self.peak) = (BytesMut::new(), BytesMut::new(), 0);
        }
    }
}
