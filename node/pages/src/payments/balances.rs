//! `/organizer/venues/{id}/balances`: a venue's unpaid refunds, open invoices and returns of used tickets.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use futures_util::stream::{self, StreamExt};
use marquee_cluster::replica::Failure;
use marquee_http::extract::{Id, Query};
use marquee_ledger::money::owed_refunds;
use marquee_ledger::orders::history::OrderAction;
use marquee_ledger::{AccountId, BookingNumber, Order, OrderId, PerformanceId, VenueId};
use marquee_services::payments::balances::{BalanceList, list_balances};
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_texts::FormattedTime;
use serde::Deserialize;

use crate::back_office::access::OrganizerContext;
use crate::back_office::spreadsheet::{Cell, Format, ROW_BATCH_SIZE, Row, Spreadsheet};
use crate::back_office::view_models::Breadcrumb;
use crate::orders::staff::order_history::{OrderHistory, acting_accounts, describe_used_return};
use crate::payments::settlement::{OpenBalance, open_balances};
use crate::site::page_context::{NavItem, PageLayout};
use crate::support::staff_names::load_account_names;

/// Orders per page in each list.
const PAGE_SIZE: usize = 50;

const EXPORT: Spreadsheet = Spreadsheet {
    name: "open-balances",
    columns: &[
        "booking_number",
        "buyer",
        "buyer_email",
        "event_title",
        "starts_at",
        "kind",
        "since",
        "amount",
        "currency",
    ],
};

#[derive(Template)]
#[template(path = "payments/staff/balances.html")]
struct BalancesPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    lead: String,
    balances: Vec<(OrderLabel, OpenBalance)>,
    next_balances: Option<String>,
    csv_href: String,
    xlsx_href: String,
    /// Whether the page covers a whole venue. The page of one performance omits the returns.
    has_returns: bool,
    returns: Vec<(OrderLabel, String)>,
    next_returns: Option<String>,
}

/// The order that a row is about, and the time of the debt or return.
struct OrderLabel {
    href: String,
    number: String,
    buyer: String,
    performance: String,
    at: FormattedTime,
}

/// The filter, and the cursor of each list.
#[derive(Debug, Clone, Copy, Deserialize)]
pub(crate) struct BalancesQuery {
    performance: Option<PerformanceId>,
    after: Option<OrderId>,
    returns_after: Option<OrderId>,
}

/// Shows the open balances of a venue, or of one of its performances.
pub(crate) async fn show_balances(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
    Query(query): Query<BalancesQuery>,
) -> Result<Response, Problem> {
    let localizer = &organizer.localizer;
    let (trail, lead) = if let Some(performance) = query.performance {
        // An event's organizer need not own the venue.
        let details = organizer.load_performance(performance)?;
        if details.venue.id != id {
            return Err(Problem::not_found("performance"));
        }
        let when = localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
        (
            Breadcrumb::performance_trail(localizer, &details, &when),
            format!("{}, {}", details.event.facts.title, when.text),
        )
    } else {
        let name = organizer.load_venue(id)?.facts.name.clone();
        (
            vec![
                Breadcrumb::dashboard(localizer),
                Breadcrumb::new(format!("/organizer/venues/{id}"), name.clone()),
            ],
            name,
        )
    };
    let context = organizer.context();
    let read = move || {
        let list = |list, after| list_balances(&context, id, list, after, PAGE_SIZE);
        Ok::<_, Problem>(match query.performance {
            Some(performance) => (list(BalanceList::OpenOf(performance), query.after)?, (Vec::new(), None)),
            None => {
                (list(BalanceList::Open, query.after)?, list(BalanceList::UsedReturns, query.returns_after)?)
            }
        })
    };
    let ((open, last_open), (returned, last_returned)) =
        tokio::task::spawn_blocking(read).await.map_err(|_stopped| Failure::Stopping)??;
    let here = balances_path(id);
    let filter =
        query.performance.map_or_else(String::new, |performance| format!("&performance={performance}"));
    let next_balances = last_open.map(|last| format!("{here}?after={last}{filter}"));
    let next_returns = last_returned.map(|last| format!("{here}?returns_after={last}#returns"));
    let selection = filter.replacen('&', "?", 1);
    let returns = return_rows(&organizer, &returned).await;
    organizer.render(&BalancesPage {
        frame: organizer.layout(NavItem::Organize),
        trail,
        lead,
        balances: describe_balances(&organizer, &open, query.performance, |order, details, balance| {
            (OrderLabel::new(&organizer, order, details, balance.since_ms), balance)
        })?,
        next_balances,
        csv_href: format!("{here}.csv{selection}"),
        xlsx_href: format!("{here}.xlsx{selection}"),
        has_returns: query.performance.is_none(),
        returns,
        next_returns,
    })
}

