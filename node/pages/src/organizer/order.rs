//! `/organizer/orders/{id}`: the seller's view of an order, with tickets, payment, refunds and history.

use askama::Template;
use axum::response::Response;
use marquee_cluster::replica::{Failure, Replica};
use marquee_http::extract::{Id, Storefront};
use marquee_http::wording::{hall_words, venue_words};
use marquee_http::{Problem, hashed_text, tokens};
use marquee_ledger::calls::Call;
use marquee_ledger::change::Notice;
use marquee_ledger::money::Account;
use marquee_ledger::order::{
    Deed, GatewayAct, OrderStatus, PaymentStatus, Posting, RefundStatus, Remark, TicketStatus,
};
use marquee_ledger::{AccountId, BookingNumber, Order, OrderId};
use marquee_services::posting;
use marquee_services::selling::rights::{Hand, Standing};
use marquee_state::messages::{About, State};
use marquee_texts::When;
use serde::Deserialize;

use super::super::booking::{Paid, counter_payment, said};
use super::super::helpers::names;
use super::super::passing::whose;
use super::super::visit::{Frame, Posted, Visit, go_to};
use super::orders::order_mark;
use super::rights::Desk;
use super::say::Say;
use super::shown::{Crumb, Mark};

#[derive(Template)]
#[template(path = "organizer/order.html")]
struct OrderPage {
    frame: Frame,
    trail: Vec<Crumb>,
    here: String,
    number: String,
    title: String,
    when: When,
    place: String,
    status: Mark,
    placed: When,
    buyer: String,
    email: String,
    has_account: bool,
    tickets: Vec<TicketLine>,
    total: String,
    /// The total after refunds, if there were any.
    remains: Option<String>,
    payment: String,
    gateway: String,
    is_paid_at_counter: bool,
    refundable: String,
    /// The buyer's cancellation deadline, if valid tickets remain.
    cancel_until: Option<When>,
    refunds: Vec<RefundLine>,
    history: Vec<Happened>,
    receipt: Option<String>,
    /// Link to the refund page. `None` if there is nothing to refund or cancel.
    refund_href: Option<String>,
    /// Link to the page that changes the buyer. `None` unless the order is booked.
    buyer_href: Option<String>,
    letters: Vec<LetterLine>,
    /// The buyer's link to the booking.
    link: String,
}

struct TicketLine {
    place: String,
    kind: String,
    price: String,
    status: Mark,
    /// The holder or the recipient of a pending transfer, if that is not the buyer.
    whose: Option<String>,
}

struct RefundLine {
    amount: String,
    reason: String,
    at: When,
    status: Mark,
    failure: String,
    /// The staff member who issued the refund, unless the buyer requested it.
    by: Option<String>,
}

/// An entry in the order history.
struct Happened {
    at: When,
    words: String,
    /// The reason given, and the name of the person who gave it.
    because: Option<String>,
}

/// An e-mail about the order.
struct LetterLine {
    id: String,
    about: String,
    at: When,
    status: Mark,
    /// The reason it was not delivered.
    because: String,
    /// Whether it is still queued and can be stopped.
    waits: bool,
}

/// Form that resends or stops an e-mail.
#[derive(Deserialize)]
pub(super) struct Again {
    letter: String,
    /// `stop` stops the e-mail; any other value resends it.
    #[serde(rename = "do", default)]
    what: String,
}

/// Resends an e-mail, or stops a queued one.
pub(super) async fn send_again(
    visit: Visit,
    Id(id): Id<OrderId>,
    posted: Posted<Again>,
) -> Result<Response, Problem> {
    let desk = Desk::of_orders(visit)?;
    let (proved, _showing) = desk.order(id)?;
    let replica = &desk.visit.app.replica;
    let letters = posting::written_about(replica, &proved.order).await;
    let wanted = letters.iter().find(|letter| letter.draft.id.to_string() == posted.form.letter);
    let wanted = wanted.ok_or_else(|| Problem::not_found("order"))?;
    if posted.form.what == "stop" {
        tracing::info!(order = %id, letter = %wanted.draft.id, by = %desk.writer.by().account, "stopping a queued e-mail");
        posting::stop(replica, wanted).await?;
    } else {
        posting::write_again(replica, wanted).await?;
    }
    Ok(go_to(&desk.order_page(id)))
}

