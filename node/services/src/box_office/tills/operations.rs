//! A clerk's operations at a till. Each returns its receipt, and a retry with the same key returns the same one.

use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::box_office::OfficeOutcome;
use marquee_ledger::box_office::member::ClerkPermission;
use marquee_ledger::box_office::till::{Operation, Return, Sale, Tender, Till, TillTransaction};
use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::money::TillSettlement;
use marquee_ledger::{Command, OrderId, Outcome, PerformanceId, RequestKey};

use super as tills;
use super::quotes::exchanged_order;
use super::receipts::{IssuedReceipt, TillReceipt};
use crate::box_office::customer_picks::SaleCustomer;
use crate::box_office::staff_access::TillClerk;
use crate::box_office::{Parsed, read_ledger};
use crate::gift_cards::explain_used_card;
use crate::holds::use_cases::seat_problem;
use crate::organizations::shares::{lacks_refund_consent, withheld_permissions};
use crate::sales::{SalesError, unexpected_outcome};
use crate::{Problem, kinds};

/// A sale, a return, or both.
pub struct TransactionRequest {
    /// The seats to sell.
    pub sale: Option<Sale>,
    /// The known customer that the clerk picked for the sale.
    pub customer: Option<String>,
    /// The details to store with the sale.
    pub contact: ContactInput,
    /// The tickets to return.
    pub back: Parsed<Option<Return>>,
    /// The means of payment.
    pub tender: Tender,
    /// The total that the clerk saw, in minor units.
    pub expected: Option<i64>,
    /// Whether the sale replaces the returned tickets, for the same buyer.
    pub is_exchange: bool,
}

/// Returns the till, with the receipts whose card payment is neither confirmed nor voided.
pub fn read_till(clerk: &TillClerk) -> Result<(Till, Vec<TillReceipt>), Problem> {
    let replica = clerk.context.replica();
    let till = read_ledger(replica, |ledger| ledger.till(clerk.till))?;
    let unpaid = till.unpaid.iter().map(|unpaid| TillReceipt::load(replica, clerk.till, unpaid.receipt));
    let unpaid = unpaid.collect::<Result<_, _>>()?;
    Ok((till, unpaid))
}

/// Opens or closes the till, moves cash or hands out tickets. A sale or return needs [`record_transaction`].
#[compile_once]
pub async fn operate(
    clerk: &TillClerk,
    key: Option<RequestKey>,
    operation: Operation,
) -> Result<IssuedReceipt, Problem> {
    submit(clerk, key, operation, None, SaleCustomer::default()).await
}

/// Sells, returns or exchanges tickets.
#[compile_once]
pub async fn record_transaction(
    clerk: &TillClerk,
    key: Option<RequestKey>,
    request: TransactionRequest,
) -> Result<IssuedReceipt, Problem> {
    let TransactionRequest { mut sale, customer, contact, back, tender, expected, is_exchange } = request;
    let office = clerk.till.office();
    // A branch reports no receipts, so the recipient can reach the venue's invoice only as the buyer's name.
    if let (Some(sale), Tender::Invoice { to }) = (&mut sale, &tender)
        && !office.is_venue_office()
    {
        let name = &mut sale.buyer.name;
        *name = if to.contains(name.as_str()) { to.clone() } else { format!("{to} ({name})") };
    }
    let customer = match sale.as_mut().filter(|_sale| !is_exchange) {
        Some(sale) => {
            clerk.pick(key, customer.as_deref(), &[sale.performance], &mut sale.buyer, contact).await?
        }
        None => SaleCustomer::default(),
    };
    let performance = sale.as_ref().map(|sale| sale.performance);
    let transaction = Box::new(TillTransaction { sale, back: back?, tender, expected });
    let operation = if is_exchange {
        let order = transaction.back.as_ref().map(|back| back.order);
        exchanged_order(clerk.context.node(), office, order, performance)?;
        Operation::Exchange(transaction)
    } else {
        Operation::Transact(transaction)
    };
    submit(clerk, key, operation, performance, customer).await
}

/// Takes a payment for an order's invoice or bank transfer. A negative `amount` pays out the refunds that are owed.
#[compile_once]
pub async fn settle_balance(
    clerk: &TillClerk,
    key: Option<RequestKey>,
    id: OrderId,
    amount: i64,
    tender: Tender,
) -> Result<TillReceipt, Problem> {
    let TillClerk { context, till, staff, .. } = clerk;
    let replica = context.replica();
    let order = match read_ledger(replica, |ledger| ledger.order(id))? {
        Some(named) if amount > 0 => context.selling().billed_order(&named)?.id,
        Some(_) | None => id,
    };
    let mut permissions = staff.permissions;
    // The ledger then rejects a new payout, but still answers the retry of one that had the guest's consent.
    if lacks_refund_consent(replica, order)? {
        permissions =
            permissions.iter().filter(|permission| *permission != ClerkPermission::Refund).collect();
    }
    let mut settlement = TillSettlement::new(*till, order, amount, tender, staff.name.clone(), permissions);
    settlement.job = clerk.device_job();
    let result = submit_settlement(replica, key, settlement).await.map_err(Problem::from);
    if is_permission_missing(&result) && lacks_refund_consent(replica, id)? {
        return Err(Problem::new(kinds::GUEST_CONSENT_REQUIRED));
    }
    let number = result?;
    context.wake_till_devices();
    TillReceipt::load(replica, *till, number)
}

async fn submit_settlement(
    replica: &Replica,
    key: Option<RequestKey>,
    settlement: TillSettlement,
) -> Result<u64, SalesError> {
    let result = replica.submit(key, Command::SettleAtTill(Box::new(settlement))).await?.result?;
    if let Outcome::Office(outcome) = &result
        && let OfficeOutcome::Receipt(number) = **outcome
    {
        return Ok(number);
    }
    Err(unexpected_outcome(&result))
}

/// `sold` is the performance whose seats an error may name.
async fn submit(
    clerk: &TillClerk,
    key: Option<RequestKey>,
    operation: Operation,
    sold: Option<PerformanceId>,
    customer: SaleCustomer,
) -> Result<IssuedReceipt, Problem> {
    let TillClerk { context, till, staff, .. } = clerk;
    let replica = context.replica();
    let result = tills::submit_for_pick(
        replica,
        key,
        *till,
        staff.to_clerk(),
        operation.clone(),
        clerk.device_job(),
        customer,
    )
    .await;
    let result = result.map_err(|error| match sold {
        Some(performance) => seat_problem(context.selling(), performance, error),
        None => error.into(),
    });
    if is_permission_missing(&result) && !withheld_permissions(replica, till.office(), &operation)?.is_empty()
    {
        return Err(Problem::new(kinds::GUEST_CONSENT_REQUIRED));
    }
    let transaction =
        if let Operation::Transact(transaction) = &operation { Some(transaction) } else { None };
    let returned = transaction.and_then(|transaction| transaction.back.as_ref()).map(|back| back.order);
    let number = result.map_err(|problem| explain_used_card(replica, returned, false, problem))?;
    context.wake_till_devices();
    let is_on_invoice =
        transaction.is_some_and(|transaction| matches!(transaction.tender, Tender::Invoice { .. }));
    if is_on_invoice && till.office().is_venue_office() {
        context.selling().invoice_till_sale(*till, number).await?;
    }
    IssuedReceipt::load(context.node(), *till, number)
}

fn is_permission_missing(result: &Result<u64, Problem>) -> bool {
    result.as_ref().is_err_and(|problem| problem.code() == "permission-required")
}
