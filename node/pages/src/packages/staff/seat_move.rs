//! `/organizer/orders/{id}/seats`: staff move a subscriber. They choose the seats to give up, and then the new ones.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::command::{SeatOrArea, Selection};
use marquee_ledger::packages::MovableSubscription;
use marquee_ledger::{OrderId, PerformanceId};
use marquee_services::holds::use_cases::EXCHANGE_PERMISSIONS;
use marquee_services::orders::access;
use marquee_services::orders::access::ActingAs;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::packages::seat_moves;
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::PerformanceDetails;
use marquee_views::catalog::display_text::{format_seat_with_kind, with_attendee};
use marquee_views::exchanges::body::parse_selection;
use marquee_views::orders::purchase_details::PurchaseDetails;
use marquee_views::packages::seat_moves::describe_refusal;

use crate::back_office::access::OrganizerContext;
use crate::exchanges::buyer_exchange::{FormPairs, find_field};
use crate::holds::seat_selection::show_package_seats;
use crate::packages::seats::{PackageSeats, query_values};
use crate::site::page_context::{PageLayout, PostedForm, redirect_to};

#[derive(Template)]
#[template(path = "packages/staff/seat_move.html")]
struct SeatMovePage {
    frame: PageLayout,
    back: String,
    /// Empty if nothing can be moved.
    dates: Vec<String>,
    seats: Vec<String>,
}

/// A subscription that the caller may move.
struct SeatMove<'o> {
    organizer: &'o OrganizerContext,
    id: OrderId,
    series: MovableSubscription,
    /// Never empty.
    dates: Vec<PerformanceDetails>,
    /// The positions of the subscription's seats that are given up.
    chosen: Vec<usize>,
}

pub(crate) async fn show_seat_move(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let mut page = SeatMovePage {
        frame: organizer.order_page_layout(),
        back: organizer.order_path(id),
        dates: Vec::new(),
        seats: Vec::new(),
    };
    if let Some(flow) = SeatMove::load(&organizer, id, &uri)? {
        if !flow.chosen.is_empty() {
            return flow.show_map(None);
        }
        let localizer = &organizer.localizer;
        let hall = organizer.app.selling.seat_map(&flow.dates[0].performance)?;
        for (seat, _ticket_type) in &flow.series.seats {
            let label = format_seat_with_kind(localizer.texts(), &hall, *seat);
            page.seats.push(with_attendee(&label, flow.attendee_in(*seat)?.as_deref()));
        }
        page.dates.extend(flow.dates.iter().map(|date| {
            let start = localizer.format_time(date.performance.schedule.starts_at_ms, &date.zone);
            format!("{}, {}", date.event.facts.title, start.text)
        }));
    }
    organizer.render(&page)
}

pub(crate) async fn submit_seat_move(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
    uri: Uri,
    posted: PostedForm<FormPairs>,
) -> Result<Response, Problem> {
    let page_context = &organizer.page_context;
    let Some(flow) = SeatMove::load(&organizer, id, &uri)? else {
        return Ok(redirect_to(&format!("{}/seats", organizer.order_path(id))));
    };
    let seats = flow.read_seats(&posted.form)?;
    let key = posted.content_idempotency_key();
    match seat_moves::move_subscriber(&page_context.context(), key, id, &seats).await? {
        Ok(()) => Ok(redirect_to(&organizer.order_path(id))),
        Err(refusal) => {
            flow.show_map(Some(&describe_refusal(&page_context.app, page_context.texts(), &refusal)))
        }
    }
}

/// Returns the link to the form, if the purchase has a subscription that can move.
pub(crate) fn seat_move_href(
    organizer: &OrganizerContext,
    purchase: &PurchaseDetails,
) -> Result<Option<String>, Problem> {
    let app = &organizer.app;
    let Some(item) =
        purchase.items.iter().find(|item| item.kind.is_in_package() && item.performance.has_seats())
    else {
        return Ok(None);
    };
    let order = &item.order;
    let is_movable =
        !organizer.is_support_agent() && app.selling.movable_subscription(order.id, app.now_ms())?.is_some();
    Ok(is_movable.then(|| format!("{}/seats", organizer.order_path(order.id))))
}

