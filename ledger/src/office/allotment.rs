//! Seats whose right of sale is handed to a branch, so that it and the venue both sell while the line between them is cut.
//!
//! | step | in the ledger of | what is so afterwards |
//! |---|---|---|
//! | [`Allot`](VenueAct::Allot) | the venue | It does not sell the seats. Ids are set aside for the branch's orders. |
//! | [`Accept`](BranchAct::Accept) | the branch | It sells them. Each sale and each void is a numbered [`Entry`]. |
//! | [`Report`](Claim::Report) | the venue | The entries are orders of the venue, like any other. |
//! | [`Relinquish`](BranchAct::Relinquish) | the branch | It never sells them again, and makes no more entries. |
//! | [`Reclaim`](Claim::Reclaim) | the venue | It has every entry, and sells what is left. |
//! | [`Settle`](BranchAct::Settle) | the branch | It looks after the allotment no more, and forgets its buyers' names. |
//!
//! Every step after the first names the allotment, whose id is never given again, and may come twice or late. No time ends an
//! allotment: the venue can only [ask](VenueAct::Recall). A seat whose sale the branch voids returns to the venue, not to the branch,
//! since the venue may have cancelled that order and sold the seat meanwhile.
//!
//! **A branch that is lost** cannot relinquish. A person can [seize](VenueAct::Seize) its seats. If it reports a sale after all, that
//! gets its seats if they are free; else it is a *clash*: its tickets do not admit, and its money is owed. The same holds where a venue
//! was taken over from a copy that did not have the allotment yet.

use marquee_schema::Stored;
use serde::Deserialize;

use super::till::{COUNTER, Sale, Till};
use crate::command::{PaymentChoice, PricedPlace, Secret};
use crate::ids::{AllotmentId, HoldId, OfficeId, OrderId, PerformanceId};
use crate::layout::{SeatIndex, SeatKind};
use crate::money::Account;
use crate::order::{Buyer, Order, OrderStatus, PaymentStatus, Posting, Ticket, TicketStatus};
use crate::terms::{RefundPolicy, Terms};

/// The most seats of one allotment: what is left of them is written with each sale.
pub const SEATS_MAX: u32 = 2_500;
/// The most branches of a venue.
pub const BRANCHES_MAX: usize = 100;

/// A branch, as its venue knows it.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct Branch {
    /// The channel that its orders name.
    pub name: String,
    /// The most seats of one performance that it has and has sold; none for any number.
    pub limit: Option<u32>,
    /// What it gets of every performance.
    pub rule: Option<StandingRule>,
}

/// What a branch gets of every performance, once.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct StandingRule {
    /// Which seats.
    pub share: Share,
    /// How long before the start it asks for them.
    pub from_ms_before: u64,
    /// See [`Allotment::back_ms_before`].
    pub back_ms_before: Option<u64>,
}

/// A part of the ordinary seats of some rows, as far as they are free.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct Share {
    /// From 1 to 100.
    pub percent: u8,
    /// Only in the section with this name.
    pub section: Option<String>,
    /// From the row with one label to that with the other, in each section that has both; all rows if empty.
    pub rows: Vec<(String, String)>,
}

/// Which seats are allotted.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Block {
    /// These, all or none.
    #[stored(since = 7)]
    Seats(Vec<SeatIndex>),
    /// By rows.
    #[stored(since = 7)]
    Share(Share),
}

/// An allotment, as its venue knows it.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 10)]
pub struct Allotment {
    /// Also the id of the kill that keeps its seats out of sale.
    pub id: AllotmentId,
    /// Whose seats.
    pub performance: PerformanceId,
    /// Who holds it.
    pub branch: OfficeId,
    /// How many seats it had, and how many ids follow its own for orders.
    pub seats: u32,
    /// How many of them were reported as sold.
    pub sold: u32,
    /// How many entries were reported.
    pub reported: u32,
    /// How long before the start the branch is to relinquish it; none for a day after the start.
    pub back_ms_before: Option<u64>,
    /// Whether it was made by the branch's standing rule.
    pub is_by_rule: bool,
    /// How far it is.
    pub status: AllotmentStatus,
    /// Orders whose seats somebody else had when they were reported, or that were voided after they had been used or cancelled here.
    pub clashes: Vec<OrderId>,
}

