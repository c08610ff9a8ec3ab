//! `/bookings`: the visitor's bookings and tickets received by transfer.

use askama::Template;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::extract::{Page, cursor_of};
use marquee_http::wording::venue_words;
use marquee_ledger::order::{OrderStatus, TicketStatus};
use marquee_ledger::{AccountId, Order, OrderId};
use marquee_services::selling::Showing;
use marquee_services::selling::tickets::given;
use marquee_texts::When;

use super::booking::{Paid, Status, live_tickets, status_of};
use super::ticket::ticket_status;
use super::visit::{Frame, Here, Visit};

/// Bookings per page. Pages are fetched by purchase date, so they are large to make it likely that the first
/// one includes the next performance.
const BOOKINGS: usize = 100;
/// How long after its start a performance still counts as upcoming, in milliseconds.
const STILL_MS: u64 = 4 * 3_600_000;

#[derive(Template)]
#[template(path = "bookings.html")]
struct BookingsPage {
    frame: Frame,
    /// Upcoming bookings, soonest first. `None` for guests.
    cards: Option<Vec<Card>>,
    /// Past and cancelled bookings, most recent first.
    past: Vec<Card>,
    next: Option<String>,
    /// Whether guests can recover their bookings by e-mail.
    sends_mail: bool,
}

/// A booking, or a ticket received by transfer.
struct Card {
    href: String,
    title: String,
    when: When,
    venue: String,
    /// The ticket count, or the sender of a transferred ticket.
    tickets: String,
    status: Status,
    /// The total after refunds. Empty for a transferred ticket.
    total: String,
    starts_at_ms: u64,
    /// Whether there is a valid or pending ticket.
    is_live: bool,
}

/// Lists the signed-in account's bookings: upcoming ones first, then past ones.
pub(super) async fn list(visit: Visit, page: Page) -> Result<Response, Problem> {
    let (frame, sends_mail) = (visit.frame(Here::Bookings), visit.app.settings.cluster.mail.is_sent());
    let Some(account) = visit.caller.caller().account_id() else {
        return visit.show(&BookingsPage { frame, cards: None, past: Vec::new(), next: None, sends_mail });
    };
    let before = page.position::<OrderId>()?;
    let mut orders = visit.app.selling.concerning(account, before, BOOKINGS + 1).await?;
    let more = orders.len() > BOOKINGS;
    orders.truncate(BOOKINGS);
    let since_ms = visit.app.now_ms().saturating_sub(STILL_MS);
    let all = orders.iter().flat_map(|proved| cards_of(&visit, &proved.order, account));
    let (mut cards, mut past): (Vec<Card>, Vec<Card>) =
        all.partition(|card| card.is_live && card.starts_at_ms > since_ms);
    cards.sort_by_key(|card| card.starts_at_ms);
    past.sort_by_key(|card| std::cmp::Reverse(card.starts_at_ms));
    let last = orders.last().filter(|_last| more).map(|proved| proved.order.id);
    let next = last.and_then(cursor_of).map(|cursor| format!("/bookings?cursor={cursor}"));
    visit.show(&BookingsPage { frame, cards: Some(cards), past, next, sends_mail })
}

/// Returns a card for the order if the account placed it, and one for each ticket transferred to the account.
fn cards_of(visit: &Visit, order: &Order, account: AccountId) -> Vec<Card> {
    let Some(showing) = visit.app.selling.showing_or_draft(order.performance) else { return Vec::new() };
    let bought = (order.buyer.account == Some(account)).then(|| Card::bought(visit, order, &showing));
    let given = given(order, account).filter_map(|index| Card::given(visit, order, index, &showing));
    bought.into_iter().chain(given).collect()
}

impl Card {
    fn bought(visit: &Visit, order: &Order, showing: &Showing) -> Self {
        let texts = visit.texts();
        Self {
            href: format!("/bookings/{}", order.id),
            title: showing.event.facts.title.clone(),
            when: when(visit, showing),
            venue: venue_words(showing),
            tickets: texts.count("tickets", live_tickets(order)),
            status: status_of(texts, order.status),
            total: texts.money(Paid::of(order).map_or(order.total, |paid| paid.remains()), order.currency),
            starts_at_ms: showing.performance.schedule.starts_at_ms,
            is_live: order.is_live() || order.status == OrderStatus::Lapsed,
        }
    }

    fn given(visit: &Visit, order: &Order, index: u8, showing: &Showing) -> Option<Self> {
        let texts = visit.texts();
        let ticket = order.tickets.get(usize::from(index))?;
        let from = &ticket.gift.as_ref()?.from.name;
        Some(Self {
            href: format!("/tickets/{}", order.id.ticket(index)),
            title: showing.event.facts.title.clone(),
            when: when(visit, showing),
            venue: venue_words(showing),
            tickets: if from.is_empty() {
                texts.t("given-to-you").into_owned()
            } else {
                texts.with("given-to-you-by", "name", from)
            },
            status: ticket_status(texts, ticket),
            total: String::new(),
            starts_at_ms: showing.performance.schedule.starts_at_ms,
            is_live: ticket.status != TicketStatus::Cancelled,
        })
    }
}

fn when(visit: &Visit, showing: &Showing) -> When {
    visit.texts().when(showing.performance.schedule.starts_at_ms, &showing.zone, visit.app.now_ms())
}
