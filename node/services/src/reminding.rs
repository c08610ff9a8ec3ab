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
use marquee_cluster::queries::Ask;
use marquee_cluster::queries::messages::WantReminder;
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{AccountId, Order, PerformanceId};
use marquee_state::catalog::checks::REMINDER_HOURS;
use marquee_state::catalog::entity::Performance;
use marquee_state::levels;
use marquee_state::messages::preferences::Lead;
use marquee_state::messages::{About, Draft, MessageId, recipients_of};
use marquee_state::partition::Partition;

use crate::telling::{ANSWER_MAX, Silence, Telling};

/// The interval between checks for due reminders.
const LOOK: Duration = Duration::from_secs(60);
/// The earliest and latest time of day for a reminder, in the venue's time zone.
const DAY: (Time, Time) = (time(9, 0, 0, 0), time(20, 0, 0, 0));
/// The time of day at which sending stops. It is later than the last due time, because checking and sending
/// take a while.
const NIGHT: Time = time(21, 0, 0, 0);
/// The maximum time from a default reminder to the performance's start: from 20:00 to the end of the next
/// day, plus an hour for daylight saving time.
const AHEAD_MS: u64 = 29 * HOUR_MS;
/// The maximum time from a reminder to the start if the organizer chose the longest lead time.
const AHEAD_MAX_MS: u64 = AHEAD_MS + *REMINDER_HOURS.end() as u64 * HOUR_MS;
/// No reminder is sent this close to the performance's start, when people are already on their way.
const TOO_LATE_MS: u64 = 2 * HOUR_MS;
/// An order gets the default reminder only if it was placed at least this long before the reminder is due.
const JUST_MS: u64 = 12 * HOUR_MS;
/// How long after its due time an extra (opt-in) reminder is still sent.
const MADE_UP_MS: u64 = 24 * HOUR_MS;
/// The minimum time between an extra reminder and the default reminder or the purchase.
const APART_MS: u64 = 2 * HOUR_MS;
const HOUR_MS: u64 = 3_600_000;
const DAY_HOURS: u16 = 24;
/// The batch size for reading orders.
const ORDERS_READ: usize = 500;

/// A reminder that is due for a performance.
struct Due {
    performance: PerformanceId,
    /// The lead time of an extra reminder; `None` for the default reminder.
    lead: Option<Lead>,
    /// The performance's local start date.
    on: Date,
    /// The start time, in Unix milliseconds.
    starts_at_ms: u64,
    /// The time at which the reminder became due, in Unix milliseconds.
    since_ms: u64,
}

type Reminder = (PerformanceId, Option<Lead>);

impl Due {
    const fn reminder(&self) -> Reminder {
        (self.performance, self.lead)
    }
}

/// In-memory progress of reminders, which avoids rereading the same orders every minute. Losing it causes no
/// duplicates.
#[derive(Default)]
pub struct Reminded {
    done: BTreeMap<Reminder, Due>,
    /// The reminders that are incomplete because a group did not respond.
    under_way: BTreeMap<Reminder, (Date, Telling)>,
    silence: Silence,
}

/// Sends reminders whenever this node is the group's leader. Runs until the replica closes.
pub async fn remind_all(replica: Replica) {
    let worker = replica.worker("reminders");
    let start = || async {
        let mut reminded = Reminded::default();
        loop {
            worker.round(remind_now(&replica, &mut reminded)).await;
            tokio::time::sleep(LOOK).await;
        }
    };
    worker.run_on_leader(start).await;
}

/// Queues all reminders that are due. Failures are retried on the next call.
pub async fn remind_now(replica: &Replica, Reminded { done, under_way, silence }: &mut Reminded) {
    let now_ms = replica.now_ms();
    done.retain(|_reminder, due| due.starts_at_ms > now_ms);
    let due = due(replica, now_ms);
    under_way.retain(|reminder, (on, _telling)| {
        due.iter().any(|due| due.reminder() == *reminder && due.on == *on)
    });
    for due in due {
        if done.get(&due.reminder()).is_some_and(|known| known.on == due.on) {
            continue;
        }
        let (_on, telling) =
            under_way.entry(due.reminder()).or_insert_with(|| (due.on, Telling::amid(silence)));
        match remind(replica, &due, telling, silence).await {
            // The venue is being moved. The group that ends up owning it sends the reminders.
            Ok(false) => {}
            Ok(true) => {
                under_way.remove(&due.reminder());
                done.insert(due.reminder(), due);
            }
            Err(failure) => {
                tracing::warn!(performance = %due.performance, %failure, "failed to queue reminders; will retry");
            }
        }
    }
}

