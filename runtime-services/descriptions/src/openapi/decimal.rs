//! Schema of a decimal number. It is a string, so its bounds must be patterns.

use orlop_contract::types::Decimal;
use serde_json::{Value, json};

pub(super) fn schema(min: Option<&Decimal>, max: Option<&Decimal>) -> Value {
    let description = match (min, max) {
        (Some(min), Some(max)) => format!("From {min} to {max}"),
        (Some(min), None) => format!("At least {min}"),
        (None, Some(max)) => format!("At most {max}"),
        (None, None) => "A decimal number".to_owned(),
    };
    let pattern = r"^-?[0-9]{1,20}(\.[0-9]{1,10})?$";
    let mut schema = json!({"type": "string", "pattern": pattern, "description": description});
    let bounds = [
        min.map(|it| bound(it, true)),
        max.map(|it| bound(it, false)),
    ];
    let bounds: Vec<_> = bounds.into_iter().flatten().collect();
    if !bounds.is_empty() {
        schema["allOf"] = bounds.into();
    }
    schema
}

fn bound(bound: &Decimal, is_min: bool) -> Value {
    let text = bound.to_string();
    let magnitude = text.trim_start_matches('-');
    let is_negative = magnitude != text;
    let (greater, equal) = magnitudes(magnitude);
    if magnitude == "0" || is_negative == is_min {
        // Zero is allowed, so the bound excludes the larger magnitudes with one sign.
        let sign = if is_min { "-" } else { "" };
        return json!({"not": {"type": "string", "pattern": format!("^{sign}0*({greater})$")}});
    }
    let sign = if is_negative { "-" } else { "" };
    json!({"pattern": format!("^{sign}0*({greater}|{equal})$")})
}

/// Patterns for the numbers without a sign and leading zeros that are greater than this one, and for
/// those that equal it.
fn magnitudes(number: &str) -> (String, String) {
    const ANY_FRACTION: &str = r"(\.[0-9]+)?";
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let whole = whole.trim_start_matches('0');
    // The same digits up to one that is greater, and the number of digits after that one.
    let first_greater = |digits: &str| -> Vec<(String, usize)> {
        let smaller = digits
            .bytes()
            .enumerate()
            .filter(|(_, digit)| *digit < b'9');
        let starts = smaller.map(|(at, digit)| {
            (
                format!("{}[{}-9]", &digits[..at], char::from(digit + 1)),
                digits.len() - at - 1,
            )
        });
        starts.collect()
    };
    let mut greater = vec![format!("[1-9][0-9]{{{},}}{ANY_FRACTION}", whole.len())];
    for (start, rest) in first_greater(whole) {
        greater.push(format!("{start}[0-9]{{{rest}}}{ANY_FRACTION}"));
    }
    for (start, _) in first_greater(fraction) {
        greater.push(format!(r"{whole}\.{start}[0-9]*"));
    }
    greater.push(format!(r"{whole}\.{fraction}0*[1-9][0-9]*"));
    let equal = match fraction {
        "" => format!(r"{whole}(\.0+)?"),
        _ => format!(r"{whole}\.{fraction}0*"),
    };
    (greater.join("|"), equal)
}

#[cfg(test)]
mod tests {
    use regex::Regex;

    use super::*;

    #[test]
    fn the_pattern_of_a_bound_matches_exactly_the_allowed_numbers() {
        let magnitudes = [
            "0", "00", "0.0", "0.01", "0.1", "0.10", "0.19", "0.9", "1", "01", "1.0", "1.001", "9",
            "9.99", "10", "19.5", "19.49", "19.500", "19.51", "20", "99", "100", "0100.5", "109",
            "1000",
        ];
        let numbers = magnitudes
            .map(|it| [it.to_owned(), format!("-{it}")])
            .concat();
        for (limit, is_min) in numbers.iter().flat_map(|it| [(it, true), (it, false)]) {
            let limit = Decimal::parse(limit).unwrap();
            let schema = bound(&limit, is_min);
            let pattern = schema.get("not").unwrap_or(&schema)["pattern"].as_str();
            let pattern = Regex::new(pattern.unwrap()).unwrap();
            for text in &numbers {
                let number = Decimal::parse(text).unwrap();
                let expected = if is_min {
                    number >= limit
                } else {
                    number <= limit
                };
                let is_allowed = pattern.is_match(text) != schema.get("not").is_some();
                assert_eq!(is_allowed, expected, "{text} with {schema}");
            }
        }
    }
}
