//! Names of tables, columns and paths, derived from declared names.

/// `OrderItem` and `orderItem` become `order_item`.
pub(super) fn snake(name: &str) -> String {
    join_words(name, '_')
}

/// Path of the collection of a type: `OrderItem` becomes `order-items`.
pub(super) fn collection(name: &str) -> String {
    plural(&join_words(name, '-'))
}

/// `OrderItem` becomes `orderItem`.
pub(crate) fn lower_first(name: &str) -> String {
    let mut letters = name.chars();
    letters
        .next()
        .map(|first| first.to_ascii_lowercase())
        .into_iter()
        .chain(letters)
        .collect()
}

/// `orderItem` becomes `OrderItem`.
pub(crate) fn upper_first(name: &str) -> String {
    let (first, rest) = name.split_at_checked(1).unwrap_or(("", name));
    first.to_ascii_uppercase() + rest
}

fn join_words(name: &str, separator: char) -> String {
    let mut joined = String::with_capacity(name.len() + 4);
    for letter in name.chars() {
        if letter.is_ascii_uppercase() && !joined.is_empty() {
            joined.push(separator);
        }
        joined.push(letter.to_ascii_lowercase());
    }
    joined
}

/// The regular English plural.
pub(crate) fn plural(word: &str) -> String {
    if let Some(stem) = word.strip_suffix('y')
        && !stem.ends_with(['a', 'e', 'i', 'o', 'u'])
    {
        return format!("{stem}ies");
    }
    if ["s", "x", "z", "ch", "sh"]
        .iter()
        .any(|end| word.ends_with(end))
    {
        return format!("{word}es");
    }
    format!("{word}s")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_path_of_a_collection_is_the_plural_of_the_type() {
        for (name, path) in [
            ("Product", "products"),
            ("OrderItem", "order-items"),
            ("Category", "categories"),
            ("Day", "days"),
            ("Box", "boxes"),
        ] {
            assert_eq!(collection(name), path);
        }
    }

    #[test]
    fn column_names_are_snake_case() {
        assert_eq!(snake("unitPrice"), "unit_price");
        assert_eq!(snake("OrderItem"), "order_item");
    }
}
