//! [`SalesService`], through which the features reach a group's ledger, and the lookups and validation that they share.
//!
//! The ledger makes all decisions about seats and money. The service combines its data with the catalog's. Each
//! feature adds its own methods in its own folder, such as [`holds`](crate::holds) and [`orders`](crate::orders).
//!
//! **Architecture invariant**: nothing here decides whether a seat is available.

pub mod input;
mod replay;
pub(crate) mod sellers;

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;

use arc_swap::ArcSwap;
use jiff::tz::TimeZone;
use marquee_cluster::availability::PublicAvailability;
use marquee_cluster::opaque_arc::OpaqueArc;
use marquee_cluster::public_cache::SeatAvailability;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_cluster::trace::BOOKING_TARGET;
use marquee_config::{GatewayKind, NO_GATEWAY};
use marquee_ledger::store::read::Availability;
use marquee_ledger::store::tables::AreaCount;
use marquee_ledger::store::{read, rows_read};
use marquee_ledger::{
    Command, EventId, HallId, Order, OrderId, Outcome, PerformanceId, Refusal, Request, RequestKey,
};
use marquee_replication::GroupId;
use marquee_state::catalog::entity::{Event, Hall, Performance, Venue};
use marquee_state::organizations::{Capability, Resource};
use marquee_state::partition::Partition;
pub use sellers::LegalSeller;

use crate::catalog::hall::{HallMap, HallMapCache};
use crate::checkout::decline_limit;
use crate::holds::live::{LiveUpdates, SeatSnapshot, SeatWatch};
use crate::holds::unpaid_limit::{UnpaidLimitExceeded, UnpaidSeatLimiter};
use crate::holds::{early_refusal, resizing};
use crate::orders::guest_linking;
use crate::packages;
use crate::pricing::code_guesses;
use crate::tickets::codes::TicketKeys;

/// The sales service. Cheap to clone.
#[derive(Clone)]
pub struct SalesService(pub(crate) OpaqueArc<SalesServiceInner>);

pub(crate) struct SalesServiceInner {
    pub(crate) replica: Replica,
    pub(crate) live: Arc<LiveUpdates>,
    halls: HallMapCache,
    pub(crate) keys: Arc<TicketKeys>,
    pub(crate) settings: ArcSwap<SalesSettings>,
    pub(crate) unpaid: Arc<UnpaidSeatLimiter>,
    pub(crate) guesses: code_guesses::GuessLimiter,
    pub(crate) payments: parking_lot::Mutex<decline_limit::PaymentAttempts>,
    pub(crate) previews: early_refusal::Previews,
    pub(crate) import_searches: guest_linking::ImportSearches,
    pub(crate) event_packages: packages::EventPackages,
    pub(crate) size_locks: [tokio::sync::RwLock<()>; resizing::SIZE_LOCKS],
}

pub(crate) struct SalesSettings {
    gateway: GatewayKind,
    /// The settings with the operator's default fee.
    pub(crate) organizations: marquee_config::OrganizationSettings,
    /// The seller's name from the settings.
    seller: String,
    /// The seller's street address from the settings.
    seller_address: String,
    /// Whether e-mail is enabled.
    pub(crate) writes: bool,
}

impl SalesSettings {
    fn new(settings: &marquee_config::Cluster) -> Self {
        Self {
            gateway: settings.payments.gateway,
            organizations: settings.organizations.clone(),
            seller: settings.seller.name.clone(),
            seller_address: settings.seller.address.clone(),
            writes: settings.mail.is_enabled(),
        }
    }
}

