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
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{AccountId, EventId, PerformanceId};
use marquee_search::fold::fold;
use marquee_search::places::{self, Point};
use marquee_state::accounts::{Account, Follow, FollowTarget};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Performance;
use marquee_state::messages::entity::FOLLOWER_PERFORMANCES_MAX;
use marquee_state::messages::notifications::RETAINED_PER_ACCOUNT_MAX;
use marquee_state::messages::{MessageDraft, MessageId, MessageSubject};

use crate::messaging::queueing::MessageFanout;
use crate::search::documents::venue_coordinates;

/// The interval between checks for new performances.
const CHECK_INTERVAL: Duration = Duration::from_secs(10 * 60);
/// The batch size for reading followers.
const FOLLOWER_BATCH_SIZE: usize = 200;
/// The time after which a new performance is assumed to have been replicated to every node.
const PROPAGATION_DELAY_MS: u64 = 10 * MINUTE_MS;
/// The maximum duration of one pass over all accounts. A pass reads the catalog once, so even its last
/// notifications omit the performances created meanwhile.
const MAX_PASS_DURATION_MS: u64 = 60 * MINUTE_MS;
/// The maximum age of a performance that counts as new.
const MAX_ANNOUNCEMENT_AGE_MS: u64 = 7 * 24 * 60 * MINUTE_MS;
/// The minimum time between two notifications to one account.
const MIN_NOTIFICATION_GAP_MS: u64 = 20 * 60 * MINUTE_MS;
const DAY_MS: u64 = 24 * 60 * MINUTE_MS;
const MINUTE_MS: u64 = 60_000;
/// The hours during which notifications are sent, in the venue's time zone.
const SENDING_HOURS: std::ops::Range<i8> = 9..20;
/// The maximum distance to a venue, unless the venue itself is followed.
const NEARBY_RADIUS_KM: f64 = 100.0;

/// Sends follower notifications whenever this node is the group's leader. Runs until the replica closes.
pub async fn run_follower_worker(replica: Replica) {
    let worker = replica.register_worker("follower-notifications");
    let start = || async {
        let mut last_pass = LastPass::default();
        loop {
            if let Err(failure) = worker.try_round(notify_if_due(&replica, &mut last_pass)).await {
                tracing::warn!(%failure, "failed to send follower notifications; will retry");
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    };
    worker.run_on_leader(start).await;
}

/// Queues notifications for all of this group's accounts that follow something with new performances.
///
/// # Errors
/// If a shard does not respond. It is safe to retry, because nobody is notified twice.
pub async fn notify_followers(replica: &Replica) -> Result<(), Failure> {
    notify_if_due(replica, &mut LastPass::default()).await
}

/// The inputs of the last complete pass over the followers.
#[derive(Default)]
struct LastPass {
    /// The new performances at venues where it was daytime.
    performances: BTreeSet<PerformanceId>,
    /// A shard move changes the directory, and brings other followers.
    directory_version: u64,
    /// The earliest time at which a postponed notification can be sent.
    due_ms: u64,
}

/// Reads the followers only if the result can differ from that of the last pass.
async fn notify_if_due(replica: &Replica, last_pass: &mut LastPass) -> Result<(), Failure> {
    let now_ms = replica.now_ms();
    let fresh = NewPerformances::from_catalog(&replica.catalog_cache().read(), now_ms);
    let performances: BTreeSet<PerformanceId> =
        fresh.by_event.values().flatten().filter(|new| new.is_day).map(|new| new.performance.id).collect();
    let directory_version = *replica.context().views.subscribe().borrow();
    let is_covered = performances.is_subset(&last_pass.performances)
        && directory_version == last_pass.directory_version
        && now_ms < last_pass.due_ms;
    if is_covered || performances.is_empty() {
        last_pass.performances = performances;
        return Ok(());
    }
    let mut due_ms = u64::MAX;
    let mut after = None;
    let mut fanout = MessageFanout::default();
    loop {
        let (drafts, last) = {
            let state = replica.snapshot()?;
            let followers = state.accounts().followers(after, FOLLOWER_BATCH_SIZE)?;
            let last = followers.last().map(|(account, _follows)| *account);
            let mut drafts = Vec::new();
            let shards = state.shards()?;
            for (account, follows) in followers {
                if shards.is_paused(account.partition()) {
                    due_ms = now_ms;
                    continue;
                }
                drafts.extend(fresh.build_notification(&state, account, &follows, now_ms, &mut due_ms)?);
            }
            (drafts, last)
        };
        fanout.enqueue(replica, drafts).await;
        if last.is_none() {
            break;
        }
        after = last;
        tokio::task::yield_now().await;
    }
    fanout.finish_pass()?;
    *last_pass = LastPass { performances, directory_version, due_ms };
    Ok(())
}

/// A recently announced performance and its location.
#[derive(Clone)]
struct NewPerformance {
    performance: Arc<Performance>,
    announced_ms: u64,
    at: Option<Point>,
    is_day: bool,
}

/// An account's last follower notification.
#[derive(Clone, Copy, Default)]
struct LastNotification<'t> {
    at_ms: u64,
    performances: &'t [PerformanceId],
}

impl LastNotification<'_> {
    /// Returns the announcement time up to which this notification covered an event's performances. If the
    /// notification listed one performance of the event, it counts as covering all of them.
    fn covered_until_ms(&self, dates: &[NewPerformance]) -> u64 {
        let is_named = dates.iter().any(|date| self.performances.contains(&date.performance.id));
        self.at_ms.saturating_sub(if is_named {
            PROPAGATION_DELAY_MS
        } else {
            PROPAGATION_DELAY_MS + MAX_PASS_DURATION_MS
        })
    }
}

