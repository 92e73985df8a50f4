//! The pages of the Terraform modules, from their variables and outputs.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context as _;

const MODULES: [&str; 2] = ["orlop", "platform"];

/// The README of each module, by its path in the repository.
pub(crate) fn pages(root: &Path) -> anyhow::Result<Vec<(PathBuf, String)>> {
    let pages = MODULES.into_iter().map(|module| {
        let folder = Path::new("terraform/modules").join(module);
        let page = page(module, &root.join(&folder))
            .with_context(|| format!("failed to describe {}", folder.display()))?;
        Ok((folder.join("README.md"), page))
    });
    pages.collect()
}

fn page(module: &str, folder: &Path) -> anyhow::Result<String> {
    let read = |name: &str| {
        fs::read_to_string(folder.join(name)).with_context(|| format!("failed to read {name}"))
    };
    let main = read("main.tf")?;
    let purpose = main.lines().next().and_then(|it| it.strip_prefix("# "));
    let purpose = purpose.context("main.tf must start with a comment")?;
    let mut lines = vec![format!(
        "<!-- Written by `cargo xtask gen`; edit the `.tf` files instead. -->\n\
         # Module `{module}`\n\n\
         {purpose} See [Terraform](../../../docs/guides/terraform.md).\n\n\
         | variable | type | default | meaning |\n|---|---|---|---|"
    )];
    for block in blocks(&read("variables.tf")?) {
        let default = block.attributes.get("default");
        let default = default.map_or("required".to_owned(), |it| format!("`{it}`"));
        let (name, kind, meaning) = (&block.name, block.get("type")?, block.description()?);
        lines.push(format!("| `{name}` | `{kind}` | {default} | {meaning} |"));
    }
    lines.push("\n| output | meaning |\n|---|---|".to_owned());
    for block in blocks(&read("outputs.tf")?) {
        lines.push(format!("| `{}` | {} |", block.name, block.description()?));
    }
    Ok(lines.join("\n") + "\n")
}

/// A variable or an output.
struct Block {
    name: String,
    /// Expressions, each in one line.
    attributes: BTreeMap<String, String>,
}

impl Block {
    fn get(&self, attribute: &str) -> anyhow::Result<&str> {
        let found = self.attributes.get(attribute).map(String::as_str);
        found.with_context(|| format!("`{}` must have a `{attribute}`", self.name))
    }

    fn description(&self) -> anyhow::Result<String> {
        serde_json::from_str(self.get("description")?)
            .with_context(|| format!("the description of `{}` must be one string", self.name))
    }
}

/// Reads a file in the layout of `tofu fmt`, in which the indentation shows the structure.
fn blocks(text: &str) -> Vec<Block> {
    let block = |text: &str| {
        let mut lines = text.lines().skip_while(|line| !line.ends_with("\" {"));
        let name = lines.next()?.split('"').nth(1)?.to_owned();
        let mut attributes = BTreeMap::new();
        while let Some(line) = lines.next() {
            let Some((key, value)) = line.split_once(" = ").filter(|_| !line.starts_with("   "))
            else {
                continue;
            };
            let mut value = value.to_owned();
            if value.ends_with("({") {
                let fields = lines.by_ref().take_while(|line| *line != "  })");
                let words = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ");
                value = value + &fields.map(words).collect::<Vec<_>>().join(", ") + "})";
            }
            attributes.insert(key.trim().to_owned(), value);
        }
        Some(Block { name, attributes })
    };
    text.split("\n}\n").filter_map(block).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_object_type_becomes_one_line_and_inner_blocks_are_ignored() {
        let text = "variable \"wait\" {\n  description = \"A = \\\"b\\\".\"\n  type = object({\n    \
                    path  = string\n    limit = number\n  })\n\n  validation {\n    \
                    condition = true\n  }\n}\n\nvariable \"other\" {\n  default = {}\n}\n";
        let [wait, other] = &blocks(text)[..] else {
            panic!("there are two blocks");
        };
        assert_eq!(wait.description().unwrap(), "A = \"b\".");
        let kind = wait.get("type").unwrap();
        assert_eq!(kind, "object({path = string, limit = number})");
        assert_eq!(wait.attributes.len(), 2);
        assert_eq!(other.get("default").unwrap(), "{}");
        assert!(other.description().is_err());
    }
}
