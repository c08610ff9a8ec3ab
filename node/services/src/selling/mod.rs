//! Selling: seats as they are just now, holds, orders and tickets.
//!
//! The ledger decides everything about seats and money. This room knows who may ask it for what, brings together what
//! the catalog and the ledger know, and tells those who wait: browsers that look at a seat map ([`live`]), and buyers
//! whose payment is under way ([`Selling::settled`]).
//!
//! Reading order: [`hall`] (ids and labels of seats), [`live`], [`rights`], [`unpaid`] (who keeps too much), then the services
//! [`holds`], [`orders`] and [`tickets`] with their [`codes`], `joining` (a guest's orders), and the organizer's [`books`].
//!
//! **Architecture invariant**: nothing here knows JSON or status codes, and nothing here says whether a seat is free.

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

/// Sells. Cheap to clone.
#[derive(Clone)]
pub struct Selling(Arc<Parts>);

struct Parts {
    replica: Replica,
    live: Arc<Live>,
    halls: Halls,
    keys: Arc<TicketKeys>,
    gateway: GatewayKind,
    /// Who sells.
    seller: String,
    /// Whether people are written to.
    writes: bool,
    counts: Counts,
    unpaid: Arc<Unpaid>,
}

/// Why something was not done.
#[derive(Debug, thiserror::Error)]
pub enum NotDone {
    /// The ledger refused. Nothing changed.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// Who asks keeps too much already. The ledger was not asked.
    #[error(transparent)]
    TooMuchUnpaid(#[from] TooMuchUnpaid),
    /// There is no answer.
    #[error(transparent)]
    Failed(#[from] Failure),
}

impl NotDone {
    /// Whether it may have been done nevertheless.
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

/// A performance with what the catalog knows around it.
#[derive(Clone)]
pub struct Showing {
    /// The performance.
    pub performance: Arc<Performance>,
    /// What is shown.
    pub event: Arc<Event>,
    /// Where.
    pub venue: Arc<Venue>,
    /// In which of its halls.
    pub hall: Arc<Hall>,
    /// The venue's time zone.
    pub zone: TimeZone,
}

/// A performance's seats at one moment.
pub struct SeatsNow {
    /// Its terms and counts.
    pub performance: read::Performance,
    /// Its seats.
    pub availability: Availability,
    /// Where they stand and what is written on them.
    pub map: Arc<HallMap>,
}

impl Selling {
    /// Sells what `home` has. `live` and `unpaid` must be among the home's listeners.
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

    /// The language that an order has for its buyer, if this group writes to people: else none.
    #[must_use]
    pub fn language(&self, tag: &str) -> String {
        let writes = self.0.writes && self.0.replica.group().level() >= levels::MESSAGES;
        if writes { tag.to_owned() } else { String::new() }
    }

    /// Who sells, if this group keeps that with an order: else nobody.
    #[must_use]
    pub fn seller(&self) -> String {
        if self.0.replica.group().level() >= levels::SELLERS { self.0.seller.clone() } else { String::new() }
    }

    /// The gateway that takes payments.
    #[must_use]
    pub fn gateway(&self) -> &'static str {
        match self.0.gateway {
            GatewayKind::Sandbox => "sandbox",
            GatewayKind::Stripe => "stripe",
        }
    }

    /// The most places that one hold can have.
    #[must_use]
    pub fn places_max(&self) -> u32 {
        self.0.replica.limits_now().places_per_hold_max
    }

    /// The keys that sign tickets.
    #[must_use]
    pub fn keys(&self) -> &TicketKeys {
        &self.0.keys
    }

    /// A performance as the catalog has it.
    #[must_use]
    pub fn performance(&self, id: PerformanceId) -> Option<Arc<Performance>> {
        self.0.replica.catalog_copy().read().performance(id).cloned()
    }

    /// The same, published or not: for its owner, and for what was sold already, of whose publication this copy may not have heard.
    #[must_use]
    pub fn performance_or_draft(&self, id: PerformanceId) -> Option<Arc<Performance>> {
        self.0.replica.catalog_copy().read().performance_or_draft(id).cloned()
    }

    /// A public performance with what is around it.
    #[must_use]
    pub fn showing(&self, id: PerformanceId) -> Option<Showing> {
        self.showing_or_draft(id).filter(|showing| !showing.event.is_draft())
    }

    /// The same, published or not: for its owner's eyes.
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

    /// The seat map that a performance is sold by.
    ///
    /// # Errors
    /// When the storage failed, or has no such map.
    pub fn map_of(&self, performance: &Performance) -> Result<Arc<HallMap>, Failure> {
        let (hall, version) = (performance.hall, performance.seat_map_version);
        self.0.halls.get(hall, version, || self.0.replica.seat_map(hall, version))
    }

    /// A performance's seats, all read at one moment.
    ///
    /// # Errors
    /// When the storage failed.
    pub fn seats_now(&self, id: PerformanceId) -> Result<Option<SeatsNow>, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        let Some(performance) = ledger.performance(id)? else { return Ok(None) };
        let Some(availability) = ledger.availability(id)? else { return Ok(None) };
        let (hall, version) = (performance.terms.hall, performance.terms.layout_version);
        let map = self.0.halls.get(hall, version, || Ok(snapshot.catalog().seat_map(hall, version)?))?;
        Ok(Some(SeatsNow { performance, availability, map }))
    }

    /// A performance as it is sold just now.
    ///
    /// # Errors
    /// When the storage failed.
    pub fn sold(&self, id: PerformanceId) -> Result<Option<read::Performance>, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.performance(id)?)
    }

    /// What is free of performances, in the order asked for: from this node's replica of their group, or else as their
    /// home told last. The ledger's headers have the counts: no seat is read.
    ///
    /// # Errors
    /// When the storage failed.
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

    /// Those of these performances in which nothing is free.
    ///
    /// # Errors
    /// When the storage failed.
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

    /// Watches a performance's seats; none if `max` watch seats already.
    pub fn watch_seats(&self, id: PerformanceId, max: usize) -> Option<SeatWatch> {
        self.0.live.watch_seats(id, max)
    }

    /// All seats for a watch to begin with; none if there is no such performance.
    ///
    /// # Errors
    /// When the storage failed.
    pub async fn begin_watch(
        &self,
        id: PerformanceId,
        watch: &mut SeatWatch,
    ) -> Result<Option<Arc<Base>>, Failure> {
        let replica = self.0.replica.clone();
        // A stadium takes milliseconds to read.
        let read = async || {
            let read = move || Ok::<_, Failure>(replica.snapshot()?.ledger()?.availability(id)?);
            tokio::task::spawn_blocking(read).await.map_err(|_stopped| Failure::Stopping)?
        };
        watch.begin(read).await
    }

    /// Asks the ledger for something.
    async fn ask(&self, key: Option<Key>, command: Command) -> Result<Outcome, NotDone> {
        Ok(self.0.replica.ledger(Request { key, command }).await?.result?)
    }
}

/// What is free of a performance, by its counts.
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

/// What an outcome means that does not fit its command: a mistake in the program.
pub(crate) fn misplaced(outcome: &impl std::fmt::Debug) -> NotDone {
    let what = format!("an outcome of another command: {outcome:?}");
    Failure::Broken(marquee_ledger::Broken::Contradiction { what }).into()
}
