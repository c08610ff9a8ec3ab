//! Till operations, card payments and the progress of device jobs.

pub mod baskets;
pub mod operations;
pub mod printer;
pub mod printouts;
pub mod products;
pub mod quotes;
pub mod receipts;
pub mod signer;
pub mod terminal;

use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_config::{TerminalKind, TillDevices};
use marquee_ledger::box_office::member::ClerkPermissions;
use marquee_ledger::box_office::till::{DeviceJob, Operation, Receipt, ReceiptAnnotations, TillCommand};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::{Money, RequestKey, TillId};
use receipts::{TillReceipt, load_receipt};
use terminal::CardResult;

use super::customer_picks::SaleCustomer;
use super::staff_access::{StaffPermission, authorize};
use super::{read_ledger, submit_action, submit_with_customer};
use crate::organizations::shares::withheld_permissions;
use crate::sales::{SalesError, unexpected_outcome};
use crate::{Problem, RequestContext};

/// The clerk who performs an operation.
#[derive(Debug, Clone)]
pub struct Clerk {
    /// The name that receipts and order histories record.
    pub name: String,
    /// The ledger checks the operation against these.
    pub permissions: ClerkPermissions,
}

/// The state of a receipt's card payment after an attempt to settle it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CardSettlement {
    /// The payment is recorded as approved.
    Approved,
    /// The terminal declined the card. The payment is still pending.
    Declined,
    /// The terminal did not respond, or the till has none. The payment is still pending.
    Silent,
    /// Nothing is due and nothing was paid.
    Void,
    /// The card was charged for an exchange that is no longer possible.
    VoidRequired,
}

/// Performs an operation and returns the number of its receipt. If the till has `devices`, the receipt is queued
/// for signing, and for printing in `language`.
#[compile_once]
pub async fn submit_operation(
    replica: &Replica,
    key: Option<RequestKey>,
    till: TillId,
    clerk: Clerk,
    operation: Operation,
    devices: Option<&TillDevices>,
    language: &str,
) -> Result<u64, SalesError> {
    let job = device_job(devices, language);
    submit_for_pick(replica, key, till, clerk, operation, job, SaleCustomer::default()).await
}

/// Like [`submit_operation`], and stores the customer of a sale.
pub(super) async fn submit_for_pick(
    replica: &Replica,
    key: Option<RequestKey>,
    till: TillId,
    mut clerk: Clerk,
    operation: Operation,
    job: DeviceJob,
    customer: SaleCustomer,
) -> Result<u64, SalesError> {
    // The ledger then rejects a new operation, but still answers the retry of one that had the guest's consent.
    let withheld = withheld_permissions(replica, till.office(), &operation)?;
    clerk.permissions =
        clerk.permissions.iter().filter(|permission| !withheld.contains(permission)).collect();
    let ring = TillCommand::Ring { clerk: clerk.name, operation, job, permissions: clerk.permissions };
    let action = OfficeCommand::Till(till.number(), ring);
    let outcome = submit_with_customer(replica, key, till.office(), action, customer).await?;
    let Some(OfficeOutcome::Receipt(number)) = outcome else { return Err(unexpected_outcome(&outcome)) };
    Ok(number)
}

/// Settles a receipt's card payment: as confirmed by the clerk, or else through the terminal. It is safe to repeat.
#[compile_once]
pub async fn settle_card_payment(
    context: &RequestContext,
    till: TillId,
    number: u64,
    is_confirmed: bool,
) -> Result<CardSettlement, Problem> {
    let replica = context.replica();
    let staff = authorize(context, till.office(), StaffPermission::Counter)?;
    let terminal = context.till_devices(till).and_then(|devices| devices.terminal);
    let settlement = charge_card(replica, till, number, is_confirmed.then_some(staff.name), terminal).await?;
    if settlement == CardSettlement::Approved {
        if TillReceipt::load_alone(replica, till, number)?.is_exchange_pending {
            return Ok(CardSettlement::VoidRequired);
        }
        context.wake_till_devices();
    }
    Ok(settlement)
}

