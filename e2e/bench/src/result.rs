//! Results of a benchmark, one figure in each row.

use serde::Serialize;

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Row {
    /// `orlop`, or the name and version of another tool.
    #[serde(rename = "party")]
    pub(crate) tool: String,
    pub(crate) case: String,
    pub(crate) metric: String,
    pub(crate) value: f64,
    pub(crate) unit: &'static str,
}
