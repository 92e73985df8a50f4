//! Errors and checks that the validation of several kinds shares.

use std::{fmt, ops::RangeInclusive};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

/// A field with a value that the operator cannot use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Invalid {
    pub field: String,
    /// What the value must be: `must not be empty`.
    pub message: String,
}

impl Invalid {
    pub fn new(field: impl Into<String>, message: impl Into<String>) -> Self {
        Self {
            field: field.into(),
            message: message.into(),
        }
    }

    /// The same for a path below `spec`, such as `edge.cors`.
    pub(crate) fn in_spec(field: &str, message: &str) -> Self {
        Self::new(format!("spec.{field}"), message)
    }
}

impl fmt::Display for Invalid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` {}", self.field, self.message)
    }
}

/// Longest name of most kinds. It leaves room for `-` and a revision.
pub(crate) const NAME_CHARS_MAX: usize = 52;

/// Name of an object, as an RFC 1035 label of at most `chars_max` characters. The object's own
/// objects add a suffix and must fit into the 63 characters of a label.
pub(crate) fn object_name(metadata: &ObjectMeta, chars_max: usize) -> Result<String, Invalid> {
    let name = metadata.name.as_deref().unwrap_or_default();
    let valid = name.len() <= chars_max
        && name.starts_with(|c: char| c.is_ascii_lowercase())
        && !name.ends_with('-')
        && name
            .bytes()
            .all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == b'-');
    if valid {
        return Ok(name.to_owned());
    }
    let message = format!(
        "must be at most {chars_max} lowercase letters, digits and dashes, start with a letter and not end with a dash"
    );
    Err(Invalid::new("metadata.name", message))
}

/// The declared image, or the default of this installation.
pub(crate) fn image(
    field: &str,
    declared: Option<&String>,
    default: &str,
) -> Result<String, Invalid> {
    let image = declared.map_or(default, String::as_str);
    if image.trim().is_empty() {
        let message = "must be set: the operator was installed without a default for this image";
        return Err(Invalid::new(field, message));
    }
    Ok(image.to_owned())
}

/// The value as a number of another type, if it is within the bounds.
pub(crate) fn bounded<T>(field: &str, value: i32, bounds: RangeInclusive<T>) -> Result<T, Invalid>
where
    T: TryFrom<i32> + PartialOrd + fmt::Display,
{
    let number = T::try_from(value).ok();
    number.filter(|it| bounds.contains(it)).ok_or_else(|| {
        let (min, max) = (bounds.start(), bounds.end());
        Invalid::new(field, format!("must be at least {min} and at most {max}"))
    })
}
