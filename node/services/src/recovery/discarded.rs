//! Lists, adopts and dismisses the [changes that a restore discarded](marquee_ledger::recovery::discarded).

use futures_util::future::join_all;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::recovery::discarded::{
    ChangeId, ChangeSummary, DISMISSAL_NOTICE, Difference, DiscardedCommand,
};
use marquee_ledger::{AccountId, Command, Request};
use marquee_replication::GroupId;
use marquee_state::accounts::EmailAddress;
use marquee_state::catalog::Action;
use marquee_state::messages::{MessageDraft, MessageId, MessageSubject};
use marquee_state::partition::Partition;

use crate::catalog::{CatalogWriter, WriteError};
use crate::messaging::queueing::queue_messages;
use crate::problem::Problem;
use crate::recovery::queries::{DiscardedChangesQuery, HasDiscardedOrdersQuery};

/// The first changes of all groups.
#[derive(Debug, Default)]
pub struct ChangeList {
    /// The changes, in order of id.
    pub changes: Vec<ChangeSummary>,
    /// The groups that did not respond.
    pub unreachable: Vec<GroupId>,
}

/// The result of an operator's decision.
#[derive(Debug)]
pub struct Resolution {
    /// `adopted`, `dismissed`, `explained` or `not_adopted`.
    pub outcome: &'static str,
    /// The reason why the change was not adopted.
    pub reason: Option<String>,
}

/// Returns up to `limit` changes, starting at `first`.
#[compile_once]
pub async fn list_changes(replica: &Replica, first: Option<ChangeId>, limit: usize) -> ChangeList {
    let fetch = |group| async move { (group, fetch_changes(replica, group, first, limit).await) };
    let mut list = ChangeList::default();
    for (group, changes) in join_all(replica.selling_groups().into_iter().map(fetch)).await {
        match changes {
            Ok(changes) => list.changes.extend(changes),
            Err(_failure) => list.unreachable.push(group),
        }
    }
    list.changes.sort_by_key(|change| change.id);
    list.changes.truncate(limit);
    list
}

/// Returns whether any change is unexplained, or `None` if that depends on a group that did not respond.
#[compile_once]
pub async fn has_open_changes(replica: &Replica) -> Option<bool> {
    has_change(replica, |change| !change.differences.is_empty()).await
}

/// Returns whether a reachable group lacks tickets of a discarded purchase, at the venue `only` or at any venue. Their
/// seats may be free.
#[compile_once]
pub async fn has_discarded_tickets(replica: &Replica, only: Option<u32>) -> bool {
    let lacks_tickets = |change: &ChangeSummary| {
        let lacks_order = change.differences.contains(&Difference::Order) && change.tickets_discarded > 0;
        let lacks_payment = change.differences.contains(&Difference::Payment)
            && change.tickets_discarded > change.tickets_now;
        (lacks_order || lacks_payment) && only.is_none_or(|venue| venue == change.id.venue())
    };
    has_change(replica, lacks_tickets).await == Some(true)
}

async fn has_change(replica: &Replica, selects: impl Fn(&ChangeSummary) -> bool) -> Option<bool> {
    const PAGE_SIZE: usize = 200;
    let mut first = None;
    let mut is_complete = true;
    loop {
        let list = list_changes(replica, first, PAGE_SIZE + 1).await;
        if list.changes.iter().any(&selects) {
            return Some(true);
        }
        first = list.changes.get(PAGE_SIZE).map(|change| change.id);
        is_complete &= list.unreachable.is_empty();
        if first.is_none() {
            return is_complete.then_some(false);
        }
    }
}

/// Adopts a change, or dismisses it if `adopts` is not set, and notifies the people whom it affects. A change that the
/// current state explains is only deleted. An adoption includes the `partners` that have its seats.
///
/// # Errors
/// If the change does not exist, or a group does not respond. The call is safe to repeat.
#[compile_once]
pub async fn resolve_change(
    replica: &Replica,
    operator: AccountId,
    id: ChangeId,
    adopts: bool,
    partners: Vec<ChangeId>,
) -> Result<Resolution, Problem> {
    resolve(replica, operator, id, adopts.then_some(DiscardedCommand::Adopt(id)), partners).await
}

/// Like [`resolve_change`] for an adoption, but refunds the purchase's orders whose seats are taken.
///
/// # Errors
/// See [`resolve_change`].
#[compile_once]
pub async fn adopt_available(
    replica: &Replica,
    operator: AccountId,
    id: ChangeId,
) -> Result<Resolution, Problem> {
    resolve(replica, operator, id, Some(DiscardedCommand::AdoptAvailable(id)), Vec::new()).await
}

