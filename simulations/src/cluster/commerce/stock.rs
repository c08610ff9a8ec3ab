//! Limits one performance's tier and add-on during its sale, and checks its orders against the limits.

use marquee_ledger::pricing::{LineKind, OrderLine, QuantityLimits};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{Command, FatalError, Order, PerformanceId};

use super::buyers::Shopper;
use super::venue::{ADD_ON, TIER};

const QUANTITY: u32 = 3;

/// The performance's sequence number when the limits were first seen, and the most tickets and add-ons that may be sold
/// from then on. Earlier holds and orders can exceed the limits.
#[derive(Default)]
pub(super) struct StockAudit(Option<(u64, [u32; 2])>);

impl Shopper {
    /// Retries until the venue's group is at feature level 17.
    pub(super) async fn limit_quantities(&mut self) -> Option<()> {
        let performance = self.venue.large[0];
        let mut limits = QuantityLimits::default();
        limits.set_tier(TIER, Some(QUANTITY));
        limits.set_add_on(ADD_ON, Some(QUANTITY));
        self.require(Command::LimitQuantities { performance, limits }).await
    }
}

impl StockAudit {
    /// Returns a violation. `orders` must include all of the performance's.
    pub(super) fn check(
        &mut self,
        ledger: &Reader<'_>,
        id: PerformanceId,
        orders: &[Order],
    ) -> Result<Option<String>, FatalError> {
        let (Some(stock), Some(performance)) = (ledger.stock(id)?, ledger.performance(id)?) else {
            return Ok(None);
        };
        let mut sold: Vec<&OrderLine> = Vec::new();
        for order in orders.iter().filter(|order| order.performance == id) {
            sold.extend(order.live_lines());
            // Tickets from an exchange can keep the order's add-ons sold.
            if order.has_exchanges() && order.valid_tickets().next().is_none() {
                let lines = order.lines().iter().zip(ledger.order_account(order)?.lines);
                sold.extend(lines.filter_map(|(line, state)| state.is_sold.then_some(line)));
            }
        }
        let lines = || sold.iter().copied();
        // The tier takes off more than the tax adds.
        let is_early = |line: &&OrderLine| {
            matches!(line.kind, LineKind::Ticket(_)) && line.list_price < performance.terms.prices[0].amount
        };
        let tickets = lines().filter(is_early).count() as u32;
        let add_ons: u32 = lines().filter_map(OrderLine::add_on).map(|(_key, units)| u32::from(units)).sum();
        let counts = [stock.tier(TIER), stock.add_on(ADD_ON)];
        let ceilings = counts.map(|count| QUANTITY.max(count.held + count.sold));
        let (first_seq, [max_tickets, max_add_ons]) = *self.0.get_or_insert((performance.seq, ceilings));
        let is_oversold = performance.seq > first_seq && (tickets > max_tickets || add_ons > max_add_ons);
        Ok((is_oversold || tickets > counts[0].sold || add_ons != counts[1].sold).then(|| {
            format!("{id} has sold {tickets} early-bird tickets and {add_ons} add-ons, and counts {counts:?}")
        }))
    }
}
