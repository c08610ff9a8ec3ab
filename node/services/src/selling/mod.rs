//! Ticket sales: seat availability, holds, orders and tickets.
//!
//! The ledger makes all decisions about seats and money. This module authorizes requests to it, combines
//! catalog and ledger data, and notifies waiting clients: browsers with an open seat map ([`live`]) and
//! buyers whose payment is in progress ([`Selling::settled`]).
//!
//! Reading order: [`hall`] (seat ids and labels), [`live`], [`rights`], [`unpaid`] (the unpaid-seat limit),
//! then the services [`holds`], [`orders`] and [`tickets`] with their [`codes`], `joining` (linking guest
//! orders), and the organizer's reports in [`books`].
//!
//! **Architecture invariant**: nothing here deals with JSON or HTTP status codes, and nothing here decides
//! whether a seat is available.

pub mod books;
pub mod codes;
pub mod hall;
pub mod holds;
mod joining;
pub mod live;
pub mod mirror;
pub mod orders;
pub mod rights;
mod tables;
pub mod tickets;
pub mod unpaid;

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use books::counted::Counts;
use codes::TicketKeys;
use hall::{HallMap, Halls};
use jiff::tz::TimeZone;
use live::{Base, Live, SeatWatch};
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_cluster::spread::Free;
use marquee_config::GatewayKind;
use marquee_ledger::read::{self, Availability};
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{Command, Key, Outcome, PerformanceId, Refusal, Request};
use marquee_replication::GroupId;
use marquee_state::catalog::entity::{Event, Hall, Performance, Venue};
use marquee_state::levels;
use marquee_state::partition::Partition;
use unpaid::{TooMuchUnpaid, Unpaid};

/// The sales service. Cheap to clone.
#[derive(Clone)]
pub struct Selling(Arc<Parts>);

struct Parts {
    replica: Replica,
    live: Arc<Live>,
    halls: Halls,
    keys: Arc<TicketKeys>,
    gateway: GatewayKind,
    /// The seller's name from the settings.
    seller: String,
    /// Whether e-mail is enabled.
    writes: bool,
    counts: Counts,
    unpaid: Arc<Unpaid>,
}

