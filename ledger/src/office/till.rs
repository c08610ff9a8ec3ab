//! Tills: their sessions, and the receipts that say what moved their money.
//!
//! Everything that a till does is a [`Receipt`] with the next number, chained to the one before by a hash, and written in the commit
//! that books the seats. No command changes or removes one: a mistake is undone by another receipt.
//!
//! The sale never waits for a device. A card payment stays [`Unpaid`] until the terminal or the clerk says that it went through; what
//! is to be signed and printed stays a [`Job`] until that is done.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::command::{PricedPlace, Secret, Selection};
use crate::ids::{HoldId, OrderId, PerformanceId, TicketId};
use crate::money::Currency;
use crate::order::Buyer;
use crate::record;

/// What orders name as their gateway if an office took their money. No gateway pays that back: it is owed until a till does.
pub const COUNTER: &str = "counter";
/// The most card payments of a till that are neither confirmed nor voided.
pub const UNPAID_MAX: usize = 20;
/// How long after its start a till sells a performance. Latecomers buy, and the machine's clock may be wrong by hours.
pub const SELLS_MS_AFTER_START: u64 = 24 * 3_600_000;

/// A till as it stands. One that was never opened has the default.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 5)]
pub struct Till {
    /// The number of its last receipt.
    pub receipts: u64,
    /// That receipt's hash.
    pub hash: [u8; 32],
    /// The number of its last session, which is that of its closing.
    pub sessions: u32,
    /// The session that is open.
    pub session: Option<Session>,
    /// Card payments that nobody has confirmed.
    pub unpaid: Vec<Unpaid>,
}

/// The sums of a till from its opening on, in minor units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 9)]
pub struct Session {
    /// Of all its amounts.
    pub currency: Currency,
    /// The receipt of its opening.
    pub first_receipt: u64,
    /// What was in the drawer then.
    pub float: i64,
    /// What was put in, less what was taken out, beside sales.
    pub moved: i64,
    /// Sales less returns, in cash.
    pub cash: i64,
    /// The same by card.
    pub card: i64,
    /// The same on invoice.
    pub invoice: i64,
    /// Tickets sold, free ones included.
    pub sold: u32,
    /// Tickets taken back.
    pub returned: u32,
}

impl Session {
    /// What the drawer should hold.
    #[must_use]
    pub const fn drawer(&self) -> i64 {
        self.float.saturating_add(self.moved).saturating_add(self.cash)
    }

    /// A till's session after a receipt.
    pub(crate) fn after(before: Option<Self>, receipt: &Receipt) -> Option<Self> {
        let Receipt { currency, number, amount, .. } = *receipt;
        let tickets = |lines: &Option<Lines>| lines.as_ref().map_or(0, |lines| lines.places.len() as u32);
        match &receipt.event {
            Event::Opened => Some(Self {
                currency,
                first_receipt: number,
                float: amount,
                moved: 0,
                cash: 0,
                card: 0,
                invoice: 0,
                sold: 0,
                returned: 0,
            }),
            Event::Moved { .. } => {
                before.map(|session| Self { moved: session.moved.saturating_add(amount), ..session })
            }
            Event::Traded { sold, returned, tender, .. } => before.map(|mut session| {
                let sum = match tender {
                    Tender::Cash { .. } | Tender::Free { .. } => &mut session.cash,
                    Tender::Card => &mut session.card,
                    Tender::Invoice { .. } => &mut session.invoice,
                };
                *sum = sum.saturating_add(amount);
                session.sold += tickets(sold);
                session.returned += tickets(returned);
                session
            }),
            Event::HandedOut { .. } => before,
            Event::Closed { .. } => None,
        }
    }
}

/// A card payment that nobody has confirmed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct Unpaid {
    /// The receipt that asks for it.
    pub receipt: u64,
    /// The order that it is for.
    pub order: OrderId,
    /// Minor units; negative if they go back to the card.
    pub amount: i64,
}

