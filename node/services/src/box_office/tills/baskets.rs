//! Submits and quotes a till's [baskets](marquee_ledger::box_office::till_basket).

use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::box_office::OfficeOutcome;
use marquee_ledger::box_office::till::Tender;
use marquee_ledger::box_office::till_basket::{BasketAmounts, BasketItem, BasketTransaction, TillBasket};
use marquee_ledger::command::Secret;
use marquee_ledger::gift_cards::{CardCode, CardCredential, MAX_CARDS_PER_PAYMENT};
use marquee_ledger::{Command, OrderId, Outcome, PerformanceId, RequestKey};

use super::quotes::exchanged_order;
use super::receipts::IssuedReceipt;
use crate::box_office::read_ledger;
use crate::box_office::staff_access::TillClerk;
use crate::gift_cards::{
    count_preprinted_code, credit_restriction, explain_used_card, find_card_for_clerk, parse_code,
};
use crate::organizations::shares::{lacks_comp_consent, lacks_refund_consent};
use crate::organizations::suspension::{is_refund_frozen, is_suspended, refuse_unless_retry};
use crate::sales::{SalesError, SalesService};
use crate::{Problem, kinds};

/// A basket to submit or quote.
pub struct BasketRequest {
    /// The sale, void, credit or exchange.
    pub transaction: BasketTransaction,
    /// The means of payment besides gift cards.
    pub tender: Tender,
    /// The secret of the new orders, which is equal for retries.
    pub secret: Secret,
}

/// Makes the trade, and returns its last receipt. `customer` is the known customer that the clerk picked for a sale, and
/// `expected` the total that they saw.
#[compile_once]
pub async fn submit_basket(
    clerk: &TillClerk,
    key: Option<RequestKey>,
    request: BasketRequest,
    customer: Option<&str>,
    expected: Option<i64>,
) -> Result<IssuedReceipt, Problem> {
    let node = clerk.context.node();
    let is_on_invoice = matches!(request.tender, Tender::Invoice { .. });
    let mut basket = build_basket(clerk, request)?;
    basket.expected = expected;
    if let BasketTransaction::Sale(sale) = &mut basket.till_transaction {
        clerk.pick_for_basket(key, customer, sale).await?;
    }
    let outcome = submit(node.selling(), node.replica(), key, basket).await?;
    if let Outcome::Office(outcome) = &outcome
        && let OfficeOutcome::Receipt(last) = **outcome
    {
        node.wake_till_devices();
        let issued = IssuedReceipt::load(node, clerk.till, last)?;
        if is_on_invoice {
            for part in &issued.receipt.basket {
                node.selling().invoice_till_sale(clerk.till, part.receipt.number).await?;
            }
        }
        return Ok(issued);
    }
    Err(Problem::unexpected(&outcome))
}

/// Runs the checks of the trade, and returns its amounts.
#[compile_once]
pub async fn quote_basket(clerk: &TillClerk, request: BasketRequest) -> Result<BasketAmounts, Problem> {
    let mut basket = build_basket(clerk, request)?;
    basket.is_quote = true;
    let outcome = submit(clerk.context.selling(), clerk.context.replica(), None, basket).await?;
    let Outcome::TillQuote(amounts) = outcome else { return Err(Problem::unexpected(&outcome)) };
    Ok(*amounts)
}

/// Hashes the codes without a PIN. A wrong one is only counted: the ledger rejects it, unless the request is a retry.
pub fn paying_cards(clerk: &TillClerk, entered: &[String]) -> Result<Vec<CardCredential>, Problem> {
    let mut cards = Vec::new();
    // One card too many is enough for the ledger to reject the payment.
    for text in entered.iter().take(MAX_CARDS_PER_PAYMENT + 1) {
        let code = parse_code(text)?;
        let _found = find_card_for_clerk(
            clerk.context.selling(),
            clerk.till.office().venue(),
            &clerk.staff.name,
            &code,
        )?;
        cards.push(code.credential(""));
    }
    Ok(cards)
}

