//! `/bookings`: the visitor's bookings and tickets received by transfer.

use askama::Template;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::api::display_text::format_venue;
use marquee_http::api::start_text::format_start;
use marquee_http::extract::{Pagination, encode_cursor};
use marquee_ledger::order::{OrderStatus, TicketStatus};
use marquee_ledger::{AccountId, Order, OrderId};
use marquee_services::selling::PerformanceDetails;
use marquee_services::selling::order_lists::{GROUP_TIMEOUT, OrderFilter, OrderPage};
use marquee_services::selling::order_view::OrderView;
use marquee_services::selling::permissions::is_same_guest;
use marquee_services::selling::remote_records::RemoteRecords;
use marquee_services::selling::tickets::tickets_transferred_to;
use marquee_texts::FormattedTime;

use crate::selling::booking::{StatusBadge, order_status_badge};
use crate::selling::exchange_review::guest_path;
use crate::selling::ticket::ticket_status_badge;
use crate::web::visit::{NavItem, PageContext, PageLayout};

/// Bookings per page. Pages are fetched by purchase date, so they are large to make it likely that the first
/// one includes the next performance.
const PAGE_SIZE: usize = 100;
/// How long after its start a performance still counts as upcoming, in milliseconds.
const UPCOMING_GRACE_MS: u64 = 4 * 3_600_000;

#[derive(Template)]
#[template(path = "bookings.html")]
struct BookingsPage {
    frame: PageLayout,
    /// Upcoming bookings, soonest first.
    cards: Vec<BookingCard>,
    /// Past and cancelled bookings, most recent first.
    past: Vec<BookingCard>,
    next: Option<String>,
    /// Whether some bookings could not be read.
    is_partial: bool,
    /// Whether guests can recover their bookings by e-mail.
    sends_mail: bool,
    /// Whether this browser remembers guest bookings.
    can_forget: bool,
}

/// A booking, or a ticket received by transfer.
struct BookingCard {
    href: String,
    title: String,
    when: FormattedTime,
    venue: String,
    /// The ticket count, or the sender of a transferred ticket.
    tickets: String,
    status: StatusBadge,
    /// The total after refunds. Empty for a transferred ticket.
    total: String,
    starts_at_ms: u64,
    /// Whether there is a valid or pending ticket.
    is_live: bool,
}

/// Lists the signed-in account's bookings and the guest bookings that this browser remembers: upcoming ones
/// first, then past ones.
pub(crate) async fn list_bookings(page_context: PageContext, page: Pagination) -> Result<Response, Problem> {
    let (app, account) = (&page_context.app, page_context.caller.caller().account_id());
    let before = page.decode_cursor::<OrderId>()?;
    let mut found = match account {
        Some(account) => {
            let seller = page_context.seller_host().map(|host| host.organization);
            app.selling
                .list_account_orders_from(account, seller, OrderFilter::Any, before, PAGE_SIZE, GROUP_TIMEOUT)
                .await?
        }
        None => OrderPage::default(),
    };
    let ids = if before.is_none() { page_context.remembered.order_ids() } else { Vec::new() };
    let (remembered, is_partial) = Box::pin(load_guest_orders(&page_context, &ids)).await;
    let mut all: Vec<BookingCard> = Vec::new();
    if let Some(account) = account {
        // Only the cards of received tickets show door records.
        let is_received = |order: &Order| tickets_transferred_to(order, account).next().is_some();
        let orders = found.orders.extract_if(.., |stored| is_received(&stored.order)).collect();
        let mut received = OrderPage { orders, ..OrderPage::default() };
        let records = RemoteRecords::for_page(&app.replica, &mut received).await;
        found.orders.extend(received.orders);
        found.unavailable.extend(received.unavailable);
        all.extend(
            found
                .orders
                .iter()
                .flat_map(|stored| cards_for_order(&page_context, &stored.order, &records, account)),
        );
    }
    for order in remembered.iter().filter(|order| account.is_none() || order.buyer.account != account) {
        let Some(details) = app.selling.performance_details_or_draft(order.performance) else { continue };
        let mut card = BookingCard::from_order(&page_context, order, &details);
        if !page_context.remembered.grants_access(order) {
            card.href = guest_path(order);
        }
        all.push(card);
    }
    let since_ms = app.now_ms().saturating_sub(UPCOMING_GRACE_MS);
    let (mut cards, mut past): (Vec<BookingCard>, Vec<BookingCard>) =
        all.into_iter().partition(|card| card.is_live && card.starts_at_ms > since_ms);
    cards.sort_by_key(|card| card.starts_at_ms);
    past.sort_by_key(|card| std::cmp::Reverse(card.starts_at_ms));
    page_context.render(&BookingsPage {
        frame: page_context.layout(NavItem::Bookings),
        cards,
        past,
        next: found.next.and_then(encode_cursor).map(|cursor| format!("/bookings?cursor={cursor}")),
        is_partial: found.is_partial() || is_partial,
        sends_mail: app.settings().cluster.mail.is_enabled(),
        can_forget: !ids.is_empty(),
    })
}