/// Something that a till did.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 8)]
pub struct Receipt {
    /// From 1, without gaps, over all sessions of the till.
    pub number: u64,
    /// The number of its session.
    pub session: u32,
    /// When, in milliseconds since 1970.
    pub at_ms: u64,
    /// The name of who did it.
    pub clerk: String,
    /// Of its amounts.
    pub currency: Currency,
    /// Minor units that came in, or went out if negative; of a closing, those that were counted.
    pub amount: i64,
    /// What was done.
    pub event: Event,
    /// The hash of the receipt before; zeros for the first.
    pub follows: [u8; 32],
}

impl Receipt {
    /// BLAKE3 of all of it.
    #[must_use]
    pub fn hash(&self) -> [u8; 32] {
        *blake3::hash(&record::encode_bare(self)).as_bytes()
    }

    /// The order whose tickets are handed over with it.
    #[must_use]
    pub fn tickets(&self) -> Option<OrderId> {
        match &self.event {
            Event::Traded { sold, .. } => sold.as_ref().map(|sold| sold.order),
            Event::HandedOut { order } => Some(*order),
            Event::Opened | Event::Moved { .. } | Event::Closed { .. } => None,
        }
    }
}

/// What a receipt is for.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Event {
    /// A session began with this float.
    #[stored(since = 7)]
    Opened,
    /// Cash was put in or taken out.
    #[stored(since = 7, fields = 1)]
    Moved {
        /// In the clerk's words.
        reason: String,
    },
    /// A sale, a return, or both: an exchange.
    #[stored(since = 7, fields = 4)]
    Traded {
        /// What was sold.
        sold: Option<Lines>,
        /// What was taken back.
        returned: Option<Lines>,
        /// Why that was, in the clerk's words.
        reason: String,
        /// How the difference was paid.
        tender: Tender,
    },
    /// Tickets of an order were printed: collected, or printed again.
    #[stored(since = 7, fields = 1)]
    HandedOut {
        /// Whose.
        order: OrderId,
    },
    /// The session ended.
    #[stored(since = 7, fields = 1)]
    Closed {
        /// Its sums.
        session: Session,
    },
}

/// Tickets of one order on a receipt.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 4)]
pub struct Lines {
    /// The order.
    pub order: OrderId,
    /// What it is for.
    pub performance: PerformanceId,
    /// The tickets; none where only money that was owed is paid out.
    pub places: Vec<PricedPlace>,
    /// Minor units that pass the till for them. What was paid online goes back there, and passes no till.
    pub amount: i64,
}

/// How money changes hands.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Tender {
    /// Through the drawer.
    #[stored(since = 7, fields = 1)]
    Cash {
        /// Minor units that the customer gave; none for just the amount.
        given: Option<i64>,
    },
    /// Through a terminal.
    #[stored(since = 7)]
    Card,
    /// Later.
    #[stored(since = 7, fields = 1)]
    Invoice {
        /// Who gets the invoice.
        to: String,
    },
    /// Not at all: the tickets cost nothing.
    #[stored(since = 7, fields = 1)]
    Free {
        /// Why.
        reason: String,
    },
}

impl Tender {
    /// What an order names as its means of payment.
    #[must_use]
    pub const fn method(&self) -> &'static str {
        match self {
            Self::Cash { .. } => "cash",
            Self::Card => "card",
            Self::Invoice { .. } => "invoice",
            Self::Free { .. } => "free",
        }
    }
}

/// What devices said of a receipt afterwards. Each is written once.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 2)]
pub struct Endorsements {
    /// The terminal's approval, or the name of the clerk who saw it.
    pub card: Option<String>,
    /// What the country's signing device wants printed.
    pub signature: Option<String>,
}

/// What devices are still to do with a receipt.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 2)]
pub struct Job {
    /// Whether the signing device is to be asked.
    pub signs: bool,
    /// In which language it is to be printed, as a BCP 47 tag; none if it is not.
    pub prints: Option<String>,
}

