//! `/organizer/orders/{id}`: the seller's view of the whole purchase that an order belongs to.

use std::collections::BTreeMap;

use askama::Template;
use axum::response::Response;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{CanonicalUrl, Id};
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::{AccountId, BookingNumber, Order, OrderId, TicketId};
use marquee_services::customers::contacts::read_local_contact;
use marquee_services::door::scanning;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::orders::view::OrderView;
use marquee_services::problem::Problem;
use marquee_state::organizations::{Permission, Resource};
use marquee_texts::FormattedTime;
use marquee_views::orders::purchase_details::PurchaseDetails;
use marquee_views::orders::purchase_summary::outline;

use super::order_emails::{EmailRow, list_emails};
use super::order_history::{HistoryEntry, OrderHistory, acting_accounts};
use super::order_items::{ItemSection, has_remaining_dates, payment_scope};
use super::order_list::purchase_badge;
use super::order_money::MoneySection;
use crate::accounting::order_documents::PurchaseDocuments;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::FormValues;
use crate::back_office::view_models::{Badge, Breadcrumb};
use crate::packages::added_date_bookings;
use crate::packages::staff::seat_move::seat_move_href;
use crate::site::page_context::{PageLayout, PostedForm, redirect_to};
use crate::support::staff_names::load_account_names;

#[derive(Template)]
#[template(path = "orders/staff/order.html")]
struct OrderPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    /// The path of the order in the URL.
    here: String,
    number: BookingNumber,
    title: String,
    outline: String,
    status: Badge,
    placed: FormattedTime,
    buyer: String,
    email: String,
    /// Empty for support agents, because the details are the seller's.
    contact: ContactDetails,
    has_account: bool,
    is_paid_at_counter: bool,
    items: Vec<ItemSection>,
    money: MoneySection,
    documents: PurchaseDocuments,
    /// Link to the venue's documents. `None` for support agents.
    documents_href: Option<String>,
    emails: Vec<EmailRow>,
    history: Vec<HistoryRow>,
    can_undo_scans: bool,
    can_refund_remaining: bool,
    seat_move_href: Option<String>,
    /// The order and the performance of each date that the series gained.
    added_dates: Vec<(OrderId, String)>,
    /// Link to the page that changes the buyer. `None` unless the buyer has a booked order.
    buyer_href: Option<String>,
    /// The buyer's link to the booking.
    link: String,
}

struct HistoryRow {
    entry: HistoryEntry,
    at: FormattedTime,
    /// The path of the entry's order.
    path: String,
    /// The items that the entry is about. Empty if it is about a shared payment, or there is only one item.
    scopes: Vec<String>,
}

/// Undoes a mistaken scan. Repeating the request has no further effect, because it names the scan.
pub(crate) async fn undo_scan(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let performance = organizer.load_order(id)?.0.order.performance;
    let ticket = posted.form.get("ticket").parse::<TicketId>().ok().filter(|ticket| ticket.order() == id);
    let scan = posted.form.get("scan").parse::<u128>().ok();
    let (ticket, scan) = ticket.zip(scan).ok_or_else(|| Problem::not_found("ticket"))?;
    scanning::undo_any_scan(&organizer.context(), None, ticket, performance, Some(scan)).await?;
    Ok(redirect_to(&organizer.order_path(id)))
}

