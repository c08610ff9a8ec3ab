//! Till operations, card payments and the progress of device jobs.

use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_config::{TerminalKind, TillDevices};
use marquee_ledger::commerce::TillSettlement;
use marquee_ledger::contact::ContactInput;
use marquee_ledger::office::member::{ClerkPermission, ClerkPermissions};
use marquee_ledger::office::till::{DeviceJob, Operation, Receipt, ReceiptAnnotations, TillCommand};
use marquee_ledger::office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::{Command, Money, Outcome, RequestKey, TillId};

use super::customer_picks::SaleCustomer;
use super::terminal::{self, CardResult};
use super::{read_ledger, submit_action, submit_with_customer};
use crate::organizations::shares::{lacks_refund_consent, withheld_permissions};
use crate::selling::{SalesError, unexpected_outcome};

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

/// Like [`submit_operation`], and stores the customer's details with a sale.
#[compile_once]
pub async fn submit_for_customer(
    replica: &Replica,
    key: Option<RequestKey>,
    till: TillId,
    clerk: Clerk,
    operation: Operation,
    job: DeviceJob,
    contact: ContactInput,
) -> Result<u64, SalesError> {
    submit_for_pick(replica, key, till, clerk, operation, job, contact.into()).await
}

/// Like [`submit_for_customer`], and links the sale to a picked customer.
#[compile_once]
pub async fn submit_for_pick(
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

/// Like [`submit_operation`], for the payment of an invoice or the payout of owed refunds.
#[compile_once]
pub async fn submit_settlement(
    replica: &Replica,
    key: Option<RequestKey>,
    settlement: TillSettlement,
    devices: Option<&TillDevices>,
    language: &str,
) -> Result<u64, SalesError> {
    let mut settlement = Box::new(settlement);
    settlement.job = device_job(devices, language);
    if lacks_refund_consent(replica, settlement.order)? {
        settlement.permissions = settlement
            .permissions
            .iter()
            .filter(|permission| *permission != ClerkPermission::Refund)
            .collect();
    }
    let result = replica.submit(key, Command::SettleAtTill(settlement)).await?.result?;
    if let Outcome::Office(outcome) = &result
        && let OfficeOutcome::Receipt(number) = **outcome
    {
        return Ok(number);
    }
    Err(unexpected_outcome(&result))
}

/// Returns the pending card amount of a receipt in minor units; negative for a refund.
pub fn card_amount_due(replica: &Replica, till: TillId, number: u64) -> Result<Option<i64>, Failure> {
    let unpaid = read_ledger(replica, |ledger| ledger.till(till))?.unpaid;
    Ok(unpaid.iter().find(|unpaid| unpaid.receipt == number).map(|unpaid| unpaid.amount))
}

/// Settles a receipt's card payment: as confirmed by the clerk `confirmed_by`, or else through the terminal. It is
/// safe to repeat. Returns `None` if the receipt does not exist.
pub async fn settle_card_payment(
    replica: &Replica,
    till: TillId,
    number: u64,
    confirmed_by: Option<String>,
    terminal: Option<TerminalKind>,
) -> Result<Option<CardSettlement>, SalesError> {
    // Read the amount first, so that a concurrent approval is not mistaken for a void.
    let due = card_amount_due(replica, till, number)?;
    let Some((Receipt { currency, .. }, ReceiptAnnotations { card, .. })) =
        read_ledger(replica, |ledger| ledger.till_receipt(till, number))?
    else {
        return Ok(None);
    };
    let Some(amount) = due else {
        return Ok(Some(if card.is_some() { CardSettlement::Approved } else { CardSettlement::Void }));
    };
    let result = match (confirmed_by, terminal) {
        (Some(clerk), _) => CardResult::Approved(clerk),
        (None, Some(kind)) => {
            terminal::request_payment(kind, &format!("{till}/{number}/{amount}"), Money { amount, currency })
                .await
        }
        (None, None) => CardResult::Silent,
    };
    Ok(Some(match result {
        CardResult::Approved(approval) => {
            record(replica, till, TillCommand::Paid(number, amount, approval)).await?;
            CardSettlement::Approved
        }
        CardResult::Declined => CardSettlement::Declined,
        CardResult::Silent => CardSettlement::Silent,
    }))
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

async fn record(replica: &Replica, till: TillId, command: TillCommand) -> Result<(), SalesError> {
    submit_action(replica, None, till.office(), OfficeCommand::Till(till.number(), command)).await.map(drop)
}

/// Returns the signing and the printing in `language` that a till's `devices` do for each receipt.
#[must_use]
pub fn device_job(devices: Option<&TillDevices>, language: &str) -> DeviceJob {
    devices.map_or_else(DeviceJob::default, |devices| DeviceJob {
        signs: devices.signer.is_some(),
        prints: devices.printer.map(|_address| language.to_owned()),
    })
}