/// How far an allotment is at its venue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum AllotmentStatus {
    /// The branch may be selling.
    #[stored(since = 7)]
    Allotted,
    /// The same, and it is asked to stop.
    #[stored(since = 7)]
    Recalled,
    /// The branch gave it back.
    #[stored(since = 7)]
    Reclaimed,
    /// It was taken without the branch's word.
    #[stored(since = 7)]
    Seized,
}

impl Allotment {
    /// Whether the branch has the right of sale.
    #[must_use]
    pub const fn is_open(&self) -> bool {
        matches!(self.status, AllotmentStatus::Allotted | AllotmentStatus::Recalled)
    }
}

/// A seat of an allotment: all that a branch needs to know of the hall.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 5)]
pub struct Lot {
    /// Its index in the layout.
    pub seat: SeatIndex,
    /// That of its section.
    pub section: u16,
    /// That of its price category.
    pub category: u8,
    /// Whom it is kept for.
    pub kind: SeatKind,
    /// Whether the seat before it is no neighbour.
    pub apart: bool,
}

/// What a branch is told of an allotment.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 4)]
pub struct Grant {
    /// As the venue has it.
    pub allotment: Allotment,
    /// The performance's terms.
    pub terms: Terms,
    /// The venue's epoch and the performance's sequence number, which a takeover sets back: of two terms, the later ones count.
    pub seq: (u64, u64),
    /// Its seats, the best rows first.
    pub lots: Vec<Lot>,
}

/// An allotment, as its branch knows it.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 8)]
pub struct Consignment {
    /// The allotment.
    pub id: AllotmentId,
    /// Whose seats.
    pub performance: PerformanceId,
    /// On which they are sold, as far as the branch has heard.
    pub terms: Terms,
    /// See [`Grant::seq`].
    pub seq: (u64, u64),
    /// See [`Allotment::back_ms_before`].
    pub back_ms_before: Option<u64>,
    /// How many orders it made.
    pub orders: u32,
    /// How many entries it made.
    pub entries: u32,
    /// Whether it gave up the right of sale.
    pub is_relinquished: bool,
}

impl Consignment {
    /// Whether a till waits for a card to pay for one of its sales.
    #[must_use]
    pub fn is_unpaid_at(&self, till: &Till) -> bool {
        till.unpaid.iter().any(|due| due.amount > 0 && self.id.has_order(due.order, self.orders))
    }
}

/// Something that a branch did with an allotment.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Entry {
    /// It sold seats.
    #[stored(since = 7)]
    Sold(Box<CounterSale>),
    /// It took a whole order back, and paid for it.
    #[stored(since = 7)]
    Voided(OrderId),
}

/// A sale that was paid at an office: all that its order is made of, beside the terms.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 8)]
pub struct CounterSale {
    /// The order's id.
    pub order: OrderId,
    /// When, in milliseconds since 1970.
    pub at_ms: u64,
    /// In order of seat and area.
    pub places: Vec<PricedPlace>,
    /// For whom.
    pub buyer: Buyer,
    /// Proves their right to it.
    pub secret: Secret,
    /// See [`Tender::method`](super::till::Tender::method).
    pub method: String,
    /// The party of the contract.
    pub seller: String,
    /// Where its money is found: a branch's name, the numbers of till and receipt.
    pub reference: String,
}

impl CounterSale {
    /// What it cost, in minor units.
    #[must_use]
    pub fn total(&self) -> i64 {
        self.places.iter().map(|place| place.price).sum()
    }