/// Shows the purchase of an order, as far as the caller may open its orders.
pub(crate) async fn show_order(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
    storefront: CanonicalUrl,
) -> Result<Response, Problem> {
    let (stored, details) = organizer.load_order(id)?;
    let order = &stored.order;
    let app = &organizer.app;
    let localizer = &organizer.localizer;
    let purchase = PurchaseDetails::load(app, localizer.texts(), order, RemoteRecords::none(), &|other| {
        organizer.load_order(other.id).is_ok()
    })?;
    let mut items = Vec::new();
    let mut accounts = Vec::new();
    for item in &purchase.items {
        let section = ItemSection::new(&organizer, &purchase, item, order)?;
        accounts.extend(acting_accounts(&item.order, &section.attendance));
        accounts.extend(section.answer_changes.iter().map(|change| change.by));
        items.push(section);
    }
    let names = load_account_names(&organizer.page_context, accounts.into_iter()).await;
    let emails = list_emails(&organizer, &purchase).await;
    let at = |at_ms: u64| localizer.format_time(at_ms, &details.zone);
    let orders = purchase.orders();
    let can_edit = organizer.grant.has(Permission::EditOrders);
    let is_changeable = |other: &&Order| other.status == OrderStatus::Booked && other.buyer == order.buyer;
    let changeable = orders.iter().find(is_changeable);
    // A guest's link shows the ticket codes and can cancel the order. Card codes are for the buyer alone.
    let shows_link = can_edit
        && app.selling.purchase_view(order)?.orders().iter().all(|other| other.kind().is_admission());
    // The orders of a checkout share a link, but an exchange has its own.
    let is_current = |other: &&Order| other.buyer == order.buyer && !OrderView::new(other).is_exchanged;
    let linked = orders.iter().find(is_current).unwrap_or(order);
    for (section, item) in items.iter_mut().zip(&purchase.items) {
        let has_own_link = shows_link && item.order.secret != linked.secret && !item.state.has_ended();
        section.link = has_own_link.then(|| booking_url(&organizer, &item.order, &storefront));
    }
    let credentials = organizer.credentials();
    let documents = PurchaseDocuments::new(
        &organizer.page_context,
        &purchase,
        &|_id| credentials,
        &organizer.order_path(id),
    )?;
    let contact = match organizer.context().authorize(Permission::ViewOrders, Resource::sale(order)) {
        Ok(grant) if !organizer.is_support_agent() => {
            let selection = app.selling.customer_selection(&grant);
            read_local_contact(&app.replica, &selection, CustomerRecord::Order(id), &order.buyer)?
        }
        _support => ContactDetails::default(),
    };
    let original = orders.iter().find(|other| other.is_package());
    let page = OrderPage {
        frame: organizer.order_page_layout(),
        trail: if items.len() > 1 {
            organizer.purchase_breadcrumbs()
        } else {
            organizer.order_breadcrumbs(&details, &at(details.performance.schedule.starts_at_ms))
        },
        here: organizer.order_path(id),
        number: purchase.number(),
        title: purchase.title.clone(),
        outline: outline(localizer.texts(), &purchase),
        status: purchase_badge(localizer, &purchase),
        placed: at(orders.iter().map(|other| other.placed_at_ms).fold(order.placed_at_ms, u64::min)),
        buyer: order.buyer.name.clone(),
        email: order.buyer.email.clone(),
        contact,
        has_account: order.buyer.account.is_some(),
        is_paid_at_counter: order.is_paid_at_counter(),
        money: MoneySection::new(&organizer, &purchase, &names)?,
        documents,
        documents_href: (!organizer.is_support_agent())
            .then(|| format!("/organizer/venues/{}/documents", details.venue.id)),
        emails,
        history: history_rows(&organizer, &purchase, &items, &names)?,
        can_undo_scans: !organizer.is_support_agent()
            && can_edit
            && organizer.is_allowed(Permission::EditOrders, Resource::Venue(details.venue.id)),
        can_refund_remaining: organizer.grant.has(Permission::Refund)
            && has_remaining_dates(&organizer.page_context, &purchase),
        seat_move_href: seat_move_href(&organizer, &purchase)?
            .filter(|_href| items.iter().any(|item| item.can_exchange)),
        added_dates: added_date_bookings(&organizer.page_context, original.unwrap_or(order))?
            .into_iter()
            .map(|(added, date)| (added.id, date))
            .filter(|(added, _date)| purchase.item(*added).is_none())
            .collect(),
        buyer_href: changeable
            .filter(|_order| can_edit)
            .map(|order| format!("{}/buyer", organizer.order_path(order.id))),
        link: if shows_link { booking_url(&organizer, linked, &storefront) } else { String::new() },
        items,
    };
    organizer.render(&page)
}

/// Returns the histories of all items as one, oldest first. A change of several items is one row.
fn history_rows(
    organizer: &OrganizerContext,
    purchase: &PurchaseDetails,
    sections: &[ItemSection],
    names: &BTreeMap<AccountId, String>,
) -> Result<Vec<HistoryRow>, Problem> {
    let mut items: Vec<_> = purchase.items.iter().zip(sections).collect();
    items.sort_by_key(|(item, _section)| item.order.id);
    let mut rows = Vec::<HistoryRow>::new();
    for (item, section) in items {
        // Gateway calls may contain details that organizers must not see.
        let calls = if organizer.is_support_agent() {
            organizer.app.selling.gateway_calls(section.id)?
        } else {
            Vec::new()
        };
        let seats: Vec<String> = section.tickets.iter().map(|ticket| ticket.label.clone()).collect();
        let history = OrderHistory {
            seats: &seats,
            attendance: &section.attendance,
            calls: &calls,
            answer_changes: &section.answer_changes,
            ..OrderHistory::of(&organizer.localizer, &item.order, names)
        };
        let earlier = rows.len();
        for entry in history.entries() {
            let scope = if entry.is_payment || sections.len() == 1 {
                payment_scope(purchase, item)
            } else {
                item.label()
            };
            let scopes = Vec::from_iter((!scope.is_empty()).then_some(scope));
            match rows[..earlier].iter_mut().find(|row| !entry.is_payment && row.entry == entry) {
                Some(row) => row.scopes.extend(scopes),
                None => rows.push(HistoryRow {
                    at: organizer.localizer.format_time(entry.at_ms, &item.performance.zone),
                    path: section.path.clone(),
                    scopes,
                    entry,
                }),
            }
        }
    }
    rows.sort_by_key(|row| row.entry.at_ms);
    Ok(rows)
}

/// Returns the booking URL. A guest's includes the token; account holders sign in instead.
fn booking_url(organizer: &OrganizerContext, order: &Order, storefront: &CanonicalUrl) -> String {
    let here = format!("{}/bookings/{}", storefront.0, order.id);
    let is_platform_staff = organizer.is_support_agent() || organizer.is_operator();
    let token = if is_platform_staff {
        Some(order.secret)
    } else {
        organizer.app.selling.member_link_token(order, organizer.grant.account)
    };
    match token.filter(|_token| order.buyer.account.is_none()) {
        Some(token) => format!("{here}?key={}", guest_tokens::encode(token)),
        None => here,
    }
}
