//! `/organizer/orders/{id}/refund`: refunds the whole order, selected tickets, or an amount that leaves the
//! tickets valid. The total is shown before confirmation.

use askama::Template;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use marquee_formats::forms::amount::parse_amount;
use marquee_http::Problem;
use marquee_http::extract::Id;
use marquee_ledger::command::CancellingParty;
use marquee_ledger::quote::{Payout, refund_quote};
use marquee_ledger::rules::{Action, Party};
use marquee_ledger::{Order, OrderId, TicketId, levels};
use marquee_services::office::{office_level, read_ledger};
use marquee_services::selling::PerformanceDetails;
use marquee_services::selling::order_view::OrderView;
use marquee_services::selling::use_cases::{self, ActingAs};

use super::super::web::error_pages::ProblemView;
use super::super::web::visit::{PageContext, PageLayout, PostedForm, random_token, redirect_to};
use super::access::OrganizerContext;
use super::form::{FormValues, first_pointer_segment};
use super::form_state::FormState;
use super::view_models::Breadcrumb;

#[derive(Template)]
#[template(path = "organizer/refund.html")]
struct RefundPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    back: String,
    action: String,
    problem: Option<ProblemView>,
    buyer: String,
    has_valid: bool,
    what: String,
    tickets: Vec<TicketCheckbox>,
    amount: String,
    refundable: String,
    reason: String,
    faults: Vec<(&'static str, String)>,
    review: Option<RefundReview>,
    request: String,
}

struct TicketCheckbox {
    id: String,
    place: String,
    price: String,
    is_chosen: bool,
    is_used: bool,
}

/// The refund awaiting confirmation.
struct RefundReview {
    words: String,
    lines: Vec<(String, String)>,
    /// Explains why the amount is lower than the price of the tickets.
    deductions: Vec<String>,
    /// Explains how the buyer gets the money, unless the gateway pays it at once.
    payout_warning: Option<String>,
    used_warning: Option<String>,
    /// Whether the caller can choose to put the seats of used tickets back on sale.
    can_free_seats: bool,
    amount: String,
    /// The reviewed amount in minor units, used to detect changes made after the review.
    expected: i64,
    tickets: String,
}

/// The requested refund.
enum RefundSelection {
    /// Cancel the tickets at these indices and refund their price.
    Tickets(Vec<usize>),
    /// Refund this amount and leave the tickets valid.
    Amount(i64),
}

/// Returns whether the seller can cancel a ticket of the order or refund an amount.
pub(crate) fn can_refund(order: &Order) -> bool {
    OrderView::new(order).max_refund > 0 || !cancellable_tickets(order).is_empty()
}

/// Shows the refund form, or the review step if the query has `review`.
pub(super) async fn show_refund_form(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize_for_orders(page_context)?;
    let (stored, details) = organizer.load_order(id)?;
    let mut filled = FormState::from_fields(FormValues::from_query(&uri));
    let fields = &mut filled.fields;
    if !fields.contains("what") {
        let all = cancellable_tickets(&stored.order);
        for index in &all {
            fields.push("ticket", ticket_id(&stored.order, *index).to_string());
        }
        fields.push("what", if all.is_empty() { "amount" } else { "all" });
    }
    let is_review = fields.contains("review");
    let selection = if is_review { parse_refund_form(&organizer, &stored.order, &mut filled) } else { None };
    let page = build_page(&organizer, &stored.order, &details, &filled, selection.as_ref())?;
    if filled.faulty.is_empty() {
        organizer.page_context.render(&page)
    } else {
        organizer.show_rejected_form(&filled, &page)
    }
}

