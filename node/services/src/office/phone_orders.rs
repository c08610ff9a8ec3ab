//! Sends the payment link of a [phone order](marquee_ledger::office::phone_orders).
//!
//! The e-mail is sent during the request instead of being queued, so the clerk learns of a failure while the customer
//! is still on the line.

use std::time::Duration;

use marquee_compile_once::compile_once;
use marquee_ledger::office::phone_orders::{PaymentLinkRequest, PhoneOrder};
use marquee_ledger::{ExtendedCommand, ExtendedRefusal, RequestKey};
use marquee_mail::Email;
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::MessageId;

use super::read_ledger;
use crate::messaging::email_delivery::EmailWithSender;
use crate::quotas::Quotas;
use crate::selling::unexpected_outcome;
use crate::{NodeServices, Problem};

/// A till waits ten seconds for the response.
const SEND_TIMEOUT: Duration = Duration::from_secs(7);

/// Creates or replaces a reservation's payment link, and sends the e-mail that `render` returns. Returns the phone order,
/// and whether the mail server accepted the e-mail. The link is valid either way.
///
/// # Errors
/// If the e-mail address is invalid, a quota is used up, or the reservation has ended or is being paid.
#[compile_once]
pub async fn send_payment_link(
    node: &dyn NodeServices,
    key: Option<RequestKey>,
    request: PaymentLinkRequest,
    render: &(dyn Fn(&PhoneOrder) -> Result<EmailWithSender, Problem> + Sync),
) -> Result<(PhoneOrder, bool), Problem> {
    let id = request.reservation;
    let Ok(to) = request.email.parse::<EmailAddress>() else {
        return Err(Problem::invalid("/email", "must be an e-mail address"));
    };
    // A retry has the same secret, so mail clients show its e-mail once.
    let message = MessageId::from_cause(&to, &[b"payment-link", &request.secret.0.to_be_bytes()]);
    let mailer = node.outbox().providers().mailer.clone();
    let quotas = if mailer.is_some() {
        Quotas::for_payment_link(node, id.partition(), &to)
    } else {
        Quotas::none(node)
    };
    let order = quotas.enforce(key, issue_link(node, key, request)).await?;

    let Some(mailer) = mailer else { return Ok((order, false)) };
    let (email, sender) = render(&order)?;
    // The stored e-mail address differs from the request's if this is a late retry, and the link was corrected since.
    let email = Email { to: order.link.email.clone(), id: message.to_string(), ..email };
    let result = tokio::time::timeout(SEND_TIMEOUT, mailer.send_as(&email, sender.as_deref())).await;
    let is_sent = matches!(result, Ok(Ok(())));
    if !is_sent {
        tracing::warn!(reservation = %id, ?result, "failed to e-mail a payment link; the clerk can send it again");
    }
    Ok((order, is_sent))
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
