//! Kubernetes quantities: `500m`, `2`, `128Mi`.

use std::{borrow::Cow, fmt, ops::Mul};

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize, de};

/// A non-negative Kubernetes quantity: `500m`, `2`, `128Mi`. A bare integer is accepted too.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(transparent)]
pub struct Quantity(String);

pub(crate) const PATTERN: &str = "^[0-9]+(\\.[0-9]+)?(m|k|Ki|[MGTP]i?)?$";

impl Quantity {
    #[must_use]
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The amount in whole units (bytes of memory, cores), rounded up. `None` if the text is not a
    /// quantity or the number does not fit.
    #[must_use]
    pub fn units(&self) -> Option<u64> {
        // The schema allows neither exponents nor exabytes.
        let is_allowed = !self.0.contains(['e', 'E']);
        Amount::parse(&self.0).filter(|_| is_allowed)?.units()
    }
}

impl fmt::Display for Quantity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for Quantity {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Visitor;
        impl de::Visitor<'_> for Visitor {
            type Value = Quantity;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a quantity such as 500m, 2 or 128Mi")
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<Quantity, E> {
                Ok(Quantity(text.to_owned()))
            }

            fn visit_u64<E: de::Error>(self, amount: u64) -> Result<Quantity, E> {
                Ok(Quantity(amount.to_string()))
            }

            fn visit_i64<E: de::Error>(self, amount: i64) -> Result<Quantity, E> {
                Ok(Quantity(amount.to_string()))
            }
        }
        deserializer.deserialize_any(Visitor)
    }
}

impl JsonSchema for Quantity {
    fn schema_name() -> Cow<'static, str> {
        "Quantity".into()
    }

    fn inline_schema() -> bool {
        true
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "x-kubernetes-int-or-string": true,
            "maxLength": 20,
            "pattern": PATTERN,
            "minimum": 0,
        })
    }
}

/// An exact amount in billionths of the unit. Kubernetes rounds quantities up to this precision.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Amount(u128);

const BILLION: u128 = 1_000_000_000;
/// Largest accepted exponent. The amounts of a cluster are far below 10^20 units.
const EXPONENT_MAX: i32 = 20;

impl Amount {
    #[must_use]
    pub const fn whole(number: u64) -> Self {
        Self(number as u128 * BILLION)
    }

    /// Parses any quantity that the Kubernetes API accepts. `None` for text that is not a quantity
    /// and for a negative or too large number.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.strip_prefix('+').unwrap_or(text);
        let end = text
            .find(|c: char| !(c.is_ascii_digit() || c == '.'))
            .unwrap_or(text.len());
        let (digits, suffix) = text.split_at(end);
        let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
        let number: u128 = format!("{whole}{fraction}").parse().ok()?;
        let scale = scale(suffix)?;
        let places = 10_u128.checked_pow(u32::try_from(fraction.len()).ok()?)?;
        Some(Self(number.checked_mul(scale)?.div_ceil(places)))
    }

    /// Whole units, rounded up. `None` if the number does not fit.
    #[must_use]
    pub fn units(self) -> Option<u64> {
        u64::try_from(self.0.div_ceil(BILLION)).ok()
    }

    #[must_use]
    pub fn checked_add(self, other: Self) -> Option<Self> {
        self.0.checked_add(other.0).map(Self)
    }

    /// The rest after `taken` is subtracted, at least zero.
    #[must_use]
    pub const fn without(self, taken: Self) -> Self {
        Self(self.0.saturating_sub(taken.0))
    }

    /// The shortest usual notation: `300m`, `2`. Bytes are written with binary suffixes: `192Mi`.
    #[must_use]
    pub fn text(self, in_bytes: bool) -> String {
        if !self.0.is_multiple_of(BILLION) {
            return format!("{}m", self.0.div_ceil(BILLION / 1000));
        }
        let units = self.0 / BILLION;
        let binary = ["Ei", "Pi", "Ti", "Gi", "Mi", "Ki"]
            .into_iter()
            .zip([60, 50, 40, 30, 20, 10]);
        let mut fitting =
            binary.filter(|(_, bits)| in_bytes && units > 0 && units.is_multiple_of(1 << bits));
        fitting.next().map_or_else(
            || units.to_string(),
            |(suffix, bits)| format!("{}{suffix}", units >> bits),
        )
    }
}