/// Issues the refund.
pub(super) async fn issue_refund(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize_for_orders(page_context)?;
    let (stored, details) = organizer.load_order(id)?;
    let order = &stored.order;
    if organizer
        .page_context
        .app
        .selling
        .recorded_outcome(id.partition(), posted.idempotency_key())
        .await?
        .is_some()
    {
        return Ok(redirect_to(&organizer.order_path(id)));
    }
    let mut filled = FormState::from_submission(&posted);
    for ticket in posted.form.get("tickets").split_whitespace() {
        filled.fields.push("ticket", ticket);
    }
    let Some(selection) = parse_refund_form(&organizer, order, &mut filled) else {
        return organizer
            .show_rejected_form(&filled, &build_page(&organizer, order, &details, &filled, None)?);
    };
    // If the amount changed after the review, show the review again.
    if filled.fields.get("expected").parse() != Ok(refund_amount(&organizer, order, &selection)) {
        let page = build_page(&organizer, order, &details, &filled, Some(&selection))?;
        return organizer.page_context.render_with_status(StatusCode::CONFLICT, &page);
    }
    let (context, key, reason) =
        (organizer.page_context.context(), posted.idempotency_key(), filled.fields.get("reason"));
    let done = match selection {
        RefundSelection::Tickets(chosen) => {
            let tickets = Some(chosen.into_iter().map(|index| ticket_id(order, index)).collect());
            let frees_seats = filled.fields.contains("frees_used_seats");
            use_cases::cancel_tickets(
                &context,
                key,
                id,
                ActingAs::Seller,
                tickets,
                Some(&reason),
                frees_seats,
            )
            .await
        }
        RefundSelection::Amount(amount) => use_cases::refund(&context, key, id, Some(amount), &reason).await,
    };
    match filled.record_result(done, first_pointer_segment)? {
        Some(()) => Ok(redirect_to(&organizer.order_path(id))),
        None => {
            organizer.show_rejected_form(&filled, &build_page(&organizer, order, &details, &filled, None)?)
        }
    }
}

fn parse_refund_form(
    organizer: &OrganizerContext,
    order: &Order,
    filled: &mut FormState,
) -> Option<RefundSelection> {
    let FormState { fields, faulty, .. } = filled;
    if let Err(problem) = use_cases::validate_reason(&fields.get("reason")) {
        _ = faulty.add_from_problem(problem, first_pointer_segment);
    }
    let valid = cancellable_tickets(order);
    let selection = match fields.get("what").as_str() {
        "amount" => match parse_amount(&fields.get("amount"), order.currency) {
            Ok(0) => {
                faulty.add("amount", "must be greater than zero");
                None
            }
            Ok(amount) if amount > OrderView::new(order).max_refund => {
                let most = organizer.localizer.format_money(OrderView::new(order).max_refund, order.currency);
                faulty.add("amount", organizer.localizer.with("org-refund-most", "amount", &most));
                None
            }
            Ok(amount) => Some(RefundSelection::Amount(amount)),
            Err(wrong) => {
                faulty.add("amount", wrong.to_string());
                None
            }
        },
        "tickets" => {
            let named = fields.get_all("ticket");
            let chosen: Vec<_> = valid
                .into_iter()
                .filter(|index| named.contains(&ticket_id(order, *index).to_string()))
                .collect();
            if chosen.is_empty() {
                faulty.add("ticket", "choose at least one ticket");
            }
            (!chosen.is_empty()).then_some(RefundSelection::Tickets(chosen))
        }
        _all if valid.is_empty() => {
            faulty.add("what", "there is no valid ticket left to cancel");
            None
        }
        _all => Some(RefundSelection::Tickets(valid)),
    };
    selection.filter(|_selection| faulty.is_empty())
}

/// Returns the indices of the tickets that the seller can cancel. The seller can also cancel used tickets.
fn cancellable_tickets(order: &Order) -> Vec<usize> {
    let is_allowed = |index: &usize| order.permits(Action::Cancel, Party::Seller, *index, false).is_ok();
    (0..order.tickets.len()).filter(is_allowed).collect()
}

fn ticket_id(order: &Order, index: usize) -> TicketId {
    // An order has at most 200 tickets, so the index fits in a `u8`.
    order.id.ticket(index as u8)
}

/// Below this feature level, a cancellation always frees the seats, and a refund does not wait for a dispute.
fn has_after_sales_rules(organizer: &OrganizerContext, order: &Order) -> bool {
    office_level(&organizer.page_context.app.replica, order.performance.office()) >= levels::AFTER_SALES
}

/// Returns the refund amount in minor units.
fn refund_amount(organizer: &OrganizerContext, order: &Order, selection: &RefundSelection) -> i64 {
    match selection {
        RefundSelection::Amount(amount) => *amount,
        RefundSelection::Tickets(chosen) => {
            refund_quote(order, chosen, CancellingParty::Seller, organizer.localizer.now_ms()).amount
        }
    }
}

