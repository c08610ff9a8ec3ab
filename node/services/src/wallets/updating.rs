//! Keeps wallet passes in sync with their tickets. Runs on the leader of the group that stores the pass
//! registrations.
//!
//! It polls instead of waiting for events, so no change can be missed. A performance's passes are rebuilt and
//! compared by fingerprint when the catalog changes the performance, when this node becomes leader, and every
//! `recheck`. A ticket's code includes the start time, so rescheduling changes every pass, at Google too.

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
use marquee_wallets::{Pass, Providers, Pushed, WalletError};
use tokio::time::Instant;

use super::{Composer, orders, timestamp};

/// The interval for polling the catalog. Also the first retry delay, which doubles up to `recheck`.
const LOOK: Duration = Duration::from_secs(1);
/// The number of registrations per read and per command.
const PAGE: usize = 100;
const VENUES_AT_ONCE: usize = 4;
const CALLS_AT_ONCE: usize = 4;
const DAY_MS: u64 = 24 * 3_600_000;
/// How long registrations are kept after the start time, because a performance may be rescheduled after it
/// has passed.
const KEPT_MS: u64 = 7 * DAY_MS;
/// How long before Apple's certificate expires a daily warning is logged.
const RENEWAL_MS: u64 = 30 * DAY_MS;

/// Updates passes whenever this node leads the registrations' group. Returns only if no wallet provider is
/// configured.
pub async fn update_all(replica: Replica, providers: Arc<Providers>, composer: Arc<dyn Composer>) {
    if providers.apple.is_none() && providers.google.is_none() {
        return;
    }
    let worker = replica.worker("wallet-passes");
    worker.run_on_leader(|| update_passes(&worker, &replica, &providers, &*composer)).await;
}

async fn update_passes(worker: &Worker, replica: &Replica, providers: &Providers, composer: &dyn Composer) {
    let (mut visits, mut warned_ms, mut is_down) = (BTreeMap::new(), 0, false);
    loop {
        tokio::time::sleep(LOOK).await;
        if replica.context().group(Wallets::OWNER, replica.id()) != replica.id() {
            visits.clear();
            worker.succeeded();
            continue;
        }
        let now_ms = replica.clock_ms();
        if let Some(apple) = &providers.apple
            && apple.expires_at() < timestamp(now_ms + RENEWAL_MS)
            && warned_ms + DAY_MS < now_ms
        {
            warned_ms = now_ms;
            tracing::warn!(end = %apple.expires_at(), "renew the Apple Wallet certificate: passes are not offered after it expires");
        }
        let [apple, google] = [(); 2].map(|()| Outage(AtomicBool::new(false), worker));
        let round = Round { worker, replica, providers, composer, apple, google };
        let _busy = worker.admit().await;
        let done = round.run(&mut visits).await;
        // Keep reporting an outage during the idle rounds between retries, until all failed updates have
        // succeeded.
        is_down |= round.apple.0.into_inner() || round.google.0.into_inner();
        is_down &= visits.values().any(|visit| visit.failures > 0);
        match is_down || done.is_err() {
            true => worker.failed(),
            false => worker.succeeded(),
        }
        if let Err(failure) = done {
            tracing::warn!(%failure, "failed to read wallet pass registrations; will retry");
        }
    }
}

/// A performance's catalog state, used to detect changes.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Listing {
    id: PerformanceId,
    starts_at_ms: u64,
    /// The versions of the performance, its event, its venue and its hall.
    versions: [u64; 4],
}

/// The result of the last check of a performance's wallet passes, and when the next is due.
struct Visit {
    listing: Listing,
    next_at: Instant,
    failures: u32,
}

/// A pass that needs an update.
struct Update {
    registration: Registration,
    pass: Pass,
    fingerprint: u64,
}

impl Update {
    fn named(&self) -> (RegistrationKey, u64) {
        (self.registration.key.clone(), self.fingerprint)
    }
}

/// One check of all performances.
struct Round<'r> {
    worker: &'r Worker,
    replica: &'r Replica,
    providers: &'r Providers,
    composer: &'r dyn Composer,
    apple: Outage<'r>,
    google: Outage<'r>,
}

