//! A purchase as one row of the staff's lists and search results.

use std::collections::BTreeSet;

use jiff::tz::TimeZone;
use marquee_cluster::queries::indexed::Gaps;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::{BookingNumber, Order, OrderId};
use marquee_services::orders::account_lists::GROUP_TIMEOUT;
use marquee_services::orders::purchases::current_total;
use marquee_services::orders::queries::order_records::has_purchase_record;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::orders::view::OrderView;
use marquee_services::problem::Problem;
use marquee_state::organizations::Resource;
use marquee_state::partition::Partition;
use marquee_texts::FormattedTime;
use marquee_views::orders::purchase_details::PurchaseDetails;
use marquee_views::orders::purchase_summary::outline;

use super::order_list::{order_badge, purchase_badge};
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Badge;
use crate::site::page_context::PageContext;

pub(crate) struct PurchaseRow {
    /// The order that the row links to.
    pub(crate) id: OrderId,
    pub(crate) number: BookingNumber,
    pub(crate) title: String,
    /// See [`outline`].
    pub(crate) outline: String,
    /// The next date, or the first one if none is left.
    pub(crate) date: Option<FormattedTime>,
    pub(crate) venue: String,
    pub(crate) placed: FormattedTime,
    pub(crate) buyer: String,
    pub(crate) email: String,
    /// The tickets that are not canceled, or the original number if all are.
    pub(crate) ticket_count: usize,
    /// The total after refunds.
    pub(crate) total: String,
    pub(crate) status: Badge,
    /// The order that was found, followed by the others.
    pub(crate) orders: Vec<Order>,
    /// `None` if this node's catalog lacks the performances.
    pub(crate) details: Option<PurchaseDetails>,
}

impl PurchaseRow {
    /// Returns a row for the purchase of each order, once. A subscription's row includes its added dates. A purchase that
    /// cannot be read is reported in `gaps`.
    pub(crate) async fn list(
        page_context: &PageContext,
        matches: &[Order],
        gaps: &mut Gaps,
    ) -> Result<Vec<Self>, Problem> {
        let app = &page_context.app;
        let has_records = |order: &&Order| has_purchase_record(order) || order.is_package();
        let shared: Vec<OrderId> = matches.iter().filter(has_records).map(|order| order.id).collect();
        let fetched = tokio::time::timeout(GROUP_TIMEOUT, RemoteRecords::fetch(&app.replica, &shared)).await;
        let records = fetched.ok().and_then(Result::ok);
        let seller_of = |order: &Order| {
            (order.id.partition(), Resource::sale(order).organization(&app.replica.catalog_cache().read()))
        };
        let mut listed = BTreeSet::new();
        let mut rows = Vec::new();
        let mut added_dates = Vec::new();
        // A purchase gets one row, even if `matches` has several of its orders.
        for order in matches.iter().filter(|order| listed.insert(order.purchase_id())) {
            let venue = order.id.partition();
            if records.is_none()
                && shared.contains(&order.id)
                && app.replica.replica_for(Partition::Venue(venue)).is_none()
            {
                gaps.unreachable.insert(venue);
                continue;
            }
            let records = records.as_ref().unwrap_or(RemoteRecords::none());
            let mut others = app.selling.purchase_orders(order, records)?;
            added_dates.extend(app.selling.added_to(order, records)?.map(|first| (order.id, first)));
            // The caller's permission covers the venue and seller of `order`, and a box office may have sent the others.
            others.retain(|other| other.id != order.id && seller_of(other) == seller_of(order));
            rows.push(Self::new(page_context, order, others));
        }
        for (added, first) in added_dates {
            Self::join(page_context, &mut rows, added, first);
        }
        Ok(rows)
    }

    /// Moves the row of the order `added` into that of its subscription, if that is listed too. The row still links to
    /// the subscription.
    fn join(page_context: &PageContext, rows: &mut Vec<Self>, added: OrderId, first: OrderId) {
        let position =
            |id: OrderId| rows.iter().position(|row| row.orders.iter().any(|order| order.id == id));
        let (Some(from), Some(to)) = (position(added), position(first)) else { return };
        let others = [&rows[to].orders[1..], &rows[from].orders[..]].concat();
        rows[to] = Self { id: rows[to].id, ..Self::new(page_context, rows[to].order(), others) };
        rows.remove(from);
    }

    /// Returns the order that the list or search found.
    pub(crate) fn order(&self) -> &Order {
        &self.orders[0]
    }

    /// Returns the buyer's name or e-mail address, or the booking number if the order has neither.
    pub(crate) fn link_text(&self) -> String {
        let known = [&self.buyer, &self.email].into_iter().find(|text| !text.is_empty());
        known.map_or_else(|| self.number.to_string(), String::clone)
    }

    /// Builds the row of `order` together with `others` of its purchase.
    pub(crate) fn new(page_context: &PageContext, order: &Order, others: Vec<Order>) -> Self {
        let localizer = Localizer::new(page_context);
        let mut orders = others;
        orders.insert(0, order.clone());
        let details = PurchaseDetails::new(&page_context.app, localizer.texts(), orders.clone()).ok();
        let purchase = details.as_ref();
        let leading = purchase.map(PurchaseDetails::leading_item);
        let zone = leading.map_or(TimeZone::UTC, |item| item.performance.zone.clone());
        Self {
            id: leading.filter(|item| item.order.buyer == order.buyer).map_or(order.id, |item| item.order.id),
            number: purchase.map_or(order.id, |purchase| purchase.id).into(),
            title: purchase.map(|purchase| purchase.title.clone()).unwrap_or_default(),
            outline: purchase.map(|purchase| outline(localizer.texts(), purchase)).unwrap_or_default(),
            date: leading
                .and_then(|item| item.date.as_ref())
                .map(|date| localizer.format_time(date.starts_at_ms, &zone)),
            venue: leading.map(|item| item.performance.venue.facts.name.clone()).unwrap_or_default(),
            placed: localizer.format_time(order.placed_at_ms, &zone),
            buyer: if order.is_paid_at_counter() && order.buyer.name.is_empty() {
                localizer.t("counter-customer")
            } else {
                order.buyer.name.clone()
            },
            email: order.buyer.email.clone(),
            ticket_count: ticket_count(&orders),
            total: localizer.format_money(current_total(&orders), order.currency),
            status: match purchase {
                Some(purchase) => purchase_badge(&localizer, purchase),
                None => order_badge(&localizer, order),
            },
            orders,
            details,
        }
    }
}

fn ticket_count(orders: &[Order]) -> usize {
    let count = |order: &Order| OrderView::new(order).ticket_count;
    match orders.iter().filter(|order| order.status != OrderStatus::Cancelled).map(count).sum() {
        0 => orders.iter().filter(|order| order.replacement().is_none()).map(count).sum(),
        current => current,
    }
}
