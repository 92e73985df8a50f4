//! Turns the SQL of a dump into a script that the clients' role can run in one transaction.
//!
//! A dump names the roles, the tablespaces and the database of its server, which do not exist here. Statements
//! about them are left out. Their line ends stay, so that psql reports an error with the line of the dump.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::{BufRead, Write},
};

use anyhow::{Result, bail, ensure};
use orlop_contract::postgres::DATABASE;

use super::statements::{Piece, Statement, Statements};

/// The beginnings of statements that are left out, each with the words that tell a user about it.
const LEFT_OUT: [(&[&str], Option<&str>); 6] = [
    (
        &["GRANT", "REVOKE", "ALTER DEFAULT PRIVILEGES"],
        Some("privileges"),
    ),
    (
        &["CREATE ROLE", "ALTER ROLE", "COMMENT ON ROLE"],
        Some("roles"),
    ),
    (
        &[
            "CREATE PUBLICATION",
            "ALTER PUBLICATION",
            "COMMENT ON PUBLICATION",
            "CREATE SUBSCRIPTION",
            "ALTER SUBSCRIPTION",
            "COMMENT ON SUBSCRIPTION",
        ],
        Some("logical replication"),
    ),
    (
        &[
            "CREATE TABLESPACE",
            "ALTER TABLESPACE",
            "COMMENT ON TABLESPACE",
        ],
        Some("tablespaces"),
    ),
    // The database, its schema `public` and its declared extensions exist.
    (
        &[
            "CREATE DATABASE",
            "ALTER DATABASE",
            "DROP DATABASE",
            "COMMENT ON DATABASE",
            "UPDATE PG_CATALOG PG_DATABASE",
            "CREATE SCHEMA PUBLIC",
            "CREATE SCHEMA \"PUBLIC\"",
            "COMMENT ON EXTENSION",
            "SET DEFAULT_TABLESPACE",
        ],
        None,
    ),
    // The import has its own transaction and role.
    (
        &[
            "BEGIN",
            "START TRANSACTION",
            "COMMIT",
            "END",
            "SET SESSION AUTHORIZATION",
            "RESET SESSION AUTHORIZATION",
            "SET ROLE",
        ],
        None,
    ),
];

/// What a dump has contained so far.
#[derive(Default)]
pub(super) struct Script {
    /// The database that the user has chosen.
    source: Option<String>,
    /// The database to which the dump has last connected.
    database: Option<String>,
    /// The databases with tables.
    databases: BTreeSet<String>,
    /// By database, the statements with its settings. They run last, when it is known which one has the tables.
    settings: BTreeMap<Option<String>, Vec<u8>>,
    /// Dumps whose first comment has come, but not yet their last one.
    unfinished: i32,
    pub(super) tables: u64,
    /// Rows of `COPY`.
    pub(super) rows: u64,
    pub(super) left_out: BTreeSet<&'static str>,
}

impl Script {
    /// Writes the script, without `BEGIN` and `COMMIT`. `progress` is called after each statement and row.
    pub(super) fn write<R: BufRead>(
        input: R,
        source: Option<String>,
        output: &mut impl Write,
        mut progress: impl FnMut(&Self, &R) -> Result<()>,
    ) -> Result<Self> {
        let mut script = Self {
            source,
            ..Self::default()
        };
        let mut pieces = Statements::new(input)?;
        while let Some(piece) = pieces.next()? {
            match piece {
                Piece::Gap(text) => {
                    script.read_comment(text.trim_ascii());
                    output.write_all(&line_ends(&text))?;
                }
                Piece::Command(text) => {
                    script.read_command(String::from_utf8_lossy(&text).trim())?;
                    output.write_all(&line_ends(&text))?;
                }
                Piece::Statement(statement) => {
                    output.write_all(&script.translate(&statement)?)?;
                    if statement.starts_with("COPY") && statement.has("STDIN") {
                        output.write_all(&line_ends(pieces.line()?))?;
                        while script.copy_row(pieces.line()?, output)? {
                            progress(&script, &pieces.input)?;
                        }
                    }
                    progress(&script, &pieces.input)?;
                }
            }
        }
        output.write_all(&script.finish()?)?;
        Ok(script)
    }

    fn is_wanted(&self) -> bool {
        self.source.is_none() || self.database.is_none() || self.source == self.database
    }

