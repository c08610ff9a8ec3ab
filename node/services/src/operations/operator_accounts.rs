//! Finds the operators in all groups with accounts, and reports those who have no second factor.

use std::collections::BTreeSet;

use marquee_cluster::context::NodeContext;
use marquee_cluster::queries::RemoteQuery;
use marquee_cluster::queries::accounts::UnprotectedOperatorsQuery;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_replication::GroupId;
use marquee_state::directory::{DIRECTORY_GROUP, SHARD_COUNT};
use marquee_state::partition::Partition;
use tokio::time::timeout;

use super::alerts::QUERY_TIMEOUT;
use super::{Condition, ConditionKind};
use crate::NodeServices;

pub(super) fn account_groups(context: &NodeContext) -> BTreeSet<GroupId> {
    let view = context.views.current();
    (0..SHARD_COUNT).map(|shard| view.group_of_shard(shard)).collect()
}

/// Returns the e-mail addresses that `query` finds in all groups with accounts. Fails if one does not respond.
pub(super) async fn find_operators<Q>(context: &NodeContext, query: Q) -> Result<BTreeSet<String>, Failure>
where
    Q: RemoteQuery<Answer = Vec<String>> + Clone,
{
    let mut emails = BTreeSet::new();
    for group in account_groups(context) {
        emails.extend(context.query_owner(group, Partition::Here, query.clone()).await?);
    }
    Ok(emails)
}

/// Returns the e-mail addresses of the operators who have no second factor.
///
/// # Errors
/// If a group with accounts does not respond.
#[compile_once]
pub async fn operators_without_second_factor(context: &NodeContext) -> Result<Vec<String>, Failure> {
    find_operators(context, UnprotectedOperatorsQuery).await.map(Vec::from_iter)
}

/// Reports those operators on a live installation. Only the directory's leader does, so that the notice appears once.
pub(super) async fn report_missing_second_factors(services: &dyn NodeServices) {
    let context = services.replica().context();
    let mut count = 0;
    if !context.has_test_payments() && context.home_client.is_leader(DIRECTORY_GROUP) {
        // Without a response, the last report stands.
        let Ok(Ok(emails)) = timeout(QUERY_TIMEOUT, operators_without_second_factor(context)).await else {
            return;
        };
        count = emails.len() as u64;
    }
    let kind = ConditionKind::SecondFactorMissing;
    let condition = Condition::new(kind, services.replica().clock_ms()).with_amount(count);
    services.health().report(kind, Vec::from_iter((count > 0).then_some(condition)));
}
