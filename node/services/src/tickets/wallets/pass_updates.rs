//! Keeps wallet passes in sync with their tickets. Runs on the leader of the group that stores the pass
//! registrations.
//!
//! It polls instead of waiting for events, so no change can be missed. A performance's passes are rebuilt and
//! compared by fingerprint when the catalog changes the performance, when this node becomes leader, and every
//! `recheck`. A ticket's code includes the start time, so rescheduling changes every pass, at Google too.
//!
//! A series pass is registered under its first performance, and moves on to the next one at a `recheck`.
//!
//! Google stores a pass for good, and no erasure reaches it without a registration. It therefore loses its attendee's
//! name before the registration ends.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::{StreamExt, stream};
use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::workers::Worker;
use marquee_ledger::PerformanceId;
use marquee_retry::Backoff;
use marquee_state::wallets::{Command, Device, Registration, RegistrationKey, Wallets};
use marquee_wallets::{Pass, Providers, PushOutcome, WalletError};
use tokio::time::Instant;

use super::{PassComposer, fetch_orders, timestamp_from_ms};
use crate::orders::remote_records::RemoteRecords;

/// The interval for polling the catalog. Also the first retry delay, which doubles up to `recheck`.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The number of registrations per read and per command.
const PAGE_SIZE: usize = 100;
const MAX_CONCURRENT_VENUES: usize = 4;
const MAX_CONCURRENT_CALLS: usize = 4;
const DAY_MS: u64 = 24 * 3_600_000;
/// How long registrations are kept after the start time, because a performance may be rescheduled after it
/// has passed.
const REGISTRATION_RETENTION_MS: u64 = 7 * DAY_MS;
/// How long before Apple's certificate expires a daily warning is logged.
const CERT_EXPIRY_WARNING_MS: u64 = 30 * DAY_MS;

/// Updates passes whenever this node leads the registrations' group. Returns only if no wallet provider is
/// configured.
pub async fn run_pass_update_worker(
    replica: Replica,
    providers: Arc<Providers>,
    composer: Arc<dyn PassComposer>,
) {
    if providers.apple.is_none() && providers.google.is_none() {
        return;
    }
    let worker = replica.register_worker("wallet-passes");
    worker.run_on_leader(|| update_passes(&worker, &replica, &providers, &*composer)).await;
}

async fn update_passes(
    worker: &Worker,
    replica: &Replica,
    providers: &Providers,
    composer: &dyn PassComposer,
) {
    let mut visits = BTreeMap::new();
    let mut warned_ms = 0;
    let mut is_down = false;
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        if replica.context().owning_group(Wallets::PARTITION, replica.id()) != replica.id() {
            visits.clear();
            worker.record_success();
            continue;
        }
        let now_ms = replica.clock_ms();
        if let Some(apple) = &providers.apple
            && apple.expires_at() < timestamp_from_ms(now_ms + CERT_EXPIRY_WARNING_MS)
            && warned_ms + DAY_MS < now_ms
        {
            warned_ms = now_ms;
            tracing::warn!(end = %apple.expires_at(), "renew the Apple Wallet certificate: passes are not offered after it expires");
        }
        let [apple, google] = [(); 2].map(|()| CircuitBreaker(AtomicBool::new(false), worker));
        let round = UpdateRound { worker, replica, providers, composer, apple, google };
        let _busy = worker.begin_work().await;
        let done = round.run(&mut visits).await;
        // Keep reporting an outage during the idle rounds between retries, until all failed updates have
        // succeeded.
        is_down |= round.apple.0.into_inner() || round.google.0.into_inner();
        is_down &= visits.values().any(|visit| visit.failures > 0);
        match is_down || done.is_err() {
            true => worker.record_error(),
            false => worker.record_success(),
        }
        if let Err(failure) = done {
            tracing::warn!(%failure, "failed to read wallet pass registrations; will retry");
        }
    }
}

/// A performance's catalog state, used to detect changes.
#[derive(Clone, Copy, PartialEq, Eq)]
struct CatalogVersion {
    id: PerformanceId,
    starts_at_ms: u64,
    /// The versions of the performance, its event, its venue and its hall.
    versions: [u64; 4],
}

/// The result of the last check of a performance's wallet passes, and when the next is due.
struct LastCheck {
    listing: CatalogVersion,
    next_at: Instant,
    failures: u32,
}

/// A pass that needs an update.
struct PassUpdate {
    registration: Registration,
    pass: Pass,
    fingerprint: u64,
}

impl PassUpdate {
    fn key_and_fingerprint(&self) -> (RegistrationKey, u64) {
        (self.registration.key.clone(), self.fingerprint)
    }
}

/// One check of all performances.
struct UpdateRound<'r> {
    worker: &'r Worker,
    replica: &'r Replica,
    providers: &'r Providers,
    composer: &'r dyn PassComposer,
    apple: CircuitBreaker<'r>,
    google: CircuitBreaker<'r>,
}

