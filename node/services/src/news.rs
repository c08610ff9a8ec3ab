//! Notifies followers of newly announced performances, at most once a day. The leader of each account's group
//! sends them.
//!
//! New performances are determined from their creation time, which their id contains, or their event's
//! publication time, and from the account's last notification. The job stores no state of its own, so a
//! restarted or new leader gets the same result.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{AccountId, EventId, PerformanceId};
use marquee_search::fold::fold;
use marquee_search::places::{self, Point};
use marquee_state::accounts::{Account, Follow, Followed};
use marquee_state::catalog::copy::CatalogIndex;
use marquee_state::catalog::entity::Performance;
use marquee_state::messages::entity::NEWS_MAX;
use marquee_state::messages::notifications::KEPT_MAX;
use marquee_state::messages::{About, Draft, MessageId};

use crate::finding::documents::point_of;
use crate::telling::Telling;

/// The interval between checks for new performances.
const LOOK: Duration = Duration::from_secs(10 * 60);
/// The batch size for reading followers.
const ACCOUNTS_READ: usize = 200;
/// The time after which a new performance is assumed to have been replicated to every node.
const HEARD_MS: u64 = 10 * MINUTE_MS;
/// The maximum duration of one pass over all accounts. A pass reads the catalog once, so even its last
/// notifications omit the performances created meanwhile.
const PASS_MS: u64 = 60 * MINUTE_MS;
/// The maximum age of a performance that counts as new.
const NEW_MS: u64 = 7 * 24 * 60 * MINUTE_MS;
/// The minimum time between two notifications to one account.
const BETWEEN_MS: u64 = 20 * 60 * MINUTE_MS;
const DAY_MS: u64 = 24 * 60 * MINUTE_MS;
const MINUTE_MS: u64 = 60_000;
/// The hours during which notifications are sent, in the venue's time zone.
const HOURS: std::ops::Range<i8> = 9..20;
/// The maximum distance to a venue, unless the venue itself is followed.
const NEAR_KM: f64 = 100.0;

/// Sends follower notifications whenever this node is the group's leader. Runs until the replica closes.
pub async fn tell_all(replica: Replica) {
    let worker = replica.worker("follower-notifications");
    let start = || async {
        loop {
            if let Err(failure) = worker.try_round(tell_news(&replica)).await {
                tracing::warn!(%failure, "failed to send follower notifications; will retry");
            }
            tokio::time::sleep(LOOK).await;
        }
    };
    worker.run_on_leader(start).await;
}

/// Queues notifications for all of this group's accounts that follow something with new performances.
///
/// # Errors
/// If a shard does not respond. It is safe to retry, because nobody is notified twice.
pub async fn tell_news(replica: &Replica) -> Result<(), Failure> {
    let now_ms = replica.now_ms();
    let fresh = Fresh::of(&replica.catalog_copy().read(), now_ms);
    let (mut after, mut telling) = (None, Telling::default());
    while !fresh.by_event.is_empty() {
        let (drafts, last) = {
            let state = replica.snapshot()?;
            let followers = state.accounts().followers(after, ACCOUNTS_READ)?;
            let last = followers.last().map(|(account, _follows)| *account);
            let mut drafts = Vec::new();
            for (account, follows) in followers {
                drafts.extend(fresh.draft(&state, account, &follows, now_ms)?);
            }
            (drafts, last)
        };
        telling.tell(replica, drafts).await;
        if last.is_none() {
            break;
        }
        after = last;
    }
    telling.finish()
}

/// A recently announced performance and its location.
#[derive(Clone)]
struct Date {
    performance: Arc<Performance>,
    announced_ms: u64,
    at: Option<Point>,
    is_day: bool,
}

/// An account's last follower notification.
#[derive(Clone, Copy, Default)]
struct Told<'t> {
    at_ms: u64,
    performances: &'t [PerformanceId],
}

impl Told<'_> {
    /// Returns the announcement time up to which this notification covered an event's performances. If the
    /// notification listed one performance of the event, it counts as covering all of them.
    fn until_ms(&self, dates: &[Date]) -> u64 {
        let is_named = dates.iter().any(|date| self.performances.contains(&date.performance.id));
        self.at_ms.saturating_sub(if is_named { HEARD_MS } else { HEARD_MS + PASS_MS })
    }
}

/// Recently announced performances that can still be bought and are known to every node.
#[derive(Default)]
struct Fresh {
    by_event: BTreeMap<EventId, Vec<Date>>,
    /// The events with new performances, by venue and by performer.
    by_venue: BTreeMap<marquee_ledger::VenueId, BTreeSet<EventId>>,
    by_performer: BTreeMap<String, BTreeSet<EventId>>,
}

