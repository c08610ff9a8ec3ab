//! `/organizer/orders/{id}/buyer`: changes the buyer's name or e-mail address, after a review step.
//!
//! Every step is a `POST`, to keep personal data out of URLs.

use askama::Template;
use axum::http::StatusCode;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::bookings::buyers::{BuyerWish, change};
use marquee_http::extract::Id;
use marquee_ledger::OrderId;
use marquee_ledger::order::Buyer;
use marquee_services::selling::Showing;
use marquee_services::selling::orders::Proved;

use super::super::problems::ProblemView;
use super::super::visit::{Frame, Posted, Visit, go_to, random_text};
use super::filled::Filled;
use super::form::{Fields, first_part};
use super::rights::Desk;
use super::shown::Crumb;

#[derive(Template)]
#[template(path = "organizer/buyer.html")]
struct BuyerPage {
    frame: Frame,
    trail: Vec<Crumb>,
    back: String,
    action: String,
    problem: Option<ProblemView>,
    has_account: bool,
    leaves: bool,
    name: String,
    email: String,
    reason: String,
    faults: Vec<(&'static str, String)>,
    review: Option<Review>,
    request: String,
}

/// The current and the new buyer.
struct Review {
    before: String,
    after: String,
    /// Log index of the order's last change, used to detect changes made after the review.
    seen: u64,
}

/// Shows the form for changing the buyer.
pub(super) async fn ask(visit: Visit, Id(id): Id<OrderId>) -> Result<Response, Problem> {
    let desk = Desk::of_orders(visit)?;
    let (proved, showing) = desk.order(id)?;
    let buyer = &proved.order.buyer;
    let filled = Filled::with(Fields::of([("name", &buyer.name), ("email", &buyer.email)]));
    desk.visit.show(&page(&desk, &proved, &showing, &filled, None))
}

/// Shows the review step, or applies the change once it is confirmed.
pub(super) async fn exchange(
    visit: Visit,
    Id(id): Id<OrderId>,
    posted: Posted<Fields>,
) -> Result<Response, Problem> {
    let desk = Desk::of_orders(visit)?;
    let (proved, showing) = desk.order(id)?;
    let mut filled = Filled::sent(&posted);
    let wish = BuyerWish {
        name: Some(filled.fields.get("name")),
        email: Some(filled.fields.get("email")),
        leaves_account: filled.fields.has("leaves"),
        reason: filled.fields.get("reason"),
    };
    let read = wish.read(&desk.visit.app, &proved.order);
    let Some((buyer, reason)) = filled.settle(read, first_part)? else {
        return desk.refuse(&filled, &page(&desk, &proved, &showing, &filled, None));
    };
    // If the order changed after the review, show the review again.
    let seen = filled.fields.get("seen");
    if seen.parse() != Ok(proved.order.changed_at_index) {
        let page = page(&desk, &proved, &showing, &filled, Some(&buyer));
        let status = if seen.is_empty() { StatusCode::OK } else { StatusCode::CONFLICT };
        return desk.visit.show_refused(status, &page);
    }
    let by = desk.writer.by().account;
    let (key, secret) = (posted.key(), posted.token());
    let done = change(&desk.visit.app, (key, secret), id, (buyer, reason), Some(by)).await;
    match filled.settle(done, first_part)? {
        Some(()) => Ok(go_to(&desk.order_page(id))),
        None => desk.refuse(&filled, &page(&desk, &proved, &showing, &filled, None)),
    }
}

fn page(
    desk: &Desk,
    proved: &Proved,
    showing: &Showing,
    filled: &Filled,
    review: Option<&Buyer>,
) -> BuyerPage {
    let (order, say, fields) = (&proved.order, &desk.say, &filled.fields);
    let when = say.when(showing.performance.schedule.starts_at_ms, &showing.zone);
    let back = desk.order_page(order.id);
    let mut trail = desk.trail(showing, &when);
    trail.push(Crumb::new(back.clone(), say.t("org-order")));
    let names = ["name", "email", "reason"];
    let faults = names.into_iter().filter_map(|name| Some((name, filled.faulty.at(name, say)?)));
    BuyerPage {
        frame: desk.frame(),
        trail,
        action: format!("{back}/buyer"),
        back,
        problem: filled.told(),
        has_account: order.buyer.account.is_some(),
        leaves: fields.has("leaves"),
        name: fields.get("name"),
        email: fields.get("email"),
        reason: fields.get("reason"),
        faults: faults.collect(),
        review: review.map(|buyer| Review {
            before: called(&order.buyer),
            after: called(buyer),
            seen: order.changed_at_index,
        }),
        request: random_text(),
    }
}

/// Formats a buyer, for example `Ada Lovelace, ada@example.com`.
fn called(buyer: &Buyer) -> String {
    if buyer.name.is_empty() { buyer.email.clone() } else { format!("{}, {}", buyer.name, buyer.email) }
}

impl BuyerPage {
    /// Returns the validation error of a field.
    fn fault(&self, name: &str) -> Option<&str> {
        self.faults.iter().find(|(known, _)| *known == name).map(|(_, fault)| fault.as_str())
    }
}