/// Dismisses the change if `adoption` is `None`.
async fn resolve(
    replica: &Replica,
    operator: AccountId,
    id: ChangeId,
    adoption: Option<DiscardedCommand>,
    partners: Vec<ChangeId>,
) -> Result<Resolution, Problem> {
    let mut change = fetch_change(replica, id).await?;
    if erase_deleted_accounts(replica, &change).await? {
        change = fetch_change(replica, id).await?;
    }
    let close = DiscardedCommand::Close(id);
    let (outcome, command) = if change.differences.is_empty() {
        ("explained", close)
    } else if adoption.is_none() {
        // The e-mails go first, because the change has the only copy of their recipients.
        if replica.context().queues_email() {
            queue_messages(replica, dismissal_emails(&change)).await?;
        }
        ("dismissed", close)
    } else if change.differences.contains(&Difference::UnreadableLog) {
        let reason = "the archive was unreadable or ended early; restore again, or dismiss this entry to accept the loss";
        return Ok(Resolution { outcome: "not_adopted", reason: Some(reason.to_owned()) });
    } else if change.record.is_some() {
        let reason = "staff must repeat this change; dismiss it afterward";
        return Ok(Resolution { outcome: "not_adopted", reason: Some(reason.to_owned()) });
    } else if change.cancellation.is_some() {
        if let Some(reason) = cancel_performance(replica, operator, change).await? {
            return Ok(Resolution { outcome: "not_adopted", reason: Some(reason) });
        }
        ("adopted", close)
    } else if let Some(command) = adoption.filter(|_command| partners.is_empty()) {
        ("adopted", command)
    } else {
        for &partner in &partners {
            erase_deleted_accounts(replica, &fetch_change(replica, partner).await?).await?;
        }
        ("adopted", DiscardedCommand::AdoptWith(id, partners))
    };
    Ok(match replica.submit(None, Command::Discarded(command)).await?.result {
        Ok(_done) => Resolution { outcome, reason: None },
        Err(refusal) => Resolution { outcome: "not_adopted", reason: Some(refusal.to_string()) },
    })
}

async fn fetch_changes(
    replica: &Replica,
    group: GroupId,
    first: Option<ChangeId>,
    limit: usize,
) -> Result<Vec<ChangeSummary>, Failure> {
    // This fails quickly for a group without a leader.
    replica.fetch_group_status(group).await?;
    let context = replica.context();
    let query = DiscardedChangesQuery::new(first, limit);
    let mut changes = context.query_owner(group, Partition::Here, query).await?;
    // A box office may have answered, and is trusted only about its own venues.
    let is_owned = |venue: u32| context.owning_group(Partition::Venue(venue), replica.id()) == group;
    changes.retain(|change| {
        is_owned(change.id.venue())
            && is_owned(change.performance.partition())
            && change.orders.iter().all(|order| is_owned(order.partition()))
    });
    Ok(changes)
}

async fn fetch_change(replica: &Replica, id: ChangeId) -> Result<ChangeSummary, Problem> {
    let group = replica.context().owning_group(Partition::Venue(id.venue()), replica.id());
    let change = fetch_changes(replica, group, Some(id), 1).await?.into_iter().find(|change| change.id == id);
    change.ok_or_else(|| Problem::not_found("discarded change"))
}

/// Erases the people who have deleted their accounts since the restore, and returns whether there were any. The
/// deletion missed the orders that the restored account lacked.
async fn erase_deleted_accounts(replica: &Replica, change: &ChangeSummary) -> Result<bool, Failure> {
    let mut has_erased = false;
    for &account in &change.accounts {
        if replica.context().account(replica.id(), account).await?.is_none() {
            let command =
                Command::Anonymise { orders: change.orders.clone(), account: Some(account), erasure: None };
            has_erased |= replica.submit_ledger(Request { key: None, command }).await?.result.is_ok();
        }
    }
    Ok(has_erased)
}

/// Cancels the performance again, which refunds its remaining orders. Returns the obstacle, if there is one.
async fn cancel_performance(
    replica: &Replica,
    operator: AccountId,
    change: ChangeSummary,
) -> Result<Option<String>, Problem> {
    let performance = change.performance;
    let venue = Partition::Venue(performance.partition());
    let query = HasDiscardedOrdersQuery(performance);
    if replica.context().query_owner(replica.id(), venue, query).await? {
        return Ok(Some(
            "resolve its bookings first, because they may have been refunded already".to_owned(),
        ));
    }
    let reason = change.cancellation.unwrap_or_default();
    let action = Action::CancelPerformance { performance, version: None, reason };
    match CatalogWriter::new(replica.clone(), operator, true).write(None, action).await {
        Ok(_canceled) => Ok(None),
        Err(WriteError::Failed(failure)) => Err(failure.into()),
        Err(error) => Ok(Some(error.to_string())),
    }
}

fn dismissal_emails(change: &ChangeSummary) -> Vec<MessageDraft> {
    let drafts = change.recipients.iter().filter_map(|(order, person)| {
        let to: EmailAddress = person.email.parse().ok()?;
        Some(MessageDraft {
            id: MessageId::from_cause(
                &to,
                &[b"dismissal", &order.0.to_be_bytes(), &change.last_index.to_be_bytes()],
            ),
            to,
            // An account's notification would link to a booking that may not exist.
            account: None,
            language: if person.language.is_empty() { "en".to_owned() } else { person.language.clone() },
            about: MessageSubject::Order { order: *order, notice: DISMISSAL_NOTICE },
            performance: Some(change.performance),
        })
    });
    drafts.collect()
}
