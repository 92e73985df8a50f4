//! Variables such as `${TAG:-latest}`, and the files that define them.

use std::collections::BTreeMap;

use super::{Item, Place};
use crate::{Failure, import::Notes};

/// Defaults within defaults. Real files have two or three levels.
const DEPTH_MAX: usize = 16;
/// Variables that repeat each other could double a value with each line. No Secret has room for more.
const VALUE_BYTES_MAX: usize = 1 << 20;

#[derive(Clone, Default)]
pub(crate) struct Variables(pub(crate) BTreeMap<String, String>);

impl Variables {
    pub(super) fn expand(
        &self,
        text: &str,
        place: &Place,
        notes: &Notes,
    ) -> Result<String, Failure> {
        let (mut result, mut rest) = (String::new(), text);
        while let Some((before, after)) = rest.split_once('$') {
            result.push_str(before);
            let expression;
            (expression, rest) = match after.strip_prefix('{') {
                Some(inside) => until_closed(inside).map_err(|message| place.mistake(message))?,
                None => split_name(after),
            };
            if rest.len() == after.len() {
                result.push('$');
                rest = rest.strip_prefix('$').unwrap_or(rest);
            } else {
                result.push_str(&self.evaluate(expression, place, notes)?);
            }
            if result.len() > VALUE_BYTES_MAX {
                return Err(place.mistake("a value with variables must have at most 1 MiB"));
            }
        }
        Ok(result + rest)
    }

    fn evaluate(&self, expression: &str, place: &Place, notes: &Notes) -> Result<String, Failure> {
        let (name, rest) = split_name(expression);
        // With a colon, an empty variable counts as unset.
        let value = self
            .0
            .get(name)
            .filter(|value| !(rest.starts_with(':') && value.is_empty()));
        let operator = rest.strip_prefix(':').unwrap_or(rest).split_at_checked(1);
        match (operator, value) {
            (None, Some(value)) if rest.is_empty() => Ok(value.clone()),
            (None, None) if rest.is_empty() && !name.is_empty() => {
                notes.add(place, format!("the variable {name} is not set, so it is empty"));
                Ok(String::new())
            }
            (Some(("-" | "?", _)), Some(value)) => Ok(value.clone()),
            (Some(("-", other)), None) | (Some(("+", other)), Some(_)) => self.expand(other, place, notes),
            (Some(("+", _)), None) => Ok(String::new()),
            (Some(("?", why)), None) => Err(place.mistake(format!("the variable {name} must be set: {why}"))),
            _ => Err(place.mistake("`${` must be followed by a name, and optionally by `-`, `+` or `?`; write `$$` for a dollar sign")),
        }
    }

    /// Reads the lines `NAME=value` of a file. A value can refer to these variables, or else to earlier lines.
    pub(super) fn read(
        &self,
        text: &str,
        file: &Place,
        notes: &Notes,
    ) -> Result<Vec<(String, Item)>, Failure> {
        let (mut known, mut entries) = (self.clone(), Vec::new());
        let mut lines = text.lines().zip(1..);
        while let Some((line, number)) = lines.next() {
            let (line, place) = (line.trim_start(), file.at(number));
            if line.is_empty() || line.starts_with('#') {
                continue;
            }
            let line = line.strip_prefix("export ").unwrap_or(line);
            let (name, written) = line.split_once(['=', ':']).unzip();
            let name = name.unwrap_or(line).trim();
            if name.is_empty() || name.contains(char::is_whitespace) {
                return Err(place.mistake("must be NAME=value, or a comment"));
            }
            let value = match written
                .map(|written| (written, written.trim_start().split_at_checked(1)))
            {
                None => self.0.get(name).cloned(),
                Some((_, Some((quote @ ("'" | "\""), first)))) => {
                    let further = lines.by_ref().map(|(line, _)| line);
                    let quoted = unquoted([first].into_iter().chain(further), quote == "'");
                    let quoted = quoted
                        .ok_or_else(|| place.mistake("the quotes of the value are not closed"))?;
                    Some(if quote == "'" {
                        quoted
                    } else {
                        known.expand(&quoted, &place, notes)?
                    })
                }
                Some((written, _)) => Some(known.expand(
                    written.split(" #").next().unwrap_or_default().trim(),
                    &place,
                    notes,
                )?),
            };
            if let Some(value) = value.as_ref().filter(|_| !self.0.contains_key(name)) {
                known.0.insert(name.to_owned(), value.clone());
            }
            entries.push((name.to_owned(), Item::of_text(value.as_deref(), &place)));
        }
        Ok(entries)
    }
}