/// Shows an order.
pub(super) async fn order(
    visit: Visit,
    Id(id): Id<OrderId>,
    storefront: Storefront,
) -> Result<Response, Problem> {
    let desk = Desk::of_orders(visit)?;
    let (proved, showing) = desk.order(id)?;
    let order = &proved.order;
    let say = &desk.say;
    let hall = desk.visit.app.selling.map_of(&showing.performance)?;
    let (hall_name, venue) = (hall_words(&showing), venue_words(&showing));
    let when = say.when(showing.performance.schedule.starts_at_ms, &showing.zone);
    let at = |at_ms: u64| say.when(at_ms, &showing.zone);
    let tickets = order.tickets.iter().map(|ticket| {
        let words = say.line(&hall, &showing.performance.sale, &ticket.place);
        TicketLine {
            place: words.place,
            kind: words.kind,
            price: say.money(ticket.place.price, order.currency),
            status: ticket_mark(say, ticket.status),
            whose: whose(desk.visit.texts(), ticket, Some(Hand::Of(Standing::Seller))),
        }
    });
    let by = order.refunds.iter().filter_map(|refund| refund.by);
    let names = names(&desk.visit, by.chain(order.remarks().filter_map(|(_at_ms, remark)| remark.by))).await;
    // Fall back to the id if the account was deleted.
    let name = |by: AccountId| names.get(&by).cloned().unwrap_or_else(|| by.to_string());
    let refunds = order.refunds.iter().map(|refund| {
        let (status, failure) = refund_mark(say, order, &refund.status);
        RefundLine {
            amount: say.money(refund.amount, order.currency),
            reason: hashed_text::display(&refund.reason),
            at: at(refund.requested_at_ms),
            status,
            failure,
            by: refund.by.map(name),
        }
    });
    let refundable = order.refundable().max(0);
    let letters = posting::written_about(&desk.visit.app.replica, order).await;
    let letters = letters.iter().map(|letter| {
        let (status, because) = letter_mark(say, &letter.state);
        let (id, at) = (letter.draft.id.to_string(), at(letter.written_ms));
        let waits = matches!(letter.state, State::Waiting { .. });
        LetterLine { id, about: letter_words(say, &letter.draft.about), at, status, because, waits }
    });
    // Show payment gateway calls only to support agents, because they may contain details that organizers
    // must not see.
    let calls = if desk.helps() { calls_of(&desk.visit.app.replica, id)? } else { Vec::new() };
    let page = OrderPage {
        frame: desk.frame(),
        trail: desk.trail(&showing, &when),
        here: desk.order_page(id),
        number: BookingNumber::from(id).to_string(),
        title: showing.event.facts.title.clone(),
        place: if hall_name.is_empty() { venue } else { format!("{hall_name}, {venue}") },
        status: order_mark(say, order.status),
        placed: at(order.placed_at_ms),
        buyer: order.buyer.name.clone(),
        email: order.buyer.email.clone(),
        has_account: order.buyer.account.is_some(),
        tickets: tickets.collect(),
        total: say.money(order.total, order.currency),
        remains: Paid::of(order)
            .filter(|paid| paid.back > 0)
            .map(|paid| say.money(paid.remains(), order.currency)),
        payment: payment_words(say, order),
        gateway: order.intent.clone().unwrap_or_default(),
        is_paid_at_counter: order.is_paid_at_counter(),
        refundable: say.money(refundable, order.currency),
        cancel_until: order
            .valid_tickets()
            .next()
            .filter(|_ticket| order.cancel_until_ms > 0)
            .map(|_ticket| at(order.cancel_until_ms)),
        refunds: refunds.collect(),
        history: history(say, order, &calls, name)
            .into_iter()
            .map(|(at_ms, words, because)| Happened { at: at(at_ms), words, because })
            .collect(),
        receipt: proved.receipt.as_ref().map(|receipt| receipt.index.to_string()),
        refund_href: (refundable > 0 || order.valid_tickets().next().is_some())
            .then(|| format!("{}/refund", desk.order_page(id))),
        buyer_href: (order.status == OrderStatus::Booked).then(|| format!("{}/buyer", desk.order_page(id))),
        letters: letters.collect(),
        link: link(order, &storefront),
        when,
    };
    desk.visit.show(&page)
}

