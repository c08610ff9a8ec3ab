//! The holds and orders of a set, and the barcode of a series.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::catalog::terms::{RefundPolicy, Terms};
use crate::holds::hold::Hold;
use crate::ids::{HoldId, OrderId, PackageId, PerformanceId, RenewalId, TicketId};
use crate::orders::eligibility::TicketState;
use crate::orders::order::Order;
use crate::pricing::{LineKind, LineRefund, Pricing};

/// The set that an open hold belongs to.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 5)]
pub struct PackageHold {
    /// The package that priced the set.
    pub package: PackageId,
    /// Whether the package is a fixed series.
    #[serde(rename = "is_series")]
    pub is_fixed: bool,
    /// The renewal that booking the set completes.
    pub renewal: Option<RenewalId>,
    /// All holds of the set.
    pub holds: Vec<(PerformanceId, HoldId)>,
    /// The share of each of this hold's seats, for repricing.
    pub(crate) shares: Vec<i64>,
    /// See [`PackageSale::added_to`].
    #[stored(since = 21)]
    #[serde(default)]
    pub added_to: Option<OrderId>,
}

/// The set that an order belongs to.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 4)]
pub struct PackageSale {
    /// The package that priced the set.
    pub package: PackageId,
    /// Whether the package is a fixed series.
    #[serde(rename = "is_series")]
    pub is_fixed: bool,
    /// The renewal that the set completes.
    pub renewal: Option<RenewalId>,
    /// The orders as they were placed, without later exchanges. In a series, all list the seats in the same order.
    pub orders: Vec<(PerformanceId, OrderId)>,
    /// For the one order of a date that a series gained, the first order of the subscription. It has its own barcodes.
    #[stored(since = 21)]
    #[serde(default)]
    pub added_to: Option<OrderId>,
}

/// The meaning of a series barcode at one performance.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SubscriptionTicket {
    /// `S`, the seat's first ticket id, and 80 bits that are derived from the order's secret, in hexadecimal.
    pub barcode: String,
    /// The ticket to scan, which may be canceled or exchanged.
    pub ticket: TicketId,
    /// The serial to scan it with. It is outdated while the ticket is offered or transferred.
    pub serial: u32,
}

/// Index entry for a set that was booked and is not wholly canceled.
#[derive(Stored, Deserialize)]
#[stored(since = 20)]
pub(crate) struct Subscription;

impl PackageSale {
    /// Returns the series barcode of a ticket, if it still admits to the order's performance.
    #[must_use]
    pub fn barcode(&self, order: &Order, index: u8) -> Option<String> {
        let ticket = self.subscription_ticket(order, index)?;
        (order.ticket_state(index.into()) == TicketState::Own).then_some(ticket.barcode)
    }

    pub(crate) fn first_order(&self) -> Option<OrderId> {
        self.orders.first().map(|(_performance, order)| *order)
    }

    pub(super) fn subscription_ticket(&self, order: &Order, index: u8) -> Option<SubscriptionTicket> {
        if !self.is_fixed || !self.orders.contains(&(order.performance, order.id)) {
            return None;
        }
        let ticket = order.tickets.get(usize::from(index))?;
        let first = self.first_order()?.ticket(index).0;
        let proof = derive_bits("marquee 2027 series barcode", order.secret.0, &first.to_be_bytes()) >> 48;
        let is_own = ticket.transferred.is_none() && ticket.offered.is_none();
        Some(SubscriptionTicket {
            barcode: format!("S{first:032X}{proof:020X}"),
            ticket: order.id.ticket(index),
            serial: if is_own { ticket.serial } else { 0 },
        })
    }
}

impl SubscriptionTicket {
    /// Returns the ticket that a text names if it has the form of a series barcode. The barcode is not verified.
    #[must_use]
    pub fn first_ticket(barcode: &str) -> Option<TicketId> {
        let digits = barcode.strip_prefix('S').filter(|digits| digits.len() == 52)?;
        u128::from_str_radix(digits.get(..32)?, 16).ok().map(TicketId)
    }
}

impl Pricing {
    /// Returns whether the tickets have the price of a [package](crate::packages).
    #[must_use]
    pub fn is_package(&self) -> bool {
        self.lines.first().is_some_and(|line| {
            line.refund == LineRefund::Retained && matches!(line.kind, LineKind::Ticket(_))
        })
    }
}

impl Hold {
    /// Returns whether the hold is a part of a package's set. The hold of an exchange never is.
    #[must_use]
    pub fn is_package(&self) -> bool {
        self.exchange.is_none() && self.pricing.as_deref().is_some_and(Pricing::is_package)
    }
}

impl Order {
    /// Returns whether the tickets were sold in a package, or replace such tickets.
    #[must_use]
    pub fn is_package(&self) -> bool {
        self.kind().is_in_package()
    }

    /// Gives a package's order its refund terms, on any channel: no refund, and the performance's deadline for exchanges.
    pub(crate) fn apply_package_terms(&mut self, terms: &Terms) {
        if self.is_package() {
            self.refund_policy = RefundPolicy { share_basis_points: 0, ..terms.refund };
            self.cancel_until_ms = terms.cancel_until_ms(terms.refund);
        }
    }
}

/// Derives 128 bits that nobody can compute without `key`.
pub(crate) fn derive_bits(purpose: &str, key: u128, input: &[u8]) -> u128 {
    let mut bytes = [0; 16];
    blake3::Hasher::new_derive_key(purpose)
        .update(&key.to_be_bytes())
        .update(input)
        .finalize_xof()
        .fill(&mut bytes);
    u128::from_be_bytes(bytes)
}
