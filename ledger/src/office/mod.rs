//! Box offices: who works there, their tills, the venue's doors, and seats that are allotted to branches.
//!
//! Every venue has its *own* office, in the ledger that sells the venue; it moves with it. A *branch* is an office in any group's
//! ledger, usually that of another node: a counter behind a bad line, or a reseller. It sells the seats that were allotted to it
//! without asking anybody, and reports its sales when it can.
//!
//! Reading order: [`member`], [`door`], [`till`], [`allotment`]; then `rows`, which says how all of it is kept.
//!
//! **Invariants**, checked by the [audit](crate::audit):
//! 1. a till's receipts have no gap, each is chained to the one before, and its sessions' sums are theirs;
//! 2. a performance's count of visitors is that of its tickets' passages;
//! 3. the seats of an open allotment are out of sale at the venue, unless the branch has reported them as sold.

pub mod activity;
pub mod allotment;
pub mod door;
pub mod member;
mod reading;
pub(crate) mod rows;
pub mod till;

use marquee_schema::Stored;
use serde::Deserialize;

use self::allotment::{BranchAct, VenueAct};
use self::door::{DoorAct, Verdict};
use self::member::MemberAct;
use self::till::{DeskAct, TillAct};
use crate::ids::{AllotmentId, HoldId, OfficeId, OrderId};

/// Something that is done at an office. Of level 7.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum OfficeAct {
    /// Somebody begins or ends to work there.
    #[stored(since = 7)]
    Member(MemberAct),
    /// At the till with this number, from 1.
    #[stored(since = 7, fields = 2)]
    Till(u8, TillAct),
    /// Reservations and notes: at a venue's own office.
    #[stored(since = 7)]
    Desk(DeskAct),
    /// At the doors: of a venue's own office.
    #[stored(since = 7)]
    Door(DoorAct),
    /// The venue's side of allotments: at its own office.
    #[stored(since = 7)]
    Venue(VenueAct),
    /// A branch's side of them.
    #[stored(since = 7)]
    Branch(BranchAct),
}

/// What came of an [`OfficeAct`] that has something to tell.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum OfficeOutcome {
    /// The number of who was enrolled.
    #[stored(since = 7)]
    Member(u64),
    /// The number of the receipt that a till wrote.
    #[stored(since = 7)]
    Receipt(u64),
    /// The hold that keeps a reservation's places.
    #[stored(since = 7)]
    Reserved(HoldId),
    /// What the door says of a scan.
    #[stored(since = 7)]
    Scanned(Verdict),
    /// The branch that was named.
    #[stored(since = 7)]
    Branch(OfficeId),
    /// The allotment that was made.
    #[stored(since = 7)]
    Allotted(AllotmentId),
    /// How many of an allotment's entries the venue has.
    #[stored(since = 7)]
    Reported(u32),
    /// The order that a reseller sold.
    #[stored(since = 7)]
    Resold(OrderId),
}

/// Why an office does not do something. Nothing changed.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum OfficeRefusal {
    /// No such branch, member, receipt or allotment.
    #[error("there is no such {0}")]
    #[stored(since = 7)]
    Unknown(String),
    /// It is done at another kind of office.
    #[error("a branch sells and voids what was allotted to it; all else is done at the venue's own office")]
    #[stored(since = 7)]
    OtherOffice,
    /// The invitation was used, is too old, or never was one.
    #[error("this set-up code was used already, or is too old")]
    #[stored(since = 7)]
    InvitationSpent,
    /// The till has no session.
    #[error("the till is not open")]
    #[stored(since = 7)]
    TillClosed,
    /// The till has a session.
    #[error("the till is open already")]
    #[stored(since = 7)]
    TillOpen,
    /// It comes to another amount than the clerk was shown, or to more than was given.
    #[error("it comes to {due} minor units")]
    #[stored(since = 7, fields = 1)]
    OtherAmount {
        /// What is due; negative if money goes back.
        due: i64,
    },
    /// The drawer would hold less than nothing.
    #[error("the drawer holds only {cash} minor units")]
    #[stored(since = 7, fields = 1)]
    DrawerShort {
        /// What it holds by the books.
        cash: i64,
    },
    /// Money goes back the way that it came.
    #[error("it was paid by {method}, and goes back the same way")]
    #[stored(since = 7, fields = 1)]
    OtherTender {
        /// How it was paid.
        method: String,
    },
    /// Card payments are neither confirmed nor voided.
    #[error("card payments of this till are neither confirmed nor voided")]
    #[stored(since = 7)]
    CardsOpen,
    /// Somebody has come in with the ticket.
    #[error("the ticket was used at the door")]
    #[stored(since = 7)]
    TicketUsed,
    /// Seats are with a branch.
    #[error("seats are allotted to a branch")]
    #[stored(since = 7)]
    Allotted,
    /// The branch would have more seats of the performance than it may.
    #[error("at most {max} more seats can be allotted")]
    #[stored(since = 7, fields = 1)]
    AllotmentLimit {
        /// How many it can still be given at once.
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