/// Hashes the code of a preprinted card that is being sold, and counts it against the clerk's limit.
pub fn preprinted_card(clerk: &TillClerk, code: &CardCode) -> Result<CardCredential, Problem> {
    count_preprinted_code(clerk.context.selling(), clerk.till.office().venue(), &clerk.staff.name, code)?;
    Ok(code.credential(""))
}

fn build_basket(clerk: &TillClerk, request: BasketRequest) -> Result<TillBasket, Problem> {
    let BasketRequest { transaction, tender, secret } = request;
    if let BasketTransaction::Exchange(sale, back, _cards) = &transaction {
        exchanged_order(clerk.context.node(), clerk.till.office(), Some(back.order), Some(sale.performance))?;
    }
    let mut basket = TillBasket::new(clerk.till, transaction, tender, secret, clerk.staff.name.clone());
    basket.permissions = clerk.staff.permissions;
    basket.job = clerk.device_job();
    Ok(basket)
}

pub(crate) async fn submit(
    selling: &SalesService,
    replica: &Replica,
    key: Option<RequestKey>,
    basket: TillBasket,
) -> Result<Outcome, Problem> {
    let returned = returned_order(replica, &basket)?;
    let is_void = matches!(basket.till_transaction, BasketTransaction::Void { .. });
    if let Some(problem) = find_obstacle(selling, replica, &basket, returned)? {
        match refuse_unless_retry(replica, key, basket.till.partition()).await {
            Err(SalesError::Suspended) => return Err(problem),
            result => result?,
        }
    }
    replica
        .submit(key, Command::TransactAtTill(Box::new(basket)))
        .await?
        .result
        .map_err(|refusal| explain_used_card(replica, returned, is_void, refusal.into()))
}

fn returned_order(replica: &Replica, basket: &TillBasket) -> Result<Option<OrderId>, Problem> {
    Ok(if let BasketTransaction::Credit(back) = &basket.till_transaction {
        Some(back.order)
    } else if let BasketTransaction::Exchange(_sale, back, _cards) = &basket.till_transaction {
        Some(back.order)
    } else if let BasketTransaction::Void { receipt, .. } = basket.till_transaction {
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
    if let BasketTransaction::Sale(sale) | BasketTransaction::PaymentLink { sale, .. } =
        &basket.till_transaction
    {
        sold.extend(sale.items.iter().flat_map(BasketItem::performances));
    } else if let BasketTransaction::Exchange(sale, ..) = &basket.till_transaction {
        sold.push(sale.performance);
    }
    let is_comp = matches!(basket.tender, Tender::Free { .. });
    let mut is_stopped = sold.iter().any(|id| is_suspended(&replica.catalog_cache().read(), *id));
    let mut lacks_consent = is_comp && sold.iter().any(|id| lacks_comp_consent(replica, *id));
    if let Some(order) = returned.filter(|order| order.partition() == basket.till.partition()) {
        is_stopped |= is_refund_frozen(replica, order)?;
        is_stopped |= matches!(basket.till_transaction, BasketTransaction::Credit(_))
            && credit_restriction(replica, order)?.is_some();
        lacks_consent |= lacks_refund_consent(replica, order)?;
    }
    Ok(if sold.windows(2).any(|pair| !selling.have_same_seller(pair[0], pair[1])) {
        Some(Problem::new(kinds::PAID_SEPARATELY))
    } else if is_stopped {
        Some(SalesError::Suspended.into())
    } else if matches!(basket.till_transaction, BasketTransaction::PaymentLink { .. })
        && !selling.accepts_payment_link(&sold)
    {
        Some(Problem::new(kinds::NO_PAYMENT_GATEWAY))
    } else {
        lacks_consent.then(|| Problem::new(kinds::GUEST_CONSENT_REQUIRED))
    })
}