/// Recently announced performances that can still be bought and are known to every node.
#[derive(Default)]
struct NewPerformances {
    by_event: BTreeMap<EventId, Vec<NewPerformance>>,
    /// The events with new performances, by venue and by performer.
    by_venue: BTreeMap<marquee_ledger::VenueId, BTreeSet<EventId>>,
    by_performer: BTreeMap<String, BTreeSet<EventId>>,
}

impl NewPerformances {
    fn from_catalog(catalog: &CatalogIndex, now_ms: u64) -> Self {
        let mut fresh = Self::default();
        let since_ms = now_ms.saturating_sub(MAX_ANNOUNCEMENT_AGE_MS);
        // A list by announcement would decode all past seasons that were imported recently.
        for performance in catalog.unfinished_schedule(now_ms).filter(|known| catalog.is_published(known)) {
            let is_sold = performance.status == PerformanceStatus::Scheduled
                && performance.schedule.sold_until_ms() > now_ms;
            let (Some(event), Some(venue)) =
                (catalog.listed_event(performance.event), catalog.venue(performance.venue))
            else {
                continue;
            };
            let announced_ms = performance.announced_ms().max(event.showcase.published_ms.unwrap_or(0));
            let is_known = announced_ms.saturating_add(PROPAGATION_DELAY_MS) <= now_ms;
            if !is_known || !is_sold || announced_ms.max(event.announced_ms()) < since_ms {
                continue;
            }
            let now = i64::try_from(now_ms).ok().and_then(|now_ms| Timestamp::from_millisecond(now_ms).ok());
            let hour = now.map(|now| now.to_zoned_datetime(catalog.time_zone(venue.id)).hour());
            let is_day = hour.is_some_and(|hour| SENDING_HOURS.contains(&hour));
            let date = NewPerformance {
                performance: Arc::clone(performance),
                announced_ms,
                at: venue_coordinates(venue),
                is_day,
            };
            fresh.by_event.entry(event.id).or_default().push(date);
            fresh.by_venue.entry(venue.id).or_default().insert(event.id);
            for name in &event.facts.performers {
                fresh.by_performer.entry(fold(name)).or_default().insert(event.id);
            }
        }
        fresh
    }

