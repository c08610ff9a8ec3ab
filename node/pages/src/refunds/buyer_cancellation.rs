//! `/bookings/{order}/cancel`: select tickets, review the refund, then confirm.

use std::borrow::Cow;

use askama::Template;
use axum::http::{Uri, header};
use axum::response::Response;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::Id;
use marquee_ledger::command::CancellingParty;
use marquee_ledger::money::quote::Payout;
use marquee_ledger::money::{
    ChangeContext, Purchase, PurchaseChange, PurchaseState, PurchaseView, RefundPreview, Seller, plan,
};
use marquee_ledger::orders::eligibility::{Action, Prohibition};
use marquee_ledger::orders::history::Actor;
use marquee_ledger::orders::order::Ticket;
use marquee_ledger::pricing::LineKind;
use marquee_ledger::{Order, OrderId, TicketId};
use marquee_services::door::order_status::DoorStatus;
use marquee_services::orders::access;
use marquee_services::orders::access::ActingAs;
use marquee_services::orders::permissions::OrderRole;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::problem::{Problem, kinds};
use marquee_services::refunds::use_cases;
use marquee_services::refunds::use_cases::RefundInput;
use marquee_state::organizations::Permission;
use marquee_texts::Texts;
use marquee_views::catalog::display_text::{
    format_line_item, format_order_refund_terms, format_seat_with_kind, with_attendee,
};
use marquee_views::gift_cards::wording::describe_card_refunds;
use marquee_views::orders::performance_text::describe_performance;
use serde::Deserialize;

use crate::site::error_pages::ProblemView;
use crate::site::page_context::{PageContext, PageLayout, PostedForm, random_token, redirect_to};

#[derive(Template)]
#[template(path = "refunds/cancel.html")]
struct CancelPage {
    frame: PageLayout,
    title: String,
    back: String,
    action: String,
    problem: Option<ProblemView>,
    lines: Vec<CancellableTicket>,
    /// The names and amounts of the fees, add-ons and donation that are refunded with the listed tickets.
    extras: Vec<(String, String)>,
    review: Option<CancellationReview>,
    policy: String,
    /// Whether nothing was paid, so that the page shows no amounts.
    is_free: bool,
    /// Whether the selection says that the gateway pays the refund. After a handover, it reaches the earlier buyer.
    names_refund_method: bool,
    /// Valid tickets that the visitor cannot cancel.
    excluded: Vec<ExcludedTicket>,
    request: String,
}

/// A ticket that can be cancelled.
struct CancellableTicket {
    id: String,
    /// Whether the ticket is preselected. Transferred tickets are not.
    is_chosen: bool,
    place: String,
    /// The seat with its kind and attendee, for the review, which does not show `words`.
    label: String,
    price: String,
    refund: String,
    /// The ticket type, its price and its refund.
    words: String,
    /// Names the person who loses the ticket, if it was transferred or a transfer is pending.
    whose: Option<String>,
}

/// A ticket that stays valid, with the reason why it cannot be canceled.
struct ExcludedTicket {
    place: String,
    reason: Cow<'static, str>,
}

/// The cancellation awaiting confirmation.
struct CancellationReview {
    lines: Vec<CancellableTicket>,
    total: String,
    /// The names and amounts of the fees that the seller keeps.
    retained: Vec<(String, String)>,
    /// How the refund reaches the buyer.
    payout: Cow<'static, str>,
    /// Space-separated ticket ids.
    tickets: String,
}

/// The tickets selected for cancellation.
#[derive(Clone, Copy)]
enum TicketSelection<'t> {
    /// No selection has been made yet.
    NotYet,
    /// All tickets that the visitor can cancel.
    All,
    Named(&'t [TicketId]),
}