fn build_review(
    organizer: &OrganizerContext,
    order: &Order,
    tickets: &[TicketCheckbox],
    selection: &RefundSelection,
) -> RefundReview {
    let localizer = &organizer.localizer;
    let money = |amount: i64| localizer.format_money(amount, order.currency);
    let (chosen, words): (&[usize], String) = match selection {
        RefundSelection::Amount(_) => (&[][..], localizer.t("org-refund-review-amount")),
        RefundSelection::Tickets(chosen) => {
            (chosen.as_slice(), localizer.count("org-refund-review-tickets", chosen.len() as u64))
        }
    };
    let ids: Vec<String> = chosen.iter().map(|index| ticket_id(order, *index).to_string()).collect();
    let shown: Vec<&TicketCheckbox> = tickets.iter().filter(|ticket| ids.contains(&ticket.id)).collect();
    let used = shown.iter().filter(|ticket| ticket.is_used).count();
    let quote = refund_quote(order, chosen, CancellingParty::Seller, localizer.now_ms());
    let deductions =
        [("org-refund-credited", quote.credited), ("org-refund-already-returned", quote.already_returned)];
    let payout_warning = match quote.payout {
        Payout::Gateway => None,
        Payout::AfterDispute if has_after_sales_rules(organizer, order) => Some("org-refund-after-dispute"),
        Payout::AfterDispute => Some("org-payment-disputed"),
        Payout::BoxOffice => Some("counter-refund-warning"),
        Payout::BankTransfer => Some("org-refund-bank-transfer"),
    };
    let expected = refund_amount(organizer, order, selection);
    RefundReview {
        words,
        lines: shown.iter().map(|ticket| (ticket.place.clone(), ticket.price.clone())).collect(),
        deductions: deductions
            .into_iter()
            .filter(|(_key, amount)| *amount > 0)
            .map(|(key, amount)| localizer.with(key, "amount", &money(amount)))
            .collect(),
        payout_warning: payout_warning.filter(|_key| expected > 0).map(|key| localizer.t(key)),
        used_warning: (used > 0).then(|| localizer.count("org-refund-used", used as u64)),
        can_free_seats: used > 0 && has_after_sales_rules(organizer, order),
        amount: money(expected),
        expected,
        tickets: ids.join(" "),
    }
}

fn build_page(
    organizer: &OrganizerContext,
    order: &Order,
    details: &PerformanceDetails,
    filled: &FormState,
    selection: Option<&RefundSelection>,
) -> Result<RefundPage, Problem> {
    let FormState { fields, faulty, .. } = filled;
    let localizer = &organizer.localizer;
    let hall = organizer.page_context.app.selling.seat_map(&details.performance)?;
    let named = fields.get_all("ticket");
    let used = read_ledger(&organizer.page_context.app.replica, |ledger| ledger.used_tickets(order))?;
    let tickets: Vec<TicketCheckbox> = cancellable_tickets(order)
        .into_iter()
        .map(|index| {
            let (id, ticket) = (ticket_id(order, index).to_string(), &order.tickets[index]);
            let words = localizer.format_ticket_line(&hall, &details.performance.sale, &ticket.place);
            TicketCheckbox {
                is_chosen: named.contains(&id),
                is_used: used.contains(&index),
                place: format!("{} ({})", words.place, words.kind),
                price: localizer.format_money(ticket.place.price, order.currency),
                id,
            }
        })
        .collect();
    let review = selection.map(|selection| build_review(organizer, order, &tickets, selection));
    let when = localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
    let here = organizer.order_path(order.id);
    let mut trail = organizer.order_breadcrumbs(details, &when);
    trail.push(Breadcrumb::new(here.clone(), localizer.t("org-order")));
    let names = ["what", "ticket", "amount", "reason"];
    let faults = names.into_iter().filter_map(|name| Some((name, faulty.message_for(name, localizer)?)));
    Ok(RefundPage {
        frame: organizer.order_page_layout(),
        trail,
        action: format!("{here}/refund"),
        back: here,
        problem: filled.problem_view(),
        buyer: order.buyer.name.clone(),
        has_valid: !tickets.is_empty(),
        what: fields.get("what"),
        tickets,
        amount: fields.get("amount"),
        refundable: localizer.format_money(OrderView::new(order).max_refund, order.currency),
        reason: fields.get("reason"),
        faults: faults.collect(),
        review,
        request: random_token(),
    })
}

impl RefundPage {
    /// Returns the validation error of a field.
    fn field_error(&self, name: &str) -> Option<&str> {
        self.faults.iter().find(|(known, _)| *known == name).map(|(_, fault)| fault.as_str())
    }
}
