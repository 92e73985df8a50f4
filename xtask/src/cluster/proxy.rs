//! The local Kubernetes is never reached through the HTTP proxy of this machine.

use std::env;

use super::addresses::Family;

/// Variables for programs that use the cluster. Their downloads still use the proxy.
pub(crate) fn proxy_exceptions() -> [(&'static str, String); 2] {
    let names = ["NO_PROXY", "no_proxy"];
    let values = names.into_iter().filter_map(|name| env::var(name).ok());
    let exceptions = with_cluster(values);
    names.map(|name| (name, exceptions.clone()))
}

fn with_cluster(exceptions: impl Iterator<Item = String>) -> String {
    let mut all: Vec<_> = exceptions.filter(|it| !it.is_empty()).collect();
    all.dedup();
    // A star is only valid alone.
    if all != ["*"] {
        all.extend(Family::ALL.map(|family| family.range().to_owned()));
    }
    all.join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_ranges_of_the_cluster_are_added_to_the_exceptions_of_the_user() {
        let with = |values: &[&str]| with_cluster(values.iter().map(|it| (*it).to_owned()));
        let ranges = Family::ALL.map(Family::range).join(",");
        assert_eq!(with(&[]), ranges);
        assert_eq!(with(&["a,b", "", "a,b"]), format!("a,b,{ranges}"));
        assert_eq!(with(&["*"]), "*");
    }
}