/// The reason a sales operation failed.
#[derive(Debug, thiserror::Error)]
pub enum NotDone {
    /// The ledger rejected the command. Nothing changed.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The caller's network is over its unpaid-seat limit. No command was submitted.
    #[error(transparent)]
    TooMuchUnpaid(#[from] TooMuchUnpaid),
    /// The group failed or did not respond.
    #[error(transparent)]
    Failed(#[from] Failure),
}

impl NotDone {
    /// Returns whether the command may have been applied despite the error.
    const fn may_be_done(&self) -> bool {
        match self {
            Self::Refused(_) | Self::TooMuchUnpaid(_) => false,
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
pub struct Showing {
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

/// A consistent snapshot of a performance's seats.
pub struct SeatsNow {
    /// The performance's terms and seat counts.
    pub performance: read::Performance,
    /// The status of every seat and area.
    pub availability: Availability,
    /// The seats' positions and labels.
    pub map: Arc<HallMap>,
}

impl Selling {
    /// Creates the sales service for `replica`. `live` and `unpaid` must be registered as its listeners.
    #[must_use]
    pub fn new(
        replica: Replica,
        live: Arc<Live>,
        unpaid: Arc<Unpaid>,
        keys: Arc<TicketKeys>,
        settings: &marquee_config::Cluster,
    ) -> Self {
        Self(Arc::new(Parts {
            replica,
            live,
            halls: Halls::new(),
            keys,
            gateway: settings.payments.gateway,
            seller: settings.seller.name.clone(),
            writes: settings.mail.is_sent(),
            counts: Counts::default(),
            unpaid,
        }))
    }

    /// Returns the buyer's language to store on an order. It is empty if this group sends no e-mail.
    #[must_use]
    pub fn language(&self, tag: &str) -> String {
        let writes = self.0.writes && self.0.replica.group().level() >= levels::MESSAGES;
        if writes { tag.to_owned() } else { String::new() }
    }

    /// Returns the seller's name to store on an order. It is empty if this group's feature level does not
    /// support it.
    #[must_use]
    pub fn seller(&self) -> String {
        if self.0.replica.group().level() >= levels::SELLERS { self.0.seller.clone() } else { String::new() }
    }

    /// Returns the name of the configured payment gateway.
    #[must_use]
    pub fn gateway(&self) -> &'static str {
        match self.0.gateway {
            GatewayKind::Sandbox => "sandbox",
            GatewayKind::Stripe => "stripe",
        }
    }

    /// Returns the maximum number of seats per hold.
    #[must_use]
    pub fn places_max(&self) -> u32 {
        self.0.replica.limits_now().places_per_hold_max
    }

    /// Returns the keys that sign ticket codes.
    #[must_use]
    pub fn keys(&self) -> &TicketKeys {
        &self.0.keys
    }

    /// Returns a published performance from the catalog.
    #[must_use]
    pub fn performance(&self, id: PerformanceId) -> Option<Arc<Performance>> {
        self.0.replica.catalog_copy().read().performance(id).cloned()
    }

    /// Returns a performance, published or not. Use this for its owner and for existing sales, since this
    /// node's catalog copy may not have the publication yet.
    #[must_use]
    pub fn performance_or_draft(&self, id: PerformanceId) -> Option<Arc<Performance>> {
        self.0.replica.catalog_copy().read().performance_or_draft(id).cloned()
    }

    /// Returns a published performance with its event, venue and hall.
    #[must_use]
    pub fn showing(&self, id: PerformanceId) -> Option<Showing> {
        self.showing_or_draft(id).filter(|showing| !showing.event.is_draft())
    }

    /// Like [`showing`](Self::showing), but includes drafts, which only their owner may see.
    #[must_use]
    pub fn showing_or_draft(&self, id: PerformanceId) -> Option<Showing> {
        let catalog = self.0.replica.catalog_copy().read();
        let performance = Arc::clone(catalog.performance_or_draft(id)?);
        Some(Showing {
            event: Arc::clone(catalog.event_or_draft(performance.event)?),
            venue: Arc::clone(catalog.venue(performance.venue)?),
            hall: Arc::clone(catalog.hall(performance.hall)?),
            zone: catalog.zone(performance.venue),
            performance,
        })
    }

    /// Returns the seat map version that a performance uses.
    ///
    /// # Errors
    /// If storage fails or the map is missing.
    pub fn map_of(&self, performance: &Performance) -> Result<Arc<HallMap>, Failure> {
        let (hall, version) = (performance.hall, performance.seat_map_version);
        self.0.halls.get(hall, version, || self.0.replica.seat_map(hall, version))
    }

    /// Returns a consistent snapshot of a performance's seats.
    ///
    /// # Errors
    /// If storage fails.
    pub fn seats_now(&self, id: PerformanceId) -> Result<Option<SeatsNow>, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        let Some(performance) = ledger.performance(id)? else { return Ok(None) };
        let Some(availability) = ledger.availability(id)? else { return Ok(None) };
        let (hall, version) = (performance.terms.hall, performance.terms.layout_version);
        let map = self.0.halls.get(hall, version, || Ok(snapshot.catalog().seat_map(hall, version)?))?;
        Ok(Some(SeatsNow { performance, availability, map }))
    }

    /// Returns a performance's current terms and seat counts from the ledger.
    ///
    /// # Errors
    /// If storage fails.
    pub fn sold(&self, id: PerformanceId) -> Result<Option<read::Performance>, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.performance(id)?)
    }

    /// Returns the available seat counts of performances, in the given order. They come from this node's
    /// replica of the group, or else from the leader's last report. The ledger stores the counts, so no seats
    /// are read.
    ///
    /// # Errors
    /// If storage fails.
    pub fn free(&self, ids: &[PerformanceId]) -> Result<Vec<Option<Free>>, Failure> {
        let mut snapshots: BTreeMap<GroupId, Option<Snapshot>> = BTreeMap::new();
        let context = self.0.replica.context();
        let mut all = Vec::with_capacity(ids.len());
        for id in ids {
            let owner = Partition::Venue(id.partition());
            let snapshot = match snapshots.entry(context.group(owner, self.0.replica.id())) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(unknown) => {
                    let replica = self.0.replica.replica_for(owner);
                    unknown.insert(replica.map(|replica| replica.snapshot()).transpose()?)
                }
            };
            all.push(match snapshot {
                Some(snapshot) => snapshot.ledger()?.performance(*id)?.map(|sold| free_of(&sold)),
                None => context.spread.free(*id),
            });
        }
        Ok(all)
    }

    /// Returns those of the performances that have no available seats.
    ///
    /// # Errors
    /// If storage fails.
    pub fn full(
        &self,
        ids: impl IntoIterator<Item = PerformanceId>,
    ) -> Result<BTreeSet<PerformanceId>, Failure> {
        let ids: Vec<_> = ids.into_iter().collect();
        let free = self.free(&ids)?;
        let listed = ids.into_iter().zip(free);
        Ok(listed
            .filter(|(_id, free)| free.is_some_and(|free| free.free == 0))
            .map(|(id, _free)| id)
            .collect())
    }

    /// Watches a performance's seats. Returns `None` if there are already `max` seat watchers.
    pub fn watch_seats(&self, id: PerformanceId, max: usize) -> Option<SeatWatch> {
        self.0.live.watch_seats(id, max)
    }

    /// Returns the snapshot from which a watch starts, or `None` if the performance does not exist.
    ///
    /// # Errors
    /// If storage fails.
    pub async fn begin_watch(
        &self,
        id: PerformanceId,
        watch: &mut SeatWatch,
    ) -> Result<Option<Arc<Base>>, Failure> {
        let replica = self.0.replica.clone();
        // Reading a stadium's seats takes milliseconds, so use a blocking thread.
        let read = async || {
            let read = move || Ok::<_, Failure>(replica.snapshot()?.ledger()?.availability(id)?);
            tokio::task::spawn_blocking(read).await.map_err(|_stopped| Failure::Stopping)?
        };
        watch.begin(read).await
    }

    /// Submits a command to the ledger and returns its outcome.
    async fn ask(&self, key: Option<Key>, command: Command) -> Result<Outcome, NotDone> {
        Ok(self.0.replica.ledger(Request { key, command }).await?.result?)
    }
}

/// Computes a performance's availability from its seat and area counts.
#[must_use]
pub fn free_of(sold: &read::Performance) -> Free {
    let sum = |count: fn(&read::AreaCounts) -> u32| {
        sold.areas.iter().fold(0u32, |sum, area| sum.saturating_add(count(area)))
    };
    let is_scheduled = sold.status == PerformanceStatus::Scheduled;
    let free = sold.seats.free.saturating_add(sum(|area| area.free));
    Free {
        free: if is_scheduled { free } else { 0 },
        capacity: sold.seats.capacity().saturating_add(sum(|area| area.free + area.held + area.booked)),
        is_scheduled,
    }
}

/// Returns the error for an outcome that does not match its command, which is a bug.
pub(crate) fn misplaced(outcome: &impl std::fmt::Debug) -> NotDone {
    let what = format!("a ledger command returned an unexpected outcome: {outcome:?}");
    Failure::Broken(marquee_ledger::Broken::Contradiction { what }).into()
}