    /// Returns an account's notification, or `None` if nothing is new or it is not yet time to send one.
    /// Lowers `due_ms` to the time of a notification that would follow the previous one too soon.
    fn build_notification(
        &self,
        state: &Snapshot,
        id: AccountId,
        follows: &[Follow],
        now_ms: u64,
        due_ms: &mut u64,
    ) -> Result<Option<MessageDraft>, Failure> {
        // Most accounts follow nothing that has new performances.
        if follows.iter().all(|follow| self.matching_events(&follow.what).next().is_none()) {
            return Ok(None);
        }
        let notifications = state.messages().notifications(id, None, RETAINED_PER_ACCOUNT_MAX)?;
        let last = notifications.iter().find_map(|notifications| {
            let MessageSubject::News { performances } = &notifications.noted.about else { return None };
            Some(LastNotification { at_ms: notifications.at_ms, performances })
        });
        let last = last.unwrap_or_default();
        let Some(account) = state.accounts().account(id)? else { return Ok(None) };
        let dates = self.for_account(&account, follows, last);
        let (Some(first), Some(language)) = (dates.first(), follows.last().map(|follow| &follow.language))
        else {
            return Ok(None);
        };
        let earliest_ms = last.at_ms.saturating_add(MIN_NOTIFICATION_GAP_MS);
        if earliest_ms > now_ms {
            *due_ms = earliest_ms.min(*due_ms);
            return Ok(None);
        }
        let day = now_ms / DAY_MS;
        Ok(first.is_day.then(|| MessageDraft {
            id: MessageId::from_cause(&account.email, &[b"news", &id.0.to_be_bytes(), &day.to_be_bytes()]),
            to: account.email,
            account: Some(id),
            language: language.clone(),
            about: MessageSubject::News {
                performances: dates.iter().map(|date| date.performance.id).collect(),
            },
            performance: Some(first.performance.id),
        }))
    }

    /// Returns the earliest performance of each event that is new to the account, ordered by start time.
    fn for_account(
        &self,
        account: &Account,
        follows: &[Follow],
        last: LastNotification<'_>,
    ) -> Vec<NewPerformance> {
        let home =
            account.zip.as_ref().and_then(|zip| places::resolve_account_postal_code(zip.as_str())?.point);
        let mut found: BTreeMap<EventId, NewPerformance> = BTreeMap::new();
        for follow in follows {
            let fits = |date: &NewPerformance, queued_ms: u64| {
                let is_there = match &follow.what {
                    FollowTarget::Venue(venue) => date.performance.venue == *venue,
                    FollowTarget::Event(_) | FollowTarget::Performer(_) => {
                        home.zip(date.at).is_none_or(|(home, at)| home.distance_km(at) <= NEARBY_RADIUS_KM)
                    }
                };
                is_there && date.announced_ms >= follow.since_ms.max(queued_ms)
            };
            for event in self.matching_events(&follow.what) {
                let Some(dates) = self.by_event.get(event) else { continue };
                let queued_ms = last.covered_until_ms(dates);
                for date in dates.iter().filter(|date| fits(date, queued_ms)) {
                    let starts = |date: &NewPerformance| date.performance.schedule.starts_at_ms;
                    let known = found.entry(*event).or_insert_with(|| date.clone());
                    if starts(date) < starts(known) {
                        *known = date.clone();
                    }
                }
            }
        }
        let mut dates: Vec<NewPerformance> = found.into_values().collect();
        dates.sort_by_key(|date| date.performance.schedule.starts_at_ms);
        dates.truncate(FOLLOWER_PERFORMANCES_MAX);
        dates
    }

    /// Returns the events with new performances that match a follow.
    fn matching_events(&self, what: &FollowTarget) -> impl Iterator<Item = &EventId> {
        let (one, many) = match what {
            FollowTarget::Event(id) => (self.by_event.get_key_value(id).map(|(id, _dates)| id), None),
            FollowTarget::Venue(id) => (None, self.by_venue.get(id)),
            FollowTarget::Performer(name) => (None, self.by_performer.get(&name.folded())),
        };
        one.into_iter().chain(many.into_iter().flatten())
    }
}
