//! Scheduled messages, which an organizer sets to go out at a fixed time before or after each performance.
//! The leader of the organizer's group sends them.
//!
//! Send times are computed from the current catalog, so a message follows a rescheduled performance and is
//! skipped for a canceled one. Each e-mail's id is derived from the scheduled message, the performance and
//! the e-mail address, so a restart or leader change causes no duplicates.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::civil::Time;
use jiff::tz::TimeZone;
use jiff::{Span, Timestamp};
use marquee_cluster::load::pacing::{Lane, SLICE_COST};
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::orders::order::Ticket;
use marquee_ledger::{AccountId, Order, PerformanceId};
use marquee_state::accounts::Role;
use marquee_state::catalog::Performance;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::messages::{
    Command, MessageAudience, MessageDraft, MessageId, MessageSubject, Outcome, Recipient, Refusal,
    ScheduledMessage, ScheduledMessageSpec, buyer_recipient, recipients_for_tickets,
};
use marquee_state::organizations::{Capability, Resource};
use marquee_state::partition::Partition;

use crate::messaging::announcements::OrderPager;
use crate::messaging::queries::ScheduledMessageIdsQuery;
use crate::messaging::queueing::{MessageFanout, submit_message_command};

/// The interval between checks for due messages.
const CHECK_INTERVAL: Duration = Duration::from_secs(30);
/// The batch size for reading scheduled messages.
const READ_BATCH_SIZE: usize = 500;
/// A message that is overdue by this much is no longer sent.
const MAX_OVERDUE_MS: u64 = DAY_MS;
const DAY_MS: u64 = 24 * 3_600_000;

/// The progress of partly queued messages, by message and performance.
#[derive(Default)]
pub struct FanoutProgress(BTreeMap<(u128, PerformanceId), MessageFanout>);

/// Creates or updates a scheduled message.
///
/// # Errors
/// If the group does not respond.
pub async fn save_scheduled_message(
    replica: &Replica,
    by: AccountId,
    id: u128,
    timed: ScheduledMessageSpec,
) -> Result<Result<(), Refusal>, Failure> {
    Ok(replica.submit_messages(Command::PutTimed { by, id, timed }).await?.map(drop))
}

/// Deletes a scheduled message. E-mails that were already queued are unaffected.
///
/// # Errors
/// If the group does not respond.
pub async fn delete_scheduled_message(replica: &Replica, by: AccountId, id: u128) -> Result<(), Failure> {
    // The command is never refused.
    while matches!(
        replica.submit_messages(Command::RemoveTimed { by, id }).await?,
        Ok(Outcome::Written { .. })
    ) {
        replica.context().pacer.admit(Lane::Commands, SLICE_COST).await;
    }
    Ok(())
}

/// Deletes an organizer's scheduled messages in paced steps, so that [`Command::ForgetAccount`] finds none.
pub(crate) async fn delete_all_scheduled(replica: &Replica, by: AccountId) -> Result<(), Failure> {
    let query = replica.query_nearest(Partition::Shard(by.partition()), ScheduledMessageIdsQuery(by));
    let ids = Box::pin(query).await?;
    for id in ids {
        replica.context().pacer.admit(Lane::Commands, SLICE_COST).await;
        Box::pin(delete_scheduled_message(replica, by, id)).await?;
    }
    Ok(())
}