/// The reason a sales operation failed.
#[derive(Debug, thiserror::Error)]
pub enum SalesError {
    /// The ledger rejected the command. Nothing changed.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The caller's network is over its unpaid-seat limit. No command was submitted.
    #[error(transparent)]
    TooMuchUnpaid(#[from] UnpaidLimitExceeded),
    /// The operator has suspended the seller. No command was submitted.
    #[error("the organizer's sales are suspended")]
    Suspended,
    /// The group failed or did not respond.
    #[error(transparent)]
    Failed(#[from] Failure),
}

impl SalesError {
    /// Returns whether the command may have been applied despite the error.
    pub(crate) const fn may_have_applied(&self) -> bool {
        match self {
            Self::Refused(_) | Self::TooMuchUnpaid(_) | Self::Suspended => false,
            Self::Failed(failure) => match failure {
                Failure::OutcomeUnknown | Failure::Broken(_) | Failure::Store(_) => true,
                Failure::Overloaded
                | Failure::Untimed
                | Failure::Stopping
                | Failure::NotHome { .. }
                | Failure::Moved { .. }
                | Failure::KeyReused
                | Failure::TooNew { .. }
                | Failure::Confined
                | Failure::TooLarge => false,
            },
        }
    }
}

/// A performance with its event, venue and hall from the catalog.
#[derive(Clone)]
pub struct PerformanceDetails {
    /// The performance itself.
    pub performance: Arc<Performance>,
    /// The performance's event.
    pub event: Arc<Event>,
    /// The performance's venue.
    pub venue: Arc<Venue>,
    /// The performance's hall.
    pub hall: Arc<Hall>,
    /// The venue's time zone.
    pub zone: TimeZone,
}

impl PerformanceDetails {
    /// Returns whether this is a gift card or pass. The event then has its name, and the hall has none.
    #[must_use]
    pub fn is_undated(&self) -> bool {
        self.performance.is_undated()
    }

    /// Returns whether the performance has numbered seats. Without them, pages offer no seat tools.
    #[must_use]
    pub fn has_seats(&self) -> bool {
        has_seats(&self.hall, self.performance.seat_map_version)
    }

    /// Returns the start of the performance, or for an order of cards its time of sale.
    #[must_use]
    pub fn supplied_at_ms(&self, order: &Order) -> u64 {
        if self.is_undated() { order.placed_at_ms } else { self.performance.schedule.starts_at_ms }
    }
}

/// Returns whether a version of a hall's seat map has numbered seats.
#[must_use]
pub fn has_seats(hall: &Hall, seat_map_version: u32) -> bool {
    hall.map_summary(seat_map_version).is_some_and(|summary| summary.seats > 0)
}

/// A consistent snapshot of a performance's seats.
pub struct SeatMapState {
    /// The performance's terms and seat counts.
    pub performance: read::Performance,
    /// The status of every seat and area.
    pub availability: Availability,
    /// The seats' positions and labels.
    pub map: Arc<HallMap>,
}

impl SalesService {
    /// Creates the sales service for `replica`. `live` and `unpaid` must be registered as its listeners.
    #[must_use]
    pub fn new(
        replica: Replica,
        live: Arc<LiveUpdates>,
        unpaid: Arc<UnpaidSeatLimiter>,
        keys: Arc<TicketKeys>,
        settings: &marquee_config::Cluster,
    ) -> Self {
        Self(OpaqueArc::new(SalesServiceInner {
            replica,
            live,
            halls: HallMapCache::new(),
            keys,
            settings: ArcSwap::from_pointee(SalesSettings::new(settings)),
            unpaid,
            guesses: code_guesses::GuessLimiter::default(),
            payments: parking_lot::Mutex::default(),
            previews: early_refusal::Previews::default(),
            import_searches: guest_linking::ImportSearches::new(),
            event_packages: packages::EventPackages::new(),
            size_locks: std::array::from_fn(|_index| tokio::sync::RwLock::new(())),
        }))
    }

    /// Applies changed settings. The outbox must already have `providers`, so that it can charge every new order.
    pub fn apply_settings(&self, settings: &marquee_config::Cluster, providers: &crate::ProviderClients) {
        let gateway = providers.gateway_kind.unwrap_or(settings.payments.gateway);
        self.0.unpaid.set_limit(settings.selling.places_per_address);
        self.0.settings.store(Arc::new(SalesSettings { gateway, ..SalesSettings::new(settings) }));
    }

    /// Returns the seller's name to store on an order.
    #[must_use]
    pub fn seller_name(&self) -> String {
        self.0.settings.load().seller.clone()
    }

    /// Returns the replica through which the service reads and writes.
    #[must_use]
    pub fn replica(&self) -> &Replica {
        &self.0.replica
    }

    /// Returns the name of the configured payment gateway, or [`NO_GATEWAY`].
    #[must_use]
    pub fn gateway_name(&self) -> &'static str {
        if !self.0.replica.context().has_gateway() {
            return NO_GATEWAY;
        }
        match self.0.settings.load().gateway {
            GatewayKind::Sandbox => "sandbox",
            GatewayKind::Stripe => "stripe",
            GatewayKind::None => NO_GATEWAY,
        }
    }

    /// Returns the maximum number of seats per hold.
    #[must_use]
    pub fn max_seats_per_hold(&self) -> u32 {
        self.0.replica.current_limits().places_per_hold_max
    }

    /// Returns the keys that sign ticket codes.
    #[must_use]
    pub fn ticket_keys(&self) -> &TicketKeys {
        &self.0.keys
    }

    /// Returns a published performance from the catalog.
    #[must_use]
    pub fn performance(&self, id: PerformanceId) -> Option<Arc<Performance>> {
        self.0.replica.catalog_cache().read().performance(id).cloned()
    }

    /// Returns a performance, published or not. Use this for its owner and for existing sales, since this
    /// node's catalog copy may not have the publication yet.
    #[must_use]
    pub fn performance_or_draft(&self, id: PerformanceId) -> Option<Arc<Performance>> {
        self.0.replica.catalog_cache().read().performance_or_draft(id).cloned()
    }

    /// Returns a published performance with its event, venue and hall.
    #[must_use]
    pub fn performance_details(&self, id: PerformanceId) -> Option<PerformanceDetails> {
        self.performance_details_or_draft(id).filter(|details| {
            !details.event.is_draft()
                && self.0.replica.catalog_cache().read().is_published(&details.performance)
        })
    }

    /// Like [`performance_details`](Self::performance_details), but includes drafts, which only their owner may see,
    /// and the undated performances of gift cards and passes.
    #[must_use]
    pub fn performance_details_or_draft(&self, id: PerformanceId) -> Option<PerformanceDetails> {
        let catalog = self.0.replica.catalog_cache().read();
        let performance = Arc::clone(catalog.performance_or_draft(id)?);
        Some(PerformanceDetails {
            event: Arc::clone(catalog.event_or_draft(performance.event)?),
            venue: Arc::clone(catalog.venue(performance.venue)?),
            hall: catalog.performance_hall(&performance)?,
            zone: catalog.time_zone(performance.venue),
            performance,
        })
    }

    /// Returns an event's note for visitors, as plain text that may have line breaks. It is withheld while the seller
    /// may not send announcements.
    #[must_use]
    pub fn visitor_note(&self, event: EventId) -> Option<String> {
        let catalog = self.0.replica.catalog_cache().read();
        let note = catalog.visitor_note(event)?;
        catalog.allows(Capability::Announce, Resource::Event(event)).then(|| note.to_owned())
    }

    /// Returns the seat map version that a performance uses.
    ///
    /// # Errors
    /// If storage fails or the map is missing.
    pub fn seat_map(&self, performance: &Performance) -> Result<Arc<HallMap>, Failure> {
        let hall = performance.hall;
        let version = performance.seat_map_version;
        // This map changes with the product's name, so it is not cached.
        if performance.is_undated()
            && let Some(map) = self.0.replica.catalog_cache().read().undated_seat_map(performance)
            && let Some(map) = HallMap::new(hall, version, map)
        {
            return Ok(Arc::new(map));
        }
        self.hall_map(hall, version)
    }

    /// Returns a version of a hall's seat map.
    ///
    /// # Errors
    /// If storage fails or the map is missing.
    pub fn hall_map(&self, hall: HallId, version: u32) -> Result<Arc<HallMap>, Failure> {
        self.0.halls.get(hall, version, || self.0.replica.seat_map(hall, version))
    }

    /// Returns a consistent snapshot of a performance's seats.
    ///
    /// # Errors
    /// If storage fails.
    pub fn current_seats(&self, id: PerformanceId) -> Result<Option<SeatMapState>, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        let Some(performance) = ledger.performance(id)?.filter(|known| !known.terms.is_undated()) else {
            return Ok(None);
        };
        let Some(availability) = ledger.availability(id)? else { return Ok(None) };
        let hall = performance.terms.hall;
        let version = performance.terms.layout_version;
        let map = self.0.halls.get(hall, version, || Ok(snapshot.catalog().seat_map(hall, version)?))?;
        Ok(Some(SeatMapState { performance, availability, map }))
    }

