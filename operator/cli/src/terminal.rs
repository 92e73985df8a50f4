//! Output for people: tables, colours, and safe text.

use std::io::{IsTerminal, Write as _};

/// Whether the output has colours.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Style {
    has_colour: bool,
}

/// Meaning of a word, which has a colour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Level {
    Good,
    Waiting,
    Bad,
    Plain,
}

impl Level {
    pub(crate) const fn of(is_ready: bool, is_stalled: bool) -> Self {
        match (is_ready, is_stalled) {
            (true, _) => Self::Good,
            (false, false) => Self::Waiting,
            (false, true) => Self::Bad,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Cell {
    text: String,
    level: Level,
}

impl Cell {
    pub(crate) fn new(text: impl AsRef<str>, level: Level) -> Self {
        Self {
            text: printable(text.as_ref()),
            level,
        }
    }

    pub(crate) fn plain(text: impl AsRef<str>) -> Self {
        Self::new(text, Level::Plain)
    }

    pub(crate) fn optional(value: Option<impl ToString>) -> Self {
        Self::plain(value.map_or_else(|| "-".to_owned(), |value| value.to_string()))
    }

    pub(crate) fn readiness(is_ready: bool, is_stalled: bool) -> Self {
        let text = if is_ready { "True" } else { "False" };
        Self::new(text, Level::of(is_ready, is_stalled))
    }
}

impl Style {
    #[cfg(test)]
    pub(crate) const PLAIN: Self = Self { has_colour: false };

    /// Has colours on a terminal, unless `NO_COLOR` (<https://no-color.org>) or `TERM` forbid them.
    pub(crate) fn of(stream: &impl IsTerminal) -> Self {
        let is_forbidden = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty())
            || std::env::var_os("TERM").is_some_and(|term| term == "dumb");
        Self {
            has_colour: stream.is_terminal() && !is_forbidden,
        }
    }

    pub(crate) fn paint(self, text: &str, level: Level) -> String {
        let code = match level {
            Level::Good => "32",
            Level::Waiting => "33",
            Level::Bad => "31",
            Level::Plain => return text.to_owned(),
        };
        if self.has_colour {
            format!("\x1b[{code}m{text}\x1b[0m")
        } else {
            text.to_owned()
        }
    }

    /// Aligns columns by their widest cell. The last column has no padding.
    pub(crate) fn table(self, head: &[&str], rows: &[Vec<Cell>]) -> String {
        let head: Vec<_> = head.iter().map(Cell::plain).collect();
        let lines: Vec<&Vec<Cell>> = std::iter::once(&head).chain(rows).collect();
        let width = |column: usize| {
            let cells = lines.iter().filter_map(|line| line.get(column));
            cells.map(|cell| cell.text.chars().count()).max()
        };
        let mut out = String::new();
        for line in &lines {
            let mut row = String::new();
            for (column, cell) in line.iter().enumerate() {
                row += &self.paint(&cell.text, cell.level);
                if column + 1 < line.len() {
                    let gap = width(column).unwrap_or_default() + 2 - cell.text.chars().count();
                    row += &" ".repeat(gap);
                }
            }
            out += row.trim_end();
            out += "\n";
        }
        out
    }
}

/// Asks on standard error, and reads the answer.
pub(crate) fn is_confirmed(question: &str) -> anyhow::Result<bool> {
    eprint!("{question} [y/N] ");
    std::io::stderr().flush()?;
    let mut answer = String::new();
    std::io::stdin().read_line(&mut answer)?;
    Ok(matches!(answer.trim(), "y" | "Y" | "yes"))
}

/// Returns a text on one line, with an escape sequence for each character that could control a
/// terminal or reorder the line.
pub(crate) fn printable(text: &str) -> String {
    let mut printable = String::with_capacity(text.len());
    for character in text.chars() {
        if controls_terminal(character) {
            printable.extend(character.escape_default());
        } else {
            printable.push(character);
        }
    }
    printable
}

/// Whether the character is a control character, a line separator, or changes the direction of text.
pub(crate) fn controls_terminal(character: char) -> bool {
    character.is_control()
        || matches!(
            character,
            '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{feff}'
        )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_aligned_with_and_without_colours() {
        let rows = [vec![Cell::plain("hello"), Cell::new("True", Level::Good)]];
        assert_eq!(
            Style::PLAIN.table(&["NAME", "READY"], &rows),
            "NAME   READY\nhello  True\n"
        );
        let coloured = Style { has_colour: true }.table(&["NAME", "READY"], &rows);
        assert_eq!(coloured, "NAME   READY\nhello  \x1b[32mTrue\x1b[0m\n");
    }

    #[test]
    fn text_of_others_cannot_control_the_terminal() {
        assert_eq!(
            printable("a\x1b[31mb\nc\u{9b}2Jd\u{202e}e\té"),
            "a\\u{1b}[31mb\\nc\\u{9b}2Jd\\u{202e}e\\té"
        );
    }
}