/// Shows the ticket selection. With `review` in the query, shows the refund for the named tickets or for
/// `all`. A guest token from an e-mailed link is moved to a cookie.
pub(crate) async fn show_cancellation(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let mut is_review = false;
    let mut is_all = false;
    let mut key = None;
    let mut named: Vec<TicketId> = Vec::new();
    for (name, value) in form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes()) {
        match &*name {
            "review" => (is_review, is_all) = (true, value == "all"),
            "key" => key = guest_tokens::decode(&value),
            "ticket" => named.push(value.parse().map_err(|_no_id| Problem::not_found("ticket"))?),
            _other => {}
        }
    }
    if let Some(secret) = key {
        let review = if is_all { "?review=all" } else { "" };
        let mut response = redirect_to(&format!("/bookings/{id}/cancel{review}"));
        let cookie = page_context.order_cookie(id, secret);
        response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
        return Ok(response);
    }
    let (chosen, problem) = match (is_review, is_all, named.as_slice()) {
        (false, ..) => (TicketSelection::NotYet, None),
        (true, true, _) => (TicketSelection::All, None),
        (true, false, []) => (TicketSelection::NotYet, Some(Problem::new(kinds::EMPTY_SELECTION))),
        (true, false, named) => (TicketSelection::Named(named), None),
    };
    let page = build_page(&page_context, id, chosen, problem.as_ref())?;
    page_context.render(&page)
}

fn build_page(
    page_context: &PageContext,
    id: OrderId,
    chosen: TicketSelection<'_>,
    problem: Option<&Problem>,
) -> Result<CancelPage, Problem> {
    let (ref order, role) =
        access::authorize_order(&page_context.context(), id, ActingAs::Either, &[Permission::Refund])?;
    let selling = &page_context.app.selling;
    let details =
        selling.performance_details_or_draft(order.performance).ok_or_else(|| Problem::not_found("order"))?;
    let hall = selling.seat_map(&details.performance)?;
    let now_ms = page_context.app.now_ms();
    let texts = page_context.texts();
    let door = selling.door_status(order)?;
    let party = role.cancelling_party();
    let cancellable = cancellable_tickets(order, role, &door, now_ms)?;
    let purchase = selling.purchase_view(order)?;
    let attendees = RemoteRecords::none().attendees(selling, order)?;
    let mut lines = Vec::new();
    let mut excluded = Vec::new();
    let mut indices = Vec::new();
    for (index, ticket) in order.valid_tickets() {
        // An order has at most 200 tickets, so the index fits in a `u8`.
        let ticket_id = id.ticket(index as u8);
        if matches!(chosen, TicketSelection::Named(named) if !named.contains(&ticket_id)) {
            continue;
        }
        let words = format_line_item(texts, &hall, &details.performance.sale, &ticket.place);
        let attendee = attendees.get(index);
        let label = with_attendee(&format_seat_with_kind(texts, &hall, ticket.place.place), attendee);
        if !cancellable.contains(&index) {
            let prohibition = check_cancellation(order, role, &door, index).err();
            let reason = prohibition.and_then(|prohibition| describe_restriction(texts, prohibition));
            excluded.extend(reason.map(|reason| ExcludedTicket { place: label, reason }));
            continue;
        }
        indices.push(index);
        let refund = texts.money(ticket_refund(texts, &purchase, index, party, now_ms), order.currency);
        lines.push(CancellableTicket {
            id: ticket_id.to_string(),
            is_chosen: ticket.transferred.is_none(),
            place: with_attendee(&words.place, attendee),
            label,
            words: if order.is_free_of_charge() {
                words.kind
            } else {
                texts.with3(
                    "cancel-line",
                    ("kind", &words.kind),
                    ("price", &words.price),
                    ("refund", &refund),
                )
            },
            whose: transfer_warning(texts, ticket),
            price: words.price,
            refund,
        });
    }
    if lines.is_empty() {
        return Err(Problem::not_found("ticket"));
    }
    let extras = refunded_extras(texts, &purchase, &indices, party, now_ms);
    let names_refund_method = matches!(chosen, TicketSelection::NotYet)
        && purchase
            .preview_cancellation(&indices, party, None, now_ms)
            .is_ok_and(|preview| preview.payouts.iter().any(|(payout, _amount)| *payout == Payout::Gateway));
    let (review, lines) = match chosen {
        TicketSelection::NotYet => (None, lines),
        TicketSelection::All | TicketSelection::Named(_) => {
            if party == CancellingParty::Buyer && !order.allows_return_of(&indices) {
                return Err(Problem::new(kinds::PARTIAL_GROUP_RETURN));
            }
            let preview = purchase.preview_cancellation(&indices, party, None, now_ms)?;
            let payout = describe_payouts(texts, &purchase, &preview);
            let tickets = lines.iter().map(|line| line.id.as_str()).collect::<Vec<_>>().join(" ");
            let total = texts.money(preview.quote.amount, order.currency);
            let retained = retained_fees(texts, order, &preview);
            (Some(CancellationReview { lines, total, retained, payout, tickets }), Vec::new())
        }
    };
    Ok(CancelPage {
        frame: page_context.order_layout(order),
        title: describe_performance(texts, &details, now_ms),
        back: format!("/bookings/{id}"),
        action: format!("/bookings/{id}/cancel"),
        problem: problem.map(ProblemView::new),
        lines,
        extras: extras.into_iter().map(|(name, sum)| (name, texts.money(sum, order.currency))).collect(),
        review,
        policy: format_order_refund_terms(
            texts,
            order,
            |at_ms| texts.format_time(at_ms, &details.zone, now_ms),
            now_ms,
        ),
        is_free: order.is_free_of_charge(),
        names_refund_method,
        excluded,
        request: random_token(),
    })
}

