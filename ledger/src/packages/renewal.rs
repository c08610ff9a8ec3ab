//! Renewals: the seats that a series keeps for earlier subscribers.

use marquee_schema::Stored;
use serde::Deserialize;

use super::{MAX_RENEWAL_SEATS, Package, PackageRefusal, count_distinct, derive_bits};
use crate::catalog::layout::SeatIndex;
use crate::command::{AreaRequest, SeatOrArea, Secret, Selection};
use crate::customers::contact::{ContactDetails, ContactInput};
use crate::ids::{CustomerId, HoldId, OrderId, PackageId, PerformanceId, RenewalId};
use crate::orders::order::Buyer;
use crate::store::record;

/// The renewal period of a series.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 2)]
pub struct RenewalTerms {
    /// Last season's series, or `None` if all subscribers are imported.
    pub previous: Option<PackageId>,
    /// The deadline in Unix milliseconds, at which the remaining seats are released.
    pub until_ms: u64,
}

/// A person with seats in a series.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 2)]
pub struct Subscriber {
    /// Without an e-mail address, only a clerk can renew.
    pub buyer: Buyer,
    /// Seats of the new season's seat map, each with the key of its ticket type.
    pub seats: Vec<(SeatOrArea, String)>,
    /// The details that an import provides.
    #[stored(since = 21)]
    #[serde(default)]
    pub contact: ContactInput,
}

/// A subscriber's right to buy their seats again.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 12)]
pub struct Renewal {
    /// Unique within the package.
    pub id: RenewalId,
    /// The new season's series.
    pub package: PackageId,
    /// See [`Subscriber::buyer`].
    pub buyer: Buyer,
    /// See [`Subscriber::seats`]. Standing tickets can be renewed early, but are not kept.
    pub seats: Vec<(SeatOrArea, String)>,
    /// The secret of the e-mailed link.
    pub secret: Secret,
    /// Only an open renewal keeps seats.
    pub status: RenewalStatus,
    /// The first order of last season's subscription, or `None` for an imported subscriber.
    pub previous_order: Option<OrderId>,
    /// The seats that were already taken when the renewal was created.
    pub conflicts: Vec<(PerformanceId, SeatIndex)>,
    /// Number of last season's seats that the new seat map lacks.
    pub missing_seats: u16,
    /// 0 before the invitation, 1 after it, and 2 after the reminder.
    pub notices: u8,
    pub(crate) kept: Vec<ReservedSeats>,
    /// The holds of the latest attempt, which may have ended.
    pub(crate) holds: Vec<HoldId>,
    /// The subscriber's details, which the renewed subscription inherits. A renewal with a `customer` stores none,
    /// and queries fill in theirs.
    #[stored(since = 21)]
    #[serde(default)]
    pub contact: ContactDetails,
    /// The subscriber, whom the renewed subscription belongs to, whoever pays.
    #[stored(since = 22)]
    #[serde(default)]
    pub customer: Option<CustomerId>,
}

/// The state of a renewal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum RenewalStatus {
    /// The subscriber has not paid yet.
    #[stored(since = 20)]
    Open,
    /// The subscription that starts with this order was booked.
    #[stored(since = 20)]
    Renewed(OrderId),
    /// The seats were put on sale.
    #[stored(since = 20)]
    Released,
}

/// A renewal's part of a kill, which the renewals of one command share.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 3)]
pub(crate) struct ReservedSeats {
    pub(crate) performance: PerformanceId,
    pub(crate) kill: u128,
    pub(crate) seats: Vec<SeatIndex>,
}

/// The progress of a package's renewals.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub(crate) enum RenewalPhase {
    /// The package has no renewals.
    #[stored(since = 20)]
    Idle,
    #[stored(since = 20)]
    Preparing,
    /// After the deadline, releasing continues at this id.
    #[stored(since = 20)]
    Open(RenewalId),
    #[stored(since = 20)]
    Closed,
}

impl RenewalTerms {
    /// Creates the terms.
    #[must_use]
    pub const fn new(previous: Option<PackageId>, until_ms: u64) -> Self {
        Self { previous, until_ms }
    }
}

impl Subscriber {
    /// Creates a subscriber.
    #[must_use]
    pub const fn new(buyer: Buyer, seats: Vec<(SeatOrArea, String)>) -> Self {
        Self { buyer, seats, contact: ContactInput { phone: None, address: None, note: None } }
    }

