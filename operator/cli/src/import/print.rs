//! Writes YAML as a person would: the important fields first, short objects on one line, and an anchor for
//! variables that several programs have.

use serde_json::Value;

use crate::{terminal::controls_terminal, yaml};

const WIDTH: usize = 120;
/// Other fields follow in the order of the alphabet.
const ORDER: &str = "apiVersion kind metadata name databases caches brokers services workers jobs source image command \
    args host path port protocol ports routes replicas singleInstance concurrency min scale migratedBy runAsUser \
    runAsGroup uses env volumes";
/// Objects and lists that have a line for each entry, however short they are.
const BLOCKS: [&str; 9] = [
    "spec",
    "databases",
    "caches",
    "brokers",
    "services",
    "workers",
    "jobs",
    "env",
    "volumes",
];

pub(super) fn document(object: &Value) -> String {
    let programs = ["services", "workers", "jobs"]
        .into_iter()
        .filter_map(|list| object["spec"][list].as_array());
    let mut printer = Printer {
        variables: programs.flatten().map(|program| &program["env"]).collect(),
        anchors: Vec::new(),
    };
    printer.lines(object, 0).join("\n") + "\n"
}

struct Printer<'a> {
    /// The field `env` of each program.
    variables: Vec<&'a Value>,
    anchors: Vec<&'a Value>,
}

impl<'a> Printer<'a> {
    /// The lines of an object or a list, which will be indented by this many spaces.
    fn lines(&mut self, value: &'a Value, indent: usize) -> Vec<String> {
        let mut lines = Vec::new();
        for item in value.as_array().into_iter().flatten() {
            let short = on_one_line(item, indent + 2).filter(|_| item.get("image").is_none());
            let own = short.map_or_else(|| self.lines(item, indent + 2), |line| vec![line]);
            let starts = ["- "].into_iter().chain(std::iter::repeat("  "));
            lines.extend(
                starts
                    .zip(own)
                    .map(|(start, line)| format!("{start}{line}")),
            );
        }
        for (name, field) in ordered(value) {
            let mut start = format!("{}:", scalar(name));
            let equal = self.variables.iter().filter(|other| **other == field);
            if name == "env" && equal.count() > 1 {
                if let Some(index) = self.anchors.iter().position(|known| *known == field) {
                    lines.push(format!("{start} *env{}", index + 1));
                    continue;
                }
                self.anchors.push(field);
                start = format!("{start} &env{}", self.anchors.len());
            }
            let short = on_one_line(field, indent + start.len() + 1);
            if let Some(line) = short.filter(|_| field.is_string() || !BLOCKS.contains(&name)) {
                lines.push(format!("{start} {line}"));
                continue;
            }
            let further = if field.is_object() { "  " } else { "" };
            let own = self.lines(field, indent + further.len());
            lines.push(start);
            lines.extend(own.iter().map(|line| format!("{further}{line}")));
        }
        lines
    }
}

fn ordered(object: &Value) -> Vec<(&str, &Value)> {
    let mut fields: Vec<_> = object
        .as_object()
        .into_iter()
        .flatten()
        .map(|(name, field)| (name.as_str(), field))
        .collect();
    fields.sort_by_key(|(name, _)| {
        (
            ORDER
                .split(' ')
                .position(|known| known == *name)
                .unwrap_or(usize::MAX),
            *name,
        )
    });
    fields
}

/// `None` for an object or a list that would be too long after this many characters.
fn on_one_line(value: &Value, column: usize) -> Option<String> {
    let line = flow(value);
    (column + line.len() <= WIDTH || !(value.is_object() || value.is_array())).then_some(line)
}

fn flow(value: &Value) -> String {
    match value {
        Value::String(text) => scalar(text),
        Value::Array(items) => format!(
            "[{}]",
            items.iter().map(flow).collect::<Vec<_>>().join(", ")
        ),
        Value::Object(_) => {
            let fields = ordered(value)
                .into_iter()
                .map(|(name, field)| format!("{}: {}", scalar(name), flow(field)));
            format!("{{{}}}", fields.collect::<Vec<_>>().join(", "))
        }
        other => other.to_string(),
    }
}

/// A text has quotes unless it is simple, and is read back as the same text.
fn scalar(text: &str) -> String {
    let is_simple = text
        .chars()
        .all(|character| character.is_ascii_alphanumeric() || "-_./:=+@$()".contains(character));
    // Some readers take `2027-01-02` and `12:30` for a date and a number.
    let is_like_time =
        text.starts_with(|first: char| first.is_ascii_digit()) && text.contains(['-', ':']);
    let stays_text = || {
        yaml::read(text)
            .is_ok_and(|nodes| nodes.first().is_some_and(|node| node.to_value() == text))
    };
    if is_simple && !is_like_time && !text.starts_with([':', '=']) && stays_text() {
        return text.to_owned();
    }
    // JSON leaves some characters as they are that YAML takes for the end of a line, or refuses.
    let escaped = |character: char| {
        if controls_terminal(character)
            || matches!(
                character,
                '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}'
            )
        {
            format!("\\U{:08x}", u32::from(character))
        } else {
            character.to_string()
        }
    };
    Value::from(text).to_string().chars().map(escaped).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn any_text_is_read_back_as_it_was() {
        let pieces = [
            "", "no", "1", "e3", "-", ":", " ", "#", "@", ".", "\n", "\u{85}", "\u{2028}", "\"",
            "'", "{", ",", "null", "$(A)", "ä",
        ];
        let texts = pieces
            .iter()
            .flat_map(|first| pieces.map(|second| format!("{first}{second}")));
        for text in texts {
            let program = json!({"image": text, "args": [text], "env": [{"name": text, "value": text.repeat(60)}]});
            let object = json!({"spec": {"services": [program, program]}, "data": {&text: text}});
            let printed = document(&object);
            assert_eq!(
                yaml::read(&printed).map(|nodes| nodes[0].to_value()),
                Ok(object),
                "{printed}"
            );
        }
    }
}
