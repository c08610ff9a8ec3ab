//! Finds orders and reservations for counter and door staff. It reads only the office's ledger and this node's
//! catalog copy, so it works offline. The functions block; call them on a blocking thread.

use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::reports::order_search::{Keywords, OrderSearchQuery, START_CURSOR, search_orders};
use marquee_ledger::order::TicketStatus;
use marquee_ledger::{BookingNumber, OfficeId, Order, OrderId, PerformanceId};

use super::read_ledger;
use super::reservations::OpenReservation;

/// The results of a search.
#[derive(Debug, Default)]
pub struct Matches {
    /// Orders that are or were paid.
    pub orders: Vec<Order>,
    /// Open reservations.
    pub reservations: Vec<OpenReservation>,
}

impl Matches {
    fn new(mut orders: Vec<Order>, reservations: Vec<OpenReservation>) -> Self {
        orders.retain(|order| order.tickets.iter().all(|ticket| ticket.status != TicketStatus::Pending));
        Self { orders, reservations }
    }
}

/// Looks up `text` as a booking number. Returns `None` if the venue has no order with that number.
pub fn by_number(replica: &Replica, office: OfficeId, text: &str) -> Result<Option<Matches>, Failure> {
    let Some(number) = text.parse::<BookingNumber>().ok().filter(|number| number.venue == office.venue())
    else {
        return Ok(None);
    };
    let orders = read_ledger(replica, |ledger| ledger.orders(ledger.order_by_number(number)?.as_slice()))?;
    Ok((!orders.is_empty()).then(|| Matches::new(orders, Vec::new())))
}

/// Returns a page of one performance's matches and the cursor of the next page. The first page has all matching
/// reservations.
pub fn in_performance(
    replica: &Replica,
    performance: PerformanceId,
    text: &str,
    after: Option<OrderId>,
    limit: usize,
) -> Result<(Matches, Option<OrderId>), Failure> {
    let query = OrderSearchQuery {
        performances: vec![performance],
        after: after.unwrap_or(START_CURSOR),
        words: Keywords::new(text),
        limit,
    };
    let snapshot = replica.snapshot()?;
    let ledger = snapshot.ledger()?;
    let page = search_orders(&ledger, &query)?;
    let mut reservations = if after.is_none() { ledger.reservations(performance)? } else { Vec::new() };
    reservations
        .retain(|(_id, customer, _hold)| query.words.matches_contact(&customer.name, &customer.phone));
    Ok((Matches::new(page.orders, reservations), page.next.map(|next| next.1)))
}
