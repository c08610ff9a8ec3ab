//! Changes to an existing order, and its e-mails.

use marquee_cluster::audit_notes;
use marquee_compile_once::compile_once;
use marquee_ledger::command::{BuyerChange, Cancellation, Secret};
use marquee_ledger::orders::answers::AnswerCorrection;
use marquee_ledger::orders::buyer_change::BuyerChangeKind;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{Command, Order, OrderId, RequestKey};
use marquee_state::organizations::Permission;

use super::access::{ActingAs, authorize_order};
use super::buyer_change::has_handovers;
use crate::context::quotas::Quotas;
use crate::messaging::email_delivery;
use crate::sales::input::{validate_contact, validate_reason, validate_required_reason};
use crate::{NodeServices, Problem, RequestContext, kinds};

/// Withdraws an order that awaits a bank transfer. Does nothing if it has since been paid or has expired.
///
/// # Errors
/// If the caller is not the buyer.
pub async fn withdraw_order(context: &RequestContext, id: OrderId) -> Result<(), Problem> {
    if authorize_order(context, id, ActingAs::Buyer, &[])?.0.awaits_transfer() {
        withdraw_basket(context, None, id, ActingAs::Buyer, "").await?;
    }
    Ok(())
}

/// Withdraws all orders that await the same bank transfer as this one. Does nothing if they have already ended.
///
/// # Errors
/// If the caller is not authorized, the reason is invalid, or the order is not an unpaid transfer.
pub async fn withdraw_basket(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrderId,
    acting: ActingAs,
    reason: &str,
) -> Result<(), Problem> {
    let (order, role) = authorize_order(context, id, acting, &[Permission::Refund])?;
    if order.has_missed_transfer() {
        return Ok(());
    }
    if !order.awaits_transfer() {
        return Err(Problem::new(kinds::NO_TRANSFER_DUE));
    }
    let cancellation = Cancellation {
        order: id,
        tickets: Vec::new(),
        ground: role.cancelling_party(),
        reason: validate_reason(reason)?,
        by: context.account_id().filter(|_by| role.may_act_for_seller()),
        frees_used_seats: false,
    };
    context.selling().submit_cancellation(key, cancellation).await?;
    Ok(())
}

/// Changes the listed answers to an order's checkout questions. An empty answer is removed.
///
/// # Errors
/// If the caller is not authorized, an answer or the reason is invalid, or the order has ended or has no buyer.
#[compile_once]
pub async fn correct_answers(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrderId,
    answers: Vec<(String, String)>,
    reason: &str,
) -> Result<(), Problem> {
    authorize_order(context, id, ActingAs::Seller, &[Permission::EditOrders])?;
    let reason = validate_required_reason(reason)?;
    let by = context.account()?.account;
    let questions = answers.iter().map(|given| given.0.as_str()).collect::<Vec<_>>().join(", ");
    let command = Command::CorrectAnswers(Box::new(AnswerCorrection::new(id, answers, reason, by)));
    context.replica().submit(key, command).await?.result?;
    audit_notes::note_change(None, format!("answers: {questions}"));
    Ok(())
}

/// Returns the proof of purchase, which only the checkout hands out. `secret` is the order's first secret.
#[must_use]
pub fn buyer_proof(node: &dyn NodeServices, order: OrderId, secret: Secret) -> Secret {
    let venue_secret = node.replica().venue_secret(order.partition());
    buyer_proof_under(venue_secret.as_ref().unwrap_or_else(|| node.request_secret()), order, secret)
}

fn buyer_proof_under(key: &[u8; 32], order: OrderId, secret: Secret) -> Secret {
    let mut hasher = blake3::Hasher::new_keyed(key);
    let mut proof = [0; 16];
    for part in [b"buying browser".as_slice(), &order.0.to_be_bytes(), &secret.0.to_be_bytes()] {
        hasher.update(&(part.len() as u64).to_le_bytes()).update(part);
    }
    hasher.finalize_xof().fill(&mut proof);
    Secret(u128::from_be_bytes(proof))
}

/// Returns whether the caller has the order's token and its [`buyer_proof`], and the site supports corrections.
#[must_use]
pub fn may_correct_email(context: &RequestContext, order: &Order, proof: Option<Secret>) -> bool {
    let secret = order.original_secret();
    let is_valid = |proof| {
        proof == buyer_proof(context.node(), order.id, secret)
            // The order can be older than its venue's secret.
            || proof == buyer_proof_under(context.request_secret(), order.id, secret)
    };
    context.settings().cluster.mail.is_enabled()
        && proof.is_some_and(is_valid)
        // A browser that missed the response to a correction resubmits the form with the previous token.
        && context.credentials().token.is_some_and(|token| order.has_or_had_secret(token))
}

