//! The limit of a list.

use crate::{
    api_server::{ApiServer, Cluster},
    ended, gated,
};

#[test]
fn a_list_above_the_limit_is_refused_at_its_first_page() {
    let refusal = "failed to list appservices: there are more than 100000";
    for (announced, code, text) in [(99_998, 0, "Gated"), (100_001, 1, refusal)] {
        let mut cluster = Cluster::new([gated()]);
        cluster.announced = Some(announced);
        let server = ApiServer::start(cluster);
        let output = server.release(&["status", "shop/web"]);
        let printed = ended(&output, code);
        assert!(printed.contains(text), "{printed}");
    }
}
