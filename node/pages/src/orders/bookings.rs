//! `/bookings`: the visitor's purchases, tickets received by transfer, and waitlist entries.

use std::collections::BTreeSet;

use askama::Template;
use axum::http::HeaderMap;
use axum::response::Response;
use marquee_http::extract::{Pagination, encode_cursor};
use marquee_ledger::orders::order::TicketStatus;
use marquee_ledger::waitlist::EntryStatus;
use marquee_ledger::{Order, OrderId, PerformanceId};
use marquee_services::orders::account_lists::{GROUP_TIMEOUT, OrderFilter, OrderPage, OrderSource};
use marquee_services::orders::purchases::current_total;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_services::transfers::offers::tickets_transferred_to;
use marquee_services::waitlist::use_cases::own_entries;
use marquee_texts::FormattedTime;
use marquee_views::catalog::display_text::format_venue;
use marquee_views::catalog::start_text::format_start;
use marquee_views::orders::purchase_details::{ItemState, PurchaseDetails, PurchaseItem};
use marquee_views::payments::failure_text::is_failed_attempt;
use marquee_views::waitlist::links::entry_path;

use crate::orders::booking::{StatusBadge, order_status_badge};
use crate::site::page_context::{NavItem, PageContext, PageLayout};
use crate::transfers::received_ticket::ticket_status_badge;
use crate::transfers::remembered_tickets::RememberedTickets;

/// Bookings per page. Pages are fetched by purchase date, so they are large to make it likely that the first
/// one includes the next performance.
const PAGE_SIZE: usize = 100;
/// How long after its start a performance still counts as upcoming, in milliseconds.
const UPCOMING_GRACE_MS: u64 = 4 * 3_600_000;

#[derive(Template)]
#[template(path = "orders/bookings.html")]
struct BookingsPage {
    frame: PageLayout,
    /// The account's waitlist entries and offers, soonest first.
    waiting: Vec<BookingCard>,
    /// Upcoming bookings, soonest first.
    cards: Vec<BookingCard>,
    /// Past and cancelled bookings, most recent first.
    past: Vec<BookingCard>,
    next: Option<String>,
    /// Whether some bookings could not be read.
    is_partial: bool,
    /// Whether an upcoming booking was read from the standby of an offline box office.
    may_be_outdated: bool,
    /// Whether guests can recover their bookings by e-mail.
    sends_mail: bool,
    /// Whether this browser remembers guest bookings or received tickets.
    can_forget: bool,
}

/// A purchase, a ticket received by transfer, or a waitlist entry.
struct BookingCard {
    href: String,
    title: String,
    when: FormattedTime,
    venue: String,
    /// The ticket count, or the sender of a transferred ticket.
    tickets: String,
    status: StatusBadge,
    /// The total after refunds. Empty unless the card is a purchase.
    total: String,
    starts_at_ms: u64,
    venue_number: u32,
    /// Whether there is a valid or pending ticket for a performance that is not over.
    is_upcoming: bool,
}