/// Loads the remembered orders `ids` and the orders that they were exchanged for. Also returns whether any is unavailable.
async fn load_guest_orders(page_context: &PageContext, ids: &[OrderId]) -> (Vec<Order>, bool) {
    let replica = &page_context.app.replica;
    let mut orders = Vec::<Order>::new();
    let mut is_partial = false;
    let mut wanted = ids.to_vec();
    while !wanted.is_empty() {
        let found = replica.context().reachable_orders(replica.id(), &wanted, GROUP_TIMEOUT).await;
        is_partial |= !found.unavailable.is_empty();
        wanted.clear();
        for (order, _receipt) in found.orders {
            let replaced = order.completed_replacement().map(|replacement| replacement.order);
            let is_own = page_context.remembered.grants_access(&order)
                || orders.iter().any(|older| Some(older.id) == replaced && is_same_guest(older, &order));
            if is_own && orders.iter().all(|listed| listed.id != order.id) {
                wanted.extend(order.successors().iter().map(|later| later.order));
                orders.push(order);
            }
        }
    }
    (orders, is_partial)
}

/// Returns a card for the order if the account placed it, and one for each ticket transferred to the account.
fn cards_for_order(
    page_context: &PageContext,
    order: &Order,
    records: &RemoteRecords,
    account: AccountId,
) -> Vec<BookingCard> {
    let Some(details) = page_context.app.selling.performance_details_or_draft(order.performance) else {
        return Vec::new();
    };
    let bought = (order.buyer.account == Some(account))
        .then(|| BookingCard::from_order(page_context, order, &details));
    let given = tickets_transferred_to(order, account)
        .filter_map(|index| BookingCard::from_transfer(page_context, order, records, index, &details));
    bought.into_iter().chain(given).collect()
}

impl BookingCard {
    fn from_order(page_context: &PageContext, order: &Order, details: &PerformanceDetails) -> Self {
        let texts = page_context.texts();
        Self {
            href: format!("/bookings/{}", order.id),
            title: details.event.facts.title.clone(),
            when: format_start_time(page_context, details),
            venue: format_venue(details),
            tickets: if order.is_card_sale() {
                format!("{}: {}", texts.t("card-sale-quantity"), OrderView::new(order).ticket_count)
            } else {
                texts.count("tickets", OrderView::new(order).ticket_count)
            },
            status: order_status_badge(texts, order),
            total: texts.money(OrderView::new(order).current_total, order.currency),
            starts_at_ms: details.performance.schedule.starts_at_ms,
            is_live: order.occupies_seats() || order.status == OrderStatus::Lapsed,
        }
    }

    fn from_transfer(
        page_context: &PageContext,
        order: &Order,
        records: &RemoteRecords,
        index: u8,
        details: &PerformanceDetails,
    ) -> Option<Self> {
        let texts = page_context.texts();
        let ticket = order.tickets.get(usize::from(index))?;
        // The list stays available if the door's records cannot be read. The ticket's page reports the error.
        let door = records.door_status(&page_context.app.selling, order).unwrap_or_default();
        let from = &ticket.gift.as_ref()?.from.name;
        Some(Self {
            href: format!("/tickets/{}", order.id.ticket(index)),
            title: details.event.facts.title.clone(),
            when: format_start_time(page_context, details),
            venue: format_venue(details),
            tickets: if from.is_empty() {
                texts.t("given-to-you").into_owned()
            } else {
                texts.with("given-to-you-by", "name", from)
            },
            status: ticket_status_badge(texts, order, usize::from(index), &door),
            total: String::new(),
            starts_at_ms: details.performance.schedule.starts_at_ms,
            is_live: ticket.status != TicketStatus::Cancelled,
        })
    }
}

fn format_start_time(page_context: &PageContext, details: &PerformanceDetails) -> FormattedTime {
    format_start(
        page_context.texts(),
        details.performance.schedule.starts_at_ms,
        &details.zone,
        page_context.app.now_ms(),
    )
}