    /// Returns a performance's current terms and seat counts from the ledger.
    ///
    /// # Errors
    /// If storage fails.
    pub fn ledger_performance(&self, id: PerformanceId) -> Result<Option<read::Performance>, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.performance(id)?)
    }

    /// Returns the capacity and the tickets of each of a performance's areas from the ledger.
    ///
    /// # Errors
    /// If storage fails.
    pub fn area_counts(&self, id: PerformanceId) -> Result<Vec<AreaCount>, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.area_counts(id)?)
    }

    /// Returns the counts of all seats of performances, in the given order. They come from this node's replica of the
    /// group, or else from the leader's last report. Buyers see the [public ones](Self::public_availability).
    ///
    /// # Errors
    /// If storage fails.
    pub fn availability(&self, ids: &[PerformanceId]) -> Result<Vec<Option<SeatAvailability>>, Failure> {
        let mut snapshots: BTreeMap<GroupId, Option<Snapshot>> = BTreeMap::new();
        let context = self.0.replica.context();
        let mut all = Vec::with_capacity(ids.len());
        for id in ids {
            let owner = Partition::Venue(id.partition());
            let snapshot = match snapshots.entry(context.owning_group(owner, self.0.replica.id())) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(unknown) => {
                    let replica = self.0.replica.replica_for(owner);
                    unknown.insert(replica.map(|replica| replica.snapshot()).transpose()?)
                }
            };
            all.push(match snapshot {
                Some(snapshot) => {
                    let ledger = snapshot.ledger()?;
                    let areas = ledger.area_counts(*id)?;
                    ledger.performance(*id)?.map(|sold| availability_of(&sold).with_withheld(&areas))
                }
                None => context.spread.availability(*id),
            });
        }
        Ok(all)
    }

    /// Returns [`Replica::public_availability`] at the current time, which is unknown for an unknown performance.
    #[must_use]
    pub fn public_availability(&self, id: PerformanceId) -> PublicAvailability {
        let replica = &self.0.replica;
        let known = self.performance_or_draft(id);
        known.map(|known| replica.public_availability(&known, replica.now_ms())).unwrap_or_default()
    }

    /// Watches a performance's seats. Returns `None` if there are already `max` seat watchers.
    pub fn watch_seats(&self, id: PerformanceId, max: usize) -> Option<SeatWatch> {
        self.0.live.watch_seats(id, max)
    }

    /// Returns the snapshot from which a watch starts, or `None` if the performance does not exist.
    ///
    /// # Errors
    /// If storage fails.
    pub async fn begin_seat_watch(
        &self,
        id: PerformanceId,
        watch: &mut SeatWatch,
    ) -> Result<Option<Arc<SeatSnapshot>>, Failure> {
        watch.initial_snapshot(async || self.seat_statuses(id).await).await
    }

    /// Returns the status of every seat and area in the local replica, or `None` if the performance does not exist.
    ///
    /// # Errors
    /// If storage fails.
    pub async fn seat_statuses(&self, id: PerformanceId) -> Result<Option<Availability>, Failure> {
        let replica = self.0.replica.clone();
        // Reading a stadium's seats takes milliseconds, so use a blocking thread.
        let read = move || Ok::<_, Failure>(replica.snapshot()?.ledger()?.availability(id)?);
        tokio::task::spawn_blocking(rows_read::inherit(read)).await.map_err(|_stopped| Failure::Stopping)?
    }

    /// Submits a command to the ledger and returns its outcome.
    pub(crate) async fn submit(
        &self,
        key: Option<RequestKey>,
        command: Command,
    ) -> Result<Outcome, SalesError> {
        if let Command::Reprice(request) = &command {
            self.check_reprice_guess(request)?;
        }
        if let Some(order) = order_with_follow_up(&command) {
            self.0.replica.context().traces.record(order);
            tracing::debug!(target: BOOKING_TARGET, %order, "submitting a change to an order");
        }
        Ok(self.0.replica.submit_ledger(Request { key, command }).await?.result?)
    }
}

