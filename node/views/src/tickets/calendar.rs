//! Calendar entries for tickets.

use icalendar::{Calendar, Component, EventStatus};
use marquee_formats::calendar;
use marquee_http::App;
use marquee_ledger::orders::order::{Ticket, TicketStatus};
use marquee_ledger::{BookingNumber, Order};
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::organizations::branding::Branding;
use marquee_services::problem::Problem;
use marquee_texts::{Language, Texts};

use crate::catalog::display_text::format_seat_with_kind;

/// Calendar entries are not translated.
const ENGLISH_TEXTS: Texts = Texts::for_language(Language::English);

/// Builds the iCalendar text for an order's performance, listing the seats of the `valid` tickets.
pub fn render_calendar_entry<'t>(
    app: &App,
    order: &Order,
    valid: impl IntoIterator<Item = (usize, &'t Ticket)>,
    (id, page): (String, String),
    front: &str,
) -> Result<String, Problem> {
    let reference = if id == order.id.to_string() {
        format!("Booking {}", RemoteRecords::none().booking_number(&app.selling, order)?)
    } else {
        format!("Ticket {id}")
    };
    Ok(build_calendar(app, order, valid, (id, page), &reference, front)?.to_string())
}

/// Builds the iCalendar text with an entry for each order of the purchase with this `number`. `page` returns the URL of a
/// booking.
pub fn render_orders_calendar(
    app: &App,
    orders: &[Order],
    number: BookingNumber,
    front: &str,
    page: impl Fn(&Order) -> String,
) -> Result<String, Problem> {
    let reference = format!("Booking {number}");
    let mut calendars = orders.iter().map(|order| {
        build_calendar(
            app,
            order,
            order.valid_tickets(),
            (order.id.to_string(), page(order)),
            &reference,
            front,
        )
    });
    let mut document = calendars.next().ok_or_else(|| Problem::not_found("ticket"))??;
    for other in calendars {
        document.append(&mut other?);
    }
    Ok(document.to_string())
}

fn build_calendar<'t>(
    app: &App,
    order: &Order,
    valid: impl IntoIterator<Item = (usize, &'t Ticket)>,
    (id, page): (String, String),
    reference: &str,
    front: &str,
) -> Result<Calendar, Problem> {
    let showing = app
        .selling
        .performance_details_or_draft(order.performance)
        .filter(|details| !details.is_undated())
        .ok_or_else(|| Problem::not_found("order"))?;
    let hall = app.selling.seat_map(&showing.performance)?;
    let places: Vec<_> = valid
        .into_iter()
        .map(|(_index, ticket)| format_seat_with_kind(ENGLISH_TEXTS, &hall, ticket.place.place))
        .collect();
    let brand = Branding::for_event(&app.selling, &showing.event);
    let organizer = brand.seller.map(|_id| format!("\nOrganizer: {}", brand.name)).unwrap_or_default();
    let catalog = app.replica.catalog_cache().read();
    let mut entry = calendar::to_calendar_entry(&catalog, &showing.event, &showing.performance, front);
    entry.uid(&id).url(&page);
    // The entry lists seats, so each transfer and cancellation of a ticket raises its `SEQUENCE` too.
    let changes = order.tickets.iter().map(|ticket| {
        ticket.code_changes().saturating_add(u32::from(ticket.status == TicketStatus::Cancelled))
    });
    let sequence = changes.fold(entry.get_sequence().unwrap_or(0), u32::saturating_add);
    entry.sequence(sequence);
    if places.is_empty() {
        entry.status(EventStatus::Cancelled);
    }
    entry.description(&format!("{}\n{reference}{organizer}", places.join("\n")));
    let mut document = calendar::new_calendar(&showing.event.facts.title);
    document.push(entry.done());
    Ok(document)
}
