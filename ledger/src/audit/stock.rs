//! Verifies a performance's stock counters against its claims, and the claims against its holds and orders.
//!
//! A count above its limit is no violation, because limits can be lowered.

use std::collections::BTreeMap;

use crate::ids::{HoldId, OrderId, PerformanceId};
use crate::pricing::stock::{Stock, StockClaim};
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;

pub(super) fn check(
    ledger: &Reader<'_>,
    rows: &impl OfficeRows,
    performance: PerformanceId,
    stock: &Stock,
) -> Result<Option<String>, FatalError> {
    let mut claimed = BTreeMap::<(u32, bool), u32>::new();
    for (owner, claim) in rows.all::<StockClaim>(performance.0)? {
        let is_current = if claim.is_sold {
            let order = ledger.order(OrderId(owner))?;
            order.map(|order| claim.clone().sold_in(rows, &order)).transpose()?.as_ref() == Some(&claim)
        } else {
            ledger.hold(HoldId(owner))?.is_some_and(|hold| claim.live == vec![true; hold.places.len()])
        };
        if !is_current {
            return Ok(Some(format!(
                "stock claim {owner:x} of {performance} does not match its hold or order"
            )));
        }
        for (index, units) in claim.units() {
            *claimed.entry((index, claim.is_sold)).or_default() += units;
        }
    }
    for (index, counter) in (0..).zip(&stock.counters) {
        let [held, sold] = [false, true].map(|is_sold| claimed.remove(&(index, is_sold)).unwrap_or(0));
        if (counter.held, counter.sold) != (held, sold) {
            return Ok(Some(format!(
                "{performance} counts {counter:?}, but {held} are held and {sold} sold"
            )));
        }
    }
    Ok((!claimed.is_empty()).then(|| format!("a stock counter of {performance} is missing")))
}
