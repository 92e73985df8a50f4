//! `orlop doctor`: checks a cluster and the installation of Orlop. It only reads.

mod cluster;
mod facts;
mod installation;
mod memory;
mod network;
#[cfg(test)]
mod tests;

use std::fmt::Write as _;

use serde::Serialize;

use self::facts::Facts;
use crate::{
    Failure,
    args::{Connection, Format},
    cluster::Cluster,
    output,
    terminal::{Level, Style, printable},
};

#[derive(clap::Args)]
pub(crate) struct Args {
    /// Print the findings for scripts
    #[arg(short, long, value_enum)]
    output: Option<Format>,
}

/// The result of one check.
#[derive(Debug, Serialize)]
struct Finding {
    severity: Severity,
    subject: &'static str,
    detail: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    fix: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
enum Severity {
    Ok,
    /// Applications run, but lack something, or only with further settings.
    Warning,
    /// The operator or applications do not run.
    Problem,
}

impl Finding {
    fn ok(subject: &'static str, detail: impl Into<String>) -> Self {
        Self {
            severity: Severity::Ok,
            subject,
            detail: detail.into(),
            fix: None,
        }
    }

    fn warning(subject: &'static str, detail: impl Into<String>, fix: impl Into<String>) -> Self {
        Self {
            severity: Severity::Warning,
            fix: Some(fix.into()),
            ..Self::ok(subject, detail)
        }
    }

    fn problem(subject: &'static str, detail: impl Into<String>, fix: impl Into<String>) -> Self {
        Self {
            severity: Severity::Problem,
            ..Self::warning(subject, detail, fix)
        }
    }
}

pub(crate) async fn run(args: &Args, connection: &Connection) -> Result<(), Failure> {
    let cluster = Cluster::connect(connection).await?;
    let findings = findings(&Facts::read(&cluster).await?);
    match args.output {
        Some(format) => output::print_value(&findings, format)?,
        None => output::print(&text(&findings, Style::of(&std::io::stdout())))?,
    }
    let problems = findings
        .iter()
        .filter(|it| it.severity == Severity::Problem);
    match problems.count() {
        0 => Ok(()),
        1 => Err(Failure::NotReady("1 problem".to_owned())),
        count => Err(Failure::NotReady(format!("{count} problems"))),
    }
}

fn findings(facts: &Facts) -> Vec<Finding> {
    let mut findings = cluster::findings(facts);
    findings.extend(installation::findings(facts));
    findings.extend(memory::finding(&facts.memory));
    findings.extend(network::findings(facts));
    if !facts.forbidden.is_empty() {
        let kinds: Vec<_> = facts.forbidden.iter().cloned().collect();
        findings.push(Finding::warning(
            "access",
            format!(
                "checks were left out, because you may not read {}",
                kinds.join(", ")
            ),
            "run the command as an administrator of the cluster",
        ));
    }
    findings
}

fn text(findings: &[Finding], style: Style) -> String {
    let mut text = String::new();
    for finding in findings {
        let word = match finding.severity {
            Severity::Ok => style.paint("ok     ", Level::Good),
            Severity::Warning => style.paint("warning", Level::Waiting),
            Severity::Problem => style.paint("problem", Level::Bad),
        };
        let (subject, detail) = (finding.subject, printable(&finding.detail));
        // Writing to a String cannot fail.
        let _infallible = writeln!(text, "{word}  {subject:<8}  {detail}");
        if let Some(fix) = &finding.fix {
            let _infallible = writeln!(text, "{:17}  fix: {}", "", printable(fix));
        }
    }
    text
}
