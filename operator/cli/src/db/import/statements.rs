//! Divides the SQL of a dump into statements, by the rules of PostgreSQL's manual, "Lexical Structure".
//!
//! A row or the body of a function can look like any statement, so a filter for lines would change them. The text
//! stays bytes, because a dump has the encoding of its database.

use std::io::{BufRead, Read as _};

use anyhow::{Result, ensure};

/// PostgreSQL's own limit for a statement and for a row.
const BYTES_MAX: usize = 1 << 30;

pub(super) enum Piece {
    /// Spaces or a comment between statements.
    Gap(Vec<u8>),
    /// A line for psql itself, such as `\connect shop`.
    Command(Vec<u8>),
    Statement(Statement),
}

#[derive(Default)]
pub(super) struct Statement {
    pub(super) text: Vec<u8>,
    /// Its words outside of parentheses and constants, in uppercase, each with its start in `text`. A quoted name
    /// is one word.
    words: Vec<(String, usize)>,
}

pub(super) struct Statements<R> {
    pub(super) input: R,
    line: Vec<u8>,
    /// Bytes of `line` that are done.
    done: usize,
}

impl Statement {
    /// Whether it begins with these words. `_` stands for any word.
    pub(super) fn starts_with(&self, pattern: &str) -> bool {
        let mut words = self.words.iter();
        pattern.split(' ').all(|wanted| {
            words
                .next()
                .is_some_and(|(word, _)| wanted == "_" || wanted == word)
        })
    }

    pub(super) fn ends_with(&self, pattern: &str) -> bool {
        let mut words = self.words.iter().rev();
        pattern.rsplit(' ').all(|wanted| {
            words
                .next()
                .is_some_and(|(word, _)| wanted == "_" || wanted == word)
        })
    }

    pub(super) fn has(&self, wanted: &str) -> bool {
        self.words.iter().any(|(word, _)| word == wanted)
    }

    /// The text from the word with this index on.
    pub(super) fn rest(&self, index: usize) -> &[u8] {
        self.words
            .get(index)
            .map_or(&[], |(_, start)| &self.text[*start..])
    }

    /// The word with this index, as the dump spells it.
    pub(super) fn word(&self, index: usize) -> String {
        let length = self.words.get(index).map_or(0, |(word, _)| word.len());
        String::from_utf8_lossy(self.rest(index).get(..length).unwrap_or_default()).into_owned()
    }
}

impl<R: BufRead> Statements<R> {
    pub(super) fn new(mut input: R) -> Result<Self> {
        const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();
        if input.fill_buf()?.starts_with(BYTE_ORDER_MARK) {
            input.consume(BYTE_ORDER_MARK.len());
        }
        Ok(Self {
            input,
            line: Vec::new(),
            done: 0,
        })
    }

    pub(super) fn next(&mut self) -> Result<Option<Piece>> {
        Ok(Some(match self.rest()? {
            [] => return Ok(None),
            [b'\\', ..] => Piece::Command(self.line()?.to_vec()),
            [b'-', b'-', ..] | [b'/', b'*', ..] | [b' ' | b'\t' | b'\r' | b'\n', ..] => {
                let mut text = Vec::new();
                self.token(&mut text)?;
                Piece::Gap(text)
            }
            _ => Piece::Statement(self.statement()?),
        }))
    }

    /// Takes the rest of the line, such as a row after `COPY`. It is empty at the end of the input.
    pub(super) fn line(&mut self) -> Result<&[u8]> {
        self.rest()?;
        let start = std::mem::replace(&mut self.done, self.line.len());
        Ok(&self.line[start..])
    }

    fn rest(&mut self) -> Result<&[u8]> {
        if self.done == self.line.len() {
            self.done = 0;
            self.line.clear();
            (&mut self.input)
                .take(BYTES_MAX as u64)
                .read_until(b'\n', &mut self.line)?;
            ensure!(self.line.len() < BYTES_MAX, "a line is longer than 1 GiB");
        }
        Ok(&self.line[self.done..])
    }

    fn statement(&mut self) -> Result<Statement> {
        let mut statement = Statement::default();
        // The body of a function can be `BEGIN ATOMIC ...; ...; END`, and `CASE` also has an `END`.
        let (mut parentheses, mut blocks) = (0_usize, 0_usize);
        loop {
            let start = statement.text.len();
            self.token(&mut statement.text)?;
            let token = &statement.text[start..];
            ensure!(token != b"\\", "a statement contains a command of psql");
            match token {
                b";" if parentheses + blocks == 0 => return Ok(statement),
                b"(" => parentheses += 1,
                b")" => parentheses = parentheses.saturating_sub(1),
                [first, ..] if parentheses == 0 && (is_letter(*first) || *first == b'"') => {
                    statement
                        .words
                        .push((String::from_utf8_lossy(token).to_ascii_uppercase(), start));
                    if statement.ends_with("BEGIN ATOMIC") || statement.ends_with("CASE") {
                        blocks += 1;
                    } else if statement.ends_with("END") {
                        blocks = blocks.saturating_sub(1);
                    }
                }
                _ => (),
            }
        }
    }

    /// Moves one word, constant, comment or other character to `text`.
    fn token(&mut self, text: &mut Vec<u8>) -> Result<()> {
        let rest = self.rest()?;
        let in_name = |byte: &&u8| is_letter(**byte) || byte.is_ascii_digit();
        let length = match rest {
            [b'-', b'-', ..] => rest.len(),
            [b'/', b'*', ..] => return self.quoted(b"/*", b"*/", text),
            [b'E' | b'e', b'\'', ..] => return self.quoted(b"E'", b"'", text),
            [b'\'', ..] => return self.quoted(b"'", b"'", text),
            [b'"', ..] => return self.quoted(b"\"", b"\"", text),
            [b'$', after @ ..] => {
                let length = after.iter().take_while(in_name).count();
                if after.get(length) == Some(&b'$') {
                    let tag = rest[..length + 2].to_vec();
                    return self.quoted(&tag, &tag, text);
                }
                1
            }
            [first, ..] if is_letter(*first) => rest
                .iter()
                .take_while(|byte| in_name(byte) || **byte == b'$')
                .count(),
            _ => 1,
        };
        self.take(length, text)
    }

    fn quoted(&mut self, open: &[u8], close: &[u8], text: &mut Vec<u8>) -> Result<()> {
        self.take(open.len(), text)?;
        let mut depth = 1_usize;
        while depth > 0 {
            let length = match self.rest()? {
                [b'\\', ..] if open == b"E'" => 2,
                [first, second, ..] if first == second && close == [*first] => 2,
                [b'/', b'*', ..] if open == b"/*" => {
                    depth += 1;
                    2
                }
                rest if rest.starts_with(close) => {
                    depth -= 1;
                    close.len()
                }
                _ => 1,
            };
            self.take(length, text)?;
        }
        Ok(())
    }

    fn take(&mut self, length: usize, text: &mut Vec<u8>) -> Result<()> {
        let end = self.done + length;
        ensure!(
            end <= self.line.len(),
            "the dump ends in the middle of a statement"
        );
        text.extend_from_slice(&self.line[self.done..end]);
        self.done = end;
        ensure!(text.len() < BYTES_MAX, "a statement is longer than 1 GiB");
        Ok(())
    }
}

const fn is_letter(byte: u8) -> bool {
    byte.is_ascii_alphabetic() || byte == b'_' || !byte.is_ascii()
}