impl Round<'_> {
    async fn run(&self, visits: &mut BTreeMap<PerformanceId, Visit>) -> Result<(), Failure> {
        let registered = BTreeSet::from_iter(self.replica.snapshot()?.wallets().performances()?);
        visits.retain(|id, _visit| registered.contains(id));
        let mut due = BTreeMap::<u32, Vec<Listing>>::new();
        for listing in registered.into_iter().filter_map(|id| self.listing(id)) {
            if visits
                .get(&listing.id)
                .is_none_or(|last| last.listing != listing || last.next_at <= Instant::now())
            {
                due.entry(listing.id.partition()).or_default().push(listing);
            }
        }
        let venues: Vec<_> = due.into_values().map(|listings| self.venue(listings)).collect();
        for (listing, is_done) in stream::iter(venues).buffer_unordered(VENUES_AT_ONCE).concat().await {
            let before = visits.get(&listing.id).map_or(0, |last| last.failures);
            let (failures, pause) = match is_done {
                true => (0, self.providers.recheck),
                false => (before + 1, Backoff::exponential(LOOK, self.providers.recheck).delay(before)),
            };
            visits.insert(listing.id, Visit { listing, next_at: Instant::now() + pause, failures });
        }
        Ok(())
    }

    fn listing(&self, id: PerformanceId) -> Option<Listing> {
        let catalog = self.replica.catalog_copy().read();
        let of = catalog.performance(id)?;
        let stamps = [
            &of.stamp,
            &catalog.event(of.event)?.stamp,
            &catalog.venue(of.venue)?.stamp,
            &catalog.hall(of.hall)?.stamp,
        ];
        Some(Listing {
            id,
            starts_at_ms: of.schedule.starts_at_ms,
            versions: stamps.map(|stamp| stamp.version),
        })
    }

    /// Updates a venue's performances, and returns for each whether all passes are up to date. Stops at the
    /// first failure, so that an unreachable venue costs only one timeout.
    async fn venue(&self, listings: Vec<Listing>) -> Vec<(Listing, bool)> {
        let mut visited: Vec<_> = listings.into_iter().map(|listing| (listing, false)).collect();
        for (listing, is_done) in &mut visited {
            match self.performance(*listing).await {
                Ok(done) => *is_done = done,
                Err(failure) => {
                    tracing::warn!(performance = %listing.id, %failure, "failed to update a performance's wallet passes; will retry");
                    break;
                }
            }
        }
        visited
    }

    async fn performance(&self, listing: Listing) -> Result<bool, Failure> {
        let is_over = listing.starts_at_ms.saturating_add(KEPT_MS) < self.replica.now_ms();
        let (mut after, mut is_done) = (None, true);
        loop {
            if self.worker.is_draining() {
                return Ok(false);
            }
            let page = self.replica.snapshot()?.wallets().of_performance(listing.id, after.as_ref(), PAGE)?;
            let Some(last) = page.last() else { return Ok(is_done) };
            after = Some(last.key.clone());
            if is_over {
                self.note(Command::Unregister, page.into_iter().map(|known| known.key).collect()).await?;
                continue;
            }
            let (google, apple): (Vec<_>, Vec<_>) = self
                .revise(page)
                .await?
                .into_iter()
                .partition(|update| update.registration.key.device == Device::Google);
            let (pushed, written) = tokio::try_join!(self.push(&apple), self.write(&google))?;
            is_done &= pushed && written;
        }
    }

    /// Returns the passes that need an update. Their new revision is committed first, because a notified
    /// phone requests it immediately.
    async fn revise(&self, page: Vec<Registration>) -> Result<Vec<Update>, Failure> {
        let ids: BTreeSet<_> = page.iter().map(|known| known.key.pass.ticket.order()).collect();
        let orders = orders(self.replica, ids.into_iter().collect()).await?;
        let (mut owed, mut revised) = (Vec::new(), Vec::new());
        for registration in page {
            let id = &registration.key.pass;
            let Some(order) = orders.iter().find(|order| order.id == id.ticket.order()) else { continue };
            let Some(pass) = self.composer.pass(order, id)? else { continue };
            let update = Update { fingerprint: pass.fingerprint(), registration, pass };
            if update.registration.fingerprint != Some(update.fingerprint) {
                revised.push(update.named());
            } else if update.registration.is_settled {
                continue;
            }
            owed.push(update);
        }
        self.note(Command::Revise, revised).await?;
        Ok(owed)
    }

    /// Sends one push to each Apple device for all of its passes. Returns whether every push got a response.
    async fn push(&self, updates: &[Update]) -> Result<bool, Failure> {
        let Some(apple) = &self.providers.apple else { return Ok(true) };
        let tokens: BTreeSet<_> = updates.iter().map(|update| &update.registration.push_token).collect();
        let pushes = tokens.iter().map(|token| apple.push(token)).collect();
        let answers = self.apple.calls("Apple", pushes).await;
        let answers: BTreeMap<_, _> = tokens.into_iter().zip(answers).collect();
        let (mut taken, mut gone) = (Vec::new(), Vec::new());
        for update in updates {
            match answers[&update.registration.push_token] {
                Some(Pushed::Taken) => taken.push(update.named()),
                Some(Pushed::Gone) => gone.push(update.registration.key.clone()),
                None => {}
            }
        }
        self.note(Command::Settle, taken).await?;
        self.note(Command::Unregister, gone).await?;
        Ok(answers.values().all(Option::is_some))
    }

    /// Writes the pass class and its objects to Google Wallet. Returns whether all writes succeeded.
    async fn write(&self, updates: &[Update]) -> Result<bool, Failure> {
        let (Some(google), Some(first)) = (&self.providers.google, updates.first()) else { return Ok(true) };
        let now = timestamp(self.replica.clock_ms());
        if self.google.call("Google", google.write_class(&first.pass.occasion, now)).await.is_none() {
            return Ok(false);
        }
        let writes = updates.iter().map(|update| google.write_object(&update.pass, now)).collect();
        let answers = self.google.calls("Google", writes).await;
        let taken = updates
            .iter()
            .zip(&answers)
            .filter_map(|(update, answer)| answer.map(|()| update.named()))
            .collect();
        self.note(Command::Settle, taken).await?;
        Ok(answers.iter().all(Option::is_some))
    }

    /// Proposes a command that cannot be rejected, unless `items` is empty.
    async fn note<T>(&self, command: fn(Vec<T>) -> Command, items: Vec<T>) -> Result<(), Failure> {
        if items.is_empty() {
            return Ok(());
        }
        self.replica.ask::<Wallets>(None, command(items)).await.map(drop)
    }
}

/// Skips a provider for the rest of a round once it is unavailable, so that it does not delay the other one.
/// No call starts during a shutdown or after a loss of leadership.
struct Outage<'w>(AtomicBool, &'w Worker);

impl Outage<'_> {
    async fn calls<T>(
        &self,
        provider: &str,
        calls: Vec<impl Future<Output = Result<T, WalletError>>>,
    ) -> Vec<Option<T>> {
        let calls: Vec<_> = calls.into_iter().map(|call| self.call(provider, call)).collect();
        stream::iter(calls).buffered(CALLS_AT_ONCE).collect().await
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
