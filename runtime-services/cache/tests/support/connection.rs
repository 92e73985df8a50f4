//! A client that shares no code with the proxy, and shows replies as short texts.

use std::{
    fmt::Write as _,
    io::{BufRead as _, BufReader, ErrorKind, Read as _, Write as _},
    net::{SocketAddr, TcpStream},
};

use super::{DEADLINE, PASSWORD};

pub(crate) struct Connection(BufReader<TcpStream>);

impl Connection {
    pub(crate) fn new(stream: TcpStream) -> Self {
        stream.set_nodelay(true).unwrap();
        stream.set_read_timeout(Some(DEADLINE)).unwrap();
        stream.set_write_timeout(Some(DEADLINE)).unwrap();
        Self(BufReader::new(stream))
    }

    pub(crate) fn anonymous(address: SocketAddr) -> Self {
        Self::new(TcpStream::connect_timeout(&address, DEADLINE).unwrap())
    }

    pub(crate) fn open(address: SocketAddr) -> Self {
        let mut connection = Self::anonymous(address);
        connection.expect(&format!("AUTH {PASSWORD}"), "+OK");
        connection
    }

    pub(crate) fn stream(&self) -> &TcpStream {
        self.0.get_ref()
    }

    pub(crate) fn write(&self, bytes: &str) {
        self.stream().write_all(bytes.as_bytes()).unwrap();
    }

    /// Sends commands in one write. `;` separates commands, and a space separates arguments.
    pub(crate) fn send(&self, commands: &str) {
        self.write(&encode(commands));
    }

    /// Sends commands, and returns their replies, separated by `;`.
    pub(crate) fn ask(&mut self, commands: &str) -> String {
        self.send(commands);
        self.replies(commands.split(';').count())
    }

    #[track_caller]
    pub(crate) fn expect(&mut self, commands: &str, replies: &str) {
        assert_eq!(self.ask(commands), replies, "{commands}");
    }

    pub(crate) fn replies(&mut self, count: usize) -> String {
        let replies = (0..count).map(|_| self.next().unwrap_or_else(|| "closed".to_owned()));
        replies.collect::<Vec<_>>().join(";")
    }

    /// The next value, or `None` if the peer has closed the connection. A string is shown as its
    /// content, an aggregate as `*[a b]`, and any other value as its line.
    pub(crate) fn next(&mut self) -> Option<String> {
        let mut line = String::new();
        match self.0.read_line(&mut line) {
            Err(error) if error.kind() == ErrorKind::ConnectionReset => return None,
            result => result.unwrap(),
        };
        let line = line.strip_suffix("\r\n")?;
        let (kind, rest) = line.split_at(1);
        Some(match (kind, rest.parse::<usize>()) {
            ("$" | "=", Ok(length)) => {
                let mut content = vec![0; length + 2];
                self.0.read_exact(&mut content).ok()?;
                String::from_utf8_lossy(&content[..length]).into_owned()
            }
            ("*" | "~" | ">" | "%", Ok(length)) => {
                let count = if kind == "%" { 2 * length } else { length };
                let items: Vec<_> = (0..count).map(|_| self.next()).collect::<Option<_>>()?;
                format!("{kind}[{}]", items.join(" "))
            }
            _ => line.to_owned(),
        })
    }
}

/// `·` stands for a space within an argument.
pub(crate) fn encode(commands: &str) -> String {
    let mut text = String::new();
    for command in commands.split(';') {
        write!(text, "*{}\r\n", command.split(' ').count()).unwrap();
        for word in command.split(' ') {
            let word = word.replace('·', " ");
            write!(text, "${}\r\n{word}\r\n", word.len()).unwrap();
        }
    }
    text
}

/// The words of a shown value, without its brackets.
pub(crate) fn words(shown: &str) -> Vec<&str> {
    let words = shown.split([' ', '*', '[', ']']);
    words.filter(|word| !word.is_empty()).collect()
}