/// Queues due scheduled messages whenever this node is the group's leader. Runs until the replica closes.
pub async fn run_scheduled_message_worker(replica: Replica) {
    let worker = replica.register_worker("scheduled-messages");
    let start = || async {
        let mut writing = FanoutProgress::default();
        loop {
            if let Err(failure) = worker.try_round(queue_due_messages(&replica, &mut writing)).await {
                tracing::warn!(%failure, "failed to read scheduled messages; will retry");
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    };
    worker.run_on_leader(start).await;
}

/// Queues all scheduled messages that are due. Failures are retried on the next call.
///
/// # Errors
/// If storage fails.
pub async fn queue_due_messages(
    replica: &Replica,
    FanoutProgress(writing): &mut FanoutProgress,
) -> Result<(), Failure> {
    let now_ms = replica.now_ms();
    let mut after = None;
    let mut due = Vec::new();
    loop {
        let state = replica.snapshot()?;
        let messages = state.messages().all_scheduled_messages(after, READ_BATCH_SIZE)?;
        let shards = state.shards()?;
        for message in messages.iter().filter(|message| !shards.is_paused(message.by.partition())) {
            let dates = due_performances(&replica.catalog_cache().read(), message, now_ms);
            for performance in dates {
                if state.messages().scheduled_recipient_count(message, performance)?.is_none()
                    && is_author_permitted(&state, message)?
                {
                    due.push((message.clone(), performance));
                }
            }
        }
        if messages.len() < READ_BATCH_SIZE {
            break;
        }
        after = messages.last().map(|message| (message.by, message.id));
    }
    let named = |(message, performance): &(ScheduledMessage, PerformanceId)| (message.id, *performance);
    let names: BTreeSet<_> = due.iter().map(named).collect();
    writing.retain(|name, _fanout| names.contains(name));
    for one in due {
        let fanout = writing.entry(named(&one)).or_default();
        match queue_for_performance(replica, &one.0, one.1, fanout).await {
            Ok(()) => _ = writing.remove(&named(&one)),
            Err(failure) => {
                tracing::warn!(by = %one.0.by, performance = %one.1, %failure, "failed to queue a scheduled message for ticket holders; will retry");
            }
        }
    }
    Ok(())
}

/// Returns whether the message's author is still allowed to e-mail ticket holders.
fn is_author_permitted(state: &Snapshot, message: &ScheduledMessage) -> Result<bool, Failure> {
    let author = state.accounts().account(message.by)?;
    Ok(author.is_none_or(|author| author.roles.may_act_as(Role::Organizer)))
}

/// Returns the performances for which a message is due, whether or not it has been sent.
fn due_performances(catalog: &CatalogIndex, message: &ScheduledMessage, now_ms: u64) -> Vec<PerformanceId> {
    if !catalog.allows(Capability::Announce, Resource::Event(message.timed.event)) {
        return Vec::new();
    }
    // Widen the window by one day for the time of day and by another for the time zone.
    let from_ms = add_days(now_ms, -i64::from(message.timed.days) - 3);
    let until_ms = add_days(now_ms, -i64::from(message.timed.days) + 2);
    let near = catalog.upcoming_for_event(message.timed.event, from_ms);
    let near = near.take_while(|performance| performance.schedule.starts_at_ms <= until_ms);
    let due = near.filter(|performance| {
        let at_ms = send_time_ms(catalog, message, performance);
        at_ms.is_some_and(|at_ms| at_ms <= now_ms && should_send(message, performance, at_ms, now_ms))
    });
    due.map(|performance| performance.id).collect()
}

fn add_days(at_ms: u64, days: i64) -> u64 {
    at_ms.saturating_add_signed(days * DAY_MS.cast_signed())
}

/// Returns the next performance for which a message will be sent, and the send time.
#[must_use]
pub fn next_send(
    catalog: &CatalogIndex,
    message: &ScheduledMessage,
    now_ms: u64,
) -> Option<(PerformanceId, u64)> {
    let from_ms = add_days(now_ms, -i64::from(message.timed.days) - 3);
    let coming = catalog.upcoming_for_event(message.timed.event, from_ms).filter_map(|performance| {
        let at_ms = send_time_ms(catalog, message, performance)?;
        let is_next = at_ms > now_ms && should_send(message, performance, at_ms, now_ms);
        is_next.then_some((performance.id, at_ms))
    });
    // Performances are ordered by start time, which differs slightly from send order across time zones.
    coming.take(MAX_LOOKAHEAD_PERFORMANCES).min_by_key(|(_performance, at_ms)| *at_ms)
}

/// The number of upcoming performances searched for the next send time.
const MAX_LOOKAHEAD_PERFORMANCES: usize = 50;

/// Returns when a message is due for a performance, or `None` if it does not apply to it.
fn send_time_ms(
    catalog: &CatalogIndex,
    message: &ScheduledMessage,
    performance: &Performance,
) -> Option<u64> {
    let ScheduledMessageSpec { performance: only, days, minute, .. } = message.timed;
    let is_meant = only.is_none_or(|only| only == performance.id);
    let zone = catalog.time_zone(performance.venue);
    if is_meant { local_send_time_ms(performance.schedule.starts_at_ms, &zone, days, minute) } else { None }
}

/// Returns the local time `minute` minutes past midnight, `days` days after the start date.
fn local_send_time_ms(starts_at_ms: u64, zone: &TimeZone, days: i16, minute: u16) -> Option<u64> {
    let starts = Timestamp::from_millisecond(i64::try_from(starts_at_ms).ok()?).ok()?;
    let day = zone.to_datetime(starts).date().checked_add(Span::new().days(days)).ok()?;
    let hour = i8::try_from(minute / 60).ok()?;
    let minute = i8::try_from(minute % 60).ok()?;
    let at = day.to_datetime(Time::new(hour, minute, 0, 0).ok()?).to_zoned_datetime(zone.clone()).ok()?;
    u64::try_from(at.timestamp().as_millisecond()).ok()
}

/// Returns whether an unsent message should be sent for a performance. The message is skipped if its send
/// time precedes its own or the performance's creation, if it is long overdue, or if it was meant for before
/// the performance and the performance has started.
fn should_send(message: &ScheduledMessage, performance: &Performance, at_ms: u64, now_ms: u64) -> bool {
    let starts_at_ms = performance.schedule.starts_at_ms;
    performance.status == PerformanceStatus::Scheduled
        && at_ms >= message.since_ms.max(performance.id.millis())
        && at_ms.saturating_add(MAX_OVERDUE_MS) > now_ms
        && !(at_ms < starts_at_ms && starts_at_ms <= now_ms)
}

/// The subset of a performance's ticket holders or buyers that a message targets.
struct Audience {
    readers: MessageAudience,
    /// The targeted price categories, by their index in the seat map; `None` for all.
    categories: Option<BTreeSet<u8>>,
}

impl Audience {
    fn for_message(catalog: &CatalogIndex, timed: &ScheduledMessageSpec, performance: PerformanceId) -> Self {
        let ScheduledMessageSpec { readers, categories, .. } = timed;
        let sold = catalog.performance(performance);
        let map = sold.and_then(|sold| catalog.hall(sold.hall)?.map_summary(sold.seat_map_version));
        let known = map.iter().flat_map(|map| map.categories.iter().enumerate());
        let meant = known.filter(|(_index, category)| categories.contains(&category.key));
        let meant = meant.filter_map(|(index, _category)| u8::try_from(index).ok()).collect();
        Self { readers: *readers, categories: (!categories.is_empty()).then_some(meant) }
    }

    fn recipients_in(&self, order: &Order) -> Vec<Recipient> {
        let is_meant = |ticket: &Ticket| {
            self.categories.as_ref().is_none_or(|categories| categories.contains(&ticket.place.category))
        };
        match self.readers {
            MessageAudience::Holders => recipients_for_tickets(order, is_meant),
            MessageAudience::Buyers => buyer_recipient(order, is_meant).into_iter().collect(),
        }
    }
}

/// Returns the number of recipients that each message would have for a performance.
///
/// # Errors
/// If the performance's group does not respond.
pub async fn count_recipients(
    replica: &Replica,
    performance: PerformanceId,
    messages: &[&ScheduledMessageSpec],
) -> Result<Vec<usize>, Failure> {
    let audiences: Vec<Audience> = {
        let catalog = replica.catalog_cache().read();
        messages.iter().map(|timed| Audience::for_message(&catalog, timed, performance)).collect()
    };
    let mut people = vec![BTreeSet::new(); messages.len()];
    let mut pages = OrderPager::new(performance);
    while let Some(orders) = pages.next_orders(replica).await? {
        for (audience, people) in audiences.iter().zip(&mut people) {
            let readers = orders.iter().flat_map(|order| audience.recipients_in(order));
            people.extend(readers.map(|reader| reader.to.folded()));
        }
    }
    Ok(people.into_iter().map(|people| people.len()).collect())
}

async fn queue_for_performance(
    replica: &Replica,
    message: &ScheduledMessage,
    performance: PerformanceId,
    fanout: &mut MessageFanout,
) -> Result<(), Failure> {
    let audience = Audience::for_message(&replica.catalog_cache().read(), &message.timed, performance);
    let mut written = BTreeSet::new();
    let mut pages = OrderPager::new(performance);
    loop {
        let orders = match pages.next_orders(replica).await {
            Ok(Some(orders)) => orders,
            Ok(None) => break,
            Err(failure) => {
                fanout.record_failure(failure);
                break;
            }
        };
        let readers = orders.iter().flat_map(|order| audience.recipients_in(order));
        let drafts = readers.map(|reader| build_message(message, performance, reader));
        let drafts = drafts.filter(|draft| written.insert(draft.id)).collect();
        fanout.enqueue(replica, drafts).await;
    }
    fanout.finish_pass()?;
    let recipients = u32::try_from(written.len()).unwrap_or(u32::MAX);
    let ScheduledMessage { by, id, .. } = *message;
    submit_message_command(replica, Command::FinishTimed { by, id, performance, recipients }).await
}

fn build_message(message: &ScheduledMessage, performance: PerformanceId, reader: Recipient) -> MessageDraft {
    let ScheduledMessageSpec { text, reply_to, readers, .. } = message.timed.clone();
    let cause = [message.by.0, message.id, performance.0].map(u128::to_be_bytes).concat();
    let to_buyer = readers == MessageAudience::Buyers;
    MessageDraft {
        id: MessageId::from_cause(&reader.to, &[b"timed", &cause]),
        to: reader.to,
        account: reader.account,
        language: reader.language,
        about: MessageSubject::Announcement { held: reader.held, text, reply_to, to_buyer },
        performance: Some(performance),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn send_time_is_local_to_the_venue() {
        let at = |text: &str| u64::try_from(text.parse::<Timestamp>().unwrap().as_millisecond()).unwrap();
        for (starts, zone, days, minute, due) in [
            ("2026-06-12T19:30:00-07:00", "America/Los_Angeles", -3, 600, "2026-06-09T10:00:00-07:00"),
            ("2026-06-12T23:30:00-07:00", "America/Los_Angeles", 1, 630, "2026-06-13T10:30:00-07:00"),
            // Daylight saving time starts in between, and 2:30 does not exist on that day.
            ("2026-03-30T19:30:00+02:00", "Europe/Berlin", -2, 600, "2026-03-28T10:00:00+01:00"),
            ("2026-03-30T19:30:00+02:00", "Europe/Berlin", -1, 150, "2026-03-29T03:30:00+02:00"),
        ] {
            let zone = TimeZone::get(zone).unwrap();
            assert_eq!(local_send_time_ms(at(starts), &zone, days, minute), Some(at(due)), "{starts}");
        }
    }
}
