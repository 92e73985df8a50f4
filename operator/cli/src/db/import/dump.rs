//! Finds out what a dump is, and reads it. Its name says little: people call any format `backup.sql`.

use std::{
    fs::File,
    io::{self, Read, Seek as _},
    os::fd::AsFd as _,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
};

use anyhow::{Context as _, Result, bail, ensure};

use super::not_started;

/// The first bytes of a compressed file, and the program that unpacks it with `-dc`.
const COMPRESSIONS: [(&[u8], &str); 4] = [
    (b"\x1f\x8b", "gzip"),
    (b"\x28\xb5\x2f\xfd", "zstd"),
    (b"\xfd7zXZ", "xz"),
    (b"BZh", "bzip2"),
];
pub(super) const MONGO_ARCHIVE: &[u8; 4] = b"\x6d\xe2\x99\x81";
/// Enough to tell text from other content.
const HEAD_BYTES: u64 = 512;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Format {
    Sql,
    /// The formats `custom` and `tar` of `pg_dump`.
    PostgresArchive,
    PostgresDirectory,
    MongoArchive,
    MongoDirectory,
}

pub(super) struct Dump {
    pub(super) path: PathBuf,
    pub(super) format: Format,
    /// The program that unpacks it.
    pub(super) compression: Option<&'static str>,
}

/// The unpacked content of a dump. For PostgreSQL it is SQL.
pub(super) struct Content {
    /// `None` for a directory. The first program reads the same open file, and so moves its position.
    file: Option<File>,
    /// Each reads the output of the one before it.
    programs: Vec<(&'static str, Child)>,
}

impl Dump {
    pub(super) fn examine(path: &Path) -> Result<Self> {
        let mut dump = Self {
            path: path.to_owned(),
            format: Format::Sql,
            compression: None,
        };
        dump.find_format()
            .with_context(|| format!("failed to read {}", path.display()))?;
        Ok(dump)
    }

    fn find_format(&mut self) -> Result<()> {
        let metadata = self.path.metadata()?;
        if metadata.is_dir() {
            let is_postgres = self.path.join("toc.dat").exists();
            self.format = if is_postgres {
                Format::PostgresDirectory
            } else {
                Format::MongoDirectory
            };
            return Ok(());
        }
        ensure!(
            metadata.is_file(),
            "it is read more than once, so it must be a file or a directory"
        );
        let head = self.head()?;
        self.compression = COMPRESSIONS
            .into_iter()
            .find_map(|(start, program)| head.starts_with(start).then_some(program));
        self.format = match &self.head()?[..] {
            [] => bail!("it is empty"),
            [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => bail!(
                "it is UTF-16, which `>` of PowerShell writes and which can damage a dump: make it again with `--file`"
            ),
            head if head.starts_with(b"PGDMP") || head.starts_with(b"toc.dat") => {
                Format::PostgresArchive
            }
            head if head.starts_with(MONGO_ARCHIVE) => Format::MongoArchive,
            head if head.contains(&0) => {
                bail!("it is no dump of pg_dump or mongodump: if it contains one, unpack it first")
            }
            _ => Format::Sql,
        };
        Ok(())
    }

    fn head(&self) -> Result<Vec<u8>> {
        let mut head = Vec::new();
        self.open()?.take(HEAD_BYTES).read_to_end(&mut head)?;
        Ok(head)
    }

    pub(super) fn open(&self) -> Result<Content> {
        let file = self.path.is_file().then(|| File::open(&self.path));
        let mut content = Content {
            file: file.transpose()?,
            programs: Vec::new(),
        };
        if let Some(program) = self.compression {
            content.pass_through(program, &["-dc"], None)?;
        }
        if matches!(
            self.format,
            Format::PostgresArchive | Format::PostgresDirectory
        ) {
            let directory = content.file.is_none().then_some(&*self.path);
            // Only `--create` writes the settings of the database.
            content.pass_through("pg_restore", &["--file=-", "--create", "--"], directory)?;
        }
        Ok(content)
    }
}

impl Content {
    fn pass_through(
        &mut self,
        program: &'static str,
        options: &[&str],
        path: Option<&Path>,
    ) -> Result<()> {
        let earlier = self
            .programs
            .last()
            .and_then(|(_, child)| child.stdout.as_ref());
        let input = match (earlier, &self.file) {
            (Some(output), _) => output.as_fd().try_clone_to_owned()?.into(),
            (None, Some(file)) => file.try_clone()?.into(),
            (None, None) => Stdio::null(),
        };
        let child = Command::new(program)
            .args(options)
            .args(path)
            .stdin(input)
            .stdout(Stdio::piped())
            .spawn();
        self.programs
            .push((program, child.map_err(|error| not_started(program, error))?));
        Ok(())
    }

    /// The dump is whole only if all programs succeed. `pg_restore` stops reading when it has all that it needs, so the
    /// rest is read here: the checksum of a compressed file is at its end.
    fn finish(&mut self) -> io::Result<()> {
        for (program, child) in self.programs.iter_mut().rev() {
            if let Some(output) = &mut child.stdout {
                io::copy(output, &mut io::sink())?;
            }
            if !child.wait()?.success() {
                return Err(io::Error::other(format!(
                    "{program} has failed: the dump is damaged, or needs a newer {program}"
                )));
            }
        }
        Ok(())
    }

    /// How much of the file has been read. `None` for a directory.
    pub(super) fn percent(&self) -> io::Result<Option<u64>> {
        let Some(mut file) = self.file.as_ref() else {
            return Ok(None);
        };
        Ok((file.stream_position()? * 100).checked_div(file.metadata()?.len()))
    }
}

impl Read for Content {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let Some((_, last)) = self.programs.last_mut() else {
            return self.file.as_mut().map_or(Ok(0), |file| file.read(buffer));
        };
        let bytes = last
            .stdout
            .as_mut()
            .map_or(Ok(0), |output| output.read(buffer))?;
        if bytes == 0 && !buffer.is_empty() {
            self.finish()?;
        }
        Ok(bytes)
    }
}
