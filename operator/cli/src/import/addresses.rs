//! Finds addresses in a text: URLs such as `redis://:word@cache:6379/1`, hosts with a port, and `Host=db`.

use std::ops::Range;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Address<'a> {
    /// Its bytes in the text.
    pub(super) range: Range<usize>,
    /// With `://`. It is empty if the address is no URL.
    pub(super) scheme: &'a str,
    /// User and password, without the `@`.
    pub(super) login: &'a str,
    pub(super) host: &'a str,
    pub(super) port: Option<u16>,
    /// Path and query.
    pub(super) rest: &'a str,
}

pub(super) fn find(text: &str) -> Vec<Address<'_>> {
    let (mut found, mut start) = (Vec::new(), 0);
    for word in text.split([' ', '\t', '\r', '\n', '"', '\'']) {
        // A password can contain the characters that otherwise separate two addresses.
        let is_one_url = word.matches("://").count() == 1 && word.contains('@');
        let separators = if word.contains("://") { ",;" } else { ",;&|()" };
        for part in word.split(|character| !is_one_url && separators.contains(character)) {
            found.extend(Address::parse(part.trim_end_matches([',', ';']), start));
            start += part.len() + 1;
        }
    }
    found
}

impl<'a> Address<'a> {
    /// The word begins at the byte `start` of its text, and can have a name before the address, as in `--url=`.
    fn parse(word: &'a str, start: usize) -> Option<Self> {
        let after_scheme = word.find("://").map(|index| index + "://".len());
        let begin = word[..after_scheme.unwrap_or(word.len())]
            .rfind('=')
            .map_or(0, |index| index + 1);
        let (scheme, remainder) = word[begin..].split_at(after_scheme.map_or(0, |end| end - begin));
        // Generated passwords often have a slash, so the `@` only belongs to the path after a plain host and port.
        let has_login = |(before, _): &(&str, &str)| {
            before.split_once(['/', '?']).is_none_or(|(first, _)| {
                first
                    .split_once(':')
                    .is_some_and(|(_, port)| port.parse::<u16>().is_err())
            })
        };
        let (login, remainder) = remainder
            .rsplit_once('@')
            .filter(has_login)
            .unwrap_or(("", remainder));
        let (server, rest) =
            remainder.split_at(remainder.find(['/', '?']).unwrap_or(remainder.len()));
        let (host, port) = server.split_once(':').unwrap_or((server, ""));
        let port = port.parse().ok();
        let name = word[..begin].to_ascii_lowercase();
        let is_named = name.ends_with("host=") || name.ends_with("server=");
        (after_scheme.is_some() || port.is_some() || is_named || login.contains(':')).then_some(
            Self {
                range: start + begin..start + word.len(),
                scheme,
                login,
                host,
                port,
                rest,
            },
        )
    }

    /// The same address with another host.
    pub(super) fn with_host(&self, host: &str) -> String {
        let Self {
            scheme,
            login,
            rest,
            ..
        } = self;
        let at = if login.is_empty() { "" } else { "@" };
        let port = self.port.map_or_default(|port| format!(":{port}"));
        format!("{scheme}{login}{at}{host}{port}{rest}")
    }

    /// The path without its slash, which names the database.
    pub(super) fn database(&self) -> &'a str {
        self.rest
            .split('?')
            .next()
            .unwrap_or_default()
            .trim_start_matches('/')
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_found_in_options_lists_and_scripts() {
        let text = "ä --db=db+postgresql://u:a/b,c=@db/shop?x=1 'one:9092,two:9093' http://api:80/a@b; plain name=word";
        let found = find(text);
        assert_eq!(
            found.iter().map(|address| address.host).collect::<Vec<_>>(),
            ["db", "one", "two", "api"]
        );
        assert_eq!((found[0].login, found[0].database()), ("u:a/b,c=", "shop"));
        for address in found {
            assert_eq!(address.with_host(address.host), text[address.range.clone()]);
        }
    }
}
