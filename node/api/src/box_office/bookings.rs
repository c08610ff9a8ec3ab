//! Bookings and reservations for counter and door staff.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::http::StatusCode;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::catalog::hall_body::run_blocking;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{Id, IdempotencyKey, Json, Pagination, Query, encode_cursor};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::box_office::till::{DoorNote, Reservation};
use marquee_ledger::command::{PricedSeat, SeatOrArea};
use marquee_ledger::money::quote::Payout;
use marquee_ledger::orders::eligibility::{Action, DisputeState, Party};
use marquee_ledger::orders::order::TicketStatus;
use marquee_ledger::{Currency, HoldId, OrderId, PerformanceId, TicketId};
use marquee_services::RequestContext;
use marquee_services::box_office::customer_picks::format_pick;
use marquee_services::box_office::office_overview::MINUTES_MAX;
use marquee_services::box_office::reservations::{
    CallReason, ReservationRequest, ReservedSeats, StaffReservation,
};
use marquee_services::box_office::seating::Seating;
use marquee_services::box_office::staff_access::NAME_CHARS_MAX;
use marquee_services::box_office::staff_orders::{StaffOrder, door_answers};
use marquee_services::box_office::staff_search::{SearchCursors, StaffSearch, StaffSearchResults};
use marquee_services::box_office::{reservations, staff_search};
use marquee_services::door::scanning;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::problem::Problem;
use marquee_services::sales::input::validate_line;
use marquee_texts::Texts;
use marquee_views::catalog::display_text;
use marquee_views::customers::bodies::ContactBody;
use marquee_views::holds::selection::{SeatResolver, SeatSelectionBody};
use marquee_views::orders::purchase_details::PurchaseDetails;
use marquee_views::orders::purchase_summary::PurchaseSummary;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::fields::{RequestLanguage, TEXT_CHARS_MAX, minutes_to_ms, validate_required_line};
use super::order_lines::{DoorAddOn, DoorAnswer};
use super::phone_orders::LinkedReservation;
use super::products::OfficeSubscriber;
use super::purchases::OfficePurchase;
use super::staff::OfficePathId;
use crate::constraints::constraints;
use crate::customers::contacts::ContactDetailsForm;
use crate::door::sync::parse_performance_ids;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::OFFICE_BOOKINGS, api_handler!(search_bookings))
        .api_route(&routes::BOOKING_NOTE_PUT, api_handler!(set_door_note))
        .api_route(&routes::RESERVATIONS_POST, api_handler!(create_reservation))
        .api_route(&routes::RESERVATION_DELETE, api_handler!(release_reservation))
}

