//! Traces in the format of the W3C Trace Context.
//!
//! A span is one line of the log, which the collector of the chart converts. So a program needs no
//! connection to a collector. `docs/guides/logs.md` describes the fields.

use std::{fmt, time::Instant};

use tokio::task::futures::TaskLocalFuture;

/// Bit of the flags that asks for spans.
const SAMPLED: u8 = 1;

tokio::task_local! {
    static CURRENT: Option<Context>;
}

/// Trace id: 32 hexadecimal digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TraceId(u128);

impl TraceId {
    #[must_use]
    pub fn random() -> Self {
        // The specification forbids an id that consists of zeros.
        Self(rand::random::<u128>().max(1))
    }

    /// Uses a request id of nginx, or a UUID, as the edge does for its own log.
    #[must_use]
    pub fn of_request_id(id: &str) -> Option<Self> {
        let is_uuid = id.split('-').map(str::len).eq([8, 4, 4, 4, 12]);
        if is_uuid {
            Self::parse(&id.replace('-', ""))
        } else {
            Self::parse(id)
        }
    }

    fn parse(text: &str) -> Option<Self> {
        hexadecimal(text, 32).filter(|id| *id != 0).map(Self)
    }
}

impl fmt::Display for TraceId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

/// Trace and span to which work belongs. `Display` writes a `traceparent` header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Context {
    pub trace: TraceId,
    span: u64,
    flags: u8,
}

impl Context {
    /// Starts a trace without spans. Its id still connects the lines of logs.
    #[must_use]
    pub fn unsampled(trace: TraceId) -> Self {
        Self {
            trace,
            span: span_id(),
            flags: 0,
        }
    }

    /// Reads a `traceparent` header. Later versions may append more fields (section 3.2.4).
    #[must_use]
    pub fn parse(header: &str) -> Option<Self> {
        let mut parts = header.trim().split('-');
        let version = hexadecimal(parts.next()?, 2)?;
        let trace = TraceId::parse(parts.next()?)?;
        let span = hexadecimal(parts.next()?, 16)?.try_into().ok()?;
        let flags = hexadecimal(parts.next()?, 2)?.try_into().ok()?;
        let is_valid = version != 0xff && span != 0 && (version != 0 || parts.next().is_none());
        is_valid.then_some(Self { trace, span, flags })
    }

    /// The context of the surrounding [`scope`].
    #[must_use]
    pub fn current() -> Option<Self> {
        CURRENT.try_with(|context| *context).ok().flatten()
    }

    /// Starts a span below this one.
    #[must_use]
    pub fn child(self, kind: Kind) -> Span {
        Span {
            context: Self {
                span: span_id(),
                ..self
            },
            parent: self.span,
            kind,
            began: Instant::now(),
        }
    }
}

impl fmt::Display for Context {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "00-{}-{:016x}-{:02x}", self.trace, self.span, self.flags)
    }
}

/// Makes `context` the current one during `work`.
pub fn scope<F: Future>(context: Option<Context>, work: F) -> TaskLocalFuture<Option<Context>, F> {
    CURRENT.scope(context, work)
}

/// Role of a span, as in OpenTelemetry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Server,
    Client,
    Producer,
    Consumer,
}

impl Kind {
    const fn as_str(self) -> &'static str {
        match self {
            Self::Server => "server",
            Self::Client => "client",
            Self::Producer => "producer",
            Self::Consumer => "consumer",
        }
    }
}

/// Work that has begun.
#[derive(Debug)]
pub struct Span {
    pub context: Context,
    parent: u64,
    kind: Kind,
    began: Instant,
}

/// What is known of a span at its end, beside its name.
#[derive(Clone, Copy, Debug, Default)]
pub struct Details<'a> {
    /// Cause of a failure.
    pub error: Option<&'a str>,
    /// Status of an HTTP response.
    pub status: Option<u16>,
    /// Statement without its parameters.
    pub sql: Option<&'a str>,
    pub queue: Option<&'a str>,
}

impl Span {
    /// Writes the span to the log if its trace is sampled.
    pub fn end(self, name: impl fmt::Display, details: Details<'_>) {
        if self.context.flags & SAMPLED == 0 {
            return;
        }
        let Details {
            error,
            status,
            sql,
            queue,
        } = details;
        let now = std::time::UNIX_EPOCH.elapsed().unwrap_or_default();
        tracing::info!(
            target: "span",
            trace_id = %self.context.trace,
            span_id = format!("{:016x}", self.context.span),
            parent_span_id = format!("{:016x}", self.parent),
            span_name = %name,
            span_kind = self.kind.as_str(),
            span_end = format!("{}.{:06}", now.as_secs(), now.subsec_micros()),
            seconds = self.began.elapsed().as_secs_f64(),
            error,
            status,
            sql,
            queue,
            "span"
        );
    }
}

fn span_id() -> u64 {
    rand::random::<u64>().max(1)
}

/// Reads exactly this number of lowercase digits.
fn hexadecimal(text: &str, digits: usize) -> Option<u128> {
    let is_digit = |byte: u8| byte.is_ascii_digit() || (b'a'..=b'f').contains(&byte);
    let is_valid = text.len() == digits && text.bytes().all(is_digit);
    u128::from_str_radix(text, 16).ok().filter(|_| is_valid)
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: &str = "0123456789abcdef0123456789abcdef";

    #[test]
    fn a_trace_id_has_32_hexadecimal_digits_and_is_random() {
        let (first, second) = (TraceId::random(), TraceId::random());
        assert_ne!(first, second);
        assert_eq!(TraceId::parse(&first.to_string()), Some(first));
    }

    #[test]
    fn a_trace_continues_with_a_new_span() {
        let header = format!("00-{ID}-00000000000000aa-01");
        let parent = Context::parse(&header).unwrap();
        assert_eq!(parent.to_string(), header);
        let child = parent.child(Kind::Server).context.to_string();
        assert!(child.starts_with(&format!("00-{ID}-")) && child.ends_with("-01"));
        assert_ne!(child, header);
        let later_version = format!("01-{ID}-00000000000000aa-01-more");
        assert_eq!(Context::parse(&later_version), Some(parent));
    }

    #[test]
    fn a_header_that_is_not_valid_has_no_context() {
        for header in [
            String::new(),
            "00-xyz-00000000000000aa-01".to_owned(),
            format!("00-{}-00000000000000aa-01", "0".repeat(32)),
            format!("00-{}-00000000000000aa-01", ID.to_uppercase()),
            format!("00-{ID}-0000000000000000-01"),
            format!("00-{ID}-+0000000000000aa-01"),
            format!("00-{ID}-00000000000000aa-01-more"),
            format!("ff-{ID}-00000000000000aa-01"),
        ] {
            assert_eq!(Context::parse(&header), None, "{header}");
        }
    }

    #[test]
    fn a_request_id_is_a_trace_id_if_it_has_its_size() {
        let uuid = "01234567-89ab-cdef-0123-456789abcdef";
        for id in [ID, uuid] {
            assert_eq!(TraceId::of_request_id(id).unwrap().to_string(), ID);
        }
        assert_eq!(TraceId::of_request_id("order-17"), None);
    }

    #[tokio::test]
    async fn a_context_is_current_only_in_its_scope() {
        let context = Some(Context::unsampled(TraceId::random()));
        assert_eq!(scope(context, async { Context::current() }).await, context);
        assert_eq!(Context::current(), None);
    }
}