impl UpdateRound<'_> {
    async fn run(&self, visits: &mut BTreeMap<PerformanceId, LastCheck>) -> Result<(), Failure> {
        let registered = BTreeSet::from_iter(self.replica.snapshot()?.wallets().performances()?);
        visits.retain(|id, _visit| registered.contains(id));
        let mut due = BTreeMap::<u32, Vec<CatalogVersion>>::new();
        for listing in registered.into_iter().filter_map(|id| self.catalog_version(id)) {
            if visits
                .get(&listing.id)
                .is_none_or(|last| last.listing != listing || last.next_at <= Instant::now())
            {
                due.entry(listing.id.partition()).or_default().push(listing);
            }
        }
        let venues: Vec<_> = due.into_values().map(|listings| self.update_venue(listings)).collect();
        for (listing, is_done) in stream::iter(venues).buffer_unordered(MAX_CONCURRENT_VENUES).concat().await
        {
            let before = visits.get(&listing.id).map_or(0, |last| last.failures);
            let (failures, pause) = match is_done {
                true => (0, self.providers.recheck),
                false => {
                    (before + 1, Backoff::exponential(POLL_INTERVAL, self.providers.recheck).delay(before))
                }
            };
            visits.insert(listing.id, LastCheck { listing, next_at: Instant::now() + pause, failures });
        }
        Ok(())
    }

    fn catalog_version(&self, id: PerformanceId) -> Option<CatalogVersion> {
        let catalog = self.replica.catalog_cache().read();
        let of = catalog.performance(id)?;
        let stamps = [
            &of.stamp,
            &catalog.event(of.event)?.stamp,
            &catalog.venue(of.venue)?.stamp,
            &catalog.hall(of.hall)?.stamp,
        ];
        Some(CatalogVersion {
            id,
            starts_at_ms: of.schedule.starts_at_ms,
            versions: stamps.map(|stamp| stamp.version),
        })
    }

    /// Updates a venue's performances, and returns for each whether all passes are up to date. Stops at the
    /// first failure, so that an unreachable venue costs only one timeout.
    async fn update_venue(&self, listings: Vec<CatalogVersion>) -> Vec<(CatalogVersion, bool)> {
        let mut visited: Vec<_> = listings.into_iter().map(|listing| (listing, false)).collect();
        for (listing, is_done) in &mut visited {
            match self.update_performance(*listing).await {
                Ok(done) => *is_done = done,
                Err(failure) => {
                    tracing::warn!(performance = %listing.id, %failure, "failed to update a performance's wallet passes; will retry");
                    break;
                }
            }
        }
        visited
    }

    async fn update_performance(&self, listing: CatalogVersion) -> Result<bool, Failure> {
        let is_over = listing.starts_at_ms.saturating_add(REGISTRATION_RETENTION_MS) < self.replica.now_ms();
        let mut after = None;
        let mut is_done = true;
        loop {
            if self.worker.is_draining() {
                return Ok(false);
            }
            let page = self.replica.snapshot()?.wallets().performance_registrations(
                listing.id,
                after.as_ref(),
                PAGE_SIZE,
            )?;
            let Some(last) = page.last() else { return Ok(is_done) };
            after = Some(last.key.clone());
            let (ended, page): (Vec<_>, Vec<_>) = page.into_iter().partition(|known| {
                is_over && !known.key.pass.is_for_subscription() && !self.is_at_google(known)
            });
            self.submit_unless_empty(Command::Unregister, ended.into_iter().map(|known| known.key).collect())
                .await?;
            let (google, apple): (Vec<_>, Vec<_>) = self
                .revise_outdated_passes(page, is_over)
                .await?
                .into_iter()
                .partition(|update| update.registration.key.device == Device::Google);
            let (pushed, written) =
                tokio::try_join!(self.push_to_apple(&apple), self.write_to_google(&google))?;
            is_done &= pushed && written;
        }
    }

    fn is_at_google(&self, registration: &Registration) -> bool {
        registration.key.device == Device::Google && self.providers.google.is_some()
    }

    /// Returns the passes that need an update. Their new revision is committed first, because a notified
    /// phone requests it immediately. Unregisters the passes that have ended and are up to date.
    async fn revise_outdated_passes(
        &self,
        page: Vec<Registration>,
        is_over: bool,
    ) -> Result<Vec<PassUpdate>, Failure> {
        let ids: BTreeSet<_> = page.iter().map(|known| known.key.pass.ticket.order()).collect();
        let ids = Vec::from_iter(ids);
        let records = RemoteRecords::fetch(self.replica, &ids).await?;
        let orders = fetch_orders(self.replica, ids).await?;
        let mut owed = Vec::new();
        let mut revised = Vec::new();
        let mut ended = Vec::new();
        let retained_from =
            timestamp_from_ms(self.replica.now_ms().saturating_sub(REGISTRATION_RETENTION_MS));
        for registration in page {
            let id = &registration.key.pass;
            let is_over = is_over && !id.is_for_subscription();
            let order = orders.iter().find(|order| order.id == id.ticket.order());
            let pass = order.map(|order| self.composer.pass_with_records(order, &records, id)).transpose()?;
            let Some(mut pass) = pass.flatten() else {
                ended.extend(is_over.then_some(registration.key));
                continue;
            };
            let has_ended = is_over || pass.occasion.expires_at.timestamp() < retained_from;
            if has_ended && self.is_at_google(&registration) {
                pass.attendee = None;
            }
            // A void series pass has the expiry of its first performance, so phones must learn of it first.
            let is_current = registration.is_settled && registration.fingerprint == Some(pass.fingerprint());
            if is_current && has_ended {
                ended.push(registration.key);
                continue;
            }
            let update = PassUpdate { fingerprint: pass.fingerprint(), registration, pass };
            if update.registration.fingerprint != Some(update.fingerprint) {
                revised.push(update.key_and_fingerprint());
            } else if update.registration.is_settled {
                continue;
            }
            owed.push(update);
        }
        self.submit_unless_empty(Command::Revise, revised).await?;
        self.submit_unless_empty(Command::Unregister, ended).await?;
        Ok(owed)
    }

    /// Sends one push to each Apple device for all of its passes. Returns whether every push got a response.
    async fn push_to_apple(&self, updates: &[PassUpdate]) -> Result<bool, Failure> {
        let Some(apple) = &self.providers.apple else { return Ok(true) };
        let tokens: BTreeSet<_> = updates.iter().map(|update| &update.registration.push_token).collect();
        let pushes = tokens.iter().map(|token| apple.push(token)).collect();
        let answers = self.apple.call_all("Apple", pushes).await;
        let answers: BTreeMap<_, _> = tokens.into_iter().zip(answers).collect();
        let mut taken = Vec::new();
        let mut gone = Vec::new();
        for update in updates {
            match answers[&update.registration.push_token] {
                Some(PushOutcome::Taken) => taken.push(update.key_and_fingerprint()),
                Some(PushOutcome::Gone) => gone.push(update.registration.key.clone()),
                None => {}
            }
        }
        self.submit_unless_empty(Command::Settle, taken).await?;
        self.submit_unless_empty(Command::Unregister, gone).await?;
        Ok(answers.values().all(Option::is_some))
    }

    /// Writes the pass classes and their objects to Google Wallet. Returns whether all writes succeeded.
    async fn write_to_google(&self, updates: &[PassUpdate]) -> Result<bool, Failure> {
        let (Some(google), Some(first)) = (&self.providers.google, updates.first()) else { return Ok(true) };
        let now = timestamp_from_ms(self.replica.clock_ms());
        let logo_url = self.composer.logo_url(first.registration.key.performance);
        let classes: BTreeMap<_, _> =
            updates.iter().map(|update| (&update.pass.occasion.id, &update.pass.occasion)).collect();
        let writes =
            classes.into_values().map(|class| google.write_class_with_logo(class, logo_url.as_deref(), now));
        let writes = writes.collect();
        if self.google.call_all("Google", writes).await.contains(&None) {
            return Ok(false);
        }
        let writes = updates.iter().map(|update| google.write_object(&update.pass, now)).collect();
        let answers = self.google.call_all("Google", writes).await;
        let taken = updates
            .iter()
            .zip(&answers)
            .filter_map(|(update, answer)| answer.map(|()| update.key_and_fingerprint()))
            .collect();
        self.submit_unless_empty(Command::Settle, taken).await?;
        Ok(answers.iter().all(Option::is_some))
    }

    /// Proposes a command that cannot be rejected, unless `items` is empty.
    async fn submit_unless_empty<T>(
        &self,
        command: fn(Vec<T>) -> Command,
        items: Vec<T>,
    ) -> Result<(), Failure> {
        if items.is_empty() {
            return Ok(());
        }
        self.replica.submit(None, command(items)).await.map(drop)
    }
}

/// Skips a provider for the rest of a round once it is unavailable, so that it does not delay the other one.
/// No call starts during a shutdown or after a loss of leadership.
struct CircuitBreaker<'w>(AtomicBool, &'w Worker);

impl CircuitBreaker<'_> {
    async fn call_all<T>(
        &self,
        provider: &str,
        calls: Vec<impl Future<Output = Result<T, WalletError>>>,
    ) -> Vec<Option<T>> {
        let calls: Vec<_> = calls.into_iter().map(|call| self.call(provider, call)).collect();
        stream::iter(calls).buffered(MAX_CONCURRENT_CALLS).collect().await
    }

    async fn call<T>(&self, provider: &str, call: impl Future<Output = Result<T, WalletError>>) -> Option<T> {
        if self.0.load(Ordering::Relaxed) || self.1.is_draining() {
            return None;
        }
        let answer = call.await;
        if let Err(error) = &answer {
            tracing::warn!(provider, %error, "failed to update a wallet pass; will retry");
            self.0.fetch_or(error.is_outage(), Ordering::Relaxed);
        }
        answer.ok()
    }
}
