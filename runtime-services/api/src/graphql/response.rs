//! Writes the response from the JSON of the database, which is copied without being decoded.

use orlop_contract::api::graphql::{Names, RemoteField, RemoteType};
use serde_json::{Map, Value as Json, value::RawValue};

use super::plan::{Object, Remote, Shape};
use crate::{problem::Problem, request::Rejection, selection::Grouping};

/// Maximum size of a response. Aliases can repeat a value many times.
const BYTES_MAX: usize = 16 << 20;

/// Place in the response for a field that a service answers.
#[derive(Debug)]
pub(super) struct Gap<'a> {
    offset: usize,
    path: Json,
    pub(super) remote: &'a Remote<'a>,
    /// The object that the service gets.
    pub(super) sent: Json,
}

#[derive(Debug)]
enum Step<'a> {
    Key(&'a str),
    Index(usize),
}

#[derive(Debug)]
pub(super) struct Writer<'a> {
    json: Vec<u8>,
    path: Vec<Step<'a>>,
    errors: Vec<Json>,
    pub(super) gaps: Vec<Gap<'a>>,
    /// Memory that the gaps need, roughly.
    gap_bytes: usize,
}

impl<'a> Writer<'a> {
    pub(super) fn new() -> Self {
        Self {
            json: br#"{"data":{"#.to_vec(),
            path: Vec::new(),
            errors: Vec::new(),
            gaps: Vec::new(),
            gap_bytes: 0,
        }
    }

    /// Writes a member of the current object. `values` is the JSON at each position.
    pub(super) fn member(
        &mut self,
        key: &'a str,
        shape: &'a Shape<'a>,
        values: &[&str],
    ) -> Result<(), Problem> {
        self.key(key);
        self.path.push(Step::Key(key));
        match shape {
            Shape::TypeName(name) => self.push(&["\"", name, "\""]),
            Shape::Value(at) => self.push(&[value(values, *at)?]),
            Shape::Object(at, object) => match value(values, *at)? {
                "null" => self.push(&["null"]),
                json => self.object(object, &split(json)?)?,
            },
            Shape::Inline(object) => self.object(object, values)?,
            Shape::Items(at, limit, object) => self.items(object, value(values, *at)?, *limit)?,
            Shape::Next(at, page, keys) => {
                match split(value(values, *at)?)?.get(page.limit as usize - 1..) {
                    Some([last, _, ..]) => {
                        let last = split(last)?;
                        let keys = keys.iter().map(|at| decode(value(&last, *at)?));
                        self.push(&[
                            "\"",
                            &page.cursor(&keys.collect::<Result<Vec<_>, _>>()?),
                            "\"",
                        ]);
                    }
                    _ => self.push(&["null"]),
                }
            }
            Shape::Groups(at, object) => {
                let groups = value(values, *at)?;
                Grouping::check_found(split(groups)?.len())?;
                self.items(object, groups, u32::MAX)?;
            }
            Shape::Remote(remote) => self.gap(remote, values)?,
        }
        self.path.pop();
        check_size(self.json.len() + self.gap_bytes)
    }

    /// Writes a member of `data` that is JSON already.
    pub(super) fn raw(&mut self, key: &str, json: &str) {
        self.key(key);
        self.push(&[json]);
    }

    /// Writes a member of `data` that has failed.
    pub(super) fn failed(&mut self, key: &str, problem: &Problem) {
        self.raw(key, "null");
        let mut error = problem.to_graphql();
        error["path"] = Json::Array(vec![key.into()]);
        self.errors.push(error);
    }

    /// Fills the gaps with `answer`, which returns the value of a service or an entry for `errors`.
    /// Returns the response, and whether it has errors.
    pub(super) fn finish<'v>(
        mut self,
        fields: &[RemoteField],
        answer: impl Fn(&Gap<'_>) -> Result<&'v Json, Json>,
    ) -> Result<(Vec<u8>, bool), Problem> {
        let gaps = std::mem::take(&mut self.gaps);
        if let Some(first) = gaps.first() {
            let rest = self.json.split_off(first.offset);
            let ends = gaps.iter().skip(1).map(|gap| gap.offset - first.offset);
            for (gap, end) in gaps.iter().zip(ends.chain([rest.len()])) {
                let field = &fields[gap.remote.field];
                if let Err(mut error) =
                    answer(gap).and_then(|value| self.remote(field, gap.remote, value))
                {
                    self.push(&["null"]);
                    error["path"] = gap.path.clone();
                    self.errors.push(error);
                }
                self.json
                    .extend_from_slice(&rest[gap.offset - first.offset..end]);
                check_size(self.json.len())?;
            }
        }
        self.push(&["}"]);
        let has_errors = !self.errors.is_empty();
        if has_errors {
            let errors = Json::Array(std::mem::take(&mut self.errors)).to_string();
            self.push(&[",\"errors\":", &errors]);
        }
        self.push(&["}"]);
        Ok((self.json, has_errors))
    }