    /// Its order: booked, and paid.
    #[must_use]
    pub fn to_order(&self, performance: PerformanceId, terms: &Terms) -> Order {
        let (total, at_ms) = (self.total(), self.at_ms);
        let ticket = |place| Ticket {
            place,
            status: TicketStatus::Valid,
            serial: 0,
            offered: None,
            gift: None,
            comes_ms: 0,
        };
        let paid =
            Posting { at_ms, lines: vec![(Account::Gateway, total), (Account::Sales, -total)], remark: None };
        Order {
            id: self.order,
            performance,
            event: terms.event,
            hold: HoldId(self.order.0),
            buyer: Buyer { account: None, ..self.buyer.clone() },
            secret: self.secret,
            placed_at_ms: at_ms,
            status: OrderStatus::Booked,
            choice: PaymentChoice {
                gateway: COUNTER.to_owned(),
                method: self.method.clone(),
                return_url: String::new(),
                seller: self.seller.clone(),
            },
            payment: if total == 0 { PaymentStatus::Free } else { PaymentStatus::Captured { at_ms } },
            intent: Some(self.reference.clone()),
            currency: terms.currency,
            total,
            tickets: self.places.iter().copied().map(ticket).collect(),
            // Only a till can pay it back, so cancelling it online brings nothing.
            refund_policy: RefundPolicy { until_ms_before: 0, share_basis_points: 0, halves_up: true },
            cancel_until_ms: 0,
            refunds: Vec::new(),
            postings: if total == 0 { Vec::new() } else { vec![paid] },
            customers: Vec::new(),
            charge_task: None,
            changed_at_index: 0,
            whole_until_ms: 0,
        }
    }
}

/// The venue's side of allotments.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum VenueAct {
    /// Names a branch in the group with this number. One that has the name there already is changed.
    #[stored(since = 7, fields = 2)]
    Name(u32, Branch),
    /// Hands seats to a branch.
    #[stored(since = 7, fields = 4)]
    Allot {
        /// To which.
        branch: OfficeId,
        /// Of which performance.
        performance: PerformanceId,
        /// Which seats.
        block: Block,
        /// See [`Allotment::back_ms_before`].
        back_ms_before: Option<u64>,
    },
    /// Asks the branch to relinquish.
    #[stored(since = 7)]
    Recall(AllotmentId),
    /// Takes the seats without the branch's word: what it sold and has not reported may be sold again.
    #[stored(since = 7)]
    Seize(AllotmentId),
    /// What a branch says about a performance. These are the only commands that it sends to its venue.
    #[stored(since = 7, fields = 3)]
    Claim(OfficeId, PerformanceId, Claim),
}

/// What a branch says to its venue. Each is idempotent by nature.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Claim {
    /// It wants what its standing rule gives it.
    #[stored(since = 7)]
    ByRule,
    /// Its entries of an allotment from a number on, counted from 0. Those that do not follow what is known are passed over.
    #[stored(since = 7, fields = 3)]
    Report(AllotmentId, u32, Vec<Entry>),
    /// It has relinquished an allotment after so many entries.
    #[stored(since = 7, fields = 2)]
    Reclaim(AllotmentId, u32),
}

/// A branch's side of allotments. All but sales and voids are idempotent by nature.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum BranchAct {
    /// Lets the branch exist in its group, under a name.
    #[stored(since = 7)]
    Found(String),
    /// Takes an allotment; of one that it knows, only later terms.
    #[stored(since = 7)]
    Accept(Box<Grant>),
    /// Sells without a till, on invoice, while the performance is on sale.
    #[stored(since = 7)]
    Resell(Box<Sale>),
    /// Takes back what was sold so.
    #[stored(since = 7)]
    Void(OrderId),
    /// Gives up the right of sale.
    #[stored(since = 7)]
    Relinquish(AllotmentId),
    /// Notes that the venue has reclaimed it.
    #[stored(since = 7)]
    Settle(AllotmentId),
    /// Ends its sale at once, and [relinquishes](Self::Relinquish) it unless a card has yet to pay for one of its sales: that sale
    /// may need a void. It is said again then.
    #[stored(since = 8)]
    GiveBack(AllotmentId),
}
