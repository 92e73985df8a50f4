//! Lines in JSON, with the fields by which a search finds them.

use std::fmt;

use serde::Deserialize;
use serde_json::Value;
use tracing::{Event, Subscriber};
use tracing_subscriber::{
    fmt::{
        FmtContext, FormatEvent, FormattedFields,
        format::{Format, Json, JsonFields, Writer},
    },
    registry::LookupSpan,
};

/// Fields of every line, each with its environment variable. The operator sets the variables.
const ORIGIN: [(&str, &str); 3] = [
    ("application", "ORLOP_APPLICATION"),
    ("component", "ORLOP_COMPONENT"),
    ("revision", "ORLOP_REVISION"),
];
const TRACE_ID: &str = "trace_id";

/// Adds [`ORIGIN`] and the trace id of the surrounding spans to the fields of an event.
pub(super) struct JsonLine {
    event: Format<Json>,
    origin: Vec<(&'static str, Value)>,
}

#[derive(Deserialize)]
struct SpanFields {
    trace_id: Value,
}

impl JsonLine {
    pub(super) fn new(variable: impl Fn(&str) -> Option<String>) -> Self {
        let origin = ORIGIN.into_iter().filter_map(|(field, name)| {
            let value = variable(name).filter(|value| !value.is_empty())?;
            Some((field, value.into()))
        });
        let event = Format::default().json().flatten_event(true);
        Self {
            event: event.with_span_list(false).with_current_span(true),
            origin: origin.collect(),
        }
    }
}

impl<S: Subscriber + for<'a> LookupSpan<'a>> FormatEvent<S, JsonFields> for JsonLine {
    fn format_event(
        &self,
        context: &FmtContext<'_, S, JsonFields>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let mut line = String::new();
        self.event
            .format_event(context, Writer::new(&mut line), event)?;
        writer.write_str(line.trim_end().strip_suffix('}').ok_or(fmt::Error)?)?;
        let mut spans = context.event_scope().into_iter().flatten();
        let trace_id = spans.find_map(|span| {
            let extensions = span.extensions();
            let fields = extensions.get::<FormattedFields<JsonFields>>()?;
            let fields: SpanFields = serde_json::from_str(fields).ok()?;
            Some((TRACE_ID, fields.trace_id))
        });
        for (name, value) in self.origin.iter().chain(&trace_id) {
            // Search servers refuse an object with two fields of one name.
            if event.metadata().fields().field(name).is_none() {
                write!(writer, ",\"{name}\":{value}")?;
            }
        }
        writeln!(writer, "}}")
    }
}

#[cfg(test)]
mod tests {
    use std::io::{self, Read as _};

    use serde_json::json;

    use super::*;
    use crate::trace::{Context, Details, Kind};

    const ID: &str = "0123456789abcdef0123456789abcdef";

    fn log_of(work: impl FnOnce()) -> String {
        let (mut reader, writer) = io::pipe().unwrap();
        let variable = |name: &str| match name {
            "ORLOP_APPLICATION" => Some("sh\"op".to_owned()),
            "ORLOP_COMPONENT" => Some("api".to_owned()),
            _ => Some(String::new()),
        };
        let subscriber = tracing_subscriber::fmt().json();
        let subscriber = subscriber.event_format(JsonLine::new(variable));
        let subscriber = subscriber.with_writer(std::sync::Mutex::new(writer));
        tracing::subscriber::with_default(subscriber.finish(), work);
        let mut text = String::new();
        reader.read_to_string(&mut text).unwrap();
        text
    }

    #[test]
    fn a_line_has_its_origin_and_the_trace_of_an_outer_span() {
        let text = log_of(|| {
            let _request = tracing::info_span!("request", trace_id = ID).entered();
            let _inner = tracing::info_span!("inner", step = 2).entered();
            tracing::warn!(count = 3, "slow");
        });
        let mut line: Value = serde_json::from_str(&text).unwrap();
        line["timestamp"].take();
        let expected = json!({
            "timestamp": null, "level": "WARN", "message": "slow", "count": 3,
            "target": module_path!(), "span": {"name": "inner", "step": 2},
            "application": "sh\"op", "component": "api", "trace_id": ID,
        });
        assert_eq!(line, expected);
    }

    #[test]
    fn only_a_span_of_a_sampled_trace_is_written_and_no_field_twice() {
        let text = log_of(|| {
            for flags in ["00", "01"] {
                let parent = Context::parse(&format!("00-{ID}-00000000000000aa-{flags}"));
                let _request = tracing::info_span!("request", trace_id = ID).entered();
                let _inner = tracing::info_span!("inner").entered();
                let span = parent.unwrap().child(Kind::Client);
                span.end("SELECT", Details::default());
            }
        });
        assert_eq!(text.matches(TRACE_ID).count(), 1, "{text}");
        let line: Value = serde_json::from_str(&text).unwrap();
        assert_eq!(line["parent_span_id"], "00000000000000aa");
        assert_eq!(line["span_kind"], "client");
        assert_eq!(line.get("error"), None);
    }
}
