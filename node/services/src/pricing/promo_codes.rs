//! Managing an event's [promo codes](marquee_ledger::pricing::promo_codes) across its venues.
//!
//! The original list of unlimited codes is copied to the venues after each change, and when the event is first
//! scheduled at a venue. A copy that fails does not fail the request: [`run_code_copy_worker`] repeats it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::workers::Worker;
use marquee_compile_once::compile_once;
use marquee_ledger::pricing::promo_codes::{
    CodeChange, CodeUsage, MAX_LIMITED_CODES, PromoAction, PromoCode, PromoCommand, PromoRefusal,
    UnlimitedCodes, code_key,
};
use marquee_ledger::{Command, EventId, Refusal, Request, RequestKey, VenueId};
use marquee_state::partition::Partition;
use tokio::time::timeout;

use crate::pricing::queries::{CodePageQuery, MAX_CODES_PER_PAGE, PromoCodesQuery, StoredCodes};
use crate::sales::{SalesError, SalesService};

/// The partition that stores events.
const EVENT_PARTITION: u32 = 0;
/// The time after which a venue counts as unreachable.
const VENUE_TIMEOUT: Duration = Duration::from_secs(3);
const ROUND_INTERVAL: Duration = Duration::from_secs(15);
/// The number of rounds after which confirmed copies are checked again, because a restore may have lost them.
const ROUNDS_PER_FULL_CHECK: u32 = 40;
/// How long after the end of its online sale a performance may still be sold at a till.
const LATE_SALES_MS: u64 = 24 * 3_600_000;
/// The 32 characters of random codes, without the easily confused 0, 1, I and O.
const ALPHABET: &[u8; 32] = b"23456789ABCDEFGHJKLMNPQRSTUVWXYZ";
/// The number of random characters in a code, at five bits each.
pub(crate) const RANDOM_CODE_CHARS: usize = 10;

/// An event's codes.
#[derive(Debug, Default)]
pub struct CodeList {
    /// The codes, sorted by text and venue. The counters of an unlimited code are summed over all venues.
    pub codes: Vec<(PromoCode, CodeUsage)>,
    /// The venues that did not respond. Their limited codes and their uses are missing.
    pub unreachable: Vec<VenueId>,
}

/// Derives `count` unguessable codes from a secret, so that a retry creates the same ones.
#[must_use]
pub(crate) fn random_codes(secret: &[u8; 32], prefix: &str, count: usize) -> Vec<String> {
    let mut stream = blake3::Hasher::new_keyed(secret).finalize_xof();
    let next = |_index| {
        let mut bytes = [0; RANDOM_CODE_CHARS];
        stream.fill(&mut bytes);
        prefix
            .chars()
            .chain(bytes.map(|byte| char::from(ALPHABET[usize::from(byte % 32)])))
            .collect::<String>()
    };
    (0..count).map(next).collect()
}

impl SalesService {
    /// Lists an event's codes, or only those with the normalized text `only`.
    ///
    /// # Errors
    /// If the event's group does not respond.
    #[compile_once]
    pub async fn promo_codes(&self, event: EventId, only: Option<&str>) -> Result<CodeList, SalesError> {
        self.collect_codes(event, only, None).await
    }

    /// Reads all codes if the sales index cannot answer.
    pub(super) async fn promo_code_page(
        &self,
        event: EventId,
        first: &str,
        search: &str,
        limit: usize,
    ) -> Result<CodeList, SalesError> {
        let replica = &self.0.replica;
        let mut limited = None;
        if limit <= MAX_CODES_PER_PAGE {
            let selection =
                Selection::new(None, event_venues(replica, event, 0).into_iter().map(VenueId::partition));
            let (pages, gaps) =
                replica.query_index(&selection, CodePageQuery::new(event, first, search, limit)).await;
            limited = gaps.is_empty().then(|| pages.concat());
        }
        let mut list = self.collect_codes(event, None, limited).await?;
        list.codes.retain(|(code, _usage)| code.code.as_str() >= first && code.code.contains(search));
        let texts = list.codes.chunk_by(|one, other| one.0.code == other.0.code);
        let count: usize = texts.take(limit).map(<[_]>::len).sum();
        list.codes.truncate(count);
        Ok(list)
    }