impl<'o> SeatMove<'o> {
    /// Returns the name on the subscription's next ticket for a seat.
    fn attendee_in(&self, seat: SeatOrArea) -> Result<Option<String>, Problem> {
        let selling = &self.organizer.app.selling;
        let mut tickets = self.series.dates.iter().flat_map(|date| &date.tickets);
        let Some((ticket, _seat)) = tickets.find(|(_ticket, held)| held.place == seat) else {
            return Ok(None);
        };
        let Some(stored) = selling.order_with_receipt(ticket.order())? else { return Ok(None) };
        let attendees = RemoteRecords::none().attendees(selling, &stored.order)?;
        Ok(ticket.index().and_then(|index| attendees.get(index.into())).map(str::to_owned))
    }

    fn load(organizer: &'o OrganizerContext, id: OrderId, uri: &Uri) -> Result<Option<Self>, Problem> {
        let app = &organizer.app;
        organizer.load_order(id)?;
        access::authorize_order(&organizer.context(), id, ActingAs::Seller, EXCHANGE_PERMISSIONS)?;
        let Some(series) = app.selling.movable_subscription(id, app.now_ms())? else {
            return Ok(None);
        };
        let dates =
            series.dates.iter().map(|date| app.selling.performance_details_or_draft(date.performance));
        let dates = dates.collect::<Option<Vec<_>>>().ok_or_else(|| Problem::not_found("performance"))?;
        let named = query_values(uri, "seat");
        let chosen =
            (0..series.seats.len()).filter(|position| named.contains(&position.to_string())).collect();
        Ok(Some(Self { organizer, id, series, dates, chosen }))
    }

    /// Returns the ids of the seats that the subscriber keeps, and of those that were picked on the map.
    fn read_seats(&self, fields: &[(String, String)]) -> Result<Vec<String>, Problem> {
        let app = &self.organizer.app;
        let performance = &self.dates[0].performance;
        let json = find_field(fields, "selection").ok_or_else(|| Problem::new(kinds::EMPTY_SELECTION))?;
        let mut seats = Vec::new();
        if let Selection::Seats(picked) = parse_selection(app, performance.id, json)? {
            seats.extend(picked.iter().map(|(seat, _concession)| *seat));
        }
        for (position, (place, _ticket_type)) in self.series.seats.iter().enumerate() {
            if let SeatOrArea::Seat(seat) = place
                && !self.chosen.contains(&position)
            {
                seats.push(*seat);
            }
        }
        let prefix = app.selling.seat_map(performance)?.id_prefix();
        Ok(seats.into_iter().map(|seat| prefix.seat_id(seat).to_string()).collect())
    }

    /// Shows the seats that are free on all remaining dates, and wherever the subscriber's seats are kept.
    fn show_map(&self, problem: Option<&Problem>) -> Result<Response, Problem> {
        let page_context = &self.organizer.page_context;
        let app = &page_context.app;
        let texts = page_context.texts();
        let first = &self.dates[0].performance;
        let mut others: Vec<PerformanceId> =
            self.series.dates[1..].iter().map(|date| date.performance).collect();
        others.extend(&self.series.reserved_dates);
        others.retain(|id| {
            let other = app.selling.performance(*id);
            other.is_some_and(|other| {
                (other.hall, other.seat_map_version) == (first.hall, first.seat_map_version)
            })
        });
        // The tickets keep their types and prices, so the map asks for neither.
        let mut table = first.price_table(app.now_ms(), &[]);
        table.concessions.truncate(1);
        table.prices.retain(|price| price.concession == 0);
        table.prices.iter_mut().for_each(|price| price.amount = 0);
        let back = format!("{}/seats", self.organizer.order_path(self.id));
        let query: Vec<String> = self.chosen.iter().map(|position| format!("seat={position}")).collect();
        let seats = PackageSeats {
            name: texts.t("seat-move-title").into_owned(),
            action: format!("{back}?{}", query.join("&")),
            back,
            instructions: texts.count("seat-move-pick", self.chosen.len()),
            order_fees: None,
            summary: Some(texts.count("seat-move-dates", self.dates.len())),
            other_dates: others.iter().map(ToString::to_string).collect::<Vec<_>>().join(" "),
            limit: self.chosen.len() as u32,
            has_fixed_quantity: true,
            continue_key: "seat-move-confirm",
            queue: None,
            is_seat_move: true,
        };
        show_package_seats(page_context, &self.dates[0], &table, seats, problem)
    }
}
