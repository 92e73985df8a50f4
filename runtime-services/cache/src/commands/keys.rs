//! Positions of keys in a request: <https://valkey.io/topics/key-specs/>.

use std::{iter::StepBy, ops::Range};

use bytes::Bytes;

use crate::resp::{self, Request, Value};

#[derive(Debug)]
pub(super) struct KeySpec {
    begin: Begin,
    extent: Extent,
    step: usize,
}

#[derive(Debug)]
enum Begin {
    Index(usize),
    /// After the first occurrence of a word at or behind an index.
    Keyword(Bytes, usize),
}

#[derive(Debug)]
enum Extent {
    /// Up to this distance from the beginning.
    Fixed(usize),
    /// The remaining arguments, without the last ones, divided by a number.
    Rest { omitted: usize, divisor: usize },
    /// An argument contains the number of keys. Both are distances from the beginning.
    Counted { count: usize, first: usize },
}

impl KeySpec {
    /// Returns `None` if the server cannot describe the positions.
    pub(super) fn parse(value: &Value) -> Option<Self> {
        let begin = value.get("begin_search")?.get("spec")?;
        let begin = match begin.get("keyword") {
            Some(word) => {
                let start = begin.get("startfrom")?.number()?;
                Begin::Keyword(Bytes::copy_from_slice(&word.text), start)
            }
            None => Begin::Index(begin.get("index")?.number()?),
        };
        let find = value.get("find_keys")?.get("spec")?;
        let number = |name| find.get(name)?.number::<usize>();
        let extent = match find.get("lastkey").and_then(Value::number::<isize>) {
            Some(last @ 0..) => Extent::Fixed(last.unsigned_abs()),
            Some(last) => Extent::Rest {
                omitted: last.unsigned_abs() - 1,
                divisor: number("limit")?.max(1),
            },
            None => Extent::Counted {
                count: number("keynumidx")?,
                first: number("firstkey")?,
            },
        };
        Some(Self {
            begin,
            extent,
            step: number("keystep")?.max(1),
        })
    }

    /// An invalid request has fewer keys or none. The server reports its error.
    pub(super) fn find(&self, request: &Request) -> StepBy<Range<usize>> {
        let range = self.range(request).unwrap_or_default();
        (range.start..range.end.min(request.len())).step_by(self.step)
    }

    fn range(&self, request: &Request) -> Option<Range<usize>> {
        let begin = match &self.begin {
            Begin::Index(index) => *index,
            Begin::Keyword(word, start) => {
                (*start..request.len()).find(|index| request.is(*index, word))? + 1
            }
        };
        Some(match self.extent {
            Extent::Fixed(last) => begin..begin + last + 1,
            Extent::Rest { omitted, divisor } => {
                begin..begin + request.len().checked_sub(begin + omitted)? / divisor
            }
            Extent::Counted { count, first } => {
                let count: usize = resp::number(request.argument(begin + count))?;
                let start = begin + first;
                start..start.saturating_add(count.saturating_mul(self.step))
            }
        })
    }
}