/// Returns the refund for one ticket and its own fees, in minor units.
fn ticket_refund(
    texts: Texts,
    purchase: &PurchaseView<'_>,
    index: usize,
    party: CancellingParty,
    now_ms: u64,
) -> i64 {
    let extras = refunded_extras(texts, purchase, &[index], party, now_ms);
    let extras: i64 = extras.iter().map(|(_name, amount)| amount).sum();
    (purchase.cancellation_refund(&[index], party, now_ms) - extras).max(0)
}

/// Returns the name and refund of each order fee, add-on and donation that ends with `tickets`. The result is empty if
/// the cancellation lowers an invoice, because the page lists only refunds.
fn refunded_extras(
    texts: Texts,
    purchase: &PurchaseView<'_>,
    tickets: &[usize],
    party: CancellingParty,
    now_ms: u64,
) -> Vec<(String, i64)> {
    let order = purchase.order();
    // Extras end only with the order's last ticket.
    if !purchase.allows_choices() || tickets.len() < order.valid_tickets().count() {
        return Vec::new();
    }
    let before = purchase.state().cloned().unwrap_or_else(|| {
        let mut state = PurchaseState::empty(Seller::default());
        state.orders.push(order.clone());
        state.purchase = Purchase::from_orders(Seller::default(), &state.orders);
        state
    });
    let change = PurchaseChange::Cancel { tickets, party, refund: None };
    let planned = plan(before.clone(), order.id, change, ChangeContext::new(&Actor::System, now_ms));
    let Some(planned) = planned.ok().filter(|planned| planned.quote.credited == 0) else { return Vec::new() };
    let mut extras = Vec::new();
    let accounts = before.purchase.accounts.iter().zip(&planned.state.purchase.accounts);
    for (member, (old, new)) in before.orders.iter().zip(accounts) {
        for (line, (old, new)) in member.lines().iter().zip(old.lines.iter().zip(&new.lines)) {
            let amount = old.open().gross() - new.open().gross();
            if line.ticket().is_none() && amount > 0 {
                let name = if line.kind == LineKind::Donation {
                    texts.with("summary-donation", "name", &line.name)
                } else {
                    line.name.clone()
                };
                extras.push((name, amount));
            }
        }
    }
    extras
}

