//! Allotments: seats whose right of sale is handed to a branch, so that the branch and the venue can both
//! sell while disconnected from each other.
//!
//! | step | applied at | effect |
//! |---|---|---|
//! | [`Allot`](AllotmentCommand::Allot) | venue | Stops selling the seats and reserves ids for the branch's orders. |
//! | [`Accept`](BranchCommand::Accept) | branch | Starts selling the seats. Each sale or void is a numbered [`SalesLogEntry`]. |
//! | [`Report`](BranchRequest::Report) | venue | Turns the entries into ordinary orders of the venue. |
//! | [`Relinquish`](BranchCommand::Relinquish) | branch | Permanently stops selling the seats and adding entries. |
//! | [`Reclaim`](BranchRequest::Reclaim) | venue | Checks that all entries have arrived and puts the unsold seats back on sale. |
//! | [`Settle`](BranchCommand::Settle) | branch | Stops tracking the allotment and erases its buyers' personal data. |
//!
//! Every step after the first carries the allotment's id, which is never reused, and may be duplicated or
//! delayed. An allotment never times out; the venue can only [recall](AllotmentCommand::Recall) it, which asks the
//! branch to relinquish it. The seats of a voided sale return to the venue, not to the branch, because the
//! venue may already have cancelled that order and resold them.
//!
//! **A lost branch** cannot relinquish its allotment, so a person can [seize](AllotmentCommand::Seize) the seats. If
//! the branch later reports a sale, the order gets its seats if they are still free. Otherwise it is a
//! *clash*: its tickets are invalid and the buyer is owed a refund. The same applies if the venue was taken
//! over from a replica that did not have the allotment yet. A seized allotment keeps the performance's layout
//! fixed until it is [written off](AllotmentCommand::WriteOff).

use marquee_schema::Stored;
use serde::Deserialize;

use super::till::{COUNTER_GATEWAY, INVOICE_METHOD, Sale, Till};
use crate::catalog::layout::{SeatIndex, SeatKind};
use crate::catalog::terms::{RefundPolicy, Terms};
use crate::command::{PaymentChoice, PricedSeat, Secret};
use crate::customers::marketing::MarketingChoice;
use crate::ids::{AllotmentId, HallId, HoldId, OfficeId, OrderId, PerformanceId};
use crate::money::currency::PostingAccount;
use crate::money::quote::quote;
use crate::orders::history::{Actor, AuditRemark, OrderAction};
use crate::orders::order::{Buyer, Order, OrderStatus, PaymentStatus, Posting, Ticket, TicketStatus};
use crate::orders::purchase::TillPayment;
use crate::pricing::Pricing;
use crate::pricing::promo_codes::PromoCode;

/// Maximum number of seats in an allotment. The list of unsold seats is rewritten on every sale, so it must
/// stay small.
pub(crate) const MAX_ALLOTMENT_SEATS: u32 = 2_500;
/// Maximum number of branches per venue.
pub(crate) const BRANCHES_MAX: usize = 100;

/// The venue's record of a branch.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct Branch {
    /// Name of the branch, recorded on its orders as the sales channel.
    pub name: String,
    /// Maximum number of seats per performance that the branch may have allotted or sold, or `None` for no
    /// limit.
    pub limit: Option<u32>,
    /// The automatic allotment for each performance, if any.
    pub rule: Option<AutoAllotmentRule>,
}

/// A rule that gives a branch one automatic allotment for each performance.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct AutoAllotmentRule {
    /// The seats to allot.
    pub share: SeatShare,
    /// Time at which the branch requests the seats, in milliseconds before the start.
    pub from_ms_before: u64,
    /// See [`Allotment::back_ms_before`].
    pub back_ms_before: Option<u64>,
}

/// A percentage of the seats in a set of rows, limited to standard seats that are free.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct SeatShare {
    /// Percentage of the rows' seats, from 1 to 100.
    pub percent: u8,
    /// Restricts the share to the section with this name.
    pub section: Option<String>,
    /// Inclusive ranges of row labels, applied in each section that has both labels. Empty means all rows.
    pub rows: Vec<(String, String)>,
}

/// The seats to allot.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum AllotmentSeats {
    /// Specific seats, all or none.
    #[stored(since = 7)]
    Seats(Vec<SeatIndex>),
    /// A percentage of the seats in a set of rows.
    #[stored(since = 7)]
    Share(SeatShare),
}