    /// Reads the unlimited codes, and the limited ones unless the caller has them.
    async fn collect_codes(
        &self,
        event: EventId,
        only: Option<&str>,
        limited: Option<Vec<(PromoCode, CodeUsage)>>,
    ) -> Result<CodeList, SalesError> {
        let replica = &self.0.replica;
        let skips_limited = limited.is_some();
        let mut list = CodeList { codes: limited.unwrap_or_default(), unreachable: Vec::new() };
        let original = read_codes(replica, EVENT_PARTITION, event, 0, 0).await?.unlimited;
        let mut usage = BTreeMap::<String, CodeUsage>::new();
        let venues = event_venues(replica, event, 0);
        let reads: Vec<_> = venues
            .iter()
            .map(|venue| read_venue(replica, venue.partition(), event, only, skips_limited))
            .collect();
        let results = join_all(reads).await;
        for (venue, stored) in venues.into_iter().zip(results) {
            match stored {
                Ok(stored) => {
                    list.codes.extend(stored.limited);
                    for (code, counters) in stored.unlimited.codes.into_iter().zip(stored.unlimited_usage) {
                        usage.entry(code.code).or_default().add_venue(counters);
                    }
                }
                Err(failure) => {
                    tracing::warn!(%event, %venue, %failure, "failed to read a venue's promo codes; listing the others");
                    list.unreachable.push(venue);
                }
            }
        }
        for code in original.codes {
            let counters = usage.remove(&code.code).unwrap_or_default();
            list.codes.push((code, counters));
        }
        list.codes.retain(|(code, _usage)| only.is_none_or(|text| code.code == text));
        list.codes.sort_by(|(one, _), (other, _)| (&one.code, one.venue).cmp(&(&other.code, other.venue)));
        Ok(list)
    }

    /// Creates one code for each of the normalized `texts`.
    ///
    /// # Errors
    /// If a code exists or is invalid, or the group that would store it does not respond.
    #[compile_once]
    pub async fn create_promo_codes(
        &self,
        key: Option<RequestKey>,
        event: EventId,
        definition: PromoCode,
        texts: Vec<String>,
    ) -> Result<(), SalesError> {
        let is_limited = definition.is_limited();
        // Neither ledger reliably knows the codes of the other kind. Random codes do not collide.
        if let [text] = texts.as_slice() {
            let known = self.promo_codes(event, Some(text.as_str())).await?.codes;
            if known.iter().any(|(code, _usage)| code.is_limited() != is_limited) {
                return Err(Refusal::from(PromoRefusal::Duplicate(text.clone())).into());
            }
        }
        let partition = storing_partition(&definition);
        submit(&self.0.replica, key, partition, event, PromoAction::Create(Box::new(definition), texts))
            .await?;
        if !is_limited {
            copy_to_venues(&self.0.replica, event, event_venues(&self.0.replica, event, 0)).await;
        }
        Ok(())
    }

    /// Activates, deactivates or deletes a [listed](Self::promo_codes) code.
    ///
    /// # Errors
    /// If the group that stores the code does not respond.
    pub(crate) async fn change_promo_code(
        &self,
        event: EventId,
        code: &PromoCode,
        change: CodeChange,
    ) -> Result<(), SalesError> {
        let action = PromoAction::Change { code: code.code.clone(), is_limited: code.is_limited(), change };
        submit(&self.0.replica, None, storing_partition(code), event, action).await?;
        if !code.is_limited() {
            copy_to_venues(&self.0.replica, event, event_venues(&self.0.replica, event, 0)).await;
        }
        Ok(())
    }
}

/// Copies an event's unlimited codes to venues. Failures are left to the worker.
pub(crate) async fn copy_to_venues(replica: &Replica, event: EventId, venues: BTreeSet<VenueId>) {
    // A confined box office may not read the codes of the event's group.
    let is_confined = replica.context().views.current().is_run_by_office(replica.id());
    if is_confined {
        return;
    }
    match read_codes(replica, EVENT_PARTITION, event, 0, 0).await {
        Ok(original) if original.unlimited.revision == 0 => {}
        Ok(original) => {
            let copies: Vec<_> = venues
                .into_iter()
                .map(|venue| copy_to_venue(replica, event, venue, &original.unlimited))
                .collect();
            join_all(copies).await;
        }
        Err(failure) => {
            // The worker repeats the copy, and warns if that fails too.
            tracing::info!(%event, %failure, "failed to read promo codes; they will be copied later");
        }
    }
}

/// Repairs missing and outdated copies whenever this node leads the events' group. Runs until the replica closes.
pub async fn run_code_copy_worker(replica: Replica) {
    let worker = replica.register_worker("promo-codes");
    worker.run_on_leader(|| run_rounds(&worker, &replica)).await;
}

/// The revision that each venue is known to have.
type ConfirmedCopies = BTreeMap<(EventId, VenueId), u64>;

async fn run_rounds(worker: &Worker, replica: &Replica) {
    loop {
        let mut confirmed = ConfirmedCopies::new();
        for _round in 0..ROUNDS_PER_FULL_CHECK {
            let owner = replica.context().owning_group(Partition::Venue(EVENT_PARTITION), replica.id());
            if owner == replica.id()
                && let Err(failure) = worker.try_round(Box::pin(repair_copies(replica, &mut confirmed))).await
            {
                tracing::warn!(%failure, "failed to check the copies of promo codes; will retry");
            }
            tokio::time::sleep(ROUND_INTERVAL).await;
        }
    }
}