/// Returns the booking URL. A guest's includes the token; account holders sign in instead.
fn link(order: &Order, storefront: &Storefront) -> String {
    let here = format!("{}/bookings/{}", storefront.0, order.id);
    match order.buyer.account {
        Some(_account) => here,
        None => format!("{here}?key={}", tokens::text(order.secret)),
    }
}

fn ticket_mark(say: &Say, status: TicketStatus) -> Mark {
    match status {
        TicketStatus::Pending => Mark { key: "pending", name: say.t("org-ticket-pending"), kind: "warn" },
        TicketStatus::Valid => Mark { key: "valid", name: say.t("org-ticket-valid"), kind: "good" },
        TicketStatus::Cancelled => {
            Mark { key: "cancelled", name: say.t("org-ticket-cancelled"), kind: "bad" }
        }
    }
}

fn refund_mark(say: &Say, order: &Order, status: &RefundStatus) -> (Mark, String) {
    match status {
        RefundStatus::Requested => {
            let words = if order.is_paid_at_counter() { "counter-owed" } else { "org-refund-requested" };
            (Mark { key: "requested", name: say.t(words), kind: "warn" }, String::new())
        }
        RefundStatus::Settled => {
            (Mark { key: "settled", name: say.t("org-refund-settled"), kind: "good" }, String::new())
        }
        RefundStatus::Failed { message } => {
            (Mark { key: "failed", name: say.t("org-refund-failed"), kind: "bad" }, message.clone())
        }
        RefundStatus::AtGateway { name, act } => {
            let (key, words, kind) = match act {
                GatewayAct::Refunded => ("settled", "org-refund-at-gateway", "good"),
                GatewayAct::RefundFailed => ("failed", "org-refund-failed", "bad"),
                GatewayAct::Disputed => ("disputed", "dispute-open", "warn"),
                GatewayAct::DisputeWon => ("dispute_won", "dispute-won", "good"),
                GatewayAct::DisputeLost => ("dispute_lost", "dispute-lost", "bad"),
            };
            (Mark { key, name: say.t(words), kind }, name.clone())
        }
    }
}

fn letter_words(say: &Say, about: &About) -> String {
    say.t(match about {
        About::Order { notice: Notice::Booked, .. } => "org-letter-booked",
        About::Order { notice: Notice::Unfulfilled, .. } => "org-letter-unfulfilled",
        About::Order { notice: Notice::Cancelled { .. }, .. } => "org-letter-cancelled",
        About::Order { notice: Notice::Refunded { .. }, .. } => "org-letter-refunded",
        About::Order { notice: Notice::Moved { .. }, .. } => "org-letter-moved",
        About::Order { notice: Notice::Declined, .. } => "org-letter-unpaid",
        About::Order { notice: Notice::Ticket { .. }, .. } => "org-letter-given",
        About::Reminder(_) => "org-letter-reminder",
        About::Announcement { .. } => "org-letter-announcement",
        About::Returned => "org-letter-returned",
        About::Password { .. }
        | About::Bookings
        | About::Conversation { .. }
        | About::News { .. }
        | About::Dispute { .. }
        | About::Address { .. }
        | About::AddressChange { .. }
        | About::SignIn { .. }
        | About::Question { .. } => return String::new(),
    })
}

fn letter_mark(say: &Say, state: &State) -> (Mark, String) {
    match state {
        State::Waiting { because, .. } => {
            (Mark { key: "waiting", name: say.t("org-letter-waiting"), kind: "warn" }, because.clone())
        }
        State::Sent { .. } => {
            (Mark { key: "sent", name: say.t("org-letter-sent"), kind: "good" }, String::new())
        }
        State::GivenUp { because, .. } if because == posting::STOPPED => {
            (Mark { key: "stopped", name: say.t("org-letter-stopped"), kind: "" }, String::new())
        }
        State::GivenUp { because, .. } => (
            Mark { key: "given-up", name: say.t("org-letter-given-up"), kind: "bad" },
            hashed_text::display(because),
        ),
        State::Bounced { because, .. } => {
            (Mark { key: "bounced", name: say.t("org-letter-bounced"), kind: "bad" }, because.clone())
        }
        State::Unwanted { .. } => {
            (Mark { key: "unwanted", name: say.t("org-letter-unwanted"), kind: "" }, String::new())
        }
    }
}

