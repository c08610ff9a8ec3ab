//! The commands for packages and renewals, and their refusals.

use marquee_schema::Stored;
use serde::Deserialize;

use super::{AddedDateRequest, PackageDefinition, Subscriber};
use crate::command::{Holder, Secret, Selection};
use crate::ids::{OrderId, OrganizationId, PackageId, PerformanceId, RenewalId};
use crate::refusal::Refusal;
use crate::waiting_room::RoomPass;

/// Arguments of [`Command::Package`](crate::Command::Package).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 2)]
pub struct PackageCommand {
    /// The package. The caller chooses the id of a new one.
    pub package: PackageId,
    /// The change.
    pub action: PackageAction,
}

/// A change to a package. Lists have at most [`RENEWALS_PER_STEP`](super::RENEWALS_PER_STEP) entries.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum PackageAction {
    /// Creates or replaces the package, and takes the first step of its renewal. Open holds keep their prices.
    #[stored(since = 20, fields = 2)]
    Save {
        /// The organization that owns the events.
        seller: OrganizationId,
        /// The seller's input.
        definition: PackageDefinition,
    },
    /// Deletes a package that has no subscribers.
    #[stored(since = 20)]
    Delete,
    /// Holds a complete set, or nothing.
    #[stored(since = 20)]
    Hold(PackageHoldRequest),
    /// Takes the [due step](super::Package::has_due_step), if any. Counts 1 if another one is due.
    #[stored(since = 20)]
    Advance,
    /// Keeps seats for subscribers from another system, and counts the new ones. Idempotent.
    #[stored(since = 20, fields = 2)]
    Import {
        /// The people and their seats.
        subscribers: Vec<Subscriber>,
        /// Random bits from which the links' secrets are derived.
        seed: Secret,
    },
    /// Sets [`Package::invites`](super::Package::invites).
    #[stored(since = 20)]
    Invite,
    /// Records that e-mails were queued.
    #[stored(since = 20, fields = 2)]
    Notified {
        /// Unknown ids are skipped.
        renewals: Vec<RenewalId>,
        /// The new value of [`Renewal::notices`](super::Renewal::notices).
        notices: u8,
    },
    /// Puts the seats of an open renewal on sale. A checkout that has begun can still finish.
    #[stored(since = 20)]
    Release(RenewalId),
    /// Releases and deletes a renewal, if it exists.
    #[stored(since = 20)]
    Erase(RenewalId),
    /// Books or reserves a subscriber's seats on an added date. Seats that somebody else has are left out.
    #[stored(since = 21)]
    TakeAddedDate(AddedDateRequest),
    /// Puts the seats that are kept on an added date on sale.
    #[stored(since = 21, fields = 2)]
    ReleaseAddedDate {
        /// The added performance.
        performance: PerformanceId,
        /// The first order of a subscription. `None` selects all, but leaves their reservations.
        subscription: Option<OrderId>,
    },
}

/// A buyer's choice of seats in a package.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 5)]
pub struct PackageHoldRequest {
    /// The owner of the holds.
    pub holder: Holder,
    /// The secret of all holds.
    pub secret: Secret,
    /// The seats at each performance. A series has one entry, for any remaining performance.
    pub dates: Vec<(PerformanceId, Selection)>,
    /// Passes for the performances that are on sale and have a waiting room.
    pub passes: Vec<(PerformanceId, RoomPass)>,
    /// A renewal and its secret, to hold some or all of its seats. Its earlier holds are released.
    pub renewal: Option<(RenewalId, Secret)>,
}

/// The reason why a package cannot be saved, sold or renewed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum PackageRefusal {
    /// The package does not exist, or belongs to another seller.
    #[error("there is no such package")]
    #[stored(since = 20)]
    Unknown,
    /// See [`MAX_NAME_CHARS`](super::MAX_NAME_CHARS).
    #[error("the name must be one line of 1 to 100 characters")]
    #[stored(since = 20)]
    InvalidName,
    /// See [`MAX_DESCRIPTION_CHARS`](super::MAX_DESCRIPTION_CHARS).
    #[error("the description can have at most 2000 characters")]
    #[stored(since = 20)]
    InvalidDescription,
    /// There are too few or too many performances, or they cannot share a purchase.
    #[error("choose 2 to 20 performances (200 for choose-your-own) of one venue, seller and currency")]
    #[stored(since = 20)]
    InvalidPerformances,
    /// Seat numbers would mean different seats at different performances.
    #[error("the performances of a series must use the same version of one seat map")]
    #[stored(since = 20)]
    SeatMapsDiffer,
    /// A price is out of range, repeated, or for a combination that the performances do not sell.
    #[error("enter 1 to 100 valid prices, each for a category and ticket type that the performances sell")]
    #[stored(since = 20)]
    InvalidPrices,
    /// No buyer could complete the choice.
    #[error("the minimum must be from 2 to 20, and at most the number of events")]
    #[stored(since = 20)]
    InvalidMinimum,
    /// The sales period is reversed.
    #[error("the sale ends before it begins")]
    #[stored(since = 20)]
    InvalidSalesPeriod,
    /// The package or its predecessor cannot have renewals.
    #[error("only a series can be renewed, from another series of the same venue and seller")]
    #[stored(since = 20)]
    InvalidRenewal,
    /// An imported subscriber is invalid.
    #[error(
        "a subscriber needs a name or an e-mail address, and 1 to 10 different seats or standing tickets"
    )]
    #[stored(since = 20)]
    InvalidSubscriber,
    /// A limit on the number of rows is reached.
    #[error("a venue can have 500 packages, and a package 20,000 renewals")]
    #[stored(since = 20)]
    TooMany,
    /// The change would remove something that subscribers rely on.
    #[error("the package has subscribers, so its kind, series dates and renewal must stay")]
    #[stored(since = 20)]
    InUse,
    /// The seats or holds are not a complete set.
    #[error("a package needs all of its performances, with the same ticket types at each")]
    #[stored(since = 20)]
    Incomplete,
    /// The renewal does not exist, or the secret is wrong.
    #[error("there is no such renewal")]
    #[stored(since = 20)]
    UnknownRenewal,
    /// The renewal is no longer open.
    #[error("the seats were renewed or released, or the deadline has passed")]
    #[stored(since = 20)]
    RenewalClosed,
    /// A renewal link was used for seats that it does not keep.
    #[error("only the box office can renew with other seats")]
    #[stored(since = 20)]
    OtherSeats,
    /// Subscribers could not attend the added performance.
    #[error("an added performance must be neither canceled nor past")]
    #[stored(since = 21)]
    DateNotUpcoming,
    /// The subscription has ended, or already has a ticket or reservation for the added date, or all its seats are taken.
    #[error("no seats are kept for this subscriber on this date")]
    #[stored(since = 21)]
    #[serde(rename = "NoKeptSeats")]
    NoReservedSeats,
}

impl PackageCommand {
    /// Creates the command.
    #[must_use]
    pub const fn new(package: PackageId, action: PackageAction) -> Self {
        Self { package, action }
    }
}

impl PackageHoldRequest {
    /// Creates a request without passes or a renewal.
    #[must_use]
    pub const fn new(holder: Holder, secret: Secret, dates: Vec<(PerformanceId, Selection)>) -> Self {
        Self { holder, secret, dates, passes: Vec::new(), renewal: None }
    }
}

impl From<PackageRefusal> for Refusal {
    fn from(refusal: PackageRefusal) -> Self {
        Self::Package(refusal)
    }
}
