//! Reports the nodes that customers cannot be routed to by distance.

use marquee_cluster::replica::Replica;
use marquee_http::App;
use marquee_services::NodeServices;
use marquee_services::operations::{Condition, ConditionKind};
use marquee_state::directory::DIRECTORY_GROUP;

/// Only the directory's leader reports, so that each notice appears once. A cluster's only full node gets all
/// customers, so it needs no coordinates.
pub(super) fn report_missing(app: &App, led: &[Replica]) {
    let kind = ConditionKind::LocationMissing;
    let nodes = app.geo.all_nodes();
    let mut conditions = Vec::new();
    if nodes.len() > 1 && led.iter().any(|replica| replica.id() == DIRECTORY_GROUP) {
        let geography = app.geo.geography();
        let unlocated = nodes
            .iter()
            .filter(|node| node.location.is_none() && geography.region_point(&node.region).is_none());
        conditions.extend(unlocated.map(|node| Condition::new(kind, app.now_ms()).with_subject(&node.name)));
    }
    app.health().report(kind, conditions);
}