/// Explains how the refund reaches the buyer, part by part if the purchase was paid in several ways.
fn describe_payouts(texts: Texts, purchase: &PurchaseView<'_>, preview: &RefundPreview) -> Cow<'static, str> {
    let order = purchase.order();
    if order.is_free_of_charge() && preview.cards.is_empty() {
        return texts.t("cancel-final");
    }
    let is_manual =
        preview.quote.payout == Payout::BankTransfer && !order.is_on_invoice() && preview.quote.credited == 0;
    if preview.payouts.len() < 2 && !is_manual && preview.cards.is_empty() {
        return texts.t(payout_keys(preview.quote.payout).0);
    }
    let mut sentences = describe_refund_parts(texts, purchase, preview);
    sentences.push(texts.t("cancel-final").into_owned());
    sentences.join(" ").into()
}

/// Returns a sentence for each way in which a part of the refund reaches the buyer.
pub(crate) fn describe_refund_parts(
    texts: Texts,
    purchase: &PurchaseView<'_>,
    preview: &RefundPreview,
) -> Vec<String> {
    let mut sentences = describe_card_refunds(texts, purchase, preview);
    for (payout, amount) in &preview.payouts {
        let amount = texts.money(*amount, purchase.order().currency);
        sentences.push(texts.with(payout_keys(*payout).1, "amount", amount));
    }
    sentences
}

/// Returns the message keys for a whole refund and for a part of one.
const fn payout_keys(payout: Payout) -> (&'static str, &'static str) {
    match payout {
        Payout::Gateway => ("cancel-warning", "cancel-part-gateway"),
        Payout::AfterDispute => ("cancel-warning-disputed", "cancel-part-disputed"),
        Payout::BoxOffice => ("counter-cancel-warning", "cancel-part-box-office"),
        Payout::BankTransfer => ("cancel-warning-invoice", "cancel-part-bank-transfer"),
    }
}

/// Itemizes the amount that the seller keeps: non-refundable lines, a group discount, and the cancellation fee.
fn retained_fees(texts: Texts, order: &Order, preview: &RefundPreview) -> Vec<(String, String)> {
    let rest = preview.quote.fee - preview.retained.iter().map(|(_name, amount)| amount).sum::<i64>();
    let fees = preview.retained.iter().cloned().chain([
        (texts.t("confirmation-withheld-discount").into_owned(), preview.withheld_discount),
        (texts.t("confirmation-cancellation-fee").into_owned(), rest - preview.withheld_discount),
    ]);
    fees.filter(|(_name, sum)| *sum > 0).map(|(name, sum)| (name, texts.money(sum, order.currency))).collect()
}

/// Returns the indices of the tickets that a visitor with this role can cancel now.
///
/// # Errors
/// If there are none; the problem gives the reason.
pub(crate) fn cancellable_tickets(
    order: &Order,
    role: OrderRole,
    door: &DoorStatus,
    now_ms: u64,
) -> Result<Vec<usize>, Problem> {
    let mut permitted = Vec::new();
    let mut first_prohibition = None;
    for index in order.valid_ticket_indices() {
        match check_cancellation(order, role, door, index) {
            Ok(()) => permitted.push(index),
            Err(prohibition) => first_prohibition = first_prohibition.or(Some(prohibition)),
        }
    }
    if permitted.is_empty() {
        return Err(first_prohibition.unwrap_or(Prohibition::TicketCancelled).into());
    }
    if !role.may_act_for_seller() {
        order.check_cancellation_deadline(now_ms)?;
    }
    Ok(permitted)
}

fn check_cancellation(
    order: &Order,
    role: OrderRole,
    door: &DoorStatus,
    index: usize,
) -> Result<(), Prohibition> {
    order.permits(Action::Cancel, role.party(), index, door.is_used(index))
}

/// Explains why one ticket cannot be canceled. Returns `None` for a reason that applies to the whole order or
/// that the ticket's status shows.
pub(crate) fn describe_restriction(texts: Texts, prohibition: Prohibition) -> Option<Cow<'static, str>> {
    match prohibition {
        Prohibition::TicketUsed => Some(texts.t("ticket-was-used")),
        Prohibition::TicketTransferred => Some(texts.t("ticket-was-transferred")),
        Prohibition::NotPaid
        | Prohibition::TicketCancelled
        | Prohibition::TicketOffered
        | Prohibition::Disputed
        | Prohibition::SoldAtCounter
        | Prohibition::InvoiceUnpaid
        | Prohibition::NeedsPermission(_)
        | Prohibition::WrongParty => None,
    }
}

/// Returns the warning for cancelling a ticket that was transferred or has a pending transfer.
fn transfer_warning(texts: Texts, ticket: &Ticket) -> Option<String> {
    match (&ticket.transferred, &ticket.offered) {
        (Some(transferred), _) => Some(texts.with("cancel-given", "name", &transferred.holder.name)),
        (None, Some(to)) => Some(texts.with("cancel-offered", "name", &to.name)),
        (None, None) => None,
    }
}

/// Form that confirms the cancellation.
#[derive(Debug, Deserialize)]
pub(crate) struct CancelForm {
    tickets: String,
}

/// Cancels tickets and redirects to the booking, which shows the refund.
pub(crate) async fn cancel_tickets(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    posted: PostedForm<CancelForm>,
) -> Result<Response, Problem> {
    let tickets: Result<Vec<TicketId>, _> = posted.form.tickets.split_whitespace().map(str::parse).collect();
    let tickets = tickets.map_err(|_no_id| Problem::not_found("ticket"))?;
    let input = RefundInput::cancellation(ActingAs::Either, tickets);
    use_cases::refund(&page_context.context(), posted.idempotency_key(), id, input).await?;
    Ok(redirect_to(&format!("/bookings/{id}?notice=canceled")))
}