/// Returns the reminders that are due now for this group's venues.
fn due(replica: &Replica, now_ms: u64) -> Vec<Due> {
    let catalog = replica.catalog_copy().read();
    let coming = catalog.starting(now_ms.saturating_add(TOO_LATE_MS), now_ms.saturating_add(AHEAD_MAX_MS));
    let coming = coming.filter(|performance| {
        let owner = Partition::Venue(performance.id.partition());
        performance.status == PerformanceStatus::Scheduled
            && replica.context().group(owner, replica.id()) == replica.id()
    });
    let due = |performance: &Performance, lead: Option<Lead>| {
        let starts_at_ms = performance.schedule.starts_at_ms;
        let usual = catalog.event(performance.event)?.facts.reminder_hours;
        let hours = lead.map(Lead::hours).or(usual);
        if starts_at_ms >= now_ms.saturating_add(AHEAD_MS + u64::from(hours.unwrap_or(0)) * HOUR_MS) {
            return None;
        }
        let zone = catalog.zone(performance.venue);
        let starts = zoned(starts_at_ms, &zone)?;
        let at_ms = |hours| u64::try_from(remind_at(&starts, hours)?.timestamp().as_millisecond()).ok();
        let since_ms = at_ms(hours)?;
        // Skip an extra reminder that is long overdue or too close to the default one.
        let is_needless = lead.is_some()
            && (now_ms >= since_ms.saturating_add(MADE_UP_MS)
                || at_ms(usual).is_some_and(|usual_ms| usual_ms.abs_diff(since_ms) < APART_MS));
        let is_day = (DAY.0..NIGHT).contains(&zoned(now_ms, &zone)?.time());
        let due = Due { performance: performance.id, lead, on: starts.date(), starts_at_ms, since_ms };
        (since_ms <= now_ms && is_day && !is_needless).then_some(due)
    };
    let has_further = replica.group().level() >= levels::PHONES;
    let further = Lead::ALL.into_iter().filter(|_lead| has_further).map(Some);
    let coming: Vec<_> = coming.collect();
    let leads = [None].into_iter().chain(further);
    leads.flat_map(|lead| coming.iter().filter_map(move |performance| due(performance, lead))).collect()
}

fn zoned(at_ms: u64, zone: &TimeZone) -> Option<ZonedDateTime> {
    Some(Timestamp::from_millisecond(i64::try_from(at_ms).ok()?).ok()?.to_zoned_datetime(zone.clone()))
}

/// Returns the reminder time, `hours` (default 24) before the start, adjusted to daytime. For whole days, it
/// is the same local time, clamped to `DAY`. Otherwise a time that is too early moves to the previous
/// evening. Returns `None` if `hours` is 0, which disables reminders.
fn remind_at(starts: &ZonedDateTime, hours: Option<u16>) -> Option<ZonedDateTime> {
    let hours = i64::from(hours.unwrap_or(DAY_HOURS));
    let day = match hours {
        0 => return None,
        _ if hours % i64::from(DAY_HOURS) == 0 => {
            let day = starts.date().checked_sub(Span::new().days(hours / i64::from(DAY_HOURS))).ok()?;
            day.to_datetime(starts.time().clamp(DAY.0, DAY.1))
        }
        _ => {
            let at = starts.checked_sub(Span::new().hours(hours)).ok()?;
            let is_early = at.time() < DAY.0;
            let day = if is_early { at.date().yesterday().ok()? } else { at.date() };
            day.to_datetime(if is_early { DAY.1 } else { at.time().min(DAY.1) })
        }
    };
    day.to_zoned_datetime(starts.time_zone().clone()).ok()
}