/// A booking as shown to box office staff.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct OfficeBooking {
    #[schema(value_type = String)]
    id: OrderId,
    /// The short booking number on the tickets, which the bookings of a purchase share.
    number: String,
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// The product's name, if the booking is for gift cards or passes. Each of its `tickets` is then one card.
    #[serde(skip_serializing_if = "Option::is_none")]
    card_product: Option<String>,
    /// The buyer's name; may be empty.
    name: String,
    /// `online`, or the payment method at a counter: `cash`, `card`, `split`, `invoice` or `free`.
    tender: String,
    #[schema(value_type = String)]
    currency: Currency,
    /// Refund for already cancelled tickets that a till still has to pay out, in minor units.
    owed: i64,
    /// Amount that a till pays out, or credits to the invoice, if all valid tickets are returned. Includes `owed`.
    /// A partial return never yields more.
    return_amount: i64,
    /// Unpaid part of the booking's invoice, in minor units. The bookings of a package share one debt.
    invoice_due: i64,
    /// Whether the tickets become valid only once a bank transfer arrives, or a till takes the payment.
    awaits_transfer: bool,
    /// How a refund reaches the buyer: `gateway`, `after_dispute`, `box_office` or `bank_transfer`.
    payout: &'static str,
    /// Whether the payment is disputed or was charged back, so that the tickets do not admit.
    is_disputed: bool,
    /// The clerk who sent the payment link of a phone order. Omitted for other bookings.
    #[serde(skip_serializing_if = "Option::is_none")]
    taken_by: Option<String>,
    /// Note for door staff.
    note: String,
    /// The buyer's answers that are meant for door staff. Omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    answers: Vec<DoorAnswer>,
    /// The add-ons of the whole booking. Omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    add_ons: Vec<DoorAddOn>,
    /// Whether the venue has blocked the booking's tickets.
    is_blocked: bool,
    tickets: Vec<OfficeTicket>,
    /// The purchase that the booking belongs to. Returned only when counter staff search.
    #[serde(skip_serializing_if = "Option::is_none")]
    purchase: Option<PurchaseSummary>,
    /// The title, state and items of that purchase. Returned with `purchase`.
    #[serde(skip_serializing_if = "Option::is_none")]
    purchase_details: Option<OfficePurchase>,
    /// The recipient of the booking's unpaid invoice, once that is issued. Returned with `purchase`.
    #[serde(skip_serializing_if = "Option::is_none")]
    invoice_recipient: Option<String>,
    /// The most that a till's settlement can take, in minor units. Returned with `purchase`.
    #[serde(skip_serializing_if = "Option::is_none")]
    due_at_till: Option<i64>,
    /// The refunds beyond `owed` that a till's settlement pays out, in minor units. Returned with `purchase`.
    #[serde(skip_serializing_if = "Option::is_none")]
    owed_at_till: Option<i64>,
    /// The buyer's e-mail address; may be empty. Returned with `purchase`.
    #[serde(skip_serializing_if = "Option::is_none")]
    email: Option<String>,
    /// The buyer's newest contact details at the venue. Returned with `purchase`. For a clerk, `address` and `note` are
    /// empty unless the request has `q` or `seat_id`.
    #[serde(skip_serializing_if = "Option::is_none")]
    contact: Option<ContactBody>,
    /// Names the buyer in another sale. Returned with `purchase`, unless the buyer is anonymous or asked for erasure.
    #[serde(skip_serializing_if = "Option::is_none")]
    customer: Option<String>,
}

/// A ticket as shown to box office staff.
#[derive(Debug, Serialize, ToSchema)]
struct OfficeTicket {
    #[schema(value_type = String)]
    id: TicketId,
    #[serde(flatten)]
    place: OfficeSeat,
    /// The attendee's name, or else the holder's; may be empty.
    name: String,
    /// Whether an exchange replaced the ticket.
    is_exchanged: bool,
    /// False if the ticket was cancelled.
    is_valid: bool,
    /// Whether a hand-out includes the ticket. False if it is canceled, transferred, being transferred or disputed.
    is_printable: bool,
    /// Number of entries scanned.
    entries: u32,
    /// Number of exits scanned.
    exits: u32,
    /// The code scanned at the door. Returned only when the ticket is sold or handed out, and not if it was
    /// replaced since that receipt.
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<String>,
}

/// A seat or general-admission ticket with display labels.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OfficePlace)]
pub(crate) struct OfficeSeat {
    /// The id of the seat or the area.
    place_id: String,
    /// Section, row and seat.
    pub(crate) place: String,
    /// Concession, price category, and any wheelchair space, companion seat or restricted view.
    pub(crate) kind: String,
    /// `wheelchair` for a wheelchair space, or `companion` for a companion seat. Otherwise omitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) seat_kind: Option<&'static str>,
    /// Price in minor units.
    pub(super) price: i64,
    /// The key of the ticket type.
    concession: String,
    /// The key of the price category.
    price_category: String,
}