/// The name at the beginning of a text, which can be empty, and the rest.
fn split_name(text: &str) -> (&str, &str) {
    let is_in_name = |(index, byte): &(usize, u8)| {
        *byte == b'_' || byte.is_ascii_alphabetic() || (*index > 0 && byte.is_ascii_digit())
    };
    text.split_at(text.bytes().enumerate().take_while(is_in_name).count())
}

/// The text before the brace that closes an open one, and the text after it.
fn until_closed(text: &str) -> Result<(&str, &str), String> {
    let mut depth = 1;
    for (index, brace) in text.match_indices(['{', '}']) {
        depth = if brace == "{" { depth + 1 } else { depth - 1 };
        match depth {
            0 => return Ok((&text[..index], &text[index + 1..])),
            1..=DEPTH_MAX => (),
            _ => return Err(format!("variables must be nested at most {DEPTH_MAX} deep")),
        }
    }
    Err("`${` lacks its `}`; write `$$` for a dollar sign".to_owned())
}

/// The text up to the closing quote, which can be on a later line.
fn unquoted<'a>(lines: impl Iterator<Item = &'a str>, is_literal: bool) -> Option<String> {
    let (quote, mut value) = (if is_literal { '\'' } else { '"' }, String::new());
    for line in lines {
        let mut characters = line.chars();
        while let Some(character) = characters.next() {
            match (
                character,
                (character == '\\').then(|| characters.next()).flatten(),
            ) {
                (_, Some(escaped)) if escaped == quote => value.push(quote),
                (_, Some(escaped)) if is_literal => value.extend([character, escaped]),
                (_, Some('n')) => value.push('\n'),
                (_, Some('r')) => value.push('\r'),
                (_, Some('t')) => value.push('\t'),
                (_, Some('\\')) => value.push('\\'),
                (_, Some('$')) => value.push_str("$$"),
                (_, Some(other)) => value.extend([character, other]),
                _ if character == quote => return Some(value),
                _ => value.push(character),
            }
        }
        value.push('\n');
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    fn variables() -> Variables {
        Variables(
            [("SET", "yes"), ("EMPTY", "")]
                .map(|(name, value)| (name.to_owned(), value.to_owned()))
                .into(),
        )
    }

    fn expand(text: &str) -> Option<String> {
        variables()
            .expand(text, &Place::default(), &Notes::default())
            .ok()
    }

    #[test]
    fn each_operator_tells_an_empty_variable_from_an_unset_one() {
        let text = "$SET/${EMPTY-a}/${EMPTY:-b}/${NONE-${NONE:-$SET}}/${EMPTY+c}/${EMPTY:+d}/${EMPTY?}/${NONE:-{}}";
        assert_eq!(expand(text).unwrap(), "yes//b/yes/c///{}");
        assert_eq!(
            expand("$$SET $$$SET $(date) $1 ä$").unwrap(),
            "$SET $yes $(date) $1 ä$"
        );
        for wrong in [
            "${EMPTY:?}",
            "${NONE?}",
            "${SET",
            "${}",
            "${SET/a/b}",
            "${SETä}",
            &"${A:-".repeat(10_000),
        ] {
            assert_eq!(expand(wrong), None, "{wrong:.20}");
        }
    }

    #[test]
    fn a_file_has_comments_quotes_and_values_of_several_lines() {
        let text = "# note\r\nexport A = 1 # one\r\nB=#$A\nC='$A\\n it\\'s' # x\nD=\"$A\\t\\$A\n2\"\nE= # none\nSET\n";
        let entries = variables()
            .read(text, &Place::default(), &Notes::default())
            .unwrap();
        let values: Vec<_> = entries
            .iter()
            .map(|(_, item)| (item.place.line, item.text().unwrap()))
            .collect();
        assert_eq!(
            values,
            [
                (2, "1"),
                (3, "#1"),
                (4, "$A\\n it's"),
                (5, "1\t$A\n2"),
                (7, ""),
                (8, "yes")
            ]
        );
    }

    #[test]
    fn each_short_text_of_special_characters_is_read_or_refused_with_its_line() {
        let signs = ["$", "{", "}", ":", "-", "ä", "A", "\\", "\"", "'"];
        for number in 0..100_000_usize {
            let value = [1, 10, 100, 1000, 10_000]
                .map(|digit| signs[number / digit % 10])
                .concat();
            match Variables::default().read(
                &format!("A={value}"),
                &Place::default(),
                &Notes::default(),
            ) {
                Ok(entries) => assert_eq!(entries.len(), 1, "{value}"),
                Err(failure) => assert!(failure.to_string().starts_with(":1: "), "{value}"),
            }
        }
    }
}
