//! `/organizer/orders/{id}/refund`: refunds the whole order, selected tickets, or an amount that leaves the
//! tickets valid. The total is shown before confirmation.

use askama::Template;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use marquee_cluster::reports::revenue::seller_refund_amount;
use marquee_formats::forms::amount::parse_amount;
use marquee_http::Problem;
use marquee_http::extract::Id;
use marquee_ledger::command::CancellingParty;
use marquee_ledger::order::OrderStatus;
use marquee_ledger::{Order, OrderId, TicketId};
use marquee_services::selling::PerformanceDetails;
use marquee_state::sanitize::strip_invisible;

use super::super::web::error_pages::ProblemView;
use super::super::web::visit::{PageContext, PageLayout, PostedForm, random_token, redirect_to};
use super::access::OrganizerContext;
use super::form::{FormValues, first_pointer_segment};
use super::form_state::FormState;
use super::view_models::Breadcrumb;

/// Maximum length of the reason, in characters.
const REASON_CHARS_MAX: usize = 500;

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
}

/// The refund awaiting confirmation.
struct RefundReview {
    is_paid_at_counter: bool,
    words: String,
    lines: Vec<(String, String)>,
    amount: String,
    /// The reviewed amount in minor units, used to detect changes made after the review.
    expected: i64,
    tickets: String,
}

/// The requested refund.
enum RefundSelection {
    /// Cancel these tickets and refund their price.
    Tickets(Vec<TicketId>),
    /// Refund this amount and leave the tickets valid.
    Amount(i64),
}

/// Shows the refund form, or the review step if the query has `review`.
pub(super) async fn show_refund_form(
    visit: PageContext,
    Id(id): Id<OrderId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let desk = OrganizerContext::authorize_for_orders(visit)?;
    let (proved, showing) = desk.load_order(id)?;
    let mut filled = FormState::from_fields(FormValues::from_query(&uri));
    let fields = &mut filled.fields;
    if !fields.contains("what") {
        let all = proved.order.valid_tickets().map(|(index, _)| id.ticket(index as u8).to_string());
        all.for_each(|ticket| fields.push("ticket", ticket));
        let begins = if proved.order.valid_tickets().next().is_some() { "all" } else { "amount" };
        fields.push("what", begins);
    }
    let is_review = fields.contains("review");
    let wish = if is_review { parse_refund_form(&desk, &proved.order, &mut filled) } else { None };
    let page = build_page(&desk, &proved.order, &showing, &filled, wish.as_ref())?;
    if filled.faulty.is_empty() { desk.visit.render(&page) } else { desk.show_rejected_form(&filled, &page) }
}

/// Issues the refund.
pub(super) async fn issue_refund(
    visit: PageContext,
    Id(id): Id<OrderId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let desk = OrganizerContext::authorize_for_orders(visit)?;
    let (proved, showing) = desk.load_order(id)?;
    let order = &proved.order;
    let mut filled = FormState::from_submission(&posted);
    for ticket in posted.form.get("tickets").split_whitespace() {
        filled.fields.push("ticket", ticket);
    }
    let Some(wish) = parse_refund_form(&desk, order, &mut filled) else {
        return desk.show_rejected_form(&filled, &build_page(&desk, order, &showing, &filled, None)?);
    };
    // If the amount changed after the review, show the review again.
    if filled.fields.get("expected").parse() != Ok(refund_amount(order, &wish)) {
        let page = build_page(&desk, order, &showing, &filled, Some(&wish))?;
        return desk.visit.render_with_status(StatusCode::CONFLICT, &page);
    }
    let selling = &desk.visit.app.selling;
    let reason = strip_invisible(&filled.fields.get("reason"));
    let by = desk.visit.credentials().account.map(|(account, _roles)| account);
    let done = match wish {
        RefundSelection::Tickets(tickets) => {
            selling
                .cancel_tickets(posted.idempotency_key(), id, tickets, CancellingParty::Seller, reason, by)
                .await
        }
        RefundSelection::Amount(amount) => {
            selling.refund(posted.idempotency_key(), id, Some(amount), reason, by).await
        }
    };
    match filled.record_result(done, first_pointer_segment)? {
        Some(()) => Ok(redirect_to(&desk.order_path(id))),
        None => desk.show_rejected_form(&filled, &build_page(&desk, order, &showing, &filled, None)?),
    }
}

