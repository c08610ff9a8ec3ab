//! Sends the payment link of a [phone order](marquee_ledger::office::phone_orders).

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::office::phone_orders::{PaymentLinkRequest, PhoneOrder};
use marquee_ledger::{ExtendedCommand, ExtendedRefusal, RequestKey};
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::{self, ExtendedDraft, ExtendedSubject};

use super::read_ledger;
use crate::messaging::queueing::SHARD_TIMEOUT;
use crate::quotas::Quotas;
use crate::selling::unexpected_outcome;
use crate::{NodeServices, Problem};

/// Creates or replaces a reservation's payment link, and queues its e-mail. Returns the phone order, and whether the
/// e-mail was queued. The link is valid either way, and the clerk learns of a failure while the customer is on the line.
///
/// # Errors
/// If the e-mail address is invalid, a quota is used up, or the reservation has ended or is being paid.
#[compile_once]
pub async fn send_payment_link(
    node: &dyn NodeServices,
    key: Option<RequestKey>,
    request: PaymentLinkRequest,
    language: &str,
) -> Result<(PhoneOrder, bool), Problem> {
    let id = request.reservation;
    let Ok(to) = request.email.parse::<EmailAddress>() else {
        return Err(Problem::invalid("/email", "must be an e-mail address"));
    };
    let sends_email = node.outbox().providers().sends_email;
    let quotas =
        if sends_email { Quotas::for_payment_link(node, id.partition(), &to) } else { Quotas::none(node) };
    // A retry has the same secret, so it queues no second e-mail.
    let cause = request.secret.0.to_be_bytes();
    let draft =
        ExtendedDraft::new(to, language, ExtendedSubject::PaymentLink(id), &[b"payment-link", &cause]);
    let order = quotas.enforce(key, issue_link(node, key, request)).await?;
    if !sends_email {
        return Ok((order, false));
    }
    let queued = node.replica().submit_extended(None, messages::ExtendedCommand::Queue(Box::new(draft)));
    let result = tokio::time::timeout(SHARD_TIMEOUT, queued).await.unwrap_or(Err(Failure::OutcomeUnknown));
    if let Err(failure) = &result {
        tracing::warn!(reservation = %id, %failure, "failed to queue a payment link; the clerk can send it again");
    }
    Ok((order, matches!(result, Ok(Ok(_)))))
}

async fn issue_link(
    node: &dyn NodeServices,
    key: Option<RequestKey>,
    request: PaymentLinkRequest,
) -> Result<PhoneOrder, Problem> {
    let id = request.reservation;
    node.selling().check_hold_not_suspended(id)?;
    let command = ExtendedCommand::IssuePaymentLink(Box::new(request));
    match node.replica().submit_extended(key, command).await?.result {
        Ok(_done) => {
            read_ledger(node.replica(), |ledger| ledger.phone_order(id))?.ok_or_else(Problem::hold_expired)
        }
        Err(ExtendedRefusal::Base(refusal)) => Err(refusal.into()),
        other => Err(unexpected_outcome(&other).into()),
    }
}
