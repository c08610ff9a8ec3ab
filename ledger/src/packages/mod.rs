//! Season tickets: packages of performances that are sold together at one price.
//!
//! One command holds a complete set, as one ordinary hold per performance, and only a basket with the whole set can
//! order it. Each order pays its performance's *share* of the price, so refunds and reports need no special case. The
//! ticket lines are [retained](crate::pricing::LineRefund::Retained), which no other ticket's line is. A buyer
//! therefore cannot return a part of a set for money, and recognizing a package needs no further read.
//!
//! A [`Renewal`] keeps a subscriber's seats in the next season as killed seats.

mod added_dates;
mod command;
mod pricing;
mod queries;
mod renewal;
pub(crate) mod rules;
mod sale;
mod seat_move;
mod subscribers;

pub use added_dates::AddedDateRequest;
pub(crate) use added_dates::{AddedDate, KeepingCursor, ReservedDate, is_upcoming};
pub use command::{PackageAction, PackageCommand, PackageHoldRequest, PackageRefusal};
use marquee_schema::Stored;
pub(crate) use pricing::{PackageDate, PricedSet, SetSeat};
pub use queries::{OfferPrice, PackageOffer};
pub use renewal::{Renewal, RenewalStatus, RenewalTerms, Subscriber};
pub(crate) use renewal::{RenewalPhase, ReservedSeats, select_typed_seats};
pub(crate) use sale::{PackageHold, Subscription, derive_bits};
pub use sale::{PackageSale, SubscriptionTicket};
pub use seat_move::{MovableSubscription, SeatMoveRefusal, SeatMoveRequest};
pub(crate) use seat_move::{MovedSeats, SEAT_MOVE_GATEWAY};
use serde::Deserialize;
pub use subscribers::{ActiveSubscription, AddedDateStatus};
pub(crate) use subscribers::{SeatMap, SubscribedSeats};

use crate::checkout::basket::MAX_HOLDS;
use crate::ids::{OrderId, OrganizationId, PackageId, PerformanceId};
use crate::money::currency::Currency;
use crate::refusal::Refusal;

/// Maximum number of performances in a series, and in a buyer's choice.
pub const MAX_FIXED_PACKAGE_DATES: usize = MAX_HOLDS;
/// Maximum number of performances that a buyer can choose from.
pub const MAX_CHOICE_DATES: usize = 200;
/// Maximum number of prices per package.
pub const MAX_PRICES: usize = 100;
/// Maximum number of packages per venue, including past ones.
pub(crate) const MAX_PACKAGES: usize = 500;
/// Maximum length of a package's name.
pub const MAX_NAME_CHARS: usize = 100;
/// Maximum length of a package's description.
pub const MAX_DESCRIPTION_CHARS: usize = 2_000;
/// Maximum number of renewals that one command changes.
pub const RENEWALS_PER_STEP: usize = 100;
/// Maximum number of seats of an imported subscriber.
pub(crate) const MAX_RENEWAL_SEATS: usize = 10;
/// Number of renewals in a package beyond which no subscriber is imported.
pub const MAX_RENEWALS: usize = 20_000;

/// The way in which a buyer's performances and seats are determined.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum PackageKind {
    /// The same seats at all remaining performances.
    #[stored(since = 20)]
    #[serde(rename = "Series")]
    Fixed,
    /// Any seats at performances that the buyer chooses, with the same ticket types at each.
    #[stored(since = 20, fields = 1)]
    Choice {
        /// Number of different events that the price covers. Each further performance costs one more share.
        min_events: u8,
    },
}

/// The price of one seat for a whole package. Fees and tax apply as they do to a ticket's configured price.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 3)]
pub struct PackagePrice {
    /// Key of the price category.
    pub category: String,
    /// Key of the concession.
    pub ticket_type: String,
    /// The price in minor units.
    pub amount: i64,
}

/// The seller's input for a package.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 8)]
pub struct PackageDefinition {
    /// The name in the shop and on receipts.
    pub name: String,
    /// Plain text for the shop; may be empty.
    pub description: String,
    /// Fixed once the package has a subscriber.
    pub kind: PackageKind,
    /// Performances of one venue, seller and currency. A series keeps its subscribers' seats on those that it gains.
    pub performances: Vec<PerformanceId>,
    /// Combinations that are not listed are not sold in the package.
    pub prices: Vec<PackagePrice>,
    /// Start of sales in Unix milliseconds, regardless of when single tickets go on sale.
    pub on_sale_from_ms: u64,
    /// End of sales in Unix milliseconds.
    pub on_sale_until_ms: u64,
    /// Set if a series keeps seats for earlier subscribers.
    pub renewal: Option<RenewalTerms>,
}

