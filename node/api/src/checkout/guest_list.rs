//! A performance's guest list.

use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{Id, IdempotencyKey, Json, PagedList};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::checkout::guest_list::MAX_GUESTS;
use marquee_ledger::ids::TICKETS_PER_ORDER_MAX;
use marquee_ledger::{OrderId, PerformanceId};
use marquee_services::RequestContext;
use marquee_services::checkout::guest_lines::GuestLine;
use marquee_services::checkout::guest_list;
use marquee_services::checkout::guest_list::NewGuests;
use marquee_services::problem::Problem;
use marquee_services::sales::input::{NAME_CHARS_MAX, REASON_CHARS_MAX};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::PERFORMANCE_GUESTS, api_handler!(list_guests))
        .api_route(&routes::PERFORMANCE_GUESTS_POST, api_handler!(add_guests))
}

/// An entry of a guest list.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ListedGuest)]
struct ListedGuestBody {
    /// The guest's booking. Cancel it to remove the guest.
    #[schema(value_type = String)]
    booking_id: OrderId,
    /// The guest's name; may be empty.
    name: String,
    /// The guest's e-mail address; may be empty.
    email: String,
    /// Number of valid tickets.
    tickets: usize,
    /// Number of those that were checked in.
    arrived: usize,
}

/// Guests to add. Specify either `guests` or `text`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct GuestListForm {
    /// The guests.
    guests: Option<Vec<GuestForm>>,
    /// One guest per line, as in the back office.
    #[schema(example = "Ana Ruiz +2")]
    text: Option<String>,
    /// The id of a general-admission area. The default is the best available seats, or the first area if there are no seats.
    area: Option<String>,
    /// The name of the section to take seats from.
    section: Option<String>,
    /// A note that only staff see.
    reason: Option<String>,
    /// Whether to only check the guests, and return `lines`.
    #[serde(default)]
    dry_run: bool,
}

constraints!(GuestListForm { guests: item_count(1..=MAX_GUESTS), reason: optional_line(REASON_CHARS_MAX) });

/// A guest to add.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct GuestForm {
    /// The name that the door searches for.
    name: String,
    /// Number of tickets, including the guest's own. Defaults to 1.
    quantity: Option<u16>,
    /// If given, the tickets are e-mailed in the language of the request.
    email: Option<String>,
}

constraints!(GuestForm {
    name: non_blank_text(NAME_CHARS_MAX),
    quantity: number_range(1..=TICKETS_PER_ORDER_MAX),
    email: email_constraint()
});

/// The result of adding guests.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = AddedGuests)]
struct AddedGuestsBody {
    /// The new bookings, in request order. Empty in a dry run.
    #[schema(value_type = Vec<String>)]
    booking_ids: Vec<OrderId>,
    /// The effect of each line. Only in a dry run.
    #[serde(skip_serializing_if = "Option::is_none")]
    lines: Option<Vec<GuestLineBody>>,
    /// The free and withheld tickets of the area, or the hall's free seats. Only in a dry run.
    #[serde(skip_serializing_if = "Option::is_none")]
    available: Option<u32>,
    /// The lines of `text` whose new guests may have been misread, such as `Ana & Ben`. They are added as read, so check
    /// them in a dry run.
    doubtful_lines: Vec<usize>,
    /// The titles, column headings and totals in `text` that were not read.
    ignored: Vec<String>,
}

/// One line of the request, as it was understood.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = GuestLine)]
struct GuestLineBody {
    /// The position in `guests` or `text`, counting from 1.
    line: usize,
    /// The guest's name.
    name: String,
    /// Number of tickets; null if it is unreadable.
    quantity: Option<u16>,
    /// The guest's e-mail address; may be empty.
    email: String,
    /// `new`; `listed` or `repeated`, which are skipped; or `invalid_name`, `invalid_quantity` or `invalid_email`.
    status: &'static str,
}

/// Get a performance's guest list
///
/// Lists all complimentary bookings of the organizer that have a valid ticket.
#[utoipa::path(
    get, path = routes::PERFORMANCE_GUESTS.path, tag = "organizing",
    params(("id" = String, Path, description = "The performance")),
    responses((status = 200, description = "The guests, in alphabetical order", body = PagedList<ListedGuestBody>)),
)]
async fn list_guests(
    Id(performance): Id<PerformanceId>,
    context: RequestContext,
) -> Result<axum::Json<PagedList<ListedGuestBody>>, Problem> {
    let guests = guest_list::list(&context, performance).await?.into_iter().map(|guest| ListedGuestBody {
        booking_id: guest.order.id,
        tickets: guest.tickets,
        arrived: guest.arrived(),
        name: guest.order.buyer.name,
        email: guest.order.buyer.email,
    });
    Ok(axum::Json(PagedList::new(guests.collect(), None::<()>)))
}

/// Add guests to a guest list
///
/// Books complimentary tickets for all guests or for none. A name that is already listed is skipped, so the request is
/// safe to repeat. Guests take withheld tickets first.
#[utoipa::path(
    post, path = routes::PERFORMANCE_GUESTS_POST.path, tag = "organizing",
    params(("id" = String, Path, description = "The performance")),
    request_body = GuestListForm,
    responses((status = 200, description = "The new bookings", body = AddedGuestsBody)),
)]
async fn add_guests(
    Id(performance): Id<PerformanceId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<GuestListForm>,
) -> Result<axum::Json<AddedGuestsBody>, Problem> {
    let reason = form.reason.unwrap_or_default();
    let to_line = |(guest, number): (&GuestForm, usize)| {
        GuestLine::new(
            number,
            &guest.name,
            guest.quantity.unwrap_or(1),
            guest.email.as_deref().unwrap_or_default(),
        )
    };
    let mut new = match (&form.guests, &form.text) {
        (Some(guests), None) => NewGuests::new(guests.iter().zip(1..).map(to_line), reason),
        (None, Some(text)) => NewGuests::from_text(text, reason),
        _ => return Err(Problem::invalid("/guests", "specify either \"guests\" or \"text\"")),
    };
    new.area = form.area;
    new.section = form.section;
    let preview = guest_list::preview(&context, performance, new).await?;
    let doubtful_lines = preview.doubtful_lines().collect();
    if form.dry_run {
        let lines = preview.lines.into_iter().map(|(line, status)| GuestLineBody {
            line: line.number,
            name: line.name,
            quantity: line.quantity,
            email: line.email,
            status: status.name(),
        });
        let lines = Some(lines.collect());
        return Ok(axum::Json(AddedGuestsBody {
            booking_ids: Vec::new(),
            lines,
            available: Some(preview.available),
            doubtful_lines,
            ignored: preview.ignored,
        }));
    }
    let secret = guest_tokens::new_secret(&idempotency);
    let booking_ids = guest_list::add(&context, idempotency.key(), secret, performance, &preview).await?;
    Ok(axum::Json(AddedGuestsBody {
        booking_ids,
        lines: None,
        available: None,
        doubtful_lines,
        ignored: preview.ignored,
    }))
}