/// Seats reserved under a customer's name.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Reservation)]
pub(super) struct ReservationBody {
    #[schema(value_type = String)]
    id: HoldId,
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    name: String,
    /// Phone number; may be empty.
    phone: String,
    /// The customer's details. Omitted for door staff. For a clerk, `address` and `note` are empty in a list without `q`
    /// or `seat_id`.
    #[serde(skip_serializing_if = "Option::is_none")]
    contact: Option<ContactBody>,
    /// The recipient of the payment link, or null if the reservation has none.
    email: Option<String>,
    /// Time at which the seats go back on sale.
    expires_at: String,
    /// Why staff should call the customer: since the reservation was made, the performance was `cancelled` or
    /// `rescheduled`, or the venue was `relocated` (it has a new street address or time zone). Otherwise null.
    call_reason: Option<&'static str>,
    /// The name of the season ticket, if the seats belong to one. A till sells them as a `basket`.
    #[serde(skip_serializing_if = "Option::is_none")]
    package_name: Option<String>,
    /// If the payment link was sent for a basket, all of its reservations that can be paid. A till sells them together.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    linked: Vec<LinkedReservation>,
    places: Vec<OfficeSeat>,
}

/// Matching bookings and reservations.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OfficeFinds)]
struct BookingSearchResults {
    /// Bookings that are or were paid, and those of `include_unpaid`, oldest first within a performance.
    items: Vec<OfficeBooking>,
    /// Matching reservations. All those of a performance are on the page that starts searching it.
    reservations: Vec<ReservationBody>,
    /// One booking of up to 10 purchases whose names resemble `q`, closest first. Returned when counter staff search
    /// `all_performances` and the exact matches fit on one page. Omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    similar: Vec<OfficeBooking>,
    /// Up to 10 reservations whose names resemble `q`. Returned like `similar`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    similar_reservations: Vec<ReservationBody>,
    /// Up to 20 subscribers who can still renew, closest first. Returned on the first page when counter staff search
    /// `all_performances`. Omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    subscribers: Vec<OfficeSubscriber>,
    /// Whether further subscribers match. Omitted if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    has_more_subscribers: bool,
    /// The performances of this page's bookings and reservations.
    performances: Vec<MatchedPerformance>,
    /// The cursor of the next page. A page may have a cursor although it has no matches.
    next: Option<String>,
}

/// The performance of a search result.
#[derive(Debug, Serialize, ToSchema)]
struct MatchedPerformance {
    #[schema(value_type = String)]
    id: PerformanceId,
    /// Title of the event.
    title: String,
    /// The hall's name.
    hall: String,
    starts_at: String,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct BookingSearchQuery {
    /// The performance to search in, or to search first with `all_performances`. Not needed for a booking number.
    /// To search in several, separate up to 200 ids by commas.
    performance_id: Option<String>,
    /// A booking or invoice number, a ticket's code, an imported order's number or barcode, or a phone number, or words
    /// from a name, e-mail address or seat. Omit it to list all bookings, such as for a door list.
    q: Option<String>,
    /// Whether to search the venue's upcoming performances, and then its past ones.
    all_performances: Option<bool>,
    /// Whether a search of `all_performances` returns only one booking of each purchase, so that `limit` counts purchases.
    /// That booking is the first match with valid tickets, or else the first match.
    per_purchase: Option<bool>,
    /// Whether to include bookings that await a bank transfer. Their tickets are not valid yet.
    include_unpaid: Option<bool>,
    /// Returns only the booking or reservation that has this seat in `performance_id`. `q` is then ignored.
    seat_id: Option<String>,
    /// Returns only the bookings and reservations of `performance_id` that have a wheelchair space or companion seat.
    /// `q` and `all_performances` are then ignored.
    accessible: Option<bool>,
}

/// Door instructions for a booking.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NoteForm)]
struct DoorNoteForm {
    /// Shown with each scan.
    #[serde(default)]
    note: String,
    /// Whether to deny entry to the booking's tickets.
    #[serde(default)]
    is_blocked: bool,
}

constraints!(DoorNoteForm { note: optional_line(TEXT_CHARS_MAX) });

/// Seats to reserve without payment.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ReservationForm {
    selection: SeatSelectionBody,
    /// Name of the customer who will collect the tickets.
    name: String,
    phone: Option<String>,
    /// A known customer, as a search returned them. `phone` and `contact` then change their details.
    customer: Option<String>,
    /// Further details of the customer. The booking that buys the seats inherits them, like `phone`.
    #[serde(default)]
    contact: ContactDetailsForm,
    /// Minutes before the start at which the seats go back on sale. Defaults to 30.
    until_minutes_before: Option<u32>,
}

