//! Reminders for ticket holders, sent a day before a performance or at the time the organizer chose. The
//! leader of the venue's group sends them.
//!
//! Nothing is scheduled ahead, so nothing can become stale: due reminders are computed from the start times
//! in the catalog, and recipients from the orders. A message's id is derived from the performance, its start
//! date and the e-mail address. A restart, leader change or venue move therefore reminds nobody twice, while
//! rescheduling to another day produces a new reminder.
//!
//! Accounts can opt in to extra reminders. When one is due, the recipients' groups are queried for the
//! accounts that opted in.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::civil::{Date, Time, time};
use jiff::tz::TimeZone;
use jiff::{Span, Timestamp, ZonedDateTime};
use marquee_cluster::queries::ReadQuery;
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{AccountId, Order, PerformanceId};
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::validation::REMINDER_HOURS_RANGE;
use marquee_state::messages::preferences::ReminderLeadTime;
use marquee_state::messages::{MessageDraft, MessageId, MessageSubject, reminder_recipients};
use marquee_state::partition::Partition;

use crate::messaging::queries::ReminderOptInQuery;
use crate::messaging::queueing::{MessageFanout, SHARD_TIMEOUT, UnresponsiveShards};

/// The interval between checks for due reminders.
const CHECK_INTERVAL: Duration = Duration::from_secs(60);
/// The earliest and latest time of day for a reminder, in the venue's time zone.
const DAYTIME_WINDOW: (Time, Time) = (time(9, 0, 0, 0), time(20, 0, 0, 0));
/// The time of day at which sending stops. It is later than the last due time, because checking and sending
/// take a while.
const QUIET_HOURS_START: Time = time(21, 0, 0, 0);
/// The maximum time from a default reminder to the performance's start: from 20:00 to the end of the next
/// day, plus an hour for daylight saving time.
const DEFAULT_LOOKAHEAD_MS: u64 = 29 * HOUR_MS;
/// The maximum time from a reminder to the start if the organizer chose the longest lead time.
const MAX_LOOKAHEAD_MS: u64 = DEFAULT_LOOKAHEAD_MS + *REMINDER_HOURS_RANGE.end() as u64 * HOUR_MS;
/// No reminder is sent this close to the performance's start, when people are already on their way.
const MIN_LEAD_TIME_MS: u64 = 2 * HOUR_MS;
/// An order gets the default reminder only if it was placed at least this long before the reminder is due.
const MIN_ORDER_AGE_MS: u64 = 12 * HOUR_MS;
/// How long after its due time an extra (opt-in) reminder is still sent.
const CATCH_UP_WINDOW_MS: u64 = 24 * HOUR_MS;
/// The minimum time between an extra reminder and the default reminder or the purchase.
const MIN_REMINDER_GAP_MS: u64 = 2 * HOUR_MS;
const HOUR_MS: u64 = 3_600_000;
const HOURS_PER_DAY: u16 = 24;
/// The batch size for reading orders.
const ORDER_BATCH_SIZE: usize = 500;

/// A reminder that is due for a performance.
struct DueReminder {
    performance: PerformanceId,
    /// The lead time of an extra reminder; `None` for the default reminder.
    lead: Option<ReminderLeadTime>,
    /// The performance's local start date.
    on: Date,
    /// The start time, in Unix milliseconds.
    starts_at_ms: u64,
    /// The time at which the reminder became due, in Unix milliseconds.
    since_ms: u64,
}

type ReminderKey = (PerformanceId, Option<ReminderLeadTime>);

impl DueReminder {
    const fn key(&self) -> ReminderKey {
        (self.performance, self.lead)
    }
}

/// In-memory progress of reminders, which avoids rereading the same orders every minute. Losing it causes no
/// duplicates.
#[derive(Default)]
pub struct ReminderProgress {
    done: BTreeMap<ReminderKey, DueReminder>,
    /// The reminders that are incomplete because a group did not respond.
    under_way: BTreeMap<ReminderKey, (Date, MessageFanout)>,
    silence: UnresponsiveShards,
}