    fn read_comment(&mut self, comment: &[u8]) {
        match comment.strip_prefix(b"-- PostgreSQL database ") {
            Some(b"dump" | b"cluster dump") => self.unfinished += 1,
            Some(b"dump complete" | b"cluster dump complete") => self.unfinished -= 1,
            _ => (),
        }
    }

    /// Other commands could run programs on this machine, or end the transaction.
    fn read_command(&mut self, line: &str) -> Result<()> {
        match line.split_once(' ').unwrap_or((line, "")) {
            ("\\connect" | "\\c", name) => {
                // An unusual name is written as `-reuse-previous=on "dbname='my-shop'"`.
                let name = name.split_once("dbname=").map_or(name, |(_, name)| name);
                self.database = Some(name.trim_matches(['"', '\'']).to_owned());
            }
            ("\\restrict" | "\\unrestrict" | "\\encoding", _) => (),
            (command, _) => {
                bail!("the dump has the command {command:?} of psql, which pg_dump does not write")
            }
        }
        Ok(())
    }

    fn translate(&mut self, statement: &Statement) -> Result<Vec<u8>> {
        let is_any = |starts: &[&str]| starts.iter().any(|start| statement.starts_with(start));
        let is_table = is_any(&["CREATE TABLE", "CREATE UNLOGGED TABLE"]);
        self.databases
            .extend(self.database.clone().filter(|_| is_table));
        ensure!(
            self.source.is_some() || self.databases.len() < 2,
            "the dump has several databases, such as {:?}: choose one with `--source`",
            self.databases
        );
        ensure!(
            !is_any(&["ROLLBACK", "ABORT", "PREPARE TRANSACTION"]),
            "the dump would end the transaction of the import"
        );
        // People set this to stop the writes to the old server.
        if statement.starts_with("ALTER DATABASE")
            && statement.word(4).contains("default_transaction_read_only")
        {
            self.left_out
                .insert("the setting that made the database read-only");
        } else if statement.starts_with("ALTER DATABASE _ SET") {
            let settings = self.settings.entry(self.database.clone()).or_default();
            settings.extend(format!("ALTER DATABASE {DATABASE} ").as_bytes());
            settings.extend(statement.rest(3));
        }
        // With `--clean`, a dump begins by removing its objects, which an empty database does not have.
        let cleans = self.tables == 0
            && (is_any(&[
                "DROP",
                "ALTER TABLE",
                "CREATE OR REPLACE VIEW",
                "SELECT PG_CATALOG LO_UNLINK",
            ]));
        let sets_owner = statement.starts_with("ALTER")
            && statement.ends_with("OWNER TO _")
            && !statement.has("RENAME");
        // Without this statement, each role could call a function that the dump has reserved for some.
        let restricts = is_any(&["REVOKE ALL ON FUNCTION", "REVOKE ALL ON PROCEDURE"])
            && statement.ends_with("FROM PUBLIC")
            && !statement.has("PG_CATALOG");
        let left_out = LEFT_OUT
            .iter()
            .find(|(starts, _)| is_any(starts) && !restricts);
        self.left_out.extend(
            left_out
                .and_then(|(_, words)| *words)
                .or(sets_owner.then_some("owners")),
        );
        if !self.is_wanted() || cleans || sets_owner || left_out.is_some() {
            return Ok(line_ends(&statement.text));
        }
        self.tables += u64::from(is_table);
        let mut text = Vec::new();
        // A declared extension is in `public`, and the dump would look for it in its own schema.
        if statement.starts_with("CREATE EXTENSION IF NOT EXISTS _ WITH SCHEMA")
            && !["public", "pg_catalog"].contains(&statement.word(8).trim_matches('"'))
        {
            write!(text, "DROP EXTENSION IF EXISTS {}; ", statement.word(5))?;
        }
        text.extend(&statement.text);
        Ok(text)
    }

    /// Returns whether a further line of the table follows.
    fn copy_row(&mut self, line: &[u8], output: &mut impl Write) -> Result<bool> {
        ensure!(
            line.ends_with(b"\n"),
            "the dump ends in the middle of a table"
        );
        let is_row = !matches!(line, b"\\.\n" | b"\\.\r\n");
        self.rows += u64::from(is_row && self.is_wanted());
        output.write_all(if self.is_wanted() { line } else { b"\n" })?;
        Ok(is_row)
    }

