//! Order lines, tax and checkout answers as tills and doors show them.

use marquee_ledger::pricing::{LineKind, OrderLine, Percent, TaxTotal};
use serde::Serialize;
use utoipa::ToSchema;

/// An order line on a receipt or in a quote. Amounts are in minor units.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct ReceiptItem {
    /// `ticket`, `fee`, `add_on` or `donation`.
    kind: &'static str,
    /// Index of the ticket that the line belongs to, among those of the receipt or quote. Null for the whole booking.
    pub(crate) ticket: Option<usize>,
    /// The name of the fee, add-on or cause. For a ticket, the code or name of its discount or tier, if any.
    pub(crate) name: String,
    /// Number of units.
    pub(super) quantity: u16,
    /// The amount before the discount, including tax.
    pub(super) list_price: i64,
    /// The discount, including tax.
    pub(super) discount: i64,
    /// The amount paid, without tax.
    net: i64,
    /// The tax paid.
    tax: i64,
    /// The tax rate, such as `8.875`; null if the line is not taxed.
    rate_percent: Option<String>,
}

/// The sum of the order lines that have one tax rate, in minor units.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct ReceiptTax {
    /// The tax rate, such as `8.875`; null for the lines that are not taxed.
    pub(super) rate_percent: Option<String>,
    /// The sum without tax.
    pub(super) net: i64,
    /// The sum of the tax.
    pub(super) tax: i64,
}

/// A buyer's answer to a checkout question that door staff see.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct DoorAnswer {
    /// The question as the buyer saw it.
    question: String,
    /// The buyer's answer.
    answer: String,
}

/// An add-on that was bought with a booking. It belongs to the booking, not to each ticket.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct DoorAddOn {
    /// The add-on's name.
    name: String,
    /// Number of units.
    quantity: u16,
}

impl ReceiptItem {
    pub(crate) fn list(lines: &[OrderLine]) -> Vec<Self> {
        let item = |line: &OrderLine| {
            let (kind, quantity) = match line.kind {
                LineKind::Ticket(_) => ("ticket", 1),
                LineKind::TicketFee(_) | LineKind::OrderFee => ("fee", 1),
                LineKind::AddOn { quantity, .. } => ("add_on", quantity),
                LineKind::Donation => ("donation", 1),
            };
            Self {
                kind,
                ticket: line.ticket(),
                name: line.name.clone(),
                quantity,
                list_price: line.list_price,
                discount: line.discount,
                net: line.net,
                tax: line.tax,
                rate_percent: line.tax_rate.as_ref().map(Percent::to_string),
            }
        };
        lines.iter().map(item).collect()
    }

    pub(super) fn is_ticket(&self) -> bool {
        self.kind == "ticket"
    }

    pub(super) fn is_donation(&self) -> bool {
        self.kind == "donation"
    }
}

impl ReceiptTax {
    /// Returns no rows if nothing is taxed.
    pub(crate) fn list(totals: &[TaxTotal]) -> Vec<Self> {
        if totals.iter().all(|total| total.rate.is_none()) {
            return Vec::new();
        }
        let row = |total: &TaxTotal| Self {
            rate_percent: total.rate.as_ref().map(Percent::to_string),
            net: total.net,
            tax: total.tax,
        };
        totals.iter().map(row).collect()
    }
}

impl DoorAnswer {
    pub(crate) fn list(answers: &[(String, String)]) -> Vec<Self> {
        answers.iter().cloned().map(|(question, answer)| Self { question, answer }).collect()
    }
}

impl DoorAddOn {
    pub(crate) fn list(add_ons: &[(String, u16)]) -> Vec<Self> {
        add_ons.iter().cloned().map(|(name, quantity)| Self { name, quantity }).collect()
    }
}