fn parse_refund_form(
    desk: &OrganizerContext,
    order: &Order,
    filled: &mut FormState,
) -> Option<RefundSelection> {
    let FormState { fields, faulty, .. } = filled;
    let reason = strip_invisible(&fields.get("reason"));
    if reason.is_empty() {
        faulty.add("reason", "is required: the buyer will see it");
    }
    if reason.chars().count() > REASON_CHARS_MAX || reason.contains('\n') {
        faulty.add("reason", format!("must be one line of at most {REASON_CHARS_MAX} characters"));
    }
    // An order has at most 200 tickets, so the index fits in a `u8`.
    let valid: Vec<TicketId> = order.valid_tickets().map(|(index, _)| order.id.ticket(index as u8)).collect();
    let wish = match fields.get("what").as_str() {
        "amount" => match parse_amount(&fields.get("amount"), order.currency) {
            Ok(0) => {
                faulty.add("amount", "must be greater than zero");
                None
            }
            Ok(amount) if amount > order.refundable() => {
                let most = desk.say.format_money(order.refundable().max(0), order.currency);
                faulty.add("amount", desk.say.with("org-refund-most", "amount", &most));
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
            let chosen: Vec<_> = valid.into_iter().filter(|id| named.contains(&id.to_string())).collect();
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
    wish.filter(|_wish| faulty.is_empty())
}

/// Returns the refund amount in minor units.
fn refund_amount(order: &Order, wish: &RefundSelection) -> i64 {
    match wish {
        RefundSelection::Amount(amount) => *amount,
        RefundSelection::Tickets(tickets) => {
            let chosen =
                order.valid_tickets().filter(|(index, _)| tickets.contains(&order.id.ticket(*index as u8)));
            seller_refund_amount(order, chosen.map(|(_, ticket)| ticket.place.price).sum())
        }
    }
}

fn build_page(
    desk: &OrganizerContext,
    order: &Order,
    showing: &PerformanceDetails,
    filled: &FormState,
    wish: Option<&RefundSelection>,
) -> Result<RefundPage, Problem> {
    let FormState { fields, faulty, .. } = filled;
    let say = &desk.say;
    let hall = desk.visit.app.selling.seat_map(&showing.performance)?;
    let named = fields.get_all("ticket");
    let tickets: Vec<TicketCheckbox> = order
        .valid_tickets()
        .map(|(index, ticket)| {
            let id = order.id.ticket(index as u8).to_string();
            let words = say.format_ticket_line(&hall, &showing.performance.sale, &ticket.place);
            TicketCheckbox {
                is_chosen: named.contains(&id),
                place: format!("{} ({})", words.place, words.kind),
                price: say.format_money(ticket.place.price, order.currency),
                id,
            }
        })
        .collect();
    let review = wish.map(|wish| {
        let expected = refund_amount(order, wish);
        let (ids, words, lines) = match wish {
            RefundSelection::Amount(_) => (Vec::new(), say.t("org-refund-review-amount"), Vec::new()),
            RefundSelection::Tickets(chosen) => {
                let ids: Vec<String> = chosen.iter().map(ToString::to_string).collect();
                let shown = tickets.iter().filter(|ticket| ids.contains(&ticket.id));
                let lines = shown.map(|ticket| (ticket.place.clone(), ticket.price.clone())).collect();
                let words = say.count("org-refund-review-tickets", ids.len() as u64);
                (ids, words, lines)
            }
        };
        let (amount, tickets) = (say.format_money(expected, order.currency), ids.join(" "));
        RefundReview {
            is_paid_at_counter: order.is_paid_at_counter(),
            words,
            lines,
            amount,
            expected,
            tickets,
        }
    });
    let when = say.format_time(showing.performance.schedule.starts_at_ms, &showing.zone);
    let here = desk.order_path(order.id);
    let mut trail = desk.order_breadcrumbs(showing, &when);
    trail.push(Breadcrumb::new(here.clone(), say.t("org-order")));
    let names = ["what", "ticket", "amount", "reason"];
    let faults = names.into_iter().filter_map(|name| Some((name, faulty.message_for(name, say)?)));
    Ok(RefundPage {
        frame: desk.order_page_layout(),
        trail,
        action: format!("{here}/refund"),
        back: here,
        problem: filled.problem_view(),
        buyer: order.buyer.name.clone(),
        has_valid: !tickets.is_empty() && order.status == OrderStatus::Booked,
        what: fields.get("what"),
        tickets,
        amount: fields.get("amount"),
        refundable: say.format_money(order.refundable().max(0), order.currency),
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