/// Sends reminders whenever this node is the group's leader. Runs until the replica closes.
pub async fn run_reminder_worker(replica: Replica) {
    let worker = replica.register_worker("reminders");
    let start = || async {
        let mut reminded = ReminderProgress::default();
        loop {
            worker.run_round(queue_due_reminders(&replica, &mut reminded)).await;
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    };
    worker.run_on_leader(start).await;
}

/// Queues all reminders that are due. Failures are retried on the next call.
pub async fn queue_due_reminders(
    replica: &Replica,
    ReminderProgress { done, under_way, silence }: &mut ReminderProgress,
) {
    let now_ms = replica.now_ms();
    done.retain(|_reminder, due| due.starts_at_ms > now_ms);
    let due = find_due_reminders(replica, now_ms);
    under_way.retain(|reminder, (on, _fanout)| due.iter().any(|due| due.key() == *reminder && due.on == *on));
    for due in due {
        if done.get(&due.key()).is_some_and(|known| known.on == due.on) {
            continue;
        }
        let (_on, fanout) = under_way
            .entry(due.key())
            .or_insert_with(|| (due.on, MessageFanout::with_unresponsive_shards(silence)));
        match queue_reminder(replica, &due, fanout, silence).await {
            // The venue is being moved. The group that ends up owning it sends the reminders.
            Ok(false) => {}
            Ok(true) => {
                under_way.remove(&due.key());
                done.insert(due.key(), due);
            }
            Err(failure) => {
                tracing::warn!(performance = %due.performance, %failure, "failed to queue reminders; will retry");
            }
        }
    }
}

/// Returns the reminders that are due now for this group's venues.
fn find_due_reminders(replica: &Replica, now_ms: u64) -> Vec<DueReminder> {
    let catalog = replica.catalog_cache().read();
    let coming = catalog.performances_between(
        now_ms.saturating_add(MIN_LEAD_TIME_MS),
        now_ms.saturating_add(MAX_LOOKAHEAD_MS),
    );
    let coming = coming.filter(|performance| {
        let owner = Partition::Venue(performance.id.partition());
        performance.status == PerformanceStatus::Scheduled
            && replica.context().owning_group(owner, replica.id()) == replica.id()
    });
    let due = |performance: &Performance, lead: Option<ReminderLeadTime>| {
        let starts_at_ms = performance.schedule.starts_at_ms;
        let default = catalog.event(performance.event)?.facts.reminder_hours;
        let hours = lead.map(ReminderLeadTime::hours).or(default);
        if starts_at_ms
            >= now_ms.saturating_add(DEFAULT_LOOKAHEAD_MS + u64::from(hours.unwrap_or(0)) * HOUR_MS)
        {
            return None;
        }
        let zone = catalog.time_zone(performance.venue);
        let starts = to_zoned_time(starts_at_ms, &zone)?;
        let at_ms = |hours| u64::try_from(reminder_time(&starts, hours)?.timestamp().as_millisecond()).ok();
        let since_ms = at_ms(hours)?;
        // Skip an extra reminder that is long overdue or too close to the default one.
        let is_needless = lead.is_some()
            && (now_ms >= since_ms.saturating_add(CATCH_UP_WINDOW_MS)
                || at_ms(default)
                    .is_some_and(|typical_ms| typical_ms.abs_diff(since_ms) < MIN_REMINDER_GAP_MS));
        let is_day = (DAYTIME_WINDOW.0..QUIET_HOURS_START).contains(&to_zoned_time(now_ms, &zone)?.time());
        let due =
            DueReminder { performance: performance.id, lead, on: starts.date(), starts_at_ms, since_ms };
        (since_ms <= now_ms && is_day && !is_needless).then_some(due)
    };
    let further = ReminderLeadTime::ALL.into_iter().map(Some);
    let coming: Vec<_> = coming.collect();
    let leads = [None].into_iter().chain(further);
    leads.flat_map(|lead| coming.iter().filter_map(move |performance| due(performance, lead))).collect()
}

fn to_zoned_time(at_ms: u64, zone: &TimeZone) -> Option<ZonedDateTime> {
    Some(Timestamp::from_millisecond(i64::try_from(at_ms).ok()?).ok()?.to_zoned_datetime(zone.clone()))
}

/// Returns the reminder time, `hours` (default 24) before the start, adjusted to daytime. For whole days, it
/// is the same local time, clamped to `DAYTIME_WINDOW`. Otherwise a time that is too early moves to the previous
/// evening. Returns `None` if `hours` is 0, which disables reminders.
fn reminder_time(starts: &ZonedDateTime, hours: Option<u16>) -> Option<ZonedDateTime> {
    let hours = i64::from(hours.unwrap_or(HOURS_PER_DAY));
    let day = match hours {
        0 => return None,
        _ if hours % i64::from(HOURS_PER_DAY) == 0 => {
            let day = starts.date().checked_sub(Span::new().days(hours / i64::from(HOURS_PER_DAY))).ok()?;
            day.to_datetime(starts.time().clamp(DAYTIME_WINDOW.0, DAYTIME_WINDOW.1))
        }
        _ => {
            let at = starts.checked_sub(Span::new().hours(hours)).ok()?;
            let is_early = at.time() < DAYTIME_WINDOW.0;
            let day = if is_early { at.date().yesterday().ok()? } else { at.date() };
            day.to_datetime(if is_early { DAYTIME_WINDOW.1 } else { at.time().min(DAYTIME_WINDOW.1) })
        }
    };
    day.to_zoned_datetime(starts.time_zone().clone()).ok()
}

/// Queues the reminder for all of a performance's ticket holders. Returns `false` if this group is not
/// currently selling the venue.
async fn queue_reminder(
    replica: &Replica,
    due: &DueReminder,
    fanout: &mut MessageFanout,
    silence: &UnresponsiveShards,
) -> Result<bool, Failure> {
    let mut after = None;
    loop {
        let orders = {
            let state = replica.snapshot()?;
            let ledger = state.ledger()?;
            if !ledger.migration_state(due.performance.partition())?.is_selling() {
                return Ok(false);
            }
            ledger.performance_orders(due.performance, after, ORDER_BATCH_SIZE)?
        };
        let just_ms = if due.lead.is_some() { MIN_REMINDER_GAP_MS } else { MIN_ORDER_AGE_MS };
        let settled =
            orders.iter().filter(|order| order.placed_at_ms.saturating_add(just_ms) <= due.since_ms);
        // An account holder has opted in to an extra reminder.
        let settled = settled.filter(|order| due.lead.is_some() || !order.is_silent_import());
        let mut drafts: Vec<MessageDraft> = settled.flat_map(|order| build_messages(order, due)).collect();
        if let Some(lead) = due.lead {
            let wanting = opted_in_accounts(replica, &drafts, lead, fanout, silence).await;
            drafts.retain(|draft| draft.account.is_some_and(|account| wanting.contains(&account)));
        }
        fanout.enqueue(replica, drafts).await;
        if orders.len() < ORDER_BATCH_SIZE {
            return fanout.finish_pass().map(|()| true);
        }
        after = orders.last().map(|order| order.id);
    }
}

/// Returns the recipients' accounts that opted in to this extra reminder. Accounts whose group does not
/// respond are left for the next pass.
async fn opted_in_accounts(
    replica: &Replica,
    drafts: &[MessageDraft],
    lead: ReminderLeadTime,
    fanout: &mut MessageFanout,
    silence: &UnresponsiveShards,
) -> BTreeSet<AccountId> {
    let mut by_group: BTreeMap<_, Vec<AccountId>> = BTreeMap::new();
    for account in drafts.iter().filter_map(|draft| draft.account) {
        let group = replica.context().owning_group(Partition::Shard(account.partition()), replica.id());
        by_group.entry(group).or_default().push(account);
    }
    let mut wanting = BTreeSet::new();
    for (group, accounts) in by_group {
        let shards: BTreeSet<u32> = accounts.iter().map(|account| account.partition()).collect();
        let query = ReminderOptInQuery { accounts, lead };
        let answer = if group == replica.id() {
            replica.snapshot().and_then(|state| {
                if replica.can_read_shards(&state, shards.iter().copied())? {
                    query.read(replica, &state)
                } else {
                    Err(Failure::Moved { group })
                }
            })
        } else if shards.iter().any(|shard| silence.contains(*shard)) {
            Err(Failure::OutcomeUnknown)
        } else {
            let asked = tokio::time::timeout(SHARD_TIMEOUT, replica.context().query(group, query));
            asked.await.unwrap_or_else(|_elapsed| {
                shards.iter().for_each(|shard| silence.insert(*shard));
                Err(Failure::OutcomeUnknown)
            })
        };
        match answer {
            Ok(accounts) => wanting.extend(accounts),
            Err(failure) => fanout.record_failure(failure),
        }
    }
    wanting
}

fn build_messages(order: &Order, due: &DueReminder) -> Vec<MessageDraft> {
    let which = format!("{}{}", due.on, due.lead.map_or("", ReminderLeadTime::name));
    let cause = [due.performance.0.to_be_bytes().as_slice(), which.as_bytes()].concat();
    let recipients = reminder_recipients(order).into_iter().map(|recipient| MessageDraft {
        id: MessageId::from_cause(&recipient.to, &[b"reminder", &cause]),
        to: recipient.to,
        account: recipient.account,
        language: recipient.language,
        about: MessageSubject::Reminder(recipient.held),
        performance: Some(due.performance),
    });
    recipients.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn people_are_reminded_a_day_before_and_never_at_night() {
        for (starts, reminded) in [
            ("2026-06-12T19:30:00[Europe/Berlin]", "2026-06-11T19:30:00[Europe/Berlin]"),
            ("2026-06-12T23:59:00[Europe/Berlin]", "2026-06-11T20:00:00[Europe/Berlin]"),
            ("2026-06-12T00:10:00[America/New_York]", "2026-06-11T09:00:00[America/New_York]"),
            // Daylight saving time starts or ends between the reminder and the start.
            ("2026-03-29T12:00:00[Europe/Berlin]", "2026-03-28T12:00:00[Europe/Berlin]"),
            ("2026-10-25T23:30:00[Europe/Berlin]", "2026-10-24T20:00:00[Europe/Berlin]"),
        ] {
            let starts: ZonedDateTime = starts.parse().unwrap();
            let at = reminder_time(&starts, None).unwrap();
            assert_eq!(at, reminded.parse::<ZonedDateTime>().unwrap(), "{starts}");
            let ahead_ms = starts.timestamp().as_millisecond() - at.timestamp().as_millisecond();
            assert!(
                u64::try_from(ahead_ms).unwrap() < DEFAULT_LOOKAHEAD_MS,
                "the reminder must be within the lookahead"
            );
        }
    }

    #[test]
    fn custom_lead_time_is_adjusted_to_daytime() {
        for (starts, hours, reminded) in [
            ("2026-06-12T19:30", 72, "2026-06-09T19:30"),
            ("2026-06-12T23:30", 336, "2026-05-29T20:00"),
            ("2026-06-12T19:30", 3, "2026-06-12T16:30"),
            ("2026-06-12T11:00", 3, "2026-06-11T20:00"),
            ("2026-06-12T10:00", 12, "2026-06-11T20:00"),
        ] {
            let zoned = |at: &str| format!("{at}:00[Europe/Berlin]").parse::<ZonedDateTime>().unwrap();
            assert_eq!(reminder_time(&zoned(starts), Some(hours)), Some(zoned(reminded)), "{starts} {hours}");
            assert_eq!(reminder_time(&zoned(starts), Some(0)), None);
        }
    }
}
