//! Access rules as users declare them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::NAME;

/// Role that everybody has, also without a token.
pub const ANONYMOUS: &str = "anonymous";
/// Role of every caller with a valid token.
pub const AUTHENTICATED: &str = "authenticated";
/// Pattern for texts that issuers choose: visible ASCII characters.
pub const SIGNS: &str = "^[!-~]+$";
/// Pattern for names of claims and roles, such as `https://example.com/tenant` and `orders:read`.
pub const CLAIM: &str = SIGNS;
/// Pattern for a field, or for a field behind up to three relations.
pub const FIELD_PATH: &str = "^[a-z][A-Za-z0-9]*([.][a-z][A-Za-z0-9]*){0,3}$";

/// Access rule. A request is allowed if one rule allows it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Access {
    /// Name of the rule.
    #[schemars(length(min = 1, max = 40), regex(pattern = NAME))]
    pub name: String,
    /// Callers that the rule allows: roles of their tokens, `authenticated` for every token, or
    /// `anonymous` for everybody.
    #[schemars(
        length(min = 1, max = 8),
        inner(length(min = 1, max = 100), regex(pattern = CLAIM)),
        extend("x-kubernetes-list-type" = "set")
    )]
    pub roles: Vec<String>,
    /// Allowed actions. `Read` gets, lists and counts objects. `Write` includes `Create`, `Update`
    /// and `Delete`. `Import` creates objects with their own ids and times, and without events.
    /// `Refer` lets a relation lead to an object that the caller cannot read.
    #[schemars(length(min = 1, max = 7), extend("x-kubernetes-list-type" = "set"))]
    pub allow: Vec<Action>,
    /// Conditions that an object must all meet, before and after a change. Default: all objects.
    #[serde(rename = "where", default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 8), extend("x-kubernetes-list-type" = "atomic"))]
    pub conditions: Vec<Condition>,
}

/// Condition on a field of an object.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Condition {
    /// `id`, a field or a relation, also behind relations and inverses, as in `team.memberships.user`.
    /// One object of an inverse must meet all conditions behind it. It must be a `Text`, `Int`,
    /// `Bool`, `Enum` or `Uuid`, and no list.
    #[schemars(length(min = 1, max = 163), regex(pattern = FIELD_PATH))]
    pub field: String,
    /// Claim of the token that the field must equal. A claim with a list allows each of its values.
    /// Default: none, and `values` applies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 200), regex(pattern = CLAIM))]
    pub claim: Option<String>,
    /// Values of which the field must have one, such as `["true"]`. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 64),
        inner(length(max = 200)),
        extend("x-kubernetes-list-type" = "set")
    )]
    pub values: Vec<String>,
}

/// Action of a caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum Action {
    /// Get one object, or list objects.
    Read,
    /// Create an object.
    Create,
    /// Change an object.
    Update,
    /// Delete an object.
    Delete,
    /// Create, change and delete objects.
    Write,
    /// Create an object with its own id and times.
    Import,
    /// Set a relation to an object by its id, without reading it.
    Refer,
}

/// Callers that can read and write a field or a relation.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FieldAccess {
    /// Roles that can read it, and filter and sort by it. Default: all that can read the object.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        inner(length(min = 1, max = 100), regex(pattern = CLAIM)),
        extend("x-kubernetes-list-type" = "set")
    )]
    pub read_roles: Vec<String>,
    /// Roles that can set it. Default: all that can write the object, or none with `setFrom`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        inner(length(min = 1, max = 100), regex(pattern = CLAIM)),
        extend("x-kubernetes-list-type" = "set")
    )]
    pub write_roles: Vec<String>,
    /// Source of its value in a new object. Default: the body of the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set_from: Option<SetFrom>,
}

/// Source of a value.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetFrom {
    /// Claim of the caller's token, such as `sub`.
    #[schemars(length(min = 1, max = 200), regex(pattern = CLAIM))]
    pub claim: String,
}