fn payment_words(say: &Say, order: &Order) -> String {
    match &order.payment {
        PaymentStatus::Captured { .. } if order.is_blocked() => say.t("org-payment-disputed"),
        PaymentStatus::Captured { .. } if order.is_paid_at_counter() => say.t(counter_payment(order)),
        PaymentStatus::Free => say.t("org-payment-free"),
        PaymentStatus::Pending => say.t("org-payment-pending"),
        PaymentStatus::ActionRequired { .. } => say.t("org-payment-action"),
        PaymentStatus::Captured { .. } => say.t("org-payment-captured"),
        PaymentStatus::Declined { message, .. } => say.with("org-payment-declined", "message", message),
    }
}

fn calls_of(replica: &Replica, order: OrderId) -> Result<Vec<Call>, Failure> {
    Ok(replica.snapshot()?.ledger()?.calls(order)?)
}

/// Builds the order history from its ledger postings and gateway calls. The postings are documented in the
/// ledger's `apply::refunds`.
fn history(
    say: &Say,
    order: &Order,
    calls: &[Call],
    name: impl Fn(AccountId) -> String,
) -> Vec<(u64, String, Option<String>)> {
    let mut history = vec![(order.placed_at_ms, say.t("org-history-placed"), None)];
    for posting in &order.postings {
        let (words, because) = match &posting.remark {
            None => (posting_words(say, order, posting), None),
            Some(Remark { deed, reason, by }) => {
                let words = match deed {
                    Deed::Cancelled { tickets } => say.count("org-history-given-back", (*tickets).into()),
                    Deed::BuyerChanged { .. } => say.t("org-history-buyer"),
                };
                // API clients may cancel without a reason.
                let said = (!reason.is_empty()).then(|| said(say.texts(), reason));
                let because: Vec<String> = said.into_iter().chain(by.map(&name)).collect();
                (words, Some(because.join(" · ")).filter(|because| !because.is_empty()))
            }
        };
        history.push((posting.at_ms, words, because));
    }
    history.extend(calls.iter().map(|call| (call.at_ms, call_words(say, call), None)));
    history.sort_by_key(|(at_ms, _words, _because)| *at_ms);
    history
}

fn call_words(say: &Say, call: &Call) -> String {
    let key = match (call.event.is_empty(), call.refund) {
        (true, None) => "org-history-asked-payment",
        (true, Some(_refund)) => "org-history-asked-refund",
        (false, None) => "org-history-told-payment",
        (false, Some(_refund)) => "org-history-told-refund",
    };
    say.with2(key, "count", &call.tries.to_string(), "said", &call.said)
}

fn posting_words(say: &Say, order: &Order, posting: &Posting) -> String {
    let sum = |account: Account| -> i64 {
        posting.lines.iter().filter(|line| line.0 == account).map(|line| line.1).sum()
    };
    let (gateway, sales, goodwill) = (sum(Account::Gateway), sum(Account::Sales), sum(Account::Goodwill));
    let (fees, owed) = (sum(Account::Fees), sum(Account::Owed));
    let money = |amount: i64| say.money(amount, order.currency);
    if sales > 0 {
        let (price, back) = (money(sales), money(-owed));
        return match fees {
            0 => say.with2("org-history-cancelled", "price", &price, "back", &back),
            fees => {
                let back = say.with2("org-history-kept", "back", &back, "fee", &money(-fees));
                say.with2("org-history-cancelled", "price", &price, "back", &back)
            }
        };
    }
    let (key, amount) = match (gateway, goodwill) {
        (captured @ 1.., 0) if owed == 0 => ("paid", captured),
        (captured @ 1.., 0) => ("paid-late", captured),
        (back @ ..=-1, _) => ("refunded", -back),
        (came_back @ 1.., _) => ("came-back", came_back),
        (0, granted @ 1..) => ("granted", granted),
        (0, failed) => ("failed", -failed),
    };
    let amount = money(amount);
    match key {
        "paid" if order.is_paid_at_counter() => format!("{}: {amount}", say.t(counter_payment(order))),
        "paid" => say.with("org-history-paid", "amount", &amount),
        "paid-late" => say.with("org-history-paid-late", "amount", &amount),
        "refunded" => say.with("org-history-refunded", "amount", &amount),
        "came-back" => say.with("org-history-came-back", "amount", &amount),
        "granted" => say.with("org-history-granted", "amount", &amount),
        _failed => say.with("org-history-failed", "amount", &amount),
    }
}
