//! Reports the groups that lack continuous backup or e-mail on this node, although another node is configured for it.

use marquee_cluster::membership::net::ClusterNetwork;
use marquee_cluster::replica::Replica;
use marquee_http::App;
use marquee_replication::GroupId;
use marquee_services::NodeServices;
use marquee_services::operations::{Condition, ConditionKind};
use marquee_state::directory::SHARD_COUNT;

use crate::backup::is_archived_here;

const ARCHIVE_GOSSIP_KEY: &str = "has-archive";
const EMAIL_GOSSIP_KEY: &str = "has-email";

/// A confined box office reports nothing, because full nodes archive its group and send its e-mail.
pub(super) fn report_gaps(app: &App, led: &[Replica]) {
    let Some(net) = app.cluster_network().filter(|net| !net.belonging.is_confined()) else { return };
    let context = app.replica.context();
    let settings = context.settings();
    let report = |kind: ConditionKind, groups: Vec<GroupId>| {
        let condition = |group| Condition::new(kind, app.now_ms()).with_group(group);
        app.health().report(kind, groups.into_iter().map(condition).collect());
    };

    let lacks_archive =
        is_only_elsewhere(net, ARCHIVE_GOSSIP_KEY, settings.cluster.archive.location.is_some());
    let mut unarchived = context.replicas();
    unarchived.retain(|replica| lacks_archive && is_archived_here(app, replica));
    report(ConditionKind::ArchiveMissing, unarchived.iter().map(Replica::id).collect());

    let lacks_email = is_only_elsewhere(net, EMAIL_GOSSIP_KEY, app.outbox.providers().mailer.is_some());
    report(
        ConditionKind::EmailMissing,
        led.iter().filter(|replica| lacks_email && has_shards(replica)).map(Replica::id).collect(),
    );
}

/// A venue's leader only queues e-mail. The leaders of the account shards send it.
pub(super) fn has_shards(replica: &Replica) -> bool {
    let view = replica.context().views.current();
    (0..SHARD_COUNT).any(|shard| view.group_of_shard(shard) == replica.id())
}

/// Gossips whether this node has a service, and returns whether only other nodes have it.
fn is_only_elsewhere(net: &ClusterNetwork, key: &str, is_here: bool) -> bool {
    net.gossip_authenticated(key, &is_here.to_string());
    !is_here && net.authenticated_gossip(key).iter().any(|(_node, value)| value == "true")
}