/// Lists the signed-in account's bookings and the guest bookings that this browser remembers: upcoming ones
/// first, then past ones.
pub(crate) async fn list_bookings(
    page_context: PageContext,
    page: Pagination,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let app = &page_context.app;
    let account = page_context.caller.caller().account_id();
    let before = page.decode_cursor::<OrderId>()?;
    let mut found = match account {
        Some(account) => {
            let seller = page_context.seller_host().map(|host| host.organization);
            let source = OrderSource::LeadersOrReplicas(app);
            app.selling
                .list_account_orders_from(account, seller, OrderFilter::Any, before, PAGE_SIZE, source)
                .await?
        }
        None => OrderPage::default(),
    };
    let mut all: Vec<BookingCard> = Vec::new();
    let mut purchases = Vec::new();
    if let Some(account) = account {
        purchases = app.selling.account_purchases(&mut found, account, before).await?;
        // Only the cards of received tickets show door records.
        found.orders.retain(|stored| tickets_transferred_to(&stored.order, account).next().is_some());
        let records = RemoteRecords::for_page(&app.replica, &mut found).await;
        for stored in &found.orders {
            let received = tickets_transferred_to(&stored.order, account);
            all.extend(received.filter_map(|index| {
                BookingCard::from_transfer(&page_context, &stored.order, &records, index)
            }));
        }
    }
    let ids = if before.is_none() { page_context.remembered.order_ids() } else { Vec::new() };
    let (remembered, is_partial) = Box::pin(load_guest_purchases(&page_context, &ids)).await?;
    purchases.extend(remembered);
    purchases.retain(|orders| !orders.iter().all(is_failed_attempt));
    let mut is_partial = is_partial || found.is_partial();
    let tickets = RememberedTickets::from_headers(&headers);
    let mut waiting = Vec::new();
    if before.is_none() {
        let (received, is_incomplete) = Box::pin(load_guest_tickets(&page_context, &tickets)).await;
        all.extend(received);
        let entries = Box::pin(load_waitlist_entries(&page_context)).await;
        is_partial |= is_incomplete || entries.is_none();
        waiting = entries.unwrap_or_default();
    }
    all.extend(purchases.into_iter().filter_map(|orders| BookingCard::from_purchase(&page_context, orders)));
    let (mut cards, mut past): (Vec<BookingCard>, Vec<BookingCard>) =
        all.into_iter().partition(|card| card.is_upcoming);
    cards.sort_by_key(|card| card.starts_at_ms);
    past.sort_by_key(|card| std::cmp::Reverse(card.starts_at_ms));
    let may_be_outdated = cards.iter().any(|card| app.is_box_office_only(card.venue_number));
    page_context.render(&BookingsPage {
        frame: page_context.layout(NavItem::Bookings),
        waiting,
        cards,
        past,
        next: found.next.and_then(encode_cursor).map(|cursor| format!("/bookings?cursor={cursor}")),
        is_partial,
        may_be_outdated,
        sends_mail: app.settings().cluster.mail.is_enabled(),
        can_forget: !ids.is_empty() || !tickets.order_ids().is_empty(),
    })
}

/// Loads the purchases of the remembered orders `ids`, each with the orders that the browser's tokens open, except those
/// of the signed-in account. Also returns whether any is unavailable.
async fn load_guest_purchases(
    page_context: &PageContext,
    ids: &[OrderId],
) -> Result<(Vec<Vec<Order>>, bool), Problem> {
    let PageContext { app, remembered, .. } = page_context;
    let account = page_context.caller.caller().account_id();
    let mut page = app.selling.read_orders(ids, OrderSource::LeadersOrReplicas(app)).await;
    page.orders.retain(|stored| remembered.grants_access(&stored.order));
    let mut purchases = Vec::new();
    for purchase in app.selling.whole_purchases(&mut page).await? {
        let is_open =
            |order: &&Order| remembered.token_for(&app.selling, None, &purchase, order) == Some(order.secret);
        if account.is_none() || purchase.iter().all(|order| order.buyer.account != account) {
            purchases.push(purchase.iter().filter(is_open).cloned().collect());
        }
    }
    Ok((purchases, page.is_partial()))
}

/// Loads the remembered tickets that this browser still holds. Also returns whether any is unavailable.
async fn load_guest_tickets(
    page_context: &PageContext,
    tickets: &RememberedTickets,
) -> (Vec<BookingCard>, bool) {
    let app = &page_context.app;
    let ids = tickets.order_ids();
    let mut page = app.selling.read_orders(&ids, OrderSource::LeadersOrReplicas(app)).await;
    let records = RemoteRecords::for_page(&app.replica, &mut page).await;
    let mut cards = Vec::new();
    for stored in &page.orders {
        for index in tickets.held_indices(&app.selling, &stored.order) {
            cards.extend(BookingCard::from_transfer(page_context, &stored.order, &records, index));
        }
    }
    (cards, page.is_partial())
}

/// Returns `None` if the entries are unavailable.
async fn load_waitlist_entries(page_context: &PageContext) -> Option<Vec<BookingCard>> {
    let context = page_context.context();
    let entries = tokio::time::timeout(GROUP_TIMEOUT, own_entries(&context, None)).await.ok()?.ok()?;
    let mut cards: Vec<BookingCard> = entries
        .iter()
        .filter_map(|(id, status)| BookingCard::from_entry(page_context, *id, status))
        .collect();
    cards.sort_by_key(|card| card.starts_at_ms);
    Some(cards)
}