impl Fresh {
    fn of(catalog: &CatalogIndex, now_ms: u64) -> Self {
        let mut fresh = Self::default();
        for performance in catalog.announced_since(now_ms.saturating_sub(NEW_MS)) {
            let is_sold = performance.status == PerformanceStatus::Scheduled
                && performance.schedule.sold_until_ms() > now_ms;
            let (Some(event), Some(venue)) =
                (catalog.event(performance.event), catalog.venue(performance.venue))
            else {
                continue;
            };
            let announced_ms = performance.id.millis().max(event.showcase.published_ms.unwrap_or(0));
            let is_known = announced_ms.saturating_add(HEARD_MS) <= now_ms;
            if !is_known || !is_sold {
                continue;
            }
            let now = i64::try_from(now_ms).ok().and_then(|now_ms| Timestamp::from_millisecond(now_ms).ok());
            let hour = now.map(|now| now.to_zoned_datetime(catalog.zone(venue.id)).hour());
            let is_day = hour.is_some_and(|hour| HOURS.contains(&hour));
            let date =
                Date { performance: Arc::clone(performance), announced_ms, at: point_of(venue), is_day };
            fresh.by_event.entry(event.id).or_default().push(date);
            fresh.by_venue.entry(venue.id).or_default().insert(event.id);
            for name in &event.facts.performers {
                fresh.by_performer.entry(fold(name)).or_default().insert(event.id);
            }
        }
        fresh
    }

    /// Returns an account's notification, or `None` if nothing is new or it is not yet time to send one.
    fn draft(
        &self,
        state: &Snapshot,
        id: AccountId,
        follows: &[Follow],
        now_ms: u64,
    ) -> Result<Option<Draft>, Failure> {
        // Most accounts follow nothing that has new performances.
        if follows.iter().all(|follow| self.events_of(&follow.what).next().is_none()) {
            return Ok(None);
        }
        let told = state.messages().told(id, None, KEPT_MAX)?;
        let last = told.iter().find_map(|told| {
            let About::News { performances } = &told.noted.about else { return None };
            Some(Told { at_ms: told.at_ms, performances })
        });
        let last = last.unwrap_or_default();
        let Some(account) = state.accounts().account(id)? else { return Ok(None) };
        if last.at_ms.saturating_add(BETWEEN_MS) > now_ms {
            return Ok(None);
        }
        let dates = self.dates(&account, follows, last);
        let (Some(first), Some(language)) = (dates.first(), follows.last().map(|follow| &follow.language))
        else {
            return Ok(None);
        };
        let day = now_ms / DAY_MS;
        Ok(first.is_day.then(|| Draft {
            id: MessageId::of(&account.email, &[b"news", &id.0.to_be_bytes(), &day.to_be_bytes()]),
            to: account.email,
            account: Some(id),
            language: language.clone(),
            about: About::News { performances: dates.iter().map(|date| date.performance.id).collect() },
            performance: Some(first.performance.id),
        }))
    }

    /// Returns the earliest performance of each event that is new to the account, ordered by start time.
    fn dates(&self, account: &Account, follows: &[Follow], last: Told<'_>) -> Vec<Date> {
        let home = account.zip.as_ref().and_then(|zip| places::home(zip.as_str())?.point);
        let mut found: BTreeMap<EventId, Date> = BTreeMap::new();
        for follow in follows {
            let fits = |date: &Date, told_ms: u64| {
                let is_there = match &follow.what {
                    Followed::Venue(venue) => date.performance.venue == *venue,
                    Followed::Event(_) | Followed::Performer(_) => {
                        home.zip(date.at).is_none_or(|(home, at)| home.distance_km(at) <= NEAR_KM)
                    }
                };
                is_there && date.announced_ms >= follow.since_ms.max(told_ms)
            };
            for event in self.events_of(&follow.what) {
                let Some(dates) = self.by_event.get(event) else { continue };
                let told_ms = last.until_ms(dates);
                for date in dates.iter().filter(|date| fits(date, told_ms)) {
                    let starts = |date: &Date| date.performance.schedule.starts_at_ms;
                    let known = found.entry(*event).or_insert_with(|| date.clone());
                    if starts(date) < starts(known) {
                        *known = date.clone();
                    }
                }
            }
        }
        let mut dates: Vec<Date> = found.into_values().collect();
        dates.sort_by_key(|date| date.performance.schedule.starts_at_ms);
        dates.truncate(NEWS_MAX);
        dates
    }

    /// Returns the events with new performances that match a follow.
    fn events_of(&self, what: &Followed) -> impl Iterator<Item = &EventId> {
        let (one, many) = match what {
            Followed::Event(id) => (self.by_event.get_key_value(id).map(|(id, _dates)| id), None),
            Followed::Venue(id) => (None, self.by_venue.get(id)),
            Followed::Performer(name) => (None, self.by_performer.get(&name.folded())),
        };
        one.into_iter().chain(many.into_iter().flatten())
    }
}