/// The venue's record of an allotment.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 10)]
pub struct Allotment {
    /// Id of the allotment. The record that keeps its seats off sale at the venue has the same id.
    pub id: AllotmentId,
    /// The performance that the seats belong to.
    pub performance: PerformanceId,
    /// The branch that sells the seats.
    pub branch: OfficeId,
    /// Number of seats allotted. The same number of ids after `id` is reserved for the branch's orders.
    pub seats: u32,
    /// Number of seats reported as sold.
    pub sold: u32,
    /// Number of sales and voids that the branch has reported.
    pub reported: u32,
    /// Time at which the branch must relinquish the allotment, in milliseconds before the start. `None` means
    /// one day after the start.
    pub back_ms_before: Option<u64>,
    /// Whether the allotment was created automatically by the branch's [`AutoAllotmentRule`].
    pub is_by_rule: bool,
    /// Current status of the allotment.
    pub status: AllotmentStatus,
    /// Orders that need manual attention: their seats were taken when they were reported, their seized seats
    /// were used before the performance was cancelled, or the branch voided them after they were used or
    /// cancelled at the venue.
    pub clashes: Vec<OrderId>,
    /// Whether the venue has stopped waiting for the branch's reports; see [`AllotmentCommand::WriteOff`].
    #[stored(since = 9)]
    #[serde(default)]
    pub is_written_off: bool,
}

/// Status of an allotment at the venue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum AllotmentStatus {
    /// The branch may be selling.
    #[stored(since = 7)]
    Allotted,
    /// The branch may be selling but has been asked to stop.
    #[stored(since = 7)]
    Recalled,
    /// The branch returned the allotment.
    #[stored(since = 7)]
    Reclaimed,
    /// The venue took the seats back without confirmation from the branch.
    #[stored(since = 7)]
    Seized,
}

impl Allotment {
    /// Returns whether the branch still has the right of sale.
    #[must_use]
    pub const fn is_open(&self) -> bool {
        matches!(self.status, AllotmentStatus::Allotted | AllotmentStatus::Recalled)
    }
}

/// An allotted seat, with the layout data that a branch needs to sell it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 5)]
pub struct AllottedSeat {
    /// Index of the seat in the layout.
    pub seat: SeatIndex,
    /// Index of the seat's section.
    pub section: u16,
    /// Index of the seat's price category.
    pub category: u8,
    /// Accessibility role of the seat.
    pub kind: SeatKind,
    /// Whether an aisle or gap separates the seat from the previous one.
    pub apart: bool,
}

/// The data that the venue sends to a branch for an allotment.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 4)]
pub struct AllotmentGrant {
    /// The venue's record of the allotment.
    pub allotment: Allotment,
    /// The performance's terms.
    pub terms: Terms,
    /// Version of the terms; a branch keeps the highest version that it receives. The venue's migration epoch
    /// comes first, because a forced takeover can move the performance's sequence number backward.
    pub seq: (u64, u64),
    /// The allotted seats, best rows first.
    pub lots: Vec<AllottedSeat>,
    /// The unlimited promo codes that are active at the venue.
    #[stored(since = 12)]
    #[serde(default)]
    pub codes: Vec<PromoCode>,
}

/// The branch's record of an allotment.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 8)]
pub struct Consignment {
    /// Id of the allotment.
    pub id: AllotmentId,
    /// The performance that the seats belong to.
    pub performance: PerformanceId,
    /// The latest terms that the branch has received.
    pub terms: Terms,
    /// See [`AllotmentGrant::seq`].
    pub seq: (u64, u64),
    /// See [`Allotment::back_ms_before`].
    pub back_ms_before: Option<u64>,
    /// Number of orders sold.
    pub orders: u32,
    /// Number of sales and voids in the branch's sales log for this allotment.
    pub entries: u32,
    /// Whether the branch has given up the right of sale.
    pub is_relinquished: bool,
    /// See [`AllotmentGrant::codes`].
    #[stored(since = 12)]
    #[serde(default)]
    pub codes: Vec<PromoCode>,
}

impl Consignment {
    /// Returns whether `till` has an unconfirmed card payment for a sale from this allotment.
    #[must_use]
    pub fn has_unconfirmed_payment(&self, till: &Till) -> bool {
        till.unpaid.iter().any(|due| due.amount > 0 && self.id.has_order(due.order, self.orders))
    }
}

