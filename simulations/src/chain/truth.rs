//! The generator's own record of a chain. Amounts are in cents, and dates are `YYYY-MM-DD` in UTC.

use std::collections::BTreeMap;

use marquee_ledger::{
    AccountId, EventId, HallId, OfficeId, OrderId, OrganizationId, PerformanceId, TicketId, TillId, VenueId,
};
use serde::Serialize;

/// Logins, sample ids, and totals that are summed from the response to each sale and refund.
#[derive(Debug, Clone, Serialize)]
pub struct Truth {
    /// The last date with sales.
    pub today: String,
    /// The password of every account.
    pub password: String,
    /// The platform's operator.
    pub operator: Login,
    /// A support agent.
    pub support: Login,
    /// A customer whose only order is the chain's last sample: two tickets, bought today for six days later.
    pub customer: Login,
    /// The owner of all venues.
    pub chain: SellerTruth,
    /// A seller with one order a day and one performance a week, in an extra hall of the first venue.
    pub guest: SellerTruth,
    /// All venues. The chain's last sample is for the first one.
    pub venues: Vec<SampleVenue>,
    /// The number of performances of both sellers.
    pub performances: u64,
    /// The number of scanned tickets.
    pub scans: u64,
}

/// An account with a verified e-mail address.
#[derive(Debug, Clone, Serialize)]
pub struct Login {
    /// Id of the account.
    pub account: AccountId,
    /// The e-mail address to sign in with.
    pub email: String,
}

/// An approved organization and its sales.
#[derive(Debug, Clone, Serialize)]
pub struct SellerTruth {
    /// Id of the organization.
    pub organization: OrganizationId,
    /// The only member.
    pub owner: Login,
    /// Sales by date. A bank transfer counts on the day of its order, even if it is still unpaid.
    pub days: BTreeMap<String, DayTotals>,
    /// Customers by e-mail address. Till sales are anonymous, and unpaid bank transfers do not count.
    pub customers: BTreeMap<String, CustomerTotals>,
    /// One paid order of each day, oldest first. Each has an invoice and a buyer with a rare, hyphenated name.
    pub samples: Vec<SampleOrder>,
    /// The orders whose dispute is undecided.
    pub open_disputes: Vec<OrderId>,
    /// The orders that await a bank transfer.
    pub open_transfers: Vec<OrderId>,
}

/// A seller's sales on one date.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct DayTotals {
    /// Orders placed, including free ones.
    pub orders: i64,
    /// Tickets in those orders.
    pub tickets: i64,
    /// The total of those orders, with tax and fees.
    pub sold: i64,
    /// Tickets canceled, whenever they were sold.
    pub canceled: i64,
    /// The amount refunded for them.
    pub refunded: i64,
}

/// A customer's purchases from one seller.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct CustomerTotals {
    /// Orders, including canceled ones.
    pub orders: i64,
    /// Valid tickets.
    pub tickets: i64,
    /// Payments minus refunds.
    pub net_spend: i64,
    /// Whether the customer agreed to marketing e-mail.
    pub has_consent: bool,
}

/// An order with the texts by which staff search for it.
#[derive(Debug, Clone, Serialize)]
pub struct SampleOrder {
    /// Id of the order.
    pub id: OrderId,
    /// The date of the sale.
    pub date: String,
    /// The buyer's name.
    pub name: String,
    /// The buyer's e-mail address.
    pub email: String,
    /// The booking number, as printed.
    pub booking_number: String,
    /// The invoice number, as printed.
    pub invoice_number: String,
    /// The order's first ticket.
    pub ticket: TicketId,
    /// The performance that the tickets are for.
    pub performance: PerformanceId,
    /// That performance's film.
    pub event: EventId,
}

/// A venue with its box office.
#[derive(Debug, Clone, Serialize)]
pub struct SampleVenue {
    /// Id of the venue.
    pub id: VenueId,
    /// The halls in which the chain shows films.
    pub halls: Vec<HallId>,
    /// The venue's box office.
    pub office: OfficeId,
    /// The only till. It has one session a day, and today's is open.
    pub till: TillId,
    /// The number of the receipt that closed yesterday's session.
    pub closing_receipt: u64,
}

impl Truth {
    pub(super) const fn seller(&mut self, is_guest: bool) -> &mut SellerTruth {
        if is_guest { &mut self.guest } else { &mut self.chain }
    }
}
