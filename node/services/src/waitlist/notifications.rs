//! Waitlists for performances that are sold out or not yet on sale. The leader of the waitlist's group
//! e-mails people when tickets become available or the performance is canceled.
//!
//! Five people per available seat are notified in the order in which they joined, and as many again every
//! half hour while seats remain. Anyone who has since bought tickets or unsubscribed is skipped and removed.
//! A message's id is derived from the performance, the round and the e-mail address, so a restart causes no
//! duplicates.

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use marquee_cluster::load::pacing::{Lane, SLICE_COST};
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::holds::person;
use marquee_ledger::{AccountId, PerformanceId};
use marquee_replication::NodeId;
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::command::MESSAGE_BATCH_MAX;
use marquee_state::messages::waitlist::waitlist_shard;
use marquee_state::messages::{
    Command, MailboxId, MessageDraft, MessageId, MessageSubject, OptOutScope, Refusal, Topic, WaitlistEntry,
    WaitlistMember, WaitlistProgress,
};
use marquee_state::partition::Partition;

use crate::messaging::email_preferences;
use crate::messaging::queries::StillWaitlistedQuery;
use crate::messaging::queueing::{MessageFanout, submit_message_command};
use crate::organizations::payouts::payment_blocks::seller_id;

/// The interval between checks for available seats.
const CHECK_INTERVAL: Duration = Duration::from_secs(30);
/// The number of people notified per available seat.
const NOTIFICATIONS_PER_SEAT: u32 = 5;
/// The delay before more people are notified if seats are still available.
const NEXT_WAVE_DELAY_MS: u64 = 30 * 60_000;
/// The batch size for reading performances with waitlists.
const READ_BATCH_SIZE: usize = 500;
/// The number of entries of an ended waitlist that one command deletes.
const DELETE_BATCH_SIZE: usize = 100;
/// The number of entries checked concurrently for whether they are still waiting.
const MAX_CONCURRENT_CHECKS: usize = 16;

/// Adds a person to a performance's waitlist, at most once. An account that had unsubscribed from waitlist
/// e-mails is resubscribed. An opt-out from the seller belongs to the mailbox's owner, so it is lifted only if the
/// account has confirmed its e-mail address.
///
/// # Errors
/// If a group does not respond.
#[compile_once]
pub async fn join_waitlist(
    replica: &Replica,
    performance: PerformanceId,
    who: WaitlistMember,
    language: &str,
) -> Result<Result<(), Refusal>, Failure> {
    if let WaitlistMember::Account(id) = who
        && let Some(account) = replica.context().account(replica.id(), id).await?
    {
        let at = MailboxId::from_email(&account.email);
        resubscribe(replica, at, Some(id)).await?;
        if account.address.is_proved
            && let Some(at) = mailbox_for_seller(replica, performance, &account.email)
        {
            resubscribe(replica, at, None).await?;
        }
    }
    let language = language.to_owned();
    Ok(replica.submit_messages(Command::Wish { performance, who, language }).await?.map(drop))
}

/// Turns waitlist e-mails back on for one account at a mailbox, or for the whole mailbox.
async fn resubscribe(replica: &Replica, at: MailboxId, account: Option<AccountId>) -> Result<(), Failure> {
    let opt_outs = email_preferences::fetch_opt_outs(replica, at, account).await?;
    if !opt_outs.has(Topic::Returns) {
        return Ok(());
    }
    let scope = account.map_or(OptOutScope::Reader, OptOutScope::Account);
    email_preferences::set_opt_outs(replica, at, scope, opt_outs.with(Topic::Returns, false)).await
}

/// Returns the key of an e-mail address's opt-outs from a performance's seller, if the performance is known.
fn mailbox_for_seller(replica: &Replica, performance: PerformanceId, to: &EmailAddress) -> Option<MailboxId> {
    let seller = seller_id(&replica.catalog_cache().read(), performance)?;
    Some(email_preferences::seller_mailbox(MailboxId::from_email(to), seller))
}

