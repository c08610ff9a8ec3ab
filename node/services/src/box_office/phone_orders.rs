//! Sends the payment link of a [phone order](marquee_ledger::box_office::phone_orders) or of a renewal.
//!
//! Each function also returns whether the e-mail was queued. The link is valid either way, and the clerk learns of a
//! failure while the customer is on the line.

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::box_office::OfficeOutcome;
use marquee_ledger::box_office::phone_orders::{PaymentLinkRequest, PhoneOrder};
use marquee_ledger::box_office::till::Tender;
use marquee_ledger::box_office::till_basket::{BasketSale, BasketTransaction, TillBasket};
use marquee_ledger::command::Secret;
use marquee_ledger::packages::{Renewal, RenewalStatus};
use marquee_ledger::{Command, HoldId, OfficeId, Outcome, PackageId, RenewalId, RequestKey};
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::{self, DirectEmail, DirectSubject};

use super::contact_privacy::DetailsGuard;
use super::reservations::StaffReservation;
use super::staff_access::{StaffPermission, TillClerk, authorize};
use super::tills::baskets;
use super::{Parsed, read_ledger};
use crate::context::quotas::Quotas;
use crate::messaging::queueing::SHARD_TIMEOUT;
use crate::sales::SalesError;
use crate::{NodeServices, Problem, RequestContext, kinds, packages};

/// A basket that a customer pays online.
pub struct BasketLinkRequest {
    /// The tickets or package, with the customer's name and e-mail address.
    pub sale: BasketSale,
    /// The known customer that the clerk picked.
    pub customer: Option<String>,
    /// The total that the clerk saw, in minor units.
    pub expected: Option<i64>,
    /// The time to pay.
    pub minutes: u32,
    /// The time before the first performance at which the link expires at the latest.
    pub until_ms_before: u64,
    /// The link's secret, which is equal for retries.
    pub secret: Secret,
}

/// The recipient and the deadline of a reservation's payment link.
pub struct ReservationLinkRequest {
    /// The customer's e-mail address.
    pub email: String,
    /// See [`PaymentLinkRequest::has_marketing_consent`].
    pub has_marketing_consent: bool,
    /// The time to pay.
    pub minutes: Parsed<u32>,
    /// The link's secret, which is equal for retries.
    pub secret: Secret,
}

/// Creates or replaces a reservation's payment link, and queues its e-mail.
///
/// # Errors
/// If the e-mail address is invalid, a quota is used up, or the reservation has ended or is being paid.
#[compile_once]
pub async fn send_payment_link(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: HoldId,
    request: ReservationLinkRequest,
    language: &str,
) -> Result<(PhoneOrder, bool), Problem> {
    let node = context.node();
    let staff = authorize(context, OfficeId::for_venue(id.partition()), StaffPermission::Counter)?;
    let ReservationLinkRequest { email, has_marketing_consent, minutes, secret } = request;
    let mut request = PaymentLinkRequest::new(id, email, staff.name, minutes?, secret);
    request.has_marketing_consent = has_marketing_consent;
    let to = parse_recipient(&request.email)?;
    let order = link_quotas(node, id.partition(), &to).enforce(key, issue_link(node, key, request)).await?;
    Ok((order, queue_link(node, to, language, DirectSubject::PaymentLink(id), secret).await))
}

/// Reserves a till's basket, and queues the e-mail with its payment link. Returns the first reservation.
///
/// # Errors
/// If the e-mail address is invalid, a quota is used up, or the basket cannot be sold.
#[compile_once]
pub async fn send_basket_link(
    clerk: &TillClerk,
    key: Option<RequestKey>,
    request: BasketLinkRequest,
) -> Result<(StaffReservation, PhoneOrder, bool), Problem> {
    let node = clerk.context.node();
    let BasketLinkRequest { mut sale, customer, expected, minutes, until_ms_before, secret } = request;
    clerk.pick_for_basket(key, customer.as_deref(), &mut sale).await?;
    let to = parse_recipient(&sale.buyer.email)?;
    let transaction = BasketTransaction::PaymentLink { sale, minutes, until_ms_before };
    let mut basket = TillBasket::new(clerk.till, transaction, Tender::Card, secret, clerk.staff.name.clone());
    basket.expected = expected;
    let quotas = link_quotas(node, clerk.till.partition(), &to);
    let outcome = quotas.enforce(key, baskets::submit(node.selling(), node.replica(), key, basket)).await?;
    if let Outcome::Office(outcome) = &outcome
        && let OfficeOutcome::Reserved(id) = **outcome
    {
        let order = read_phone_order(node, id)?;
        let is_queued = queue_link(node, to, clerk.language, DirectSubject::PaymentLink(id), secret).await;
        let guard = DetailsGuard::new(&clerk.staff, clerk.till.office(), true);
        let open = (id, order.reservation.clone(), order.hold.clone());
        return Ok((StaffReservation::created(node, open, &guard)?, order, is_queued));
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
    clerk: &TillClerk,
    key: Option<RequestKey>,
    package: PackageId,
    id: RenewalId,
    cause: Secret,
) -> Result<(Renewal, u64, bool), Problem> {
    if package.partition() != clerk.own_venue()? {
        return Err(Problem::not_found("renewal"));
    }
    let node = clerk.context.node();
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