constraints!(ReservationForm {
    name: non_blank_line(NAME_CHARS_MAX),
    phone: optional_line(NAME_CHARS_MAX),
    until_minutes_before: at_most(MINUTES_MAX)
});

impl OfficeSeat {
    pub(crate) fn new(seating: &Seating, texts: Texts, priced: &PricedSeat) -> Self {
        let Seating { performance, map } = seating;
        let words = display_text::format_line_item(texts, map, &performance.sale, priced);
        let id = match priced.place {
            SeatOrArea::Seat(seat) => map.id_prefix().seat_id(seat),
            SeatOrArea::Area(area) => map.id_prefix().area_id(area),
        };
        Self {
            place_id: id.to_string(),
            place: words.place,
            kind: words.kind,
            seat_kind: map.seat_kind(priced.place),
            price: priced.price,
            concession: performance
                .sale
                .concessions
                .get(usize::from(priced.concession))
                .cloned()
                .unwrap_or_default(),
            price_category: map.category(priced.category).to_owned(),
        }
    }

    pub(crate) fn list(seating: &Seating, texts: Texts, seats: &[PricedSeat]) -> Vec<Self> {
        seats.iter().map(|seat| Self::new(seating, texts, seat)).collect()
    }
}

impl OfficeBooking {
    pub(crate) fn new(app: &App, found: StaffOrder, texts: Texts) -> Result<Self, Problem> {
        let order = &found.order;
        let tickets = (0..=u8::MAX).zip(&order.tickets).zip(found.tickets).map(|((index, ticket), shown)| {
            OfficeTicket {
                id: order.id.ticket(index),
                place: OfficeSeat::new(&found.seating, texts, &ticket.place),
                name: shown.name,
                is_exchanged: order.exchanged_for(usize::from(index)).is_some(),
                is_valid: ticket.status == TicketStatus::Valid,
                is_printable: order.kind().is_admission()
                    && order.permits(Action::Reprint, Party::Buyer, usize::from(index), false).is_ok(),
                entries: shown.entries,
                exits: shown.exits,
                code: shown.code,
            }
        });
        let card_product = app
            .replica
            .catalog_cache()
            .read()
            .card_product(order.performance)
            .map(|product| product.name.clone());
        let booking = Self {
            id: order.id,
            number: found.number.to_string(),
            performance_id: order.performance,
            card_product,
            name: order.buyer.name.clone(),
            tender: if order.is_paid_at_counter() {
                order.choice.method.clone()
            } else {
                "online".to_owned()
            },
            currency: order.currency,
            owed: found.owed,
            return_amount: found.return_amount,
            invoice_due: found.invoice_due,
            awaits_transfer: order.awaits_transfer(),
            payout: match order.payout() {
                Payout::Gateway => "gateway",
                Payout::AfterDispute => "after_dispute",
                Payout::BoxOffice => "box_office",
                Payout::BankTransfer => "bank_transfer",
            },
            is_disputed: order.dispute_state() != DisputeState::Undisputed,
            taken_by: found.taken_by,
            note: found.note.text,
            answers: DoorAnswer::list(&door_answers(order)),
            add_ons: DoorAddOn::list(&found.add_ons),
            is_blocked: found.note.is_blocked,
            tickets: tickets.collect(),
            purchase: None,
            purchase_details: None,
            invoice_recipient: None,
            due_at_till: None,
            owed_at_till: None,
            email: None,
            contact: None,
            customer: None,
        };
        let Some(counter) = found.counter else { return Ok(booking) };
        let details = PurchaseDetails::load(app, texts, order, RemoteRecords::none(), &|_other| true)?;
        Ok(Self {
            purchase: Some(details.money(app, texts)?),
            purchase_details: Some(OfficePurchase::new(app, texts, details, counter.movable_subscription)?),
            invoice_recipient: counter.invoice_recipient,
            due_at_till: Some(counter.due_at_till),
            owed_at_till: Some(counter.owed_at_till),
            email: Some(counter.email),
            contact: counter.contact.map(Into::into),
            customer: counter.customer.map(format_pick),
            ..booking
        })
    }
}