/// An entry in a branch's sales log for an allotment.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum SalesLogEntry {
    /// The branch sold seats.
    #[stored(since = 7)]
    Sold(Box<CounterSale>),
    /// The branch voided and refunded a whole order.
    #[stored(since = 7)]
    Voided(OrderId),
    /// Like [`Voided`](Self::Voided), with the clerk or reseller who voided the order.
    #[stored(since = 9, fields = 2)]
    VoidedBy(OrderId, Actor),
}

/// A part of the sales log of a branch that survived a restore.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 14, fields = 8)]
pub struct RecoveredSales {
    /// The branch that made the sales.
    pub branch: OfficeId,
    pub(crate) name: String,
    pub(crate) allotment: AllotmentId,
    pub(crate) performance: PerformanceId,
    pub(crate) hall: HallId,
    pub(crate) layout_version: u32,
    pub(crate) first: u32,
    pub(crate) entries: Vec<SalesLogEntry>,
}

impl RecoveredSales {
    /// Describes the `entries` of an allotment from entry number `first` on. `name` is the branch's name.
    #[must_use]
    pub fn new(
        branch: OfficeId,
        name: &str,
        consignment: &Consignment,
        first: u32,
        entries: Vec<SalesLogEntry>,
    ) -> Self {
        Self {
            branch,
            name: name.to_owned(),
            allotment: consignment.id,
            performance: consignment.performance,
            hall: consignment.terms.hall,
            layout_version: consignment.terms.layout_version,
            first,
            entries,
        }
    }
}

/// A sale paid at a box office. Together with the terms, it fully determines the order.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 8)]
pub struct CounterSale {
    /// The order's id.
    pub order: OrderId,
    /// Time of the sale, in Unix milliseconds.
    pub at_ms: u64,
    /// The seats sold, sorted by seat and then by area.
    pub places: Vec<PricedSeat>,
    /// The buyer's contact details.
    pub buyer: Buyer,
    /// Secret that gives the buyer access to the order.
    pub secret: Secret,
    /// See [`Tender::method`](super::till::Tender::method).
    pub method: String,
    /// The seller of record.
    pub seller: String,
    /// Payment reference: the branch name, till number and receipt number, where applicable.
    pub reference: String,
    /// The clerk or reseller who made the sale. `None` below feature level 9, where an invoice counts as paid.
    #[stored(since = 9)]
    #[serde(default)]
    pub sold_by: Option<Actor>,
    /// The order lines. `None` below feature level 12. A branch also omits them if it knows no sales rules and the
    /// sale has no code, because its venue may then be below that level.
    #[stored(since = 12)]
    #[serde(default)]
    pub pricing: Option<Box<Pricing>>,
    /// The payments, if the sale was split or rounded.
    #[stored(since = 12)]
    #[serde(default)]
    pub payments: Vec<TillPayment>,
    /// See [`Sale::has_marketing_consent`](super::till::Sale::has_marketing_consent).
    #[stored(since = 23)]
    #[serde(default)]
    pub has_marketing_consent: bool,
}

impl CounterSale {
    /// Returns the total price in minor units.
    #[must_use]
    pub fn total(&self) -> i64 {
        quote(&self.places).total + self.pricing.as_ref().map_or(0, |pricing| pricing.extras())
    }

    /// Builds the booked order for this sale.
    #[must_use]
    pub(crate) fn to_order(&self, performance: PerformanceId, terms: &Terms) -> Order {
        let total = self.total();
        let at_ms = self.at_ms;
        let ticket = |place| Ticket::new(place, TicketStatus::Valid);
        // A reseller collects the money itself, so only a till's invoice is a receivable.
        let is_receivable =
            self.method == INVOICE_METHOD && matches!(self.sold_by, Some(Actor::Clerk { .. }));
        let (payment, account) = match (total, is_receivable) {
            (0, _) => (PaymentStatus::Free, None),
            (_, true) => (PaymentStatus::Invoiced, Some(PostingAccount::Receivable)),
            (_, false) => (PaymentStatus::Captured { at_ms }, Some(PostingAccount::Gateway)),
        };
        let paid = account.map(|account| Posting {
            at_ms,
            lines: vec![(account, total), (PostingAccount::Sales, -total)],
            remark: None,
        });
        let sold = self.sold_by.clone().map(|actor| {
            let remark = AuditRemark {
                action: OrderAction::Sold,
                reason: String::new(),
                by: None,
                actor: Some(actor),
            };
            Posting { at_ms, lines: Vec::new(), remark: Some(remark) }
        });
        let has_consent = self.has_marketing_consent && !self.buyer.email.is_empty();
        let mut order = Order {
            id: self.order,
            performance,
            event: terms.event,
            hold: HoldId(self.order.0),
            buyer: Buyer { account: None, ..self.buyer.clone() },
            secret: self.secret,
            placed_at_ms: at_ms,
            status: OrderStatus::Booked,
            choice: PaymentChoice {
                gateway: COUNTER_GATEWAY.to_owned(),
                method: self.method.clone(),
                return_url: String::new(),
                seller: self.seller.clone(),
                connected: None,
                marketing: has_consent.then_some(MarketingChoice::granted_at(at_ms)),
                checkout: None,
            },
            payment,
            intent: Some(self.reference.clone()),
            currency: terms.currency,
            total,
            tickets: self.places.iter().copied().map(ticket).collect(),
            // A placeholder, which `Order::has_online_terms` recognizes.
            refund_policy: RefundPolicy { until_ms_before: 0, share_basis_points: 0, halves_up: true },
            cancel_until_ms: 0,
            refunds: Vec::new(),
            postings: paid.into_iter().chain(sold).collect(),
            customers: Vec::new(),
            charge_task: None,
            changed_at_index: 0,
            whole_until_ms: 0,
            pricing: self.pricing.clone(),
            details: None,
            purchase: None,
        };
        order.apply_package_terms(terms);
        order.add_till_payments(self.payments.clone());
        order
    }
}