/// A stored package.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 12)]
pub struct Package {
    /// Unique id of the package.
    pub id: PackageId,
    /// The organization that owns the events.
    pub seller: OrganizationId,
    /// The currency of the prices.
    pub currency: Currency,
    /// The seller's input.
    pub definition: PackageDefinition,
    /// The parts of each price: one per performance of a series, or `min_events` equal ones for a choice. A sale divides
    /// the sum of a choice's parts by the single prices of the chosen performances.
    pub shares: Vec<Vec<i64>>,
    /// Whether the seller has asked for the renewal e-mails to be sent.
    pub invites: bool,
    /// Number of sets that were sold and not canceled.
    pub subscriptions: u32,
    /// Number of renewals that were ever created or given a new link.
    pub renewal_count: u32,
    /// Number of subscribers that were ever imported with an e-mail address.
    pub imported_emails: u32,
    pub(crate) phase: RenewalPhase,
    /// The last subscription of the previous series that preparation has visited.
    pub(crate) prepared_through: OrderId,
    /// Start of the last performance when the package was saved. Closed renewals are deleted then.
    pub(crate) ends_at_ms: u64,
    #[stored(since = 21)]
    #[serde(default)]
    pub(crate) added: Vec<AddedDate>,
    /// Set until all subscribers' seats are kept on the added dates.
    #[stored(since = 21)]
    #[serde(default)]
    pub(crate) keeping: Option<KeepingCursor>,
}

impl PackagePrice {
    /// Creates a price.
    #[must_use]
    pub const fn new(category: String, ticket_type: String, amount: i64) -> Self {
        Self { category, ticket_type, amount }
    }
}

impl PackageDefinition {
    /// Defines a package that is on sale at once and has no renewals.
    #[must_use]
    pub const fn new(
        name: String,
        kind: PackageKind,
        performances: Vec<PerformanceId>,
        prices: Vec<PackagePrice>,
    ) -> Self {
        Self {
            name,
            description: String::new(),
            kind,
            performances,
            prices,
            on_sale_from_ms: 0,
            on_sale_until_ms: u64::MAX,
            renewal: None,
        }
    }

    /// Returns last season's series, if the package renews one.
    #[must_use]
    pub fn previous(&self) -> Option<PackageId> {
        self.renewal?.previous
    }

    /// Checks the rules that need no stored data.
    ///
    /// # Errors
    /// Returns the first rule that is broken.
    pub fn check(&self) -> Result<(), PackageRefusal> {
        let is_fixed = self.kind == PackageKind::Fixed;
        let max_dates = if is_fixed { MAX_FIXED_PACKAGE_DATES } else { MAX_CHOICE_DATES };
        if self.name.trim().is_empty()
            || self.name.chars().count() > MAX_NAME_CHARS
            || self.name.contains(char::is_control)
        {
            Err(PackageRefusal::InvalidName)
        } else if self.description.chars().count() > MAX_DESCRIPTION_CHARS {
            Err(PackageRefusal::InvalidDescription)
        } else if !(2..=max_dates).contains(&self.performances.len())
            || count_distinct(&self.performances) != self.performances.len()
            || count_distinct(self.performances.iter().map(|id| id.partition())) != 1
        {
            Err(PackageRefusal::InvalidPerformances)
        } else if !(1..=MAX_PRICES).contains(&self.prices.len())
            || count_distinct(self.prices.iter().map(|price| (&price.category, &price.ticket_type)))
                != self.prices.len()
        {
            Err(PackageRefusal::InvalidPrices)
        } else if self.on_sale_from_ms > self.on_sale_until_ms {
            Err(PackageRefusal::InvalidSalesPeriod)
        } else if self.renewal.is_some() && !is_fixed {
            Err(PackageRefusal::InvalidRenewal)
        } else {
            Ok(())
        }
    }
}

impl Package {
    /// Returns whether the package is a fixed series.
    #[must_use]
    pub fn is_fixed(&self) -> bool {
        self.definition.kind == PackageKind::Fixed
    }

    /// Checks that the public can buy the package. A renewal has its own deadline instead.
    ///
    /// # Errors
    /// Outside the sales period, and until the subscribers' seats are kept.
    pub fn check_on_sale(&self, now_ms: u64) -> Result<(), Refusal> {
        if now_ms < self.definition.on_sale_from_ms || self.is_preparing() {
            return Err(Refusal::NotOnSaleYet { from_ms: self.definition.on_sale_from_ms.max(now_ms) });
        }
        if now_ms < self.definition.on_sale_until_ms { Ok(()) } else { Err(Refusal::SaleOver) }
    }
}

fn count_distinct<T: Ord>(items: impl IntoIterator<Item = T>) -> usize {
    items.into_iter().collect::<std::collections::BTreeSet<T>>().len()
}