impl BookingSearchQuery {
    fn into_search(self, limit: usize) -> Result<StaffSearch, Problem> {
        let listed = self.performance_id.as_deref().map(|ids| parse_performance_ids("performance_id", ids));
        Ok(StaffSearch {
            text: self.q,
            performances: listed.transpose()?.unwrap_or_default(),
            is_venue_wide: self.all_performances == Some(true),
            is_per_purchase: self.per_purchase == Some(true),
            includes_unpaid: self.include_unpaid == Some(true),
            seat: self.seat_id,
            is_accessible: self.accessible == Some(true),
            limit,
        })
    }
}

impl BookingSearchResults {
    fn new(app: &App, found: StaffSearchResults, texts: Texts) -> Result<Self, Problem> {
        let mut ids = BTreeSet::new();
        for matches in [&found.exact, &found.similar] {
            ids.extend(matches.orders.iter().map(|listed| listed.order.performance));
            ids.extend(matches.reservations.iter().map(|listed| listed.seats.hold.performance));
        }
        let performances = ids.into_iter().filter_map(|id| {
            let details =
                app.selling.performance_details_or_draft(id).filter(|details| !details.is_undated())?;
            Some(MatchedPerformance {
                id,
                title: display_text::title_with_formats(texts, &details),
                hall: details.hall.name.clone(),
                starts_at: format_timestamp(details.performance.schedule.starts_at_ms),
            })
        });
        let to_booking = |order| OfficeBooking::new(app, order, texts);
        let to_reservation = |reservation| ReservationBody::new(reservation, texts);
        let to_subscriber = |(renewal, is_similar)| OfficeSubscriber::new(app, texts, renewal, is_similar);
        Ok(Self {
            items: found.exact.orders.into_iter().map(to_booking).collect::<Result<_, _>>()?,
            reservations: found.exact.reservations.into_iter().map(to_reservation).collect(),
            similar: found.similar.orders.into_iter().map(to_booking).collect::<Result<_, _>>()?,
            similar_reservations: found.similar.reservations.into_iter().map(to_reservation).collect(),
            subscribers: found.subscribers.into_iter().map(to_subscriber).collect(),
            has_more_subscribers: found.has_more_subscribers,
            performances: performances.collect(),
            next: found.next.and_then(encode_cursor),
        })
    }
}

/// Search bookings and reservations
///
/// Available only at a venue's own box office.
#[utoipa::path(
    get, operation_id = "find_at_office", path = routes::OFFICE_BOOKINGS.path, tag = "box office",
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office"), BookingSearchQuery, Pagination),
    responses((status = 200, description = "The matching bookings and reservations", body = BookingSearchResults)),
)]
async fn search_bookings(
    State(app): State<App>,
    Id(OfficePathId(id)): Id<OfficePathId>,
    context: RequestContext,
    RequestLanguage(texts): RequestLanguage,
    Query(sought): Query<BookingSearchQuery>,
    page: Pagination,
) -> Result<axum::Json<BookingSearchResults>, Problem> {
    let cursors = SearchCursors {
        venue: page.decode_cursor(),
        list: page.decode_cursor(),
        order: page.decode_cursor(),
    };
    let found = staff_search::search_office(&context, id, sought.into_search(page.limit), cursors).await?;
    run_blocking(move || BookingSearchResults::new(&app, found, texts)).await.map(axum::Json)
}