/// Something that is done at a till.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum TillAct {
    /// Writes a receipt.
    #[stored(since = 7, fields = 3)]
    Ring {
        /// Who does it.
        clerk: String,
        /// What for.
        operation: Operation,
        /// What this till's devices are to do with it.
        job: Job,
    },
    /// A receipt's card payment of this amount went through: see [`Endorsements::card`]. Idempotent by nature.
    #[stored(since = 7, fields = 3)]
    Paid(u64, i64, String),
    /// A receipt was signed: see [`Endorsements::signature`]. Idempotent by nature.
    #[stored(since = 7, fields = 2)]
    Signed(u64, String),
    /// A receipt was printed, or is not to be any more. Idempotent by nature.
    #[stored(since = 7)]
    Printed(u64),
}

/// What a clerk rings up. Amounts are minor units.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Operation {
    /// Begins a session with so much in the drawer.
    #[stored(since = 7, fields = 2)]
    Open(Currency, i64),
    /// Puts cash in, or takes it out if negative, for a reason.
    #[stored(since = 7, fields = 2)]
    Move(i64, String),
    /// Sells, takes back, or both; all of it or nothing.
    #[stored(since = 7)]
    Trade(Box<Trade>),
    /// Prints the tickets of an order.
    #[stored(since = 7)]
    HandOut(OrderId),
    /// Ends the session with so much counted.
    #[stored(since = 7)]
    Close(i64),
}

/// A sale, a return, or an exchange.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 4)]
pub struct Trade {
    /// What is sold.
    pub sale: Option<Sale>,
    /// What is taken back.
    pub back: Option<Return>,
    /// How the difference is paid.
    pub tender: Tender,
    /// The difference that the clerk was shown; refused if it is another.
    pub expected: Option<i64>,
}

/// What is sold over a counter.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 5)]
pub struct Sale {
    /// For which performance.
    pub performance: PerformanceId,
    /// Which places.
    pub places: Wanted,
    /// For whom; name and address may be empty.
    pub buyer: Buyer,
    /// Proves the buyer's right to the order.
    pub secret: Secret,
    /// The party of the contract.
    pub seller: String,
}

/// The places of a sale.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Wanted {
    /// Free ones.
    #[stored(since = 7)]
    Free(Selection),
    /// Those of a reservation.
    #[stored(since = 7)]
    Reserved(HoldId),
}

/// What is taken back, at its whole price. Whatever else the order is owed is paid out with it.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct Return {
    /// Of which order.
    pub order: OrderId,
    /// Which tickets; all that are valid if this is none.
    pub tickets: Option<Vec<TicketId>>,
    /// Why.
    pub reason: String,
}

/// Something that is done for a customer, and moves no money.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum DeskAct {
    /// Keeps places unpaid.
    #[stored(since = 7, fields = 4)]
    Reserve {
        /// Of which performance.
        performance: PerformanceId,
        /// Which.
        selection: Selection,
        /// For whom, and how long.
        reservation: Reservation,
        /// The secret of its hold, which nobody is told.
        secret: Secret,
    },
    /// Gives a reservation's places back.
    #[stored(since = 7)]
    Release(HoldId),
    /// Says what the door is to know of an order, instead of what was said before.
    #[stored(since = 7, fields = 2)]
    Note(OrderId, Note),
}

/// Places that are kept by name. It ends with its hold.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct Reservation {
    /// Who will ask for them.
    pub name: String,
    /// Their telephone; may be empty.
    pub phone: String,
    /// How long before the start the places are for sale again, also if that is moved.
    pub until_ms_before: u64,
}

/// What the door is to know of an order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 2)]
pub struct Note {
    /// Shown with each scan.
    pub text: String,
    /// Whether its tickets are refused.
    pub is_blocked: bool,
}