/// An allotment operation in the venue's ledger.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum AllotmentCommand {
    /// Registers a branch hosted by the group with this number, or updates that group's branch of the same
    /// name.
    #[stored(since = 7, fields = 2)]
    Name(u32, Branch),
    /// Allots seats to a branch.
    #[stored(since = 7, fields = 4)]
    Allot {
        /// The receiving branch.
        branch: OfficeId,
        /// The performance that the seats belong to.
        performance: PerformanceId,
        /// The seats to allot.
        block: AllotmentSeats,
        /// See [`Allotment::back_ms_before`].
        back_ms_before: Option<u64>,
    },
    /// Asks the branch to relinquish the allotment.
    #[stored(since = 7)]
    Recall(AllotmentId),
    /// Takes the seats back without confirmation from the branch. Seats that it sold but has not reported may
    /// be sold twice.
    #[stored(since = 7)]
    Seize(AllotmentId),
    /// A request from a branch about a performance. This is the only command that a branch sends to its
    /// venue.
    #[stored(since = 7, fields = 3)]
    Claim(OfficeId, PerformanceId, BranchRequest),
    /// Stops waiting for the reports of a seized allotment, so that the performance's layout can change. Every
    /// sale that is reported afterward is a clash, because its seat numbers may refer to the old layout.
    #[stored(since = 9)]
    WriteOff(AllotmentId),
}

/// A request from a branch to its venue. All variants are idempotent.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum BranchRequest {
    /// Requests the automatic allotment defined by the branch's [`AutoAllotmentRule`].
    #[stored(since = 7)]
    ByRule,
    /// Reports sales and voids from an allotment's sales log, starting at the given zero-based entry number.
    /// Duplicates, and reports that would leave a gap, are ignored.
    #[stored(since = 7, fields = 3)]
    Report(AllotmentId, u32, Vec<SalesLogEntry>),
    /// Reports that the branch relinquished an allotment, with the final length of its sales log.
    #[stored(since = 7, fields = 2)]
    Reclaim(AllotmentId, u32),
}

/// An allotment operation in the branch's ledger. All variants except sales and voids are idempotent.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum BranchCommand {
    /// Creates the branch in its group, with the given name.
    #[stored(since = 7)]
    Found(String),
    /// Accepts an allotment. If it was already accepted, only updates to newer terms.
    #[stored(since = 7)]
    Accept(Box<AllotmentGrant>),
    /// Sells on invoice without a till, during the performance's sales window.
    #[stored(since = 7)]
    Resell(Box<Sale>),
    /// Voids a sale made with `Resell`.
    #[stored(since = 7)]
    Void(OrderId),
    /// Gives up the branch's right to sell the allotted seats.
    #[stored(since = 7)]
    Relinquish(AllotmentId),
    /// Records that the venue has reclaimed the allotment.
    #[stored(since = 7)]
    Settle(AllotmentId),
    /// Stops sales immediately and [relinquishes](Self::Relinquish) the allotment. If one of its sales has an
    /// unconfirmed card payment, that sale may still need a void, so only sales stop and the caller must
    /// repeat the command later.
    #[stored(since = 8)]
    GiveBack(AllotmentId),
}