    /// Checks a subscriber before an import.
    ///
    /// # Errors
    /// If the person is anonymous, or no single hold could have the seats.
    pub fn check(&self) -> Result<(), PackageRefusal> {
        let numbered = count_distinct(numbered_seats(&self.seats));
        let is_valid = self.buyer.is_identified()
            && self.contact.check().is_ok()
            && (1..=MAX_RENEWAL_SEATS).contains(&self.seats.len())
            && (numbered == 0 || numbered == self.seats.len());
        if is_valid { Ok(()) } else { Err(PackageRefusal::InvalidSubscriber) }
    }

    /// Returns the id that an import gives the renewal. It depends only on the person and the seats.
    #[must_use]
    pub fn renewal_id(&self, package: PackageId) -> RenewalId {
        let mut seats: Vec<SeatOrArea> = self.seats.iter().map(|(seat, _ticket_type)| *seat).collect();
        seats.sort_unstable();
        let person = format!("{} <{}>", self.buyer.name, self.buyer.email);
        let bits = derive_bits(
            "marquee 2027 renewal id",
            package.0,
            &record::encode(&(person.to_lowercase(), seats)),
        );
        RenewalId::from_parts((bits >> 64) as u64, package.partition(), bits as u64)
    }
}

impl Renewal {
    /// Creates an open renewal that keeps no seats yet.
    pub(crate) fn new(package: PackageId, id: RenewalId, subscriber: Subscriber, seed: Secret) -> Self {
        Self {
            id,
            package,
            buyer: subscriber.buyer,
            seats: subscriber.seats,
            secret: Self::link_secret(package, id, seed),
            status: RenewalStatus::Open,
            previous_order: None,
            conflicts: Vec::new(),
            missing_seats: 0,
            notices: 0,
            kept: Vec::new(),
            holds: Vec::new(),
            contact: ContactDetails::EMPTY,
            customer: None,
        }
    }

    pub(crate) fn link_secret(package: PackageId, id: RenewalId, seed: Secret) -> Secret {
        Secret(derive_bits("marquee 2027 renewal link", seed.0, &record::encode(&(package, id))))
    }

    /// Returns whether some seat could not be kept.
    #[must_use]
    pub const fn has_conflicts(&self) -> bool {
        !self.conflicts.is_empty() || self.missing_seats > 0
    }

    /// Selects all seats at a performance with these concession keys. A ticket type that it lacks becomes the default.
    #[must_use]
    pub fn selection(&self, concessions: &[String]) -> Selection {
        select_typed_seats(&self.seats, concessions)
    }

    pub(crate) fn numbered_seats(&self) -> Vec<SeatIndex> {
        numbered_seats(&self.seats)
    }
}

impl Package {
    /// Returns whether some of last season's subscribers have no renewal yet, or some seats on an added date are not kept yet.
    #[must_use]
    pub fn is_preparing(&self) -> bool {
        self.phase == RenewalPhase::Preparing || self.keeping.is_some()
    }

    /// Returns whether the package has a renewal deadline that has not passed.
    #[must_use]
    pub fn accepts_renewals(&self, now_ms: u64) -> bool {
        self.definition.renewal.is_some_and(|terms| now_ms < terms.until_ms)
    }

    /// Returns whether seats are to be kept, or renewals released at the deadline or deleted after the season.
    #[must_use]
    pub fn has_due_step(&self, now_ms: u64) -> bool {
        self.keeping.is_some() || self.has_due_renewal_step(now_ms)
    }

    pub(crate) fn has_due_renewal_step(&self, now_ms: u64) -> bool {
        match self.phase {
            RenewalPhase::Idle => false,
            RenewalPhase::Preparing => true,
            RenewalPhase::Open(_) => !self.accepts_renewals(now_ms),
            RenewalPhase::Closed => now_ms >= self.ends_at_ms,
        }
    }
}

/// Returns the numbered seats in ascending order.
fn numbered_seats(seats: &[(SeatOrArea, String)]) -> Vec<SeatIndex> {
    let mut numbered = Vec::new();
    for (place, _ticket_type) in seats {
        if let SeatOrArea::Seat(seat) = place {
            numbered.push(*seat);
        }
    }
    numbered.sort_unstable();
    numbered
}

/// See [`Renewal::selection`].
pub(crate) fn select_typed_seats(typed: &[(SeatOrArea, String)], concessions: &[String]) -> Selection {
    let mut seats = Vec::new();
    let mut areas = Vec::new();
    for (place, ticket_type) in typed {
        let concession = super::pricing::key_index(concessions, ticket_type).unwrap_or(0);
        match *place {
            SeatOrArea::Seat(seat) => seats.push((seat, concession)),
            SeatOrArea::Area(area) => areas.push(AreaRequest { area, concession, quantity: 1 }),
        }
    }
    if areas.is_empty() { Selection::Seats(seats) } else { Selection::Areas(areas) }
}
