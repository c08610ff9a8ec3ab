//! Publishing and promoting. The leader of the group that owns the events publishes drafts when they are due.
//!
//! The schedule is replicated and this task keeps no state, so a restarted or newly elected leader catches up
//! on its first check.

use std::collections::BTreeSet;
use std::time::Duration;

use marquee_cluster::replica::Replica;
use marquee_cluster::workers::Worker;
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, EventId, OrganizationId, RequestKey};
use marquee_state::catalog::command::{Action, EVENT_BATCH_MAX};
use marquee_state::catalog::publication::PublicationAction;
use marquee_state::organizations::{Capability, Permission, Resource};
use marquee_state::partition::Partition;

use crate::catalog::{CatalogWriter, WriteError};
use crate::organizations::moderation::set_takedown;
use crate::{Problem, RequestContext};

/// The maximum interval between checks.
const MAX_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Publishes, schedules or promotes an organization's events, or replaces a preview link.
///
/// # Errors
/// If the caller may not edit the events, the organization is restricted, or the action is invalid or refused.
#[compile_once]
pub async fn change_publication(
    context: &RequestContext,
    key: Option<RequestKey>,
    organization: OrganizationId,
    action: PublicationAction,
) -> Result<(), Problem> {
    let grant = context.authorize(Permission::EditCatalog, Resource::AnyVenueOf(organization))?;
    if let PublicationAction::Publish(events) | PublicationAction::Schedule(events, _) = &action
        && !(1..=EVENT_BATCH_MAX).contains(&events.len())
    {
        return Err(Problem::invalid("/events", &format!("must be between 1 and {EVENT_BATCH_MAX}")));
    }
    // A mistyped year must not publish immediately.
    if matches!(action, PublicationAction::Schedule(_, Some(at_ms)) if at_ms <= context.now_ms()) {
        return Err(Problem::invalid("/at", "must be in the future"));
    }
    CatalogWriter::for_grant(context.replica(), &grant).write(key, Action::Publication(action)).await?;
    Ok(())
}

/// Cancels a draft's scheduled publication. An operator takes another seller's published event down instead.
///
/// # Errors
/// See [`change_publication`].
#[compile_once]
pub async fn withdraw_publication(
    context: &RequestContext,
    key: Option<RequestKey>,
    organization: OrganizationId,
    event: EventId,
) -> Result<(), Problem> {
    let grant = context.authorize(Permission::EditCatalog, Resource::AnyVenueOf(organization))?;
    let is_published = context.replica().catalog_cache().read().event(event).is_some();
    let is_own = context.organizations().ids_of(context.account()?).contains(&organization);
    if grant.is_operator() && is_published && !is_own {
        return set_takedown(context, event, true).await;
    }
    change_publication(context, key, organization, PublicationAction::Schedule([event].into(), None)).await
}

/// Publishes due drafts whenever this node is the leader. Returns immediately if the group does not own the
/// events.
pub async fn run_publishing_worker(replica: Replica) {
    if replica.context().owning_group(Partition::Venue(0), replica.id()) != replica.id() {
        return;
    }
    let worker = replica.register_worker("scheduled-publishing");
    worker.run_on_leader(|| publish_on_time(&worker, &replica)).await;
}

async fn publish_on_time(worker: &Worker, replica: &Replica) {
    loop {
        let looked_ms = replica.now_ms();
        if let Err(error) = worker.try_round(publish_due(replica)).await {
            tracing::warn!(%error, "failed to publish scheduled drafts; will retry");
        }
        let next = replica
            .catalog_cache()
            .read()
            .scheduled_publications()
            .find(|(at_ms, _event)| *at_ms > looked_ms);
        let pause = next.map_or(MAX_CHECK_INTERVAL, |(at_ms, _event)| {
            Duration::from_millis(at_ms.saturating_sub(replica.now_ms()))
        });
        tokio::time::sleep(pause.min(MAX_CHECK_INTERVAL)).await;
    }
}

/// Publishes the earliest due drafts, at most [`EVENT_BATCH_MAX`], in one commit.
///
/// # Errors
/// If the group does not respond. It is safe to retry.
#[compile_once]
pub async fn publish_due(replica: &Replica) -> Result<(), WriteError> {
    let now_ms = replica.now_ms();
    let due: BTreeSet<_> = {
        let catalog = replica.catalog_cache().read();
        let due = catalog.scheduled_publications().take_while(|(at_ms, _event)| *at_ms <= now_ms);
        // A restricted draft stays due, and is published once the restriction ends.
        due.map(|(_at_ms, event)| event)
            .filter(|event| catalog.allows(Capability::Publish, Resource::Event(*event)))
            .take(EVENT_BATCH_MAX)
            .collect()
    };
    if !due.is_empty() {
        // Not attributed to any account: the owners authorized this when they scheduled it.
        let writer = CatalogWriter::new(replica.clone(), AccountId(0), true);
        writer.write(None, Action::Publication(PublicationAction::PublishDue(due))).await?;
    }
    Ok(())
}
