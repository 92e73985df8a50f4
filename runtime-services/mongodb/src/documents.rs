//! Reads BSON documents that follow each other in a stream.

use anyhow::{Result, ensure};
use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, BufReader};

/// The shortest document, and more than the longest entry of the log, which has 16 MiB and some fields.
const LENGTHS: std::ops::RangeInclusive<usize> = 5..=17 << 20;

pub(crate) struct Documents<R> {
    input: BufReader<R>,
    current: Vec<u8>,
}

impl<R: AsyncRead + Unpin> Documents<R> {
    pub(crate) fn new(input: R) -> Self {
        Self {
            input: BufReader::with_capacity(1 << 16, input),
            current: Vec::new(),
        }
    }

    /// The next document. `None` at the end.
    pub(crate) async fn next(&mut self) -> Result<Option<&[u8]>> {
        if self.input.fill_buf().await?.is_empty() {
            return Ok(None);
        }
        let head = self.input.read_u32_le().await?;
        let length = usize::try_from(head)?;
        ensure!(
            LENGTHS.contains(&length),
            "a document has the invalid length {length}"
        );
        self.current.resize(length, 0);
        self.current[..4].copy_from_slice(&head.to_le_bytes());
        self.input.read_exact(&mut self.current[4..]).await?;
        Ok(Some(&self.current))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn lengths(input: &[u8]) -> Result<Vec<usize>> {
        let (mut documents, mut lengths) = (Documents::new(input), Vec::new());
        while let Some(document) = documents.next().await? {
            lengths.push(document.len());
        }
        Ok(lengths)
    }

    #[tokio::test]
    async fn a_stream_that_ends_inside_a_document_or_has_an_invalid_length_is_an_error() {
        let stream = [
            bson::rawdoc! {"a": 1}.as_bytes(),
            bson::rawdoc! {}.as_bytes(),
        ]
        .concat();
        assert_eq!(lengths(&stream).await.unwrap(), [12, 5]);
        for end in (1..12).chain(13..17) {
            assert!(lengths(&stream[..end]).await.is_err(), "{end}");
        }
        for length in [0_u32, 4, 1 << 30] {
            assert!(lengths(&length.to_le_bytes()).await.is_err(), "{length}");
        }
    }
}
