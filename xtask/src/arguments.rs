//! The command line: which command runs, and its help.

use std::ffi::{OsStr, OsString};

use lexopt::{Error, Parser, ValueExt as _};

use crate::progress::print_result;

/// A command of `cargo xtask`.
pub(crate) struct Verb {
    pub(crate) name: &'static str,
    /// Empty if users do not call it.
    pub(crate) about: &'static str,
    /// `None` if the program that it runs handles `--help`.
    pub(crate) help: Option<Help>,
    pub(crate) run: fn(Parser) -> Result<(), Failure>,
}

pub(crate) struct Help {
    pub(crate) usage: &'static str,
    /// Each argument with its description.
    pub(crate) arguments: &'static [(&'static str, &'static str)],
}

/// Why a command failed.
pub(crate) enum Failure {
    /// The arguments are wrong.
    Usage(Error),
    Run(anyhow::Error),
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::Usage(error)
    }
}

impl From<anyhow::Error> for Failure {
    fn from(error: anyhow::Error) -> Self {
        Self::Run(error)
    }
}

/// Runs the command that the first argument names.
pub(crate) fn run(
    verbs: &[Verb],
    arguments: impl Iterator<Item = OsString>,
) -> Result<(), Failure> {
    let mut arguments: Vec<_> = arguments.collect();
    if arguments.is_empty() {
        return Err(Error::from(overview(verbs)).into());
    }
    let name = arguments.remove(0);
    if name == "help" || is_help(&name) {
        let verb = arguments.first().and_then(|name| find(verbs, name));
        print_result(&verb.map_or_else(|| overview(verbs), details));
        return Ok(());
    }
    let verb = find(verbs, &name)
        .ok_or_else(|| Error::from(format!("unrecognized command {}", name.display())))?;
    let mut own = arguments.iter().take_while(|argument| *argument != "--");
    if verb.help.is_some() && own.any(|argument| is_help(argument)) {
        print_result(&details(verb));
        return Ok(());
    }
    (verb.run)(Parser::from_args(arguments))
}

/// The value with this name on the command line.
pub(crate) fn choose<T: Copy>(word: &OsStr, choices: &[(&str, T)]) -> Result<T, Error> {
    let chosen = choices.iter().find(|(name, _)| word == *name);
    chosen.map(|(_, value)| *value).ok_or_else(|| {
        let names: Vec<_> = choices.iter().map(|(name, _)| *name).collect();
        let names = names.join(", ");
        format!(
            "invalid value '{}' [possible values: {names}]",
            word.display()
        )
        .into()
    })
}

/// For commands that take no arguments.
pub(crate) fn none(mut parser: Parser) -> Result<(), Error> {
    match parser.next()? {
        Some(argument) => Err(argument.unexpected()),
        None => Ok(()),
    }
}

/// The text value of an option.
pub(crate) fn text(parser: &mut Parser) -> Result<String, Error> {
    parser.value()?.string()
}

fn find<'a>(verbs: &'a [Verb], name: &OsStr) -> Option<&'a Verb> {
    verbs.iter().find(|verb| name == verb.name)
}

fn is_help(argument: &OsStr) -> bool {
    argument == "--help" || argument == "-h"
}

fn overview(verbs: &[Verb]) -> String {
    let shown = verbs.iter().filter(|verb| !verb.about.is_empty());
    let rows: Vec<_> = shown.map(|verb| (verb.name, verb.about)).collect();
    format!(
        "The project's commands\n\nUsage: cargo xtask <COMMAND>\n\nCommands:\n{}",
        table(&rows)
    )
}

fn details(verb: &Verb) -> String {
    let Verb {
        name, about, help, ..
    } = verb;
    let Some(Help { usage, arguments }) = help else {
        return format!("{about}\n\nUsage: cargo xtask {name} [ARGUMENT]...");
    };
    let usage = format!("{about}\n\nUsage: cargo xtask {name} {usage}");
    if arguments.is_empty() {
        return usage.trim_end().to_owned();
    }
    format!("{usage}\n\nArguments and options:\n{}", table(arguments))
}

fn table(rows: &[(&str, &str)]) -> String {
    let width = rows.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
    let lines: Vec<_> = rows
        .iter()
        .map(|(name, text)| format!("  {name:<width$}  {text}"))
        .collect();
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    const VERBS: [Verb; 2] = [
        Verb {
            name: "start",
            about: "Start the server",
            help: Some(Help {
                usage: "[--port N]",
                arguments: &[("--port N", "The server's port")],
            }),
            run: |parser| Ok(none(parser)?),
        },
        Verb {
            name: "ask",
            about: "Ask the server",
            help: None,
            run: |mut parser| {
                let word = parser.value()?;
                let _: bool = choose(&word, &[("yes", true), ("no", false)])?;
                Ok(none(parser)?)
            },
        },
    ];

    fn run_words(words: &[&str]) -> Result<(), String> {
        match run(&VERBS, words.iter().map(OsString::from)) {
            Ok(()) => Ok(()),
            Err(Failure::Usage(error)) => Err(error.to_string()),
            Err(Failure::Run(error)) => panic!("{error}"),
        }
    }

    #[test]
    fn wrong_arguments_are_named() {
        for (words, named) in [
            (&["stop"][..], "unrecognized command stop"),
            (&["start", "now"], "now"),
            (&["ask"], "missing argument"),
            (&["ask", "maybe"], "[possible values: yes, no]"),
            (&["ask", "yes", "--loud"], "--loud"),
        ] {
            let error = run_words(words).unwrap_err();
            assert!(error.contains(named), "{words:?}: {error}");
        }
        assert_eq!(run_words(&["ask", "yes"]), Ok(()));
    }

    #[test]
    fn help_names_each_command_and_its_arguments() {
        let all = overview(&VERBS);
        assert!(all.contains("start  Start the server"), "{all}");
        assert!(all.contains("ask    Ask the server"), "{all}");
        let start = details(&VERBS[0]);
        assert!(
            start.contains("Usage: cargo xtask start [--port N]"),
            "{start}"
        );
        assert!(start.contains("--port N  The server's port"), "{start}");
        assert_eq!(run_words(&["start", "--help"]), Ok(()));
    }
}
