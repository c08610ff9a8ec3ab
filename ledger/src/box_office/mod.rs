//! Box offices: staff, tills, phone orders, and seats allotted to branches. Scanning is in [`door`](crate::door).
//!
//! Every venue has its *own* office, which is stored in the ledger that sells the venue and migrates with it.
//! A *branch* is an additional office, such as a reseller or a counter with an unreliable connection. It can
//! be stored in any group's ledger, usually on another node. A branch sells its allotted seats without
//! contacting the venue and reports its sales when it is online.
//!
//! Reading order: [`member`], [`till`], [`counter_pricing`], [`payments`], [`allotment`], then `rules`.
//!
//! **Invariants**, checked by the [audit](crate::audit):
//!
//! 1. A till's receipts are hash-chained, and its session totals match them. Their numbers have no gaps, except where
//!    a [rollback](crate::recovery::rollback) starts a new series.
//! 2. A performance's attendance counts match the entries and exits of its tickets.
//! 3. Every seat of an open allotment is off sale at the venue, unless the branch has reported it as sold.

pub mod activity;
pub mod allotment;
pub mod closing;
pub mod counter_pricing;
pub mod member;
pub mod payments;
pub(crate) mod pending_exchange;
pub mod phone_orders;
mod queries;
pub(crate) mod rules;
pub mod till;
pub mod till_basket;
pub mod till_exchange;
pub(crate) mod till_plan;
pub(crate) mod till_tax;

use marquee_schema::Stored;
use serde::Deserialize;

use self::allotment::{AllotmentCommand, BranchCommand};
use self::member::MemberCommand;
use self::till::{DeskCommand, TillCommand};
use crate::door::{DoorCommand, ScanResult};
use crate::ids::{AllotmentId, HoldId, OfficeId, OrderId};

/// A box office operation. Requires feature level 7.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum OfficeCommand {
    /// A membership or sign-in operation.
    #[stored(since = 7)]
    Member(MemberCommand),
    /// An operation at the till with this number. Till numbers start at 1.
    #[stored(since = 7, fields = 2)]
    Till(u8, TillCommand),
    /// Changes a reservation or the door note of an order. Only a venue's own box office may do so.
    #[stored(since = 7)]
    Desk(DeskCommand),
    /// A door operation. Only at a venue's own office.
    #[stored(since = 7)]
    Door(DoorCommand),
    /// The venue's side of an allotment. Only at a venue's own office.
    #[stored(since = 7)]
    Venue(AllotmentCommand),
    /// The branch's side of an allotment. Only at a branch.
    #[stored(since = 7)]
    Branch(BranchCommand),
}

/// Result of an [`OfficeCommand`] that returns data.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum OfficeOutcome {
    /// Number of the newly enrolled member.
    #[stored(since = 7)]
    Member(u64),
    /// Number of the receipt that the till issued.
    #[stored(since = 7)]
    Receipt(u64),
    /// The hold that backs the new reservation.
    #[stored(since = 7)]
    Reserved(HoldId),
    /// The result of a scan.
    #[stored(since = 7)]
    Scanned(ScanResult),
    /// Id of the registered branch.
    #[stored(since = 7)]
    Branch(OfficeId),
    /// Id of the allotment.
    #[stored(since = 7)]
    Allotted(AllotmentId),
    /// Number of the branch's sales and voids for the allotment that the venue has received.
    #[stored(since = 7)]
    Reported(u32),
    /// The order that a reseller sold.
    #[stored(since = 7)]
    Resold(OrderId),
}

/// The reason a box office operation was rejected. No state was changed.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum OfficeRefusal {
    /// No such branch, member, receipt or allotment.
    #[error("there is no such {0}")]
    #[stored(since = 7)]
    Unknown(String),
    /// The operation is not available at this kind of office.
    #[error(
        "a branch can only sell and void its allotted seats; use the venue's main box office for other operations"
    )]
    #[stored(since = 7)]
    OtherOffice,
    /// The invitation is unknown, expired or already used.
    #[error("this setup code has already been used or has expired")]
    #[stored(since = 7)]
    InvitationSpent,
    /// The till has no open session.
    #[error("the till is not open")]
    #[stored(since = 7)]
    TillClosed,
    /// The till already has an open session.
    #[error("the till is open already")]
    #[stored(since = 7)]
    TillOpen,
    /// The amount due differs from the one shown to the clerk, or exceeds the cash tendered.
    #[error("the amount due is {due} minor units")]
    #[stored(since = 7, fields = 1)]
    OtherAmount {
        /// Amount due in minor units. Negative for a payout.
        due: i64,
    },
    /// The drawer does not hold enough cash.
    #[error("the drawer holds only {cash} minor units")]
    #[stored(since = 7, fields = 1)]
    DrawerShort {
        /// The drawer's expected balance, in minor units.
        cash: i64,
    },
    /// A refund must use the original payment method.
    #[error("the order was paid by {method} and must be refunded the same way")]
    #[stored(since = 7, fields = 1)]
    OtherTender {
        /// The original payment method.
        method: String,
    },
    /// Unconfirmed card payments must be confirmed or voided first.
    #[error("card payments of this till are neither confirmed nor voided")]
    #[stored(since = 7)]
    CardsOpen,
    /// The ticket was already used for entry.
    #[error("the ticket was used at the door")]
    #[stored(since = 7)]
    TicketUsed,
    /// The change is not possible while seats are allotted to a branch.
    #[error("seats are allotted to a branch")]
    #[stored(since = 7)]
    Allotted,
    /// The allotment would exceed the branch's seat limit for the performance.
    #[error("at most {max} more seats can be allotted")]
    #[stored(since = 7, fields = 1)]
    AllotmentLimit {
        /// Maximum number of seats that the next allotment may have.
        max: u32,
    },
}

impl OfficeRefusal {
    /// See [`Refusal::code`](crate::Refusal::code).
    pub(crate) const fn code(&self) -> u16 {
        match self {
            Self::Unknown(_) => 80,
            Self::OtherOffice => 81,
            Self::InvitationSpent => 82,
            Self::TillClosed => 83,
            Self::TillOpen => 84,
            Self::OtherAmount { .. } => 85,
            Self::DrawerShort { .. } => 86,
            Self::OtherTender { .. } => 87,
            Self::CardsOpen => 88,
            Self::TicketUsed => 89,
            Self::Allotted => 90,
            Self::AllotmentLimit { .. } => 91,
        }
    }
}
