//! Reads the output of a test program.

/// Longest cause in characters. The report stays short, also if an assertion prints a whole object.
const CAUSE_MAX: usize = 1000;

/// What cargo's test harness and the tests have printed.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Output {
    /// Number of tests that passed. `None` if the program did not print its result.
    pub(super) passed: Option<usize>,
    /// Names of the tests that failed.
    pub(super) failed: Vec<String>,
    /// The lines `figure: NAME VALUE UNIT`.
    pub(super) figures: Vec<String>,
}

impl Output {
    pub(super) fn parse(text: &str) -> Self {
        Self {
            passed: text.lines().rev().find_map(passed),
            failed: failed(text),
            figures: text.lines().filter_map(figure).collect(),
        }
    }
}

/// `test result: ok. 12 passed; 0 failed; 3 ignored; ...`
fn passed(line: &str) -> Option<usize> {
    let (_, counts) = line.strip_prefix("test result: ")?.split_once(". ")?;
    counts.split_once(" passed")?.0.parse().ok()
}

/// The harness ends with a list of the failed tests, if there are any. Tests can print such lists too.
fn failed(text: &str) -> Vec<String> {
    let result = text.lines().rfind(|line| line.starts_with("test result: "));
    if result.is_some_and(|line| line.starts_with("test result: ok")) {
        return Vec::new();
    }
    let Some((_, list)) = text.rsplit_once("\nfailures:\n") else {
        return Vec::new();
    };
    let names = list.lines().map_while(|line| line.strip_prefix("    "));
    names.map(str::to_owned).collect()
}

/// Other text may precede a figure on its line, because the harness prints the name of a test first.
fn figure(line: &str) -> Option<String> {
    line.find("figure: ").map(|start| line[start..].to_owned())
}

/// The beginning of the first error in the log of a failed test, as one line.
///
/// The end of a log can lack it: an assertion may print a hundred lines, and a live test describes its
/// namespace before the error, which then follows `Caused by:`.
pub(super) fn cause(log: &str) -> Option<String> {
    let after = |start| Some(log.split_once(start)?.1);
    let error = ["\nCaused by:\n", " panicked at ", "Error: "];
    let error = error.into_iter().find_map(after)?;
    let is_of_harness = |line: &str| {
        let starts = ["test ", "failures:", "---- ", "note: run with"];
        line == "FAILED" || starts.iter().any(|start| line.starts_with(start))
    };
    let lines = error.lines().take_while(|line| !is_of_harness(line));
    let words: Vec<_> = lines.flat_map(str::split_whitespace).collect();
    Some(words.join(" ").chars().take(CAUSE_MAX).collect())
}

/// The last lines of a text.
pub(super) fn tail(text: &str, lines: usize) -> String {
    let all: Vec<_> = text.lines().collect();
    all[all.len().saturating_sub(lines)..].join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_failures_and_figures_are_read() {
        let text = "running 3 tests\ntest a ... figure: a.ready 3 s\nok\nfigure: a.lost 0 requests\n\
                    test m::b ... FAILED\n\nfailures:\n\n---- m::b stdout ----\npanicked\n\n\
                    failures:\n    m::b\n    m::c\n\n\
                    test result: FAILED. 1 passed; 2 failed; 0 ignored; 0 measured; 4 filtered out\n";
        let expected = Output {
            passed: Some(1),
            failed: vec!["m::b".to_owned(), "m::c".to_owned()],
            figures: vec![
                "figure: a.ready 3 s".to_owned(),
                "figure: a.lost 0 requests".to_owned(),
            ],
        };
        assert_eq!(Output::parse(text), expected);
    }

    #[test]
    fn lists_that_tests_print_are_no_failures() {
        let text = "running 1 test\n\nfailures:\n    m::x\n\ntest a ... ok\n\n\
                    test result: ok. 1 passed; 0 failed; 0 ignored\n";
        let expected = Output {
            passed: Some(1),
            ..Output::default()
        };
        assert_eq!(Output::parse(text), expected);
    }

    #[test]
    fn a_program_that_was_killed_has_no_result() {
        let text = "running 1 test\ntest a has been running for over 60 seconds\n";
        assert_eq!(Output::parse(text), Output::default());
    }

    #[test]
    fn the_cause_is_the_beginning_of_the_error_without_the_state_of_the_namespace() {
        let live = "Error: namespace a:\n  pod web: Error: no image\n\nCaused by:\n    too many: [\n        \
                    409,\n    ]\ntest a ... FAILED\n";
        assert_eq!(cause(live).unwrap(), "too many: [ 409, ]");
        let panic = "thread 'a' panicked at keys.rs:7:1:\nkey 7 is lost\nnote: run with `RUST_BACKTRACE=1`\n";
        assert_eq!(cause(panic).unwrap(), "keys.rs:7:1: key 7 is lost");
        let long = format!("Error: {}", "ä".repeat(2 * CAUSE_MAX));
        assert_eq!(cause(&long).unwrap(), "ä".repeat(CAUSE_MAX));
        assert_eq!(cause("running 1 test\n"), None);
    }

    #[test]
    fn the_tail_is_the_end_of_a_text() {
        assert_eq!(tail("a\nb\nc\n", 2), "b\nc");
        assert_eq!(tail("a\n", 2), "a");
    }
}