    /// Checks that the dump was whole, and returns the settings of its database.
    fn finish(&mut self) -> Result<Vec<u8>> {
        ensure!(
            self.unfinished <= 0,
            "the dump is cut off: it lacks the last comment that pg_dump writes"
        );
        ensure!(
            self.source.is_none() || self.database.is_some(),
            "the dump names no database, so leave `--source` out"
        );
        if self.tables == 0 {
            ensure!(
                self.databases.is_empty(),
                "`--source` must be one of {:?}",
                self.databases
            );
            bail!(
                "the dump creates no table: load other SQL with `orlop db connect -- psql --file`"
            );
        }
        let database = self.source.clone().or_else(|| self.databases.pop_first());
        Ok(self.settings.remove(&database).unwrap_or_default())
    }
}

fn line_ends(text: &[u8]) -> Vec<u8> {
    text.iter().copied().filter(|byte| *byte == b'\n').collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const TABLE: &str = "CREATE TABLE boats (name text);\n";

    fn script(dump: impl AsRef<[u8]>, source: Option<&str>) -> Result<String> {
        let mut output = Vec::new();
        Script::write(
            dump.as_ref(),
            source.map(str::to_owned),
            &mut output,
            |_, _| Ok(()),
        )?;
        Ok(String::from_utf8(output)?)
    }

    fn lookalikes() -> String {
        [
            TABLE,
            "REVOKE ALL ON FUNCTION f() FROM PUBLIC;\n",
            "COPY boats (name) FROM stdin;\nGRANT ALL;\n\\\\connect it's\n\\N\n\\.\n",
            "INSERT INTO boats VALUES ('a'';\nCOMMIT;\n\\', E'\\';\nGRANT;');\n",
            "CREATE FUNCTION f() RETURNS void AS $_$ BEGIN $$;\nGRANT $1;\nEND; $_$;\n",
            "CREATE FUNCTION g() RETURNS int BEGIN ATOMIC SELECT CASE WHEN a THEN 1 END;\nEND;\n",
            "CREATE INDEX \"a;\nEND;\" /* ; /* ; */ GRANT; */ ON a$b$ (name); \n".trim_end(),
        ]
        .concat()
    }

    #[test]
    fn text_that_only_looks_like_a_statement_stays() {
        for dump in [lookalikes(), lookalikes().replace('\n', "\r\n")] {
            assert_eq!(
                script(format!("\u{feff}{dump}"), None)
                    .unwrap()
                    .replace('\r', ""),
                lookalikes()
            );
        }
    }

    #[test]
    fn a_dump_that_is_cut_anywhere_is_refused() {
        let dump = format!(
            "-- PostgreSQL database dump\n{}\n-- PostgreSQL database dump complete",
            lookalikes()
        );
        assert!(script(&dump, None).is_ok());
        for length in 0..dump.len() {
            assert!(script(&dump[..length], None).is_err(), "{length}");
        }
    }

    #[test]
    fn what_belongs_to_the_old_server_leaves_empty_lines() {
        let dump = format!(
            "\\restrict x\nALTER TABLE ONLY boats DROP CONSTRAINT key;\nDROP TABLE boats;\n{TABLE}\
             ALTER FUNCTION f(a int)\n OWNER TO \"old \"\"owner\";\ngrant all on boats to x;\nCOMMIT;\n"
        );
        assert_eq!(
            script(dump, None).unwrap(),
            format!("\n\n\n{TABLE}\n\n\n\n")
        );
    }

    #[test]
    fn one_of_several_databases_must_be_chosen() {
        let dump = format!(
            "\\connect shop\nALTER DATABASE shop SET a TO 1;\nCREATE TABLE t ();\nCOPY t FROM stdin;\nx\n\\.\n\
             \\connect -reuse-previous=on \"dbname='my-port'\"\nALTER DATABASE \"my-port\" SET b TO 2;\n\
             ALTER DATABASE \"my-port\" SET default_transaction_read_only TO on;\n{TABLE}"
        );
        let chosen = script(&dump, Some("my-port")).unwrap();
        assert_eq!(
            chosen.trim(),
            format!("{TABLE}ALTER DATABASE app SET b TO 2;")
        );
        for source in [None, Some("other")] {
            let error = script(&dump, source).unwrap_err().to_string();
            assert!(
                error.contains("--source") && error.contains("my-port"),
                "{error}"
            );
        }
    }

    #[test]
    fn a_dump_runs_no_program_and_ends_no_transaction() {
        for text in ["\\! date\n", "SELECT 1 \\! date\n;", "ROLLBACK;"] {
            assert!(script(format!("{TABLE}{text}"), None).is_err(), "{text}");
        }
    }
}