impl BookingCard {
    fn from_entry(page_context: &PageContext, id: PerformanceId, status: &EntryStatus) -> Option<Self> {
        let texts = page_context.texts();
        let details = &page_context.app.selling.performance_details(id)?;
        let (key, name, kind) = match status.hold {
            Some(_) => ("offered", "waitlist-status-offered", "warn"),
            None => ("waiting", "waitlist-status-waiting", ""),
        };
        Some(Self {
            href: entry_path(id, status.entry.token()),
            title: details.event.facts.title.clone(),
            when: format_start_time(page_context, details),
            venue: format_venue(details),
            tickets: texts.count("tickets", usize::from(status.entry.party.size)),
            status: StatusBadge { key, name: texts.t(name), kind },
            total: String::new(),
            starts_at_ms: details.performance.schedule.starts_at_ms,
            venue_number: id.partition(),
            is_upcoming: true,
        })
    }

    /// Returns `None` if this node knows none of the performances.
    fn from_purchase(page_context: &PageContext, orders: Vec<Order>) -> Option<Self> {
        let texts = page_context.texts();
        let total = current_total(&orders);
        let purchase = PurchaseDetails::new(&page_context.app, texts, orders).ok()?;
        let shown = filing_item(&purchase);
        let alike: Vec<&PurchaseItem> =
            purchase.items.iter().filter(|item| item.date.is_some() && item.state == shown.state).collect();
        Some(Self {
            href: format!("/bookings/{}", purchase.id),
            title: purchase.title.clone(),
            when: format_start_time(page_context, &shown.performance),
            venue: format_venue(&shown.performance),
            tickets: if alike.len() > 1 {
                let performances: BTreeSet<_> = alike.iter().map(|item| item.order.performance).collect();
                format!(
                    "{} · {}",
                    texts.count("booking-performances", performances.len()),
                    texts.count("tickets", alike.iter().map(|item| item.quantity).sum::<usize>())
                )
            } else {
                shown.quantity_text(texts)
            },
            status: order_status_badge(texts, &shown.order),
            total: texts.money(total, shown.order.currency),
            starts_at_ms: shown.performance.performance.schedule.starts_at_ms,
            venue_number: shown.order.id.partition(),
            is_upcoming: shown.state == ItemState::Valid
                || (shown.state == ItemState::Unpaid && is_upcoming(page_context, &shown.performance)),
        })
    }

    fn from_transfer(
        page_context: &PageContext,
        order: &Order,
        records: &RemoteRecords,
        index: u8,
    ) -> Option<Self> {
        let texts = page_context.texts();
        let details = &page_context.app.selling.performance_details_or_draft(order.performance)?;
        let ticket = order.tickets.get(usize::from(index))?;
        // The list stays available if the door's records cannot be read. The ticket's page reports the error.
        let door = records.door_status(&page_context.app.selling, order).unwrap_or_default();
        let from = &ticket.transferred.as_ref()?.from.name;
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
            venue_number: order.id.partition(),
            is_upcoming: ticket.status != TicketStatus::Cancelled && is_upcoming(page_context, details),
        })
    }
}

/// Returns the item that files a purchase in the list: its next performance, or else its last one. Gift cards never end,
/// so they count only if no performance is valid or past.
fn filing_item(purchase: &PurchaseDetails) -> &PurchaseItem {
    let leading = purchase.leading_item();
    let last = purchase.items.iter().rfind(|item| item.state == ItemState::Past);
    if leading.date.is_some() && !leading.state.has_ended() { leading } else { last.unwrap_or(leading) }
}

fn is_upcoming(page_context: &PageContext, details: &PerformanceDetails) -> bool {
    details.performance.schedule.starts_at_ms > page_context.app.now_ms().saturating_sub(UPCOMING_GRACE_MS)
}

fn format_start_time(page_context: &PageContext, details: &PerformanceDetails) -> FormattedTime {
    format_start(
        page_context.texts(),
        details.performance.schedule.starts_at_ms,
        &details.zone,
        page_context.app.now_ms(),
    )
}