/// Multiplies by a number of pods. Saturates at the largest amount.
impl Mul<u32> for Amount {
    type Output = Self;

    fn mul(self, times: u32) -> Self {
        Self(self.0.saturating_mul(times.into()))
    }
}

/// Number of billionths in one unit with this suffix.
fn scale(suffix: &str) -> Option<u128> {
    Some(match suffix {
        "n" => 1,
        "u" => 1_000,
        "m" => 1_000_000,
        "" => BILLION,
        "k" => 1_000 * BILLION,
        "M" => 1_000_000 * BILLION,
        "G" => BILLION * BILLION,
        "T" => 1_000 * BILLION * BILLION,
        "P" => 1_000_000 * BILLION * BILLION,
        "E" => BILLION * BILLION * BILLION,
        "Ki" => BILLION << 10,
        "Mi" => BILLION << 20,
        "Gi" => BILLION << 30,
        "Ti" => BILLION << 40,
        "Pi" => BILLION << 50,
        "Ei" => BILLION << 60,
        _ => {
            let exponent: i32 = suffix.strip_prefix(['e', 'E'])?.parse().ok()?;
            let power = (-9..=EXPONENT_MAX)
                .contains(&exponent)
                .then_some(exponent + 9)?;
            10_u128.pow(u32::try_from(power).ok()?)
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Amount {
        Amount::parse(text).unwrap_or_else(|| panic!("{text} is a quantity"))
    }

    #[test]
    fn units_are_rounded_up() {
        for (text, units) in [
            ("0", Some(0)),
            ("2", Some(2)),
            ("1500m", Some(2)),
            ("1.5Ki", Some(1536)),
            ("256Mi", Some(268_435_456)),
            ("1G", Some(1_000_000_000)),
            ("16Pi", Some(18_014_398_509_481_984)),
            ("99999999999999999P", None),
            ("1e3", None),
            ("Mi", None),
        ] {
            assert_eq!(Quantity::new(text).units(), units, "{text}");
        }
    }

    #[test]
    fn different_notations_of_one_amount_are_equal() {
        for (a, b) in [
            ("1000m", "1"),
            ("0.5", "500m"),
            (".5", "500m"),
            ("+2.", "2"),
            ("1024Mi", "1Gi"),
            ("1k", "1000"),
            ("12e3", "12k"),
            ("12E3", "12k"),
            ("1E", "1e18"),
            ("5e-1", "500m"),
            ("1000000n", "1m"),
            ("1500u", "1.5m"),
            ("1Ei", "1024Pi"),
            ("0.0000000001", "1n"),
        ] {
            assert_eq!(parse(a), parse(b), "{a} {b}");
        }
        assert!(parse("1G") < parse("1Gi"));
    }

    #[test]
    fn text_that_is_not_a_quantity_is_rejected() {
        for text in [
            "", "a", "Mi", "1 Gi", "1mi", "1KI", "-1", "1e", "1e99", "1.2.3", "1e-99",
        ] {
            assert_eq!(Amount::parse(text), None, "{text}");
        }
        let digits = "9".repeat(60);
        assert_eq!(Amount::parse(&digits), None);
    }

    #[test]
    fn amounts_are_written_in_the_usual_notation() {
        for (text, in_bytes, written) in [
            ("0.3", false, "300m"),
            ("2000m", false, "2"),
            ("2048", false, "2048"),
            ("2048", true, "2Ki"),
            ("201326592", true, "192Mi"),
            ("1536Mi", true, "1536Mi"),
            ("1000", true, "1000"),
            ("0", true, "0"),
            ("1u", false, "1m"),
        ] {
            assert_eq!(parse(text).text(in_bytes), written, "{text}");
        }
    }

    #[test]
    fn subtraction_stops_at_zero() {
        assert_eq!(parse("1").without(parse("300m")), parse("700m"));
        assert_eq!(parse("1").without(parse("2")), Amount::default());
        assert_eq!(parse("100m") * 3, parse("300m"));
    }
}