async fn charge_card(
    replica: &Replica,
    till: TillId,
    number: u64,
    confirmed_by: Option<String>,
    terminal: Option<TerminalKind>,
) -> Result<CardSettlement, Problem> {
    // The amount and the approval come from one snapshot, so a concurrent approval is not mistaken for a void.
    let (found, unpaid) =
        read_ledger(replica, |ledger| Ok((ledger.till_receipt(till, number)?, ledger.till(till)?.unpaid)))?;
    let (Receipt { currency, .. }, ReceiptAnnotations { card, .. }) =
        found.ok_or_else(|| Problem::not_found("receipt"))?;
    let due = unpaid.iter().find(|unpaid| unpaid.receipt == number).map(|unpaid| unpaid.amount);
    let Some(amount) = due else {
        return Ok(if card.is_some() { CardSettlement::Approved } else { CardSettlement::Void });
    };
    let result = match (confirmed_by, terminal) {
        (Some(clerk), _) => CardResult::Approved(clerk),
        (None, Some(kind)) => {
            terminal::request_payment(kind, &format!("{till}/{number}/{amount}"), Money { amount, currency })
                .await
        }
        (None, None) => CardResult::Silent,
    };
    Ok(match result {
        CardResult::Approved(approval) => {
            record(replica, till, TillCommand::Paid(number, amount, approval)).await?;
            CardSettlement::Approved
        }
        CardResult::Declined => CardSettlement::Declined,
        CardResult::Silent => CardSettlement::Silent,
    })
}

/// Returns up to `limit` of the receipts from `first` on that wait to be signed or printed, oldest first.
pub fn pending_device_jobs(
    replica: &Replica,
    till: TillId,
    first: u64,
    limit: usize,
) -> Result<Vec<(u64, DeviceJob)>, Failure> {
    read_ledger(replica, |ledger| ledger.pending_device_jobs(till, first, limit))
}

/// Returns whether a card payment is pending for the receipt or for the order on it. The order is checked too
/// because a partial return moves the amount due to a later receipt.
pub fn is_card_payment_pending(replica: &Replica, till: TillId, number: u64) -> Result<bool, Problem> {
    let tickets = load_receipt(replica, till, number)?.ticket_order_id();
    let unpaid = read_ledger(replica, |ledger| ledger.till(till))?.unpaid;
    Ok(unpaid.iter().any(|due| due.receipt == number || (due.amount > 0 && Some(due.order) == tickets)))
}

/// Stores a receipt's fiscal signature.
pub async fn mark_signed(
    replica: &Replica,
    till: TillId,
    number: u64,
    signature: String,
) -> Result<(), SalesError> {
    record(replica, till, TillCommand::Signed(number, signature)).await
}

/// Removes a receipt from the print queue.
pub async fn mark_printed(replica: &Replica, till: TillId, number: u64) -> Result<(), SalesError> {
    record(replica, till, TillCommand::Printed(number)).await
}

/// Like [`mark_printed`], for a clerk who has printed the receipt another way.
pub async fn skip_print(context: &RequestContext, till: TillId, number: u64) -> Result<(), Problem> {
    authorize(context, till.office(), StaffPermission::Counter)?;
    Ok(mark_printed(context.replica(), till, number).await?)
}

async fn record(replica: &Replica, till: TillId, command: TillCommand) -> Result<(), SalesError> {
    submit_action(replica, None, till.office(), OfficeCommand::Till(till.number(), command)).await.map(drop)
}

/// Returns the signing and the printing in `language` that a till's `devices` do for each receipt.
pub(super) fn device_job(devices: Option<&TillDevices>, language: &str) -> DeviceJob {
    devices.map_or_else(DeviceJob::default, |devices| DeviceJob {
        signs: devices.signer.is_some(),
        prints: devices.printer.map(|_address| language.to_owned()),
    })
}