impl ReservationBody {
    pub(crate) fn new(reservation: StaffReservation, texts: Texts) -> Self {
        let ReservedSeats { id, hold, seating } = reservation.seats;
        let package = hold.pricing.as_ref().filter(|_pricing| hold.is_package());
        Self {
            id,
            performance_id: hold.performance,
            name: reservation.name,
            phone: reservation.phone,
            contact: reservation.contact.map(Into::into),
            package_name: package.map(|pricing| pricing.lines[0].name.clone()),
            linked: reservation.linked.iter().map(|seats| LinkedReservation::new(seats, texts)).collect(),
            email: reservation.email,
            expires_at: format_timestamp(reservation.expires_at_ms),
            call_reason: reservation.call_reason.map(CallReason::name),
            places: OfficeSeat::list(&seating, texts, &hold.places),
        }
    }
}

impl ReservationForm {
    fn into_request(
        self,
        app: &App,
        performance: PerformanceId,
        key: &IdempotencyKey,
    ) -> Result<ReservationRequest, Problem> {
        let shop = SeatResolver::for_published(app, performance)?;
        let contact = self.contact.to_input()?;
        let phone = self.phone.or_else(|| contact.phone.clone()).unwrap_or_default();
        let reservation = Reservation {
            name: validate_required_line(&self.name, "/name", NAME_CHARS_MAX)?,
            phone: validate_line(&phone, "/phone", NAME_CHARS_MAX)?,
            until_ms_before: minutes_to_ms(self.until_minutes_before.unwrap_or(30), "/until_minutes_before")?,
        };
        let selection = shop.resolve_selection(&self.selection)?;
        Ok(ReservationRequest {
            selection,
            reservation,
            customer: self.customer,
            contact,
            secret: guest_tokens::new_secret(key),
        })
    }
}

/// Set a door note or block a booking
///
/// Blocking and unblocking need the permission `block`. The order's history records each change.
#[utoipa::path(
    put, operation_id = "put_note", path = routes::BOOKING_NOTE_PUT.path, tag = "box office", request_body = DoorNoteForm,
    params(("id" = String, Path, description = "The booking's id")),
    responses((status = 204, description = "The note was saved")),
)]
async fn set_door_note(
    Id(id): Id<OrderId>,
    context: RequestContext,
    Json(form): Json<DoorNoteForm>,
) -> Result<StatusCode, Problem> {
    let note = validate_line(&form.note, "/note", TEXT_CHARS_MAX)
        .map(|text| DoorNote { text, is_blocked: form.is_blocked });
    scanning::set_note(&context, id, note).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Reserve seats under a name
///
/// A till can later sell the seats by the reservation's id.
#[utoipa::path(
    post, operation_id = "create_reservation", path = routes::RESERVATIONS_POST.path, tag = "box office", request_body = ReservationForm,
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 201, description = "The reservation", body = ReservationBody)),
)]
async fn create_reservation(
    State(app): State<App>,
    Id(performance): Id<PerformanceId>,
    context: RequestContext,
    RequestLanguage(texts): RequestLanguage,
    key: IdempotencyKey,
    Json(form): Json<ReservationForm>,
) -> Result<(StatusCode, axum::Json<ReservationBody>), Problem> {
    let request = form.into_request(&app, performance, &key);
    let made = reservations::reserve(&context, key.key(), performance, request).await?;
    Ok((StatusCode::CREATED, axum::Json(ReservationBody::new(made, texts))))
}

/// Release a reservation
#[utoipa::path(
    delete, path = routes::RESERVATION_DELETE.path, tag = "box office",
    params(("id" = String, Path, description = "The reservation's id")),
    responses((status = 204, description = "The seats are back on sale")),
)]
async fn release_reservation(
    Id(id): Id<HoldId>,
    context: RequestContext,
    key: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    reservations::release(&context, key.key(), id).await?;
    Ok(StatusCode::NO_CONTENT)
}
