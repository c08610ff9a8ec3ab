//! Submits and quotes a till's [baskets](marquee_ledger::office::till_basket).

use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::office::OfficeOutcome;
use marquee_ledger::office::till::Tender;
use marquee_ledger::office::till_basket::{BasketAmounts, BasketItem, BasketTrade, TillBasket};
use marquee_ledger::{Command, OrderId, Outcome, PerformanceId, RequestKey};

use super::read_ledger;
use crate::organizations::shares::{lacks_comp_consent, lacks_refund_consent};
use crate::organizations::suspension::{is_refund_frozen, is_suspended, refuse_unless_retry};
use crate::selling::gift_cards::{credit_restriction, explain_used_card};
use crate::selling::{SalesError, SalesService};
use crate::{Problem, kinds};

/// Makes the trade, and returns the number of its last receipt.
#[compile_once]
pub async fn submit_basket(
    selling: &SalesService,
    replica: &Replica,
    key: Option<RequestKey>,
    basket: TillBasket,
) -> Result<u64, Problem> {
    let outcome = submit(selling, replica, key, basket).await?;
    if let Outcome::Office(outcome) = &outcome
        && let OfficeOutcome::Receipt(number) = **outcome
    {
        return Ok(number);
    }
    Err(Problem::unexpected(&outcome))
}

/// Runs the checks of the trade, and returns its amounts.
#[compile_once]
pub async fn quote_basket(
    selling: &SalesService,
    replica: &Replica,
    mut basket: TillBasket,
) -> Result<BasketAmounts, Problem> {
    basket.is_quote = true;
    let outcome = submit(selling, replica, None, basket).await?;
    let Outcome::TillQuote(amounts) = outcome else { return Err(Problem::unexpected(&outcome)) };
    Ok(*amounts)
}

pub(super) async fn submit(
    selling: &SalesService,
    replica: &Replica,
    key: Option<RequestKey>,
    basket: TillBasket,
) -> Result<Outcome, Problem> {
    let returned = returned_order(replica, &basket)?;
    let is_void = matches!(basket.trade, BasketTrade::Void { .. });
    if let Some(problem) = find_obstacle(selling, replica, &basket, returned)? {
        match refuse_unless_retry(replica, key, basket.till.partition()).await {
            Err(SalesError::Suspended) => return Err(problem),
            result => result?,
        }
    }
    replica
        .submit(key, Command::TradeAtTill(Box::new(basket)))
        .await?
        .result
        .map_err(|refusal| explain_used_card(replica, returned, is_void, refusal.into()))
}

fn returned_order(replica: &Replica, basket: &TillBasket) -> Result<Option<OrderId>, Problem> {
    Ok(if let BasketTrade::Credit(back) = &basket.trade {
        Some(back.order)
    } else if let BasketTrade::Exchange(_sale, back, _cards) = &basket.trade {
        Some(back.order)
    } else if let BasketTrade::Void { receipt, .. } = basket.trade {
        let found = read_ledger(replica, |ledger| ledger.till_receipt(basket.till, receipt))?;
        found.and_then(|(receipt, _annotations)| receipt.ticket_order_id())
    } else {
        None
    })
}

/// Checks the conditions that only the catalog knows: one seller, its suspension, and its consent as a guest.
fn find_obstacle(
    selling: &SalesService,
    replica: &Replica,
    basket: &TillBasket,
    returned: Option<OrderId>,
) -> Result<Option<Problem>, Problem> {
    let mut sold: Vec<PerformanceId> = Vec::new();
    if let BasketTrade::Sale(sale) | BasketTrade::PaymentLink { sale, .. } = &basket.trade {
        sold.extend(sale.items.iter().flat_map(BasketItem::performances));
    } else if let BasketTrade::Exchange(sale, ..) = &basket.trade {
        sold.push(sale.performance);
    }
    let is_comp = matches!(basket.tender, Tender::Free { .. });
    let mut is_stopped = sold.iter().any(|id| is_suspended(&replica.catalog_cache().read(), *id));
    let mut lacks_consent = is_comp && sold.iter().any(|id| lacks_comp_consent(replica, *id));
    if let Some(order) = returned.filter(|order| order.partition() == basket.till.partition()) {
        is_stopped |= is_refund_frozen(replica, order)?;
        is_stopped |=
            matches!(basket.trade, BasketTrade::Credit(_)) && credit_restriction(replica, order)?.is_some();
        lacks_consent |= lacks_refund_consent(replica, order)?;
    }
    Ok(if sold.windows(2).any(|pair| !selling.have_same_seller(pair[0], pair[1])) {
        Some(Problem::new(kinds::PAID_SEPARATELY))
    } else if is_stopped {
        Some(SalesError::Suspended.into())
    } else if matches!(basket.trade, BasketTrade::PaymentLink { .. }) && !selling.accepts_payment_link(&sold)
    {
        Some(Problem::new(kinds::NO_PAYMENT_GATEWAY))
    } else {
        lacks_consent.then(|| Problem::new(kinds::GUEST_CONSENT_REQUIRED))
    })
}