    fn object(&mut self, object: &'a Object<'a>, values: &[&str]) -> Result<(), Problem> {
        self.push(&["{"]);
        for (key, shape) in object {
            self.member(key, shape, values)?;
        }
        self.push(&["}"]);
        Ok(())
    }

    fn items(&mut self, object: &'a Object<'a>, json: &str, limit: u32) -> Result<(), Problem> {
        self.push(&["["]);
        for (at, item) in split(json)?.into_iter().take(limit as usize).enumerate() {
            self.push(&[if at == 0 { "" } else { "," }]);
            self.path.push(Step::Index(at));
            self.object(object, &split(item)?)?;
            self.path.pop();
        }
        self.push(&["]"]);
        Ok(())
    }

    fn gap(&mut self, remote: &'a Remote<'a>, values: &[&str]) -> Result<(), Problem> {
        let mut sent = Map::new();
        for (name, at) in &remote.sent {
            let json = value(values, *at)?;
            self.gap_bytes += json.len() + 512;
            sent.insert((*name).to_owned(), decode(json)?);
        }
        let path = self.path.iter().map(|step| match step {
            Step::Key(key) => Json::from(*key),
            Step::Index(at) => Json::from(*at),
        });
        self.gaps.push(Gap {
            offset: self.json.len(),
            path: path.collect(),
            remote,
            sent: sent.into(),
        });
        Ok(())
    }

    /// Writes nothing if the value does not have the declared type.
    fn remote(
        &mut self,
        field: &RemoteField,
        remote: &Remote<'_>,
        value: &Json,
    ) -> Result<(), Json> {
        let items = |items: &Vec<Json>| {
            let items = items.iter().map(|it| remote_value(field, remote, it));
            Some(format!(
                "[{}]",
                items.collect::<Option<Vec<_>>>()?.join(",")
            ))
        };
        let json = match value {
            Json::Null => Some("null".to_owned()),
            list if field.list => list.as_array().and_then(items),
            value => remote_value(field, remote, value),
        };
        let wrong = || {
            Problem::service("The service has answered with a value of another type.").to_graphql()
        };
        self.push(&[&json.ok_or_else(wrong)?]);
        Ok(())
    }

    /// A key is a name of GraphQL, which needs no escaping.
    fn key(&mut self, key: &str) {
        let is_first = self.json.last() == Some(&b'{');
        self.push(&[if is_first { "\"" } else { ",\"" }, key, "\":"]);
    }

    fn push(&mut self, texts: &[&str]) {
        for text in texts {
            self.json.extend_from_slice(text.as_bytes());
        }
    }
}

/// JSON of a value that is not null. `None` if it does not have the declared type.
fn remote_value(field: &RemoteField, remote: &Remote<'_>, value: &Json) -> Option<String> {
    if let Some(kind) = field.kind {
        return fits(kind, value).then(|| value.to_string());
    }
    let object = value.as_object()?;
    let members = remote.members.iter().map(|(key, name)| {
        let Some(declared) = field.fields.iter().find(|it| it.name == *name) else {
            return Some(format!(
                "\"{key}\":\"{}\"",
                Names(&field.of).with(&field.name)
            ));
        };
        let value = object.get(*name).unwrap_or(&Json::Null);
        (value.is_null() || fits(declared.kind, value)).then(|| format!("\"{key}\":{value}"))
    });
    Some(format!(
        "{{{}}}",
        members.collect::<Option<Vec<_>>>()?.join(",")
    ))
}

fn fits(kind: RemoteType, value: &Json) -> bool {
    match kind {
        RemoteType::Text => value.is_string(),
        RemoteType::Int => value.as_i64().is_some_and(|it| i32::try_from(it).is_ok()),
        RemoteType::Float => value.is_number(),
        RemoteType::Bool => value.is_boolean(),
        RemoteType::Json => !value.is_null(),
    }
}

fn check_size(bytes: usize) -> Result<(), Problem> {
    if bytes <= BYTES_MAX {
        return Ok(());
    }
    let detail =
        "The response would have more than 16 MiB. Set a lower `limit`, or select fewer fields.";
    Err(Rejection::TooComplex(detail.to_owned()).into())
}

/// The JSON of each item of an array.
fn split(array: &str) -> Result<Vec<&str>, Problem> {
    let items: Vec<&RawValue> = serde_json::from_str(array).map_err(Problem::internal)?;
    Ok(items.into_iter().map(RawValue::get).collect())
}

fn value<'v>(values: &[&'v str], at: usize) -> Result<&'v str, Problem> {
    values
        .get(at)
        .copied()
        .ok_or_else(|| Problem::internal("the database returned too few values"))
}

fn decode(json: &str) -> Result<Json, Problem> {
    serde_json::from_str(json).map_err(Problem::internal)
}