/// Corrects a guest's own e-mail address.
///
/// # Errors
/// `unknown-order` unless the caller [may correct it](may_correct_email). Also fails if the e-mail address is invalid,
/// a quota is used up, or the ledger allows no further correction.
#[compile_once]
pub async fn correct_email(
    context: &RequestContext,
    key: Option<RequestKey>,
    secret: Secret,
    id: OrderId,
    proof: Option<Secret>,
    email: &str,
) -> Result<(), Problem> {
    let order = context.selling().order_with_receipt(id)?.map(|stored| stored.order);
    let order = order
        .filter(|order| may_correct_email(context, order, proof))
        .ok_or_else(|| Problem::not_found("order"))?;
    let kind = has_handovers(context.replica(), &order).then_some(BuyerChangeKind::CORRECTION);
    // The owner of the mistyped e-mail address may have an account that the order has joined.
    let buyer = Buyer { account: None, email: validate_contact(email, None)?.email, ..order.buyer };
    let quotas = Quotas::for_buyer_correction(context.node(), context.buyer_network(), &buyer).await;
    let change = BuyerChange { order: order.id, buyer, secret, reason: String::new(), by: None, kind };
    quotas.enforce(key, async { Ok(context.selling().correct_buyer(key, change).await?) }).await
}

/// Withdraws the buyer's consent to marketing e-mail from the event's organization.
///
/// # Errors
/// If the caller is not authorized.
#[compile_once]
pub async fn withdraw_consent(
    context: &RequestContext,
    id: OrderId,
    acting: ActingAs,
) -> Result<(), Problem> {
    let (order, role) = authorize_order(context, id, acting, &[Permission::EditOrders])?;
    let by = context.account_id().filter(|_by| role.may_act_for_seller());
    Ok(context.selling().withdraw_marketing_consent(&order, by).await?)
}

/// Records that the buyer will attend a rescheduled performance.
///
/// # Errors
/// If the caller is not the buyer.
pub async fn confirm_attendance(context: &RequestContext, id: OrderId) -> Result<(), Problem> {
    authorize_order(context, id, ActingAs::Buyer, &[])?;
    Ok(context.selling().confirm_attendance(id).await?)
}

/// E-mails the current tickets of an order's purchase to its buyer again.
///
/// # Errors
/// If the caller is not authorized, e-mail is disabled, no ticket is valid, or they were sent too often.
#[compile_once]
pub async fn resend_tickets(context: &RequestContext, id: OrderId) -> Result<(), Problem> {
    let (order, _role) = authorize_order(context, id, ActingAs::Either, &[Permission::EditOrders])?;
    if !context.settings().cluster.mail.is_enabled() {
        return Err(Problem::new(kinds::NOT_FOUND));
    }
    let is_current = |other: &Order| {
        other.buyer.email.eq_ignore_ascii_case(&order.buyer.email) && other.valid_tickets().next().is_some()
    };
    if !context.selling().purchase_view(&order)?.orders().iter().any(is_current) {
        return Err(Problem::new(kinds::NOT_BOOKED));
    }
    let is_sent = email_delivery::resend_tickets(context.replica(), &order, context.locale().tag()).await?;
    if is_sent { Ok(()) } else { Err(Problem::new(kinds::SENT_ENOUGH)) }
}

/// Resends an e-mail about an order, or stops a queued one.
///
/// # Errors
/// If the caller is not authorized, or the order has no such e-mail.
#[compile_once]
pub async fn resend_or_stop_email(
    context: &RequestContext,
    id: OrderId,
    email_id: &str,
    stops: bool,
) -> Result<(), Problem> {
    let (order, _role) = authorize_order(context, id, ActingAs::Seller, &[Permission::EditOrders])?;
    let emails = email_delivery::emails_for_order(context.replica(), &order).await;
    let email = emails.iter().find(|email| email.draft.id.to_string() == email_id);
    let email = email.ok_or_else(|| Problem::not_found("order"))?;
    if stops {
        let by = context.account()?.account;
        tracing::info!(order = %id, "letter" = %email.draft.id, %by, "stopping a queued e-mail");
        email_delivery::cancel_email(context.replica(), email).await?;
    } else {
        email_delivery::resend_email(context.replica(), email).await?;
    }
    Ok(())
}
