//! `/organizer/orders/{id}/refund`: refunds the whole order, selected tickets, or an amount that leaves the
//! tickets valid. The total is shown before confirmation.

use askama::Template;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use marquee_cluster::books::takings::back_from_seller;
use marquee_formats::forms::amount::minor_units;
use marquee_http::Problem;
use marquee_http::extract::Id;
use marquee_ledger::command::CancelGround;
use marquee_ledger::order::OrderStatus;
use marquee_ledger::{Order, OrderId, TicketId};
use marquee_services::selling::Showing;
use marquee_state::visible::visible;

use super::super::problems::ProblemView;
use super::super::visit::{Frame, Posted, Visit, go_to, random_text};
use super::filled::Filled;
use super::form::{Fields, first_part};
use super::rights::Desk;
use super::shown::Crumb;

/// Maximum length of the reason, in characters.
const REASON_CHARS_MAX: usize = 500;

#[derive(Template)]
#[template(path = "organizer/refund.html")]
struct RefundPage {
    frame: Frame,
    trail: Vec<Crumb>,
    back: String,
    action: String,
    problem: Option<ProblemView>,
    buyer: String,
    has_valid: bool,
    what: String,
    tickets: Vec<TicketChoice>,
    amount: String,
    refundable: String,
    reason: String,
    faults: Vec<(&'static str, String)>,
    review: Option<Review>,
    request: String,
}

struct TicketChoice {
    id: String,
    place: String,
    price: String,
    is_chosen: bool,
}

/// The refund awaiting confirmation.
struct Review {
    is_paid_at_counter: bool,
    words: String,
    lines: Vec<(String, String)>,
    amount: String,
    /// The reviewed amount in minor units, used to detect changes made after the review.
    expected: i64,
    tickets: String,
}

/// The requested refund.
enum Wish {
    /// Cancel these tickets and refund their price.
    Tickets(Vec<TicketId>),
    /// Refund this amount and leave the tickets valid.
    Amount(i64),
}

/// Shows the refund form, or the review step if the query has `review`.
pub(super) async fn ask(visit: Visit, Id(id): Id<OrderId>, uri: Uri) -> Result<Response, Problem> {
    let desk = Desk::of_orders(visit)?;
    let (proved, showing) = desk.order(id)?;
    let mut filled = Filled::with(Fields::asked(&uri));
    let fields = &mut filled.fields;
    if !fields.has("what") {
        let all = proved.order.valid_tickets().map(|(index, _)| id.ticket(index as u8).to_string());
        all.for_each(|ticket| fields.push("ticket", ticket));
        let begins = if proved.order.valid_tickets().next().is_some() { "all" } else { "amount" };
        fields.push("what", begins);
    }
    let is_review = fields.has("review");
    let wish = if is_review { read(&desk, &proved.order, &mut filled) } else { None };
    let page = page(&desk, &proved.order, &showing, &filled, wish.as_ref())?;
    if filled.faulty.is_empty() { desk.visit.show(&page) } else { desk.refuse(&filled, &page) }
}

/// Issues the refund.
pub(super) async fn refund(
    visit: Visit,
    Id(id): Id<OrderId>,
    posted: Posted<Fields>,
) -> Result<Response, Problem> {
    let desk = Desk::of_orders(visit)?;
    let (proved, showing) = desk.order(id)?;
    let order = &proved.order;
    let mut filled = Filled::sent(&posted);
    for ticket in posted.form.get("tickets").split_whitespace() {
        filled.fields.push("ticket", ticket);
    }
    let Some(wish) = read(&desk, order, &mut filled) else {
        return desk.refuse(&filled, &page(&desk, order, &showing, &filled, None)?);
    };
    // If the amount changed after the review, show the review again.
    if filled.fields.get("expected").parse() != Ok(sum_of(order, &wish)) {
        let page = page(&desk, order, &showing, &filled, Some(&wish))?;
        return desk.visit.show_refused(StatusCode::CONFLICT, &page);
    }
    let selling = &desk.visit.app.selling;
    let reason = visible(&filled.fields.get("reason"));
    let by = desk.visit.asker().account.map(|(account, _roles)| account);
    let done = match wish {
        Wish::Tickets(tickets) => {
            selling.cancel(posted.key(), id, tickets, CancelGround::Seller, reason, by).await
        }
        Wish::Amount(amount) => selling.refund(posted.key(), id, Some(amount), reason, by).await,
    };
    match filled.settle(done, first_part)? {
        Some(()) => Ok(go_to(&desk.order_page(id))),
        None => desk.refuse(&filled, &page(&desk, order, &showing, &filled, None)?),
    }
}

fn read(desk: &Desk, order: &Order, filled: &mut Filled) -> Option<Wish> {
    let Filled { fields, faulty, .. } = filled;
    let reason = visible(&fields.get("reason"));
    if reason.is_empty() {
        faulty.add("reason", "is required: the buyer will see it");
    }
    if reason.chars().count() > REASON_CHARS_MAX || reason.contains('\n') {
        faulty.add("reason", format!("must be one line of at most {REASON_CHARS_MAX} characters"));
    }
    // An order has at most 200 tickets, so the index fits in a `u8`.
    let valid: Vec<TicketId> = order.valid_tickets().map(|(index, _)| order.id.ticket(index as u8)).collect();
    let wish = match fields.get("what").as_str() {
        "amount" => match minor_units(&fields.get("amount"), order.currency) {
            Ok(0) => {
                faulty.add("amount", "must be greater than zero");
                None
            }
            Ok(amount) if amount > order.refundable() => {
                let most = desk.say.money(order.refundable().max(0), order.currency);
                faulty.add("amount", desk.say.with("org-refund-most", "amount", &most));
                None
            }
            Ok(amount) => Some(Wish::Amount(amount)),
            Err(wrong) => {
                faulty.add("amount", wrong.to_string());
                None
            }
        },
        "tickets" => {
            let named = fields.all("ticket");
            let chosen: Vec<_> = valid.into_iter().filter(|id| named.contains(&id.to_string())).collect();
            if chosen.is_empty() {
                faulty.add("ticket", "choose at least one ticket");
            }
            (!chosen.is_empty()).then_some(Wish::Tickets(chosen))
        }
        _all if valid.is_empty() => {
            faulty.add("what", "there is no valid ticket left to cancel");
            None
        }
        _all => Some(Wish::Tickets(valid)),
    };
    wish.filter(|_wish| faulty.is_empty())
}

/// Returns the refund amount in minor units.
fn sum_of(order: &Order, wish: &Wish) -> i64 {
    match wish {
        Wish::Amount(amount) => *amount,
        Wish::Tickets(tickets) => {
            let chosen =
                order.valid_tickets().filter(|(index, _)| tickets.contains(&order.id.ticket(*index as u8)));
            back_from_seller(order, chosen.map(|(_, ticket)| ticket.place.price).sum())
        }
    }
}

fn page(
    desk: &Desk,
    order: &Order,
    showing: &Showing,
    filled: &Filled,
    wish: Option<&Wish>,
) -> Result<RefundPage, Problem> {
    let Filled { fields, faulty, .. } = filled;
    let say = &desk.say;
    let hall = desk.visit.app.selling.map_of(&showing.performance)?;
    let named = fields.all("ticket");
    let tickets: Vec<TicketChoice> = order
        .valid_tickets()
        .map(|(index, ticket)| {
            let id = order.id.ticket(index as u8).to_string();
            let words = say.line(&hall, &showing.performance.sale, &ticket.place);
            TicketChoice {
                is_chosen: named.contains(&id),
                place: format!("{} ({})", words.place, words.kind),
                price: say.money(ticket.place.price, order.currency),
                id,
            }
        })
        .collect();
    let review = wish.map(|wish| {
        let expected = sum_of(order, wish);
        let (ids, words, lines) = match wish {
            Wish::Amount(_) => (Vec::new(), say.t("org-refund-review-amount"), Vec::new()),
            Wish::Tickets(chosen) => {
                let ids: Vec<String> = chosen.iter().map(ToString::to_string).collect();
                let shown = tickets.iter().filter(|ticket| ids.contains(&ticket.id));
                let lines = shown.map(|ticket| (ticket.place.clone(), ticket.price.clone())).collect();
                let words = say.count("org-refund-review-tickets", ids.len() as u64);
                (ids, words, lines)
            }
        };
        let (amount, tickets) = (say.money(expected, order.currency), ids.join(" "));
        Review { is_paid_at_counter: order.is_paid_at_counter(), words, lines, amount, expected, tickets }
    });
    let when = say.when(showing.performance.schedule.starts_at_ms, &showing.zone);
    let here = desk.order_page(order.id);
    let mut trail = desk.trail(showing, &when);
    trail.push(Crumb::new(here.clone(), say.t("org-order")));
    let names = ["what", "ticket", "amount", "reason"];
    let faults = names.into_iter().filter_map(|name| Some((name, faulty.at(name, say)?)));
    Ok(RefundPage {
        frame: desk.frame(),
        trail,
        action: format!("{here}/refund"),
        back: here,
        problem: filled.told(),
        buyer: order.buyer.name.clone(),
        has_valid: !tickets.is_empty() && order.status == OrderStatus::Booked,
        what: fields.get("what"),
        tickets,
        amount: fields.get("amount"),
        refundable: say.money(order.refundable().max(0), order.currency),
        reason: fields.get("reason"),
        faults: faults.collect(),
        review,
        request: random_text(),
    })
}

impl RefundPage {
    /// Returns the validation error of a field.
    fn fault(&self, name: &str) -> Option<&str> {
        self.faults.iter().find(|(known, _)| *known == name).map(|(_, fault)| fault.as_str())
    }
}