/// Removes a person from a performance's waitlist.
///
/// # Errors
/// If the group does not respond.
pub async fn leave_waitlist(
    replica: &Replica,
    performance: PerformanceId,
    who: WaitlistMember,
) -> Result<(), Failure> {
    submit_message_command(replica, Command::Unwish { performance, who: vec![who] }).await
}

/// Notifies waitlists whenever this node is the group's leader. Runs until the replica closes.
pub async fn run_waitlist_worker(replica: Replica) {
    let worker = replica.register_worker("waitlist");
    let start = || async {
        let mut free = BTreeSet::new();
        loop {
            if let Err(failure) = worker.try_round(notify_due_waitlists(&replica, &mut free)).await {
                tracing::warn!(%failure, "failed to read waitlists; will retry");
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    };
    worker.run_on_leader(start).await;
}

/// Queues the waitlist notifications that are due. `free` holds the performances that had available seats at
/// the previous check. Seats must be available at two consecutive checks, so that a briefly released seat
/// triggers nothing.
///
/// # Errors
/// If storage fails.
pub async fn notify_due_waitlists(
    replica: &Replica,
    free: &mut BTreeSet<PerformanceId>,
) -> Result<(), Failure> {
    let mut after = None;
    let before = std::mem::take(free);
    loop {
        let wished = replica.snapshot()?.messages().performances_with_waitlist(after, READ_BATCH_SIZE)?;
        for performance in &wished {
            if replica.snapshot()?.shards()?.is_paused(waitlist_shard(*performance)) {
                continue;
            }
            let called = match sale_status(replica, *performance) {
                SaleStatus::Unknown => Ok(()),
                SaleStatus::Cancelled => close_cancelled_waitlist(replica, *performance).await,
                SaleStatus::Over => delete_waitlist(replica, *performance).await,
                SaleStatus::Free(seats) => {
                    let seats =
                        if is_office_offline(replica, performance.partition()).await { 0 } else { seats };
                    let was_free = before.contains(performance);
                    if seats > 0 {
                        free.insert(*performance);
                    }
                    notify_waitlist(replica, *performance, seats, was_free).await
                }
            };
            if let Err(failure) = called {
                tracing::warn!(%performance, %failure, "failed to notify a waitlist; will retry");
            }
        }
        if wished.len() < READ_BATCH_SIZE {
            return Ok(());
        }
        after = wished.last().copied();
    }
}

/// Returns whether a venue is sold by a box office that is offline. Its seats cannot be bought online
/// until it reconnects.
pub(crate) async fn is_office_offline(replica: &Replica, venue: u32) -> bool {
    let view = replica.context().views.current();
    let group = view.group_of_venue(venue);
    view.is_box_office(NodeId(group.0)) && replica.fetch_group_status(group).await.is_err()
}

/// A performance's availability, as far as this node knows.
enum SaleStatus {
    Unknown,
    Cancelled,
    /// Sales have ended.
    Over,
    /// The public can buy this many tickets.
    Free(u32),
}

fn sale_status(replica: &Replica, id: PerformanceId) -> SaleStatus {
    let Some(performance) = replica.catalog_cache().read().performance(id).cloned() else {
        return SaleStatus::Unknown;
    };
    if performance.status == PerformanceStatus::Cancelled {
        return SaleStatus::Cancelled;
    }
    if performance.schedule.sold_until_ms() <= replica.now_ms() {
        return SaleStatus::Over;
    }
    if replica.now_ms() < performance.schedule.on_sale_from_ms {
        return SaleStatus::Free(0);
    }
    let left = replica.public_availability(&performance, replica.now_ms()).left();
    left.map_or(SaleStatus::Unknown, SaleStatus::Free)
}

/// The next action for a waitlist.
#[derive(Debug, PartialEq, Eq)]
enum WaitlistAction {
    Nothing,
    /// The seats are sold out again, so end the round. The next available seats start a new one.
    End,
    /// Notify this many people on the waitlist.
    Call(u32),
}

fn next_action(calls: &WaitlistProgress, seats: u32, now_ms: u64) -> WaitlistAction {
    match seats {
        0 if calls.seats == 0 => WaitlistAction::Nothing,
        0 => WaitlistAction::End,
        _ if seats > calls.seats => {
            WaitlistAction::Call((seats - calls.seats).saturating_mul(NOTIFICATIONS_PER_SEAT))
        }
        _ if calls.at_ms.saturating_add(NEXT_WAVE_DELAY_MS) <= now_ms => {
            WaitlistAction::Call(seats.saturating_mul(NOTIFICATIONS_PER_SEAT))
        }
        _ => WaitlistAction::Nothing,
    }
}

async fn notify_waitlist(
    replica: &Replica,
    performance: PerformanceId,
    seats: u32,
    was_free: bool,
) -> Result<(), Failure> {
    let calls = replica.snapshot()?.messages().waitlist_progress(performance)?;
    let at_ms = replica.now_ms();
    let people = match next_action(&calls, seats, at_ms) {
        WaitlistAction::Call(people) if was_free => people as usize,
        WaitlistAction::Nothing | WaitlistAction::Call(_) => return Ok(()),
        WaitlistAction::End => {
            let calls = WaitlistProgress { round: calls.round.saturating_add(1), place: 0, seats: 0, at_ms };
            return submit_message_command(replica, Command::NoteCalls { performance, calls }).await;
        }
    };
    let mut place = calls.place;
    let mut mailboxes = BTreeSet::<String>::new();
    let mut gone = Vec::new();
    let mut fanout = MessageFanout::default();
    while mailboxes.len() < people {
        let most = (people - mailboxes.len()).min(MESSAGE_BATCH_MAX);
        let line = replica.snapshot()?.messages().waitlist_entries(performance, place, most)?;
        let Some((last, _wish)) = line.last() else { break };
        place = *last;
        let waiting = filter_still_waiting(replica, performance, line, &mut gone, &mut fanout).await;
        let drafts: Vec<MessageDraft> =
            waiting.into_iter().map(|(wish, to)| build_message(performance, calls.round, wish, to)).collect();
        mailboxes.extend(drafts.iter().map(|draft| person::mailbox(&draft.to.folded())));
        fanout.enqueue(replica, drafts).await;
    }
    for who in gone.chunks(MESSAGE_BATCH_MAX) {
        submit_message_command(replica, Command::Unwish { performance, who: who.to_vec() }).await?;
    }
    // On a failure the batch is retried. People who were already notified get the same message id, so there
    // are no duplicates.
    fanout.finish_pass()?;
    if place == calls.place {
        return Ok(());
    }
    let calls = WaitlistProgress { place, seats: seats.max(calls.seats), at_ms, ..calls };
    submit_message_command(replica, Command::NoteCalls { performance, calls }).await
}

/// Notifies everyone who is still waiting for a canceled performance, then deletes the waitlist.
async fn close_cancelled_waitlist(replica: &Replica, performance: PerformanceId) -> Result<(), Failure> {
    let mut place = 0;
    let mut fanout = MessageFanout::default();
    loop {
        let line = replica.snapshot()?.messages().waitlist_entries(performance, place, MESSAGE_BATCH_MAX)?;
        let Some((last, _wish)) = line.last() else { break };
        place = *last;
        let waiting = filter_still_waiting(replica, performance, line, &mut Vec::new(), &mut fanout).await;
        let drafts = waiting.into_iter().map(|(wish, to)| MessageDraft {
            id: MessageId::from_cause(&to, &[b"waitlist-cancelled", &performance.0.to_be_bytes()]),
            about: MessageSubject::WaitlistCancelled,
            ..build_message(performance, 0, wish, to)
        });
        let drafts: Vec<MessageDraft> = drafts.collect();
        fanout.enqueue(replica, drafts).await;
    }
    fanout.finish_pass()?;
    delete_waitlist(replica, performance).await
}

/// Deletes a waitlist in steps. The last command always has entries left, so the next round finds an interrupted deletion.
async fn delete_waitlist(replica: &Replica, performance: PerformanceId) -> Result<(), Failure> {
    let mut place = 0;
    loop {
        let entries =
            replica.snapshot()?.messages().waitlist_entries(performance, place, DELETE_BATCH_SIZE + 1)?;
        if entries.len() <= DELETE_BATCH_SIZE {
            return submit_message_command(replica, Command::EndWishes { performance }).await;
        }
        place = entries[DELETE_BATCH_SIZE - 1].0;
        let who = entries.into_iter().take(DELETE_BATCH_SIZE).map(|(_place, entry)| entry.who).collect();
        replica.context().pacer.admit(Lane::Fanout, SLICE_COST).await;
        submit_message_command(replica, Command::Unwish { performance, who }).await?;
    }
}

/// Returns the entries of the people who are still waiting, with their e-mail addresses. Adds the other people
/// to `gone`, and records failed lookups in `fanout`.
async fn filter_still_waiting(
    replica: &Replica,
    performance: PerformanceId,
    line: Vec<(u64, WaitlistEntry)>,
    gone: &mut Vec<WaitlistMember>,
    fanout: &mut MessageFanout,
) -> Vec<(WaitlistEntry, EmailAddress)> {
    let asked = stream::iter(line).map(|(_place, wish)| async move {
        let to = email_if_still_waiting(replica, performance, &wish).await;
        (wish, to)
    });
    let asked: Vec<(WaitlistEntry, Result<Option<EmailAddress>, Failure>)> =
        asked.buffered(MAX_CONCURRENT_CHECKS).collect().await;
    let mut waiting = Vec::new();
    for (wish, to) in asked {
        match to {
            Ok(Some(to)) => waiting.push((wish, to)),
            Ok(None) => gone.push(wish.who),
            Err(failure) => fanout.record_failure(failure),
        }
    }
    waiting
}

/// Returns an entry's e-mail address, or `None` if the person is no longer waiting.
async fn email_if_still_waiting(
    replica: &Replica,
    performance: PerformanceId,
    wish: &WaitlistEntry,
) -> Result<Option<EmailAddress>, Failure> {
    let context = replica.context();
    let (to, account) = match &wish.who {
        WaitlistMember::Guest(address) => (address.clone(), None),
        WaitlistMember::Account(id) => match context.account(replica.id(), *id).await? {
            Some(account) => (account.email, Some(*id)),
            None => return Ok(None),
        },
    };
    let shards = [Some(MailboxId::from_email(&to).shard), account.map(|account| account.partition())];
    let shards: BTreeSet<u32> = shards.into_iter().flatten().collect();
    for shard in shards {
        let group = context.owning_group(Partition::Shard(shard), replica.id());
        let waits = StillWaitlistedQuery { to: to.clone(), account, performance, since_ms: wish.since_ms };
        if !context.query(group, waits).await? {
            return Ok(None);
        }
    }
    if let Some(at) = mailbox_for_seller(replica, performance, &to)
        && email_preferences::fetch_opt_outs(replica, at, None).await?.has(Topic::Returns)
    {
        return Ok(None);
    }
    Ok(Some(to))
}

fn build_message(
    performance: PerformanceId,
    round: u32,
    wish: WaitlistEntry,
    to: EmailAddress,
) -> MessageDraft {
    let cause = [performance.0.to_be_bytes().as_slice(), &round.to_be_bytes()].concat();
    let account = match wish.who {
        WaitlistMember::Account(account) => Some(account),
        WaitlistMember::Guest(_) => None,
    };
    MessageDraft {
        id: MessageId::from_cause(&to, &[b"returned", &cause]),
        to,
        account,
        language: wish.language,
        about: MessageSubject::Returned,
        performance: Some(performance),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notified_count_follows_available_seats() {
        let calls = |seats| WaitlistProgress { round: 1, place: 0, seats, at_ms: 0 };
        for (before, free, now_ms, wanted) in [
            (0, 0, 0, WaitlistAction::Nothing),
            (0, 2, 0, WaitlistAction::Call(10)),
            (2, 2, 0, WaitlistAction::Nothing),
            (2, 1, 0, WaitlistAction::Nothing),
            (2, 3, 0, WaitlistAction::Call(5)),
            (2, 1, NEXT_WAVE_DELAY_MS, WaitlistAction::Call(5)),
            (2, 0, NEXT_WAVE_DELAY_MS, WaitlistAction::End),
        ] {
            assert_eq!(next_action(&calls(before), free, now_ms), wanted, "{before} {free} {now_ms}");
        }
    }
}
