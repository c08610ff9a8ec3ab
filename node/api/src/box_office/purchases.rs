//! The whole purchase of a booking, for counter staff.

use marquee_formats::timestamps::format_timestamp;
use marquee_http::App;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::money::{OwedRefund, owed_refunds};
use marquee_ledger::packages::MovableSubscription;
use marquee_ledger::{BookingNumber, OrderId, PerformanceId};
use marquee_services::problem::Problem;
use marquee_texts::Texts;
use marquee_views::holds::selection::SeatResolver;
use marquee_views::orders::purchase_details::{PurchaseDetails, PurchaseItem};
use marquee_views::orders::purchase_summary::outline;
use serde::Serialize;
use utoipa::ToSchema;

/// A purchase with all of its bookings, worded in the request's language. A series includes the dates that it gained.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct OfficePurchase {
    /// The id of the purchase's first booking.
    #[schema(value_type = String)]
    id: OrderId,
    /// The number of the purchase's first booking.
    number: String,
    /// The name of the season ticket or the title of the next item, followed by the number of further products.
    title: String,
    /// The kind and size, such as "Season ticket · 4 dates · 1 canceled". Empty for an ordinary one-date purchase.
    outline: String,
    /// The name of the purchase's state. A purchase is booked while any of its items is.
    state_text: String,
    /// One item for each booking: the current ones by date, then the ended ones.
    items: Vec<OfficePurchaseItem>,
    /// Omitted unless the booking belongs to a series whose seats can be moved.
    #[serde(skip_serializing_if = "Option::is_none")]
    seat_move: Option<OfficeSeatMove>,
}

/// The dates and seats that a move of a subscriber covers.
#[derive(Debug, Serialize, ToSchema)]
struct OfficeSeatMove {
    /// The remaining performances, earliest first.
    #[schema(value_type = Vec<String>)]
    performance_ids: Vec<PerformanceId>,
    /// The performances of an open renewal and the added dates without a ticket, at which the new seats must be free too.
    #[schema(value_type = Vec<String>)]
    renewal_performance_ids: Vec<PerformanceId>,
    /// The ids of the subscription's seats. A move needs as many.
    seats: Vec<String>,
}

/// One booking of a purchase.
#[derive(Debug, Serialize, ToSchema)]
struct OfficePurchaseItem {
    /// The booking's id. A search for it returns the booking with its tickets.
    #[schema(value_type = String)]
    booking_id: OrderId,
    /// The short booking number.
    number: String,
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// The title and start of the performance, or the name of a card product.
    label: String,
    /// The start of the performance. Null for gift cards and passes.
    starts_at: Option<String>,
    /// The seat or area of each valid ticket.
    seats: Vec<String>,
    /// Whether the item is over, canceled or exchanged, or its payment failed.
    has_ended: bool,
    /// The name of the item's state.
    state_text: String,
    /// Unpaid part of the booking's invoice, in minor units.
    invoice_due: i64,
    /// Unpaid refunds for the booking, in minor units.
    refund_owed: i64,
}

impl OfficePurchase {
    pub(crate) fn new(
        app: &App,
        texts: Texts,
        mut purchase: PurchaseDetails,
        series: Option<MovableSubscription>,
    ) -> Result<Self, Problem> {
        let orders = purchase.orders();
        let linked = app.selling.subscription_orders(&orders)?;
        let owed = [owed_refunds(&orders), owed_refunds(&linked)].into_iter().flatten().collect::<Vec<_>>();
        if !linked.is_empty() {
            purchase = PurchaseDetails::new(app, texts, [orders, linked].concat())?;
        }
        Ok(Self {
            id: purchase.id,
            number: purchase.number().to_string(),
            title: purchase.title.clone(),
            outline: outline(texts, &purchase),
            state_text: purchase.leading_item().state_text(texts).into_owned(),
            items: purchase.items.iter().map(|item| OfficePurchaseItem::new(texts, item, &owed)).collect(),
            seat_move: series.map_or(Ok(None), |series| OfficeSeatMove::new(app, &series))?,
        })
    }
}

impl OfficeSeatMove {
    fn new(app: &App, series: &MovableSubscription) -> Result<Option<Self>, Problem> {
        let performance_ids: Vec<PerformanceId> = series.dates.iter().map(|date| date.performance).collect();
        let map = SeatResolver::for_published_or_draft(app, performance_ids[0])?.map;
        let mut renewal_performance_ids = series.reserved_dates.clone();
        renewal_performance_ids.retain(|id| app.selling.performance(*id).is_some());
        let seats = series.seats.iter().map(|(place, _ticket_type)| match place {
            SeatOrArea::Seat(seat) => Some(map.id_prefix().seat_id(*seat).to_string()),
            SeatOrArea::Area(_) => None,
        });
        Ok(seats.collect::<Option<Vec<String>>>().map(|seats| Self {
            performance_ids,
            renewal_performance_ids,
            seats,
        }))
    }
}

impl OfficePurchaseItem {
    fn new(texts: Texts, item: &PurchaseItem, owed: &[OwedRefund]) -> Self {
        let order = &item.order;
        Self {
            booking_id: order.id,
            number: BookingNumber::from(order.id).to_string(),
            performance_id: order.performance,
            label: item.label(),
            starts_at: item.date.as_ref().map(|date| format_timestamp(date.starts_at_ms)),
            seats: item.seats.clone(),
            has_ended: item.state.has_ended(),
            state_text: item.state_text(texts).into_owned(),
            invoice_due: if order.awaits_transfer() { 0 } else { order.receivable() },
            refund_owed: owed
                .iter()
                .filter(|refund| refund.order == order.id)
                .map(|refund| refund.amount)
                .sum(),
        }
    }
}
