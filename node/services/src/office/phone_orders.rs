//! Sends the payment link of a [phone order](marquee_ledger::office::phone_orders) or of a renewal.
//!
//! Each function also returns whether the e-mail was queued. The link is valid either way, and the clerk learns of a
//! failure while the customer is on the line.

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::command::Secret;
use marquee_ledger::office::OfficeOutcome;
use marquee_ledger::office::phone_orders::{PaymentLinkRequest, PhoneOrder};
use marquee_ledger::office::till_basket::TillBasket;
use marquee_ledger::packages::{Renewal, RenewalStatus};
use marquee_ledger::{Command, HoldId, Outcome, PackageId, RenewalId, RequestKey};
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::{self, DirectEmail, DirectSubject};

use super::{read_ledger, till_baskets};
use crate::messaging::queueing::SHARD_TIMEOUT;
use crate::quotas::Quotas;
use crate::selling::{SalesError, packages};
use crate::{NodeServices, Problem, kinds};

/// Creates or replaces a reservation's payment link, and queues its e-mail.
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
    let cause = request.secret;
    let to = parse_recipient(&request.email)?;
    let order = link_quotas(node, id.partition(), &to).enforce(key, issue_link(node, key, request)).await?;
    Ok((order, queue_link(node, to, language, DirectSubject::PaymentLink(id), cause).await))
}

/// Reserves a till's basket, and queues the e-mail with its payment link. Returns the first reservation.
///
/// # Errors
/// If the e-mail address is invalid, a quota is used up, or the basket cannot be sold.
#[compile_once]
pub async fn send_basket_link(
    node: &dyn NodeServices,
    key: Option<RequestKey>,
    basket: TillBasket,
    email: &str,
    language: &str,
) -> Result<(HoldId, PhoneOrder, bool), Problem> {
    let cause = basket.secret;
    let to = parse_recipient(email)?;
    let quotas = link_quotas(node, basket.till.partition(), &to);
    let outcome =
        quotas.enforce(key, till_baskets::submit(node.selling(), node.replica(), key, basket)).await?;
    if let Outcome::Office(outcome) = &outcome
        && let OfficeOutcome::Reserved(id) = **outcome
    {
        let order = read_phone_order(node, id)?;
        return Ok((id, order, queue_link(node, to, language, DirectSubject::PaymentLink(id), cause).await));
    }
    Err(Problem::unexpected(&outcome))
}

/// Queues a subscriber's invitation, if they have an e-mail address. Also returns the deadline in Unix milliseconds.
/// `cause` is equal for retries.
///
/// # Errors
/// If the renewal is not open, online sales are stopped, or a quota is used up.
#[compile_once]
pub async fn send_renewal_link(
    node: &dyn NodeServices,
    key: Option<RequestKey>,
    package: PackageId,
    id: RenewalId,
    cause: Secret,
) -> Result<(Renewal, u64, bool), Problem> {
    let found =
        read_ledger(node.replica(), |ledger| Ok(ledger.package(package)?.zip(ledger.renewal(package, id)?)))?;
    let (package, renewal) = found.ok_or_else(|| Problem::not_found("renewal"))?;
    if renewal.status != RenewalStatus::Open || !package.accepts_renewals(node.replica().now_ms()) {
        return Err(Problem::new(kinds::RENEWAL_CLOSED));
    }
    if package.definition.performances.iter().any(|date| node.selling().is_online_sale_stopped(*date)) {
        return Err(SalesError::Suspended.into());
    }
    // The link of an unpublished package would not open.
    let offer = packages::public_package(node, package.id).await?;
    if !node.selling().accepts_payment_link(&offer.dates) {
        return Err(Problem::new(kinds::NO_PAYMENT_GATEWAY));
    }
    let until_ms = package.definition.renewal.map_or(0, |terms| terms.until_ms);
    let Ok(to) = parse_recipient(&renewal.buyer.email) else { return Ok((renewal, until_ms, false)) };
    link_quotas(node, package.id.partition(), &to).count(key).await?;
    let about = DirectSubject::RenewalInvitation(package.id, id);
    let is_queued = queue_link(node, to, &renewal.buyer.language, about, cause).await;
    Ok((renewal, until_ms, is_queued))
}

fn parse_recipient(email: &str) -> Result<EmailAddress, Problem> {
    email.parse().ok().ok_or_else(|| Problem::invalid("/email", "must be an e-mail address"))
}

fn link_quotas<'n>(node: &'n dyn NodeServices, venue: u32, to: &EmailAddress) -> Quotas<'n> {
    if node.outbox().providers().sends_email {
        Quotas::for_payment_link(node, venue, to)
    } else {
        Quotas::none(node)
    }
}

/// A retry has the same `cause`, so it queues no second e-mail.
async fn queue_link(
    node: &dyn NodeServices,
    to: EmailAddress,
    language: &str,
    about: DirectSubject,
    cause: Secret,
) -> bool {
    if !node.outbox().providers().sends_email {
        return false;
    }
    let venue = about.venue();
    let draft = DirectEmail::new(to, language, about, &[b"payment-link", &cause.0.to_be_bytes()]);
    let queued = node.replica().submit(None, messages::Command::Queue(Box::new(draft)));
    let result = tokio::time::timeout(SHARD_TIMEOUT, queued).await.unwrap_or(Err(Failure::OutcomeUnknown));
    if let Err(failure) = &result {
        tracing::warn!(?venue, %failure, "failed to queue a payment link; the clerk can send it again");
    }
    matches!(result, Ok(Ok(_)))
}

async fn issue_link(
    node: &dyn NodeServices,
    key: Option<RequestKey>,
    request: PaymentLinkRequest,
) -> Result<PhoneOrder, Problem> {
    let id = request.reservation;
    node.selling().check_hold_not_suspended(id)?;
    let reservation = node.selling().find_hold(id)?;
    if reservation.is_some_and(|hold| !node.selling().accepts_payment_link(&[hold.performance])) {
        return Err(Problem::new(kinds::NO_PAYMENT_GATEWAY));
    }
    let command = Command::IssuePaymentLink(Box::new(request));
    node.replica().submit(key, command).await?.result?;
    read_phone_order(node, id)
}

fn read_phone_order(node: &dyn NodeServices, id: HoldId) -> Result<PhoneOrder, Problem> {
    read_ledger(node.replica(), |ledger| ledger.phone_order(id))?.ok_or_else(Problem::hold_expired)
}
