//! The patterns in words, for messages and for the reference.

use orlop_contract::types;

use crate::{duration, quantity, rules};

/// Describes a pattern of the kinds in words. `None` for a pattern that no kind uses.
#[must_use]
pub fn pattern_meaning(pattern: &str) -> Option<&'static str> {
    Some(match pattern {
        rules::KEYSPACE_EVENTS => "letters of `notify-keyspace-events`, such as `Ex`",
        rules::LABEL => {
            "lowercase letters, digits and dashes, starting with a letter and not ending with a dash"
        }
        rules::SHARED_VOLUME => "an application and its volume, such as shop.files",
        rules::NAMESPACE => {
            "lowercase letters, digits and dashes, starting and ending with a letter or digit"
        }
        rules::SUBDOMAIN => {
            "lowercase letters, digits, dashes and dots, each part between dots starting and ending with a letter or digit"
        }
        rules::ENV_NAME => {
            "letters, digits and the characters - . _, not starting with a digit or '..'"
        }
        rules::POD_FIELD => {
            "a field of the pod such as metadata.name, metadata.labels['app'], spec.nodeName or status.podIP"
        }
        rules::DATA_KEY => {
            "letters, digits, dashes, underscores and dots, and neither '.' nor start with '..'"
        }
        rules::IMAGE => "an image reference such as registry.example/shop/web:1.4, without spaces",
        rules::URL_PATH => {
            "a path that starts with '/', of letters, digits and the characters - . _ ~ /"
        }
        rules::REQUEST_TARGET => {
            "a path that starts with '/', with an optional query, such as /health?full=1"
        }
        rules::HTTP_ADDRESS => {
            "an address such as http://prometheus.monitoring:9090, with an optional path"
        }
        rules::HTTPS_HOST => {
            "an address such as https://minio.storage:9000, with https and without a path"
        }
        rules::SCHEDULE => {
            "a cron schedule: minute, hour, day of the month, month and day of the week, such as 30 3 * * *, or @daily"
        }
        rules::TIME_OF_DAY => "a time from 00:00 to 23:59",
        rules::TIME_ZONE => "the name of a time zone such as Europe/Berlin",
        orlop_contract::postgres::LOCALE => "C.UTF-8, C, or a language such as de-DE",
        rules::DECIMAL => "a decimal number such as 0.5",
        rules::BASE_PATH => {
            "a path of one or more parts, each '/' with lowercase letters, digits or dashes after it"
        }
        rules::HEADER_NAME => {
            "letters and digits, with dashes between them, starting with a letter"
        }
        rules::HEADER_VALUE => "printable ASCII characters on one line",
        rules::HEADER_WORD => "letters, digits, dashes, dots and underscores",
        rules::HOST => "a host name such as shop.example.com or *.example.com",
        rules::ORIGIN => {
            "an origin such as https://shop.example.com, http://localhost:5173 or https://*.example.com, or '*'"
        }
        rules::ADDRESS_RANGE => "an IP address, or a range of addresses such as 10.0.0.0/8",
        rules::NETWORK => "Internet, ApiServer, an IP address, or a range such as 203.0.113.0/24",
        rules::KEY_PREFIX => "letters, digits and the characters - _ . : /",
        orlop_contract::kafka::NAME => {
            "letters, digits and the characters - . _, not starting with - or ."
        }
        rules::JOB_QUEUE => "letters, digits, spaces and the characters - . _ : / @ + { }",
        rules::QUEUE => "letters, digits and the characters - . _ : / @ +",
        types::TYPE_NAME => "letters and digits, starting with an uppercase letter",
        types::NAME => "letters and digits, starting with a lowercase letter",
        types::COLUMN_NAME => "lowercase letters, digits and underscores, starting with a letter",
        types::LOCALE => "a language such as de or sv-SE",
        types::ENUM_VALUE => {
            "letters, digits, dots, underscores and dashes, starting with a letter or digit"
        }
        types::SIGNS => "visible ASCII characters without spaces",
        types::FIELD_PATH => "a field, or up to three relations and a field with dots between them",
        orlop_contract::api::ISSUER_URL => {
            "an address such as https://login.example.com/realms/shop"
        }
        rules::QUALIFIED_NAME => {
            "a label key: up to 63 letters, digits, '-', '_' and '.', with an optional DNS name and '/' before it"
        }
        rules::LABEL_VALUE => {
            "letters, digits, '-', '_' and '.', starting and ending with a letter or digit"
        }
        duration::PATTERN => {
            "a duration: one to four numbers of up to five digits with unit h, m, s or ms, such as 1h30m or 500ms"
        }
        quantity::PATTERN => {
            "a quantity: a number with an optional unit (m, k, M, G, T, P, Ki, Mi, Gi, Ti, Pi), such as 500m or 128Mi"
        }
        _ => return None,
    })
}