/// Exports all open balances of a venue, or of one of its performances.
pub(crate) async fn export_balances(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
    uri: Uri,
    Query(query): Query<BalancesQuery>,
) -> Result<Response, Problem> {
    if query.performance.is_some_and(|performance| performance.partition() != id.partition()) {
        return Err(Problem::not_found("performance"));
    }
    let batches = stream::try_unfold(Some((organizer, None)), move |progress| {
        next_exported_batch(progress, id, query.performance)
    });
    EXPORT.start(Format::from_uri(&uri), batches.boxed()).await
}

type ExportProgress = Option<(OrganizerContext, Option<OrderId>)>;

async fn next_exported_batch(
    progress: ExportProgress,
    venue: VenueId,
    performance: Option<PerformanceId>,
) -> Result<Option<(Vec<Row>, ExportProgress)>, Problem> {
    let Some((organizer, after)) = progress else { return Ok(None) };
    let read = move || {
        let list = performance.map_or(BalanceList::Open, BalanceList::OpenOf);
        let (orders, next) = list_balances(&organizer.context(), venue, list, after, ROW_BATCH_SIZE)?;
        let rows = describe_balances(&organizer, &orders, performance, |order, details, balance| {
            exported_row(order, details, &balance)
        })?;
        Ok(Some((rows, next.is_some().then_some((organizer, next)))))
    };
    tokio::task::spawn_blocking(read).await.map_err(|_stopped| Failure::Stopping)?
}

/// The amount is positive if the buyer owes it, and negative if the seller does.
fn exported_row(order: &Order, details: &PerformanceDetails, balance: &OpenBalance) -> Row {
    let is_owed_by_seller = balance.refund.is_some() || balance.kind == "remainder";
    let starts_at = Cell::LocalTime(details.performance.schedule.starts_at_ms, details.zone.clone());
    vec![
        Cell::Text(BookingNumber::from(order.id).to_string()),
        Cell::text(&order.buyer.name),
        Cell::text(&order.buyer.email),
        Cell::text(&details.event.facts.title),
        if details.is_undated() { Cell::Empty } else { starts_at },
        Cell::text(balance.kind),
        Cell::LocalTime(balance.since_ms, details.zone.clone()),
        Cell::Money(
            if is_owed_by_seller { -balance.minor_units } else { balance.minor_units },
            order.currency,
        ),
        Cell::text(order.currency.code()),
    ]
}

pub(crate) fn balances_path(venue: VenueId) -> String {
    format!("/organizer/venues/{venue}/balances")
}

/// Lists each refund under the order that it is for. With `performance`, omits the balances of other performances.
fn describe_balances<T>(
    organizer: &OrganizerContext,
    orders: &[Order],
    performance: Option<PerformanceId>,
    describe: impl Fn(&Order, &PerformanceDetails, OpenBalance) -> T,
) -> Result<Vec<T>, Failure> {
    let is_listed = |order: &&Order| performance.is_none_or(|performance| order.performance == performance);
    let mut rows = Vec::new();
    for payer in orders {
        let purchase = organizer.app.selling.purchase_view(payer)?;
        let refunds = owed_refunds(purchase.orders());
        for balance in open_balances(organizer, &purchase) {
            let refund =
                refunds.iter().find(|refund| (refund.payer, Some(refund.id)) == (payer.id, balance.refund));
            let is_subject =
                |order: &&Order| refund.map_or(order.id == payer.id, |refund| refund.is_for(order));
            let Some(order) = purchase.orders().iter().filter(is_subject).find(is_listed) else { continue };
            // Orders of another organizer's event at this venue stay private.
            let Ok(details) = organizer.load_performance(order.performance) else { continue };
            rows.push(describe(order, &details, balance));
        }
    }
    Ok(rows)
}

async fn return_rows(organizer: &OrganizerContext, orders: &[Order]) -> Vec<(OrderLabel, String)> {
    let accounts: Vec<AccountId> = orders.iter().flat_map(|order| acting_accounts(order, &[])).collect();
    let names = load_account_names(&organizer.page_context, accounts.into_iter()).await;
    let mut rows = Vec::new();
    for order in orders {
        let Ok(details) = organizer.load_performance(order.performance) else { continue };
        let history = OrderHistory {
            localizer: &organizer.localizer,
            order,
            seats: &[],
            attendance: &[],
            calls: &[],
            answer_changes: &[],
            names: &names,
        };
        for (at_ms, remark) in order.remarks() {
            let OrderAction::UsedTicketsReturned { tickets, are_seats_freed } = remark.action else {
                continue;
            };
            let text = describe_used_return(&organizer.localizer, order, tickets, are_seats_freed);
            let text = format!("{text} {}", history.remark_details(remark));
            rows.push((OrderLabel::new(organizer, order, &details, at_ms), text));
        }
    }
    rows
}

impl OrderLabel {
    fn new(organizer: &OrganizerContext, order: &Order, details: &PerformanceDetails, at_ms: u64) -> Self {
        let when = organizer.localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
        Self {
            href: organizer.order_path(order.id),
            number: BookingNumber::from(order.id).to_string(),
            buyer: order.buyer.name.clone(),
            performance: format!("{}, {}", details.event.facts.title, when.text),
            at: organizer.localizer.format_time(at_ms, &details.zone),
        }
    }
}