/// Returns the existing order for which a command may cause a refund, an e-mail or a webhook.
#[allow(clippy::wildcard_enum_match_arm, reason = "other commands only go without a trace")]
fn order_with_follow_up(command: &Command) -> Option<OrderId> {
    match command {
        Command::CancelTickets { order, .. } | Command::RefundOrder { order, .. } => Some(*order),
        Command::Cancel(cancellation) => Some(cancellation.order),
        Command::ChangeBuyer(change) | Command::CorrectBuyer(change) => Some(change.order),
        Command::SettleDebt(settlement) => Some(settlement.order),
        Command::TransferTicket { ticket, .. }
        | Command::AcceptTicket { ticket, .. }
        | Command::CallBackTicket { ticket } => Some(ticket.order()),
        _ => None,
    }
}

/// Computes a performance's availability from its seat and area counts.
#[must_use]
pub(crate) fn availability_of(sold: &read::Performance) -> SeatAvailability {
    sold.into()
}

/// Returns the error for an outcome that does not match its command, which is a bug.
pub(crate) fn unexpected_outcome(outcome: &impl std::fmt::Debug) -> SalesError {
    let what = format!("a ledger command returned an unexpected outcome: {outcome:?}");
    Failure::Broken(marquee_ledger::FatalError::Contradiction { what }).into()
}