/// Queues the reminder for all of a performance's ticket holders. Returns `false` if this group is not
/// currently selling the venue.
async fn remind(
    replica: &Replica,
    due: &Due,
    telling: &mut Telling,
    silence: &Silence,
) -> Result<bool, Failure> {
    let mut after = None;
    loop {
        let orders = {
            let state = replica.snapshot()?;
            let ledger = state.ledger()?;
            if !ledger.standing(due.performance.partition())?.sells() {
                return Ok(false);
            }
            ledger.orders_of(due.performance, after, ORDERS_READ)?
        };
        let just_ms = if due.lead.is_some() { APART_MS } else { JUST_MS };
        let settled =
            orders.iter().filter(|order| order.placed_at_ms.saturating_add(just_ms) <= due.since_ms);
        let mut drafts: Vec<Draft> = settled.flat_map(|order| drafts(order, due)).collect();
        if let Some(lead) = due.lead {
            let wanting = wanting(replica, &drafts, lead, telling, silence).await;
            drafts.retain(|draft| draft.account.is_some_and(|account| wanting.contains(&account)));
        }
        telling.tell(replica, drafts).await;
        if orders.len() < ORDERS_READ {
            return telling.finish().map(|()| true);
        }
        after = orders.last().map(|order| order.id);
    }
}

/// Returns the recipients' accounts that opted in to this extra reminder. Accounts whose group does not
/// respond are left for the next pass.
async fn wanting(
    replica: &Replica,
    drafts: &[Draft],
    lead: Lead,
    telling: &mut Telling,
    silence: &Silence,
) -> BTreeSet<AccountId> {
    let mut by_group: BTreeMap<_, Vec<AccountId>> = BTreeMap::new();
    for account in drafts.iter().filter_map(|draft| draft.account) {
        let group = replica.context().group(Partition::Shard(account.partition()), replica.id());
        by_group.entry(group).or_default().push(account);
    }
    let mut wanting = BTreeSet::new();
    for (group, accounts) in by_group {
        let shards: BTreeSet<u32> = accounts.iter().map(|account| account.partition()).collect();
        let query = WantReminder { accounts, lead };
        let answer = if group == replica.id() {
            replica.snapshot().and_then(|state| query.read(replica, &state))
        } else if shards.iter().any(|shard| silence.has(*shard)) {
            Err(Failure::OutcomeUnknown)
        } else {
            let asked = tokio::time::timeout(ANSWER_MAX, async {
                // Older nodes do not support this query, and no account in their groups has opted in.
                if replica.status_of(group).await?.level < levels::PHONES {
                    return Ok(Vec::new());
                }
                replica.context().query(group, query).await
            });
            asked.await.unwrap_or_else(|_elapsed| {
                shards.iter().for_each(|shard| silence.note(*shard));
                Err(Failure::OutcomeUnknown)
            })
        };
        match answer {
            Ok(accounts) => wanting.extend(accounts),
            Err(failure) => telling.fail(failure),
        }
    }
    wanting
}

fn drafts(order: &Order, due: &Due) -> Vec<Draft> {
    let which = format!("{}{}", due.on, due.lead.map_or("", Lead::name));
    let cause = [due.performance.0.to_be_bytes().as_slice(), which.as_bytes()].concat();
    let recipients = recipients_of(order).into_iter().map(|recipient| Draft {
        id: MessageId::of(&recipient.to, &[b"reminder", &cause]),
        to: recipient.to,
        account: recipient.account,
        language: recipient.language,
        about: About::Reminder(recipient.held),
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
            let at = remind_at(&starts, None).unwrap();
            assert_eq!(at, reminded.parse::<ZonedDateTime>().unwrap(), "{starts}");
            let ahead_ms = starts.timestamp().as_millisecond() - at.timestamp().as_millisecond();
            assert!(u64::try_from(ahead_ms).unwrap() < AHEAD_MS, "the reminder must be within the lookahead");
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
            assert_eq!(remind_at(&zoned(starts), Some(hours)), Some(zoned(reminded)), "{starts} {hours}");
            assert_eq!(remind_at(&zoned(starts), Some(0)), None);
        }
    }
}