async fn repair_copies(replica: &Replica, confirmed: &mut ConfirmedCopies) -> Result<(), Failure> {
    let after_ms = replica.now_ms().saturating_sub(LATE_SALES_MS);
    // The catalog names the events on sale. The list of events with codes would grow with the history.
    let events: BTreeSet<EventId> =
        replica.catalog_cache().read().unfinished_schedule(after_ms).map(|shown| shown.event).collect();
    // An offline venue costs one timeout per round, however many events it has.
    let mut unreachable = BTreeSet::new();
    for event in events {
        tokio::task::yield_now().await;
        let original = replica.snapshot()?.ledger()?.unlimited_codes(EVENT_PARTITION, event)?;
        if original.revision == 0 {
            continue;
        }
        for venue in event_venues(replica, event, after_ms) {
            if unreachable.contains(&venue) || confirmed.get(&(event, venue)) == Some(&original.revision) {
                continue;
            }
            if copy_to_venue(replica, event, venue, &original).await {
                confirmed.insert((event, venue), original.revision);
            } else {
                unreachable.insert(venue);
            }
        }
    }
    Ok(())
}

/// Returns whether the venue has this revision or a later one afterward.
async fn copy_to_venue(replica: &Replica, event: EventId, venue: VenueId, original: &UnlimitedCodes) -> bool {
    let copy = async {
        if read_codes(replica, venue.partition(), event, 0, 0).await?.unlimited.revision < original.revision {
            submit(replica, None, venue.partition(), event, PromoAction::Copy(original.clone())).await?;
        }
        Ok::<(), SalesError>(())
    };
    let result =
        timeout(VENUE_TIMEOUT, copy).await.unwrap_or_else(|_elapsed| Err(Failure::OutcomeUnknown.into()));
    if let Err(error) = &result {
        tracing::warn!(%event, %venue, %error, "failed to copy promo codes to a venue; will retry");
    }
    result.is_ok()
}

/// Returns the venues with a performance of the event whose sale ends after `after_ms`.
pub(super) fn event_venues(replica: &Replica, event: EventId, after_ms: u64) -> BTreeSet<VenueId> {
    let catalog = replica.catalog_cache().read();
    let is_selling = |venue: &VenueId| {
        catalog
            .unfinished_in_run(event, *venue, after_ms)
            .any(|shown| shown.schedule.sold_until_ms() > after_ms)
    };
    catalog.event_venues(event).filter(is_selling).collect()
}

pub(super) fn storing_partition(code: &PromoCode) -> u32 {
    code.venue.filter(|_venue| code.is_limited()).map_or(EVENT_PARTITION, VenueId::partition)
}

/// Reads all of a venue's limited codes, or only the first one at or after the key of `only`.
async fn read_venue(
    replica: &Replica,
    venue: u32,
    event: EventId,
    only: Option<&str>,
    skips_limited: bool,
) -> Result<StoredCodes, Failure> {
    if skips_limited {
        return read_codes(replica, venue, event, 0, 0).await;
    }
    if let Some(text) = only {
        return read_codes(replica, venue, event, code_key(text), 1).await;
    }
    let mut all = read_codes(replica, venue, event, 0, MAX_CODES_PER_PAGE).await?;
    let mut page_len = all.limited.len();
    while page_len == MAX_CODES_PER_PAGE && all.limited.len() < MAX_LIMITED_CODES {
        let first = code_key(&all.limited[all.limited.len() - 1].0.code).saturating_add(1);
        let page = read_codes(replica, venue, event, first, MAX_CODES_PER_PAGE).await?.limited;
        page_len = page.len();
        all.limited.extend(page);
    }
    Ok(all)
}

async fn read_codes(
    replica: &Replica,
    partition: u32,
    event: EventId,
    first: u128,
    limit: usize,
) -> Result<StoredCodes, Failure> {
    let query = PromoCodesQuery { partition, event, first, limit };
    let read = Box::pin(replica.context().query_venue(replica.id(), partition, &query));
    timeout(VENUE_TIMEOUT, read).await.unwrap_or(Err(Failure::OutcomeUnknown))
}

async fn submit(
    replica: &Replica,
    key: Option<RequestKey>,
    partition: u32,
    event: EventId,
    action: PromoAction,
) -> Result<(), SalesError> {
    let command = Command::Promo(Box::new(PromoCommand { partition, event, action }));
    Box::pin(replica.submit_ledger(Request { key, command })).await?.result?;
    Ok(())
}
