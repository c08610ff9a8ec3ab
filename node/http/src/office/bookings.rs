//! Bookings and reservations for counter and door staff.

use axum::extract::State;
use axum::http::StatusCode;
use marquee_cluster::books::finding::{FROM_FIRST, OrderWish, Words, find};
use marquee_ledger::command::{Place, PricedPlace};
use marquee_ledger::office::till::{DeskAct, Note, Reservation};
use marquee_ledger::office::{OfficeAct, OfficeOutcome, OfficeRefusal};
use marquee_ledger::order::TicketStatus;
use marquee_ledger::{
    BookingNumber, Currency, HoldId, OfficeId, Order, OrderId, PerformanceId, Refusal, TicketId,
};
use marquee_services::office::{act, read};
use marquee_services::selling::rights::Asker;
use marquee_texts::Texts;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::fields::{NAME_CHARS_MAX, Spoken, TEXT_CHARS_MAX, minutes_ms, said};
use super::staff::{OfficePath, Staff, Work};
use crate::bookings::short;
use crate::extract::{Id, Idempotency, Json, Page, Query};
use crate::instant::instant;
use crate::routing::Routes;
use crate::selection::{SelectionBody, Shop};
use crate::{App, Problem, routes, tokens, wording};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::OFFICE_BOOKINGS, routes!(find_at_office))
        .api(&routes::BOOKING_NOTE_PUT, routes!(put_note))
        .api(&routes::RESERVATIONS_POST, routes!(reserve))
        .api(&routes::RESERVATION_DELETE, routes!(release_reservation))
}

/// A booking as shown to box office staff.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct OfficeBooking {
    #[schema(value_type = String)]
    id: OrderId,
    /// The short booking number.
    number: String,
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// The buyer's name; may be empty.
    name: String,
    /// `online`, or the payment method at a counter: `cash`, `card`, `invoice` or `free`.
    tender: String,
    #[schema(value_type = String)]
    currency: Currency,
    /// Refund for already cancelled tickets that a till still has to pay out, in minor units.
    owed: i64,
    /// Note for door staff.
    note: String,
    /// Whether the venue has blocked the booking's tickets.
    is_blocked: bool,
    tickets: Vec<OfficeTicket>,
}

/// A ticket as shown to box office staff.
#[derive(Debug, Serialize, ToSchema)]
struct OfficeTicket {
    #[schema(value_type = String)]
    id: TicketId,
    #[serde(flatten)]
    place: OfficePlace,
    /// The holder's name; may be empty.
    name: String,
    /// False if the ticket was cancelled.
    is_valid: bool,
    /// Number of entries scanned.
    entries: u32,
    /// Number of exits scanned.
    exits: u32,
    /// The code scanned at the door. Returned only when the ticket is sold or handed out.
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<String>,
}

/// A seat or general-admission ticket with display labels.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct OfficePlace {
    /// The id of the seat or the area.
    place_id: String,
    /// Section, row and seat.
    pub(super) place: String,
    /// Concession and price category.
    pub(super) kind: String,
    /// Price in minor units.
    pub(super) price: i64,
}

/// Seats reserved under a customer's name.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Reservation)]
struct ReservationBody {
    #[schema(value_type = String)]
    id: HoldId,
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    name: String,
    /// Phone number; may be empty.
    phone: String,
    /// Time at which the seats go back on sale.
    expires_at: String,
    places: Vec<OfficePlace>,
}

/// Matching bookings and reservations.
#[derive(Debug, Serialize, ToSchema)]
struct OfficeFinds {
    /// Bookings that are or were paid, oldest first.
    items: Vec<OfficeBooking>,
    /// All matching reservations. Returned on the first page only.
    reservations: Vec<ReservationBody>,
    /// The cursor of the next page.
    next: Option<String>,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct Sought {
    /// The performance to search in. Not needed for a booking number.
    #[param(value_type = Option<String>)]
    performance_id: Option<PerformanceId>,
    /// A booking number, or words from a name, e-mail address or seat. Omit it to list all bookings, such as
    /// for a door list.
    q: Option<String>,
}

/// Door instructions for a booking.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NoteForm {
    /// Shown with each scan.
    #[serde(default)]
    note: String,
    /// Whether to deny entry to the booking's tickets.
    #[serde(default)]
    is_blocked: bool,
}

/// Seats to reserve without payment.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ReservationForm {
    selection: SelectionBody,
    /// Name of the customer who will collect the tickets.
    name: String,
    phone: Option<String>,
    /// Minutes before the start at which the seats go back on sale. Defaults to 30.
    until_minutes_before: Option<u32>,
}

/// Returns the buyer's credentials, which give access to the order's tickets that were not transferred.
pub(super) const fn bearer(order: &Order) -> Asker {
    Asker { account: None, token: Some(order.secret), ticket_token: None }
}

impl OfficePlace {
    pub(super) fn new(shop: &Shop, texts: Texts, priced: &PricedPlace) -> Self {
        let words = wording::line(texts, &shop.map, &shop.performance.sale, priced);
        let id = match priced.place {
            Place::Seat(seat) => shop.map.tag().seat(seat),
            Place::Area(area) => shop.map.tag().area(area),
        };
        Self { place_id: id.to_string(), place: words.place, kind: words.kind, price: priced.price }
    }
}

impl OfficeBooking {
    /// Loads an order with its ticket codes, for a sale or a handout.
    pub(super) fn with_codes(
        app: &App,
        office: OfficeId,
        id: OrderId,
        texts: Texts,
    ) -> Result<Self, Problem> {
        let order = read(&app.replica, |ledger| ledger.order_at(office, id))?.ok_or(Refusal::UnknownOrder)?;
        Self::new(app, &order, texts, Some(&bearer(&order)))
    }

    fn new(app: &App, order: &Order, texts: Texts, bearer: Option<&Asker>) -> Result<Self, Problem> {
        let shop = Shop::of_sold(app, order.performance)?;
        let (note, tickets) = read(&app.replica, |ledger| {
            let mut tickets = Vec::with_capacity(order.tickets.len());
            for (index, ticket) in (0..).zip(&order.tickets) {
                let used = ledger.attendance(order.performance, order.id.ticket(index))?;
                tickets.push(OfficeTicket {
                    id: order.id.ticket(index),
                    place: OfficePlace::new(&shop, texts, &ticket.place),
                    name: order.holder(ticket).name.clone(),
                    is_valid: ticket.status == TicketStatus::Valid,
                    entries: used.entries,
                    exits: used.exits,
                    code: bearer.and_then(|bearer| app.selling.code(order, index, &shop.performance, bearer)),
                });
            }
            Ok((ledger.note(order)?, tickets))
        })?;
        Ok(Self {
            id: order.id,
            number: BookingNumber::from(order.id).to_string(),
            performance_id: order.performance,
            name: order.buyer.name.clone(),
            tender: if order.is_paid_at_counter() {
                order.choice.method.clone()
            } else {
                "online".to_owned()
            },
            currency: order.currency,
            owed: order.back_at_counter(0),
            note: note.text,
            is_blocked: note.is_blocked,
            tickets,
        })
    }
}

/// Search bookings and reservations
///
/// Available only at a venue's own box office.
#[utoipa::path(
    get, path = routes::OFFICE_BOOKINGS.path, tag = "box office",
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office"), Sought, Page),
    responses((status = 200, description = "The matching bookings and reservations", body = OfficeFinds)),
)]
async fn find_at_office(
    State(app): State<App>,
    Id(OfficePath(id)): Id<OfficePath>,
    who: Staff,
    Spoken(texts): Spoken,
    Query(sought): Query<Sought>,
    page: Page,
) -> Result<axum::Json<OfficeFinds>, Problem> {
    who.at(&app, id, Work::Searching)?;
    if !id.is_own() {
        return Err(OfficeRefusal::OtherOffice.into());
    }
    let found = tokio::task::spawn_blocking(move || finds(&app, id, &sought, &page, texts)).await;
    found.map_err(|panicked| Problem::internal(&panicked))?.map(axum::Json)
}

fn finds(
    app: &App,
    office: OfficeId,
    sought: &Sought,
    page: &Page,
    texts: Texts,
) -> Result<OfficeFinds, Problem> {
    let (text, after) = (sought.q.as_deref().unwrap_or_default(), page.position()?);
    let mut found = OfficeFinds { items: Vec::new(), reservations: Vec::new(), next: None };
    let mut orders = Vec::new();
    if let Some(number) = text.parse::<BookingNumber>().ok().filter(|number| number.venue == office.venue()) {
        orders = read(&app.replica, |ledger| ledger.orders(ledger.order_by_number(number)?.as_slice()))?;
    }
    if let Some(performance) =
        sought.performance_id.filter(|performance| orders.is_empty() && performance.office() == office)
    {
        let wish = OrderWish {
            performances: vec![performance],
            after: after.unwrap_or(FROM_FIRST),
            words: Words::new(text),
            limit: page.limit,
        };
        let some = find(&app.replica.snapshot()?.ledger()?, &wish)?;
        (orders, found.next) = (some.orders, some.next.and_then(|next| crate::extract::cursor_of(next.1)));
        if after.is_none() {
            found.reservations = reservations(app, performance, texts)?;
            found.reservations.retain(|kept| {
                wish.words.are_in(&marquee_search::fold::fold(&format!("{} {}", kept.name, kept.phone)))
            });
        }
    }
    for order in orders
        .iter()
        .filter(|order| order.tickets.iter().all(|ticket| ticket.status != TicketStatus::Pending))
    {
        found.items.push(OfficeBooking::new(app, order, texts, None)?);
    }
    Ok(found)
}

fn reservations(
    app: &App,
    performance_id: PerformanceId,
    texts: Texts,
) -> Result<Vec<ReservationBody>, Problem> {
    let shop = Shop::open(app, performance_id)?;
    let open = read(&app.replica, |ledger| ledger.reservations(performance_id))?.into_iter();
    let bodies = open.map(|(id, Reservation { name, phone, .. }, hold)| ReservationBody {
        id,
        performance_id,
        name,
        phone,
        expires_at: instant(hold.expires_at_ms),
        places: hold.places.iter().map(|place| OfficePlace::new(&shop, texts, place)).collect(),
    });
    Ok(bodies.collect())
}

/// Set a door note or block a booking
#[utoipa::path(
    put, path = routes::BOOKING_NOTE_PUT.path, tag = "box office", request_body = NoteForm,
    params(("id" = String, Path, description = "The booking's id")),
    responses((status = 204, description = "The note was saved")),
)]
async fn put_note(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    who: Staff,
    Json(form): Json<NoteForm>,
) -> Result<StatusCode, Problem> {
    let office = OfficeId::own(id.partition());
    who.at(&app, office, Work::Counter)?;
    let note = Note { text: short(&form.note, "/note", TEXT_CHARS_MAX)?, is_blocked: form.is_blocked };
    act(&app.replica, None, office, OfficeAct::Desk(DeskAct::Note(id, note))).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Reserve seats under a name
///
/// A till can later sell the seats by the reservation's id.
#[utoipa::path(
    post, path = routes::RESERVATIONS_POST.path, tag = "box office", request_body = ReservationForm,
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 201, description = "The reservation", body = ReservationBody)),
)]
async fn reserve(
    State(app): State<App>,
    Id(performance): Id<PerformanceId>,
    who: Staff,
    Spoken(texts): Spoken,
    key: Idempotency,
    Json(form): Json<ReservationForm>,
) -> Result<(StatusCode, axum::Json<ReservationBody>), Problem> {
    who.at(&app, performance.office(), Work::Counter)?;
    let shop = Shop::open(&app, performance)?;
    let reservation = Reservation {
        name: said(&form.name, "/name", NAME_CHARS_MAX)?,
        phone: short(&form.phone.unwrap_or_default(), "/phone", NAME_CHARS_MAX)?,
        until_ms_before: minutes_ms(form.until_minutes_before.unwrap_or(30), "/until_minutes_before")?,
    };
    let reserve = DeskAct::Reserve {
        performance,
        selection: shop.selection(&form.selection)?,
        reservation,
        secret: tokens::fresh(&key),
    };
    let outcome = act(&app.replica, key.key(), performance.office(), OfficeAct::Desk(reserve))
        .await
        .map_err(|not_done| shop.problem(not_done))?;
    let made = reservations(&app, performance, texts)?
        .into_iter()
        .find(|kept| outcome == Some(OfficeOutcome::Reserved(kept.id)));
    Ok((StatusCode::CREATED, axum::Json(made.ok_or_else(Problem::hold_lapsed)?)))
}

/// Release a reservation
#[utoipa::path(
    delete, path = routes::RESERVATION_DELETE.path, tag = "box office",
    params(("id" = String, Path, description = "The reservation's id")),
    responses((status = 204, description = "The seats are back on sale")),
)]
async fn release_reservation(
    State(app): State<App>,
    Id(id): Id<HoldId>,
    who: Staff,
    key: Idempotency,
) -> Result<StatusCode, Problem> {
    let office = OfficeId::own(id.partition());
    who.at(&app, office, Work::Counter)?;
    act(&app.replica, key.key(), office, OfficeAct::Desk(DeskAct::Release(id))).await?;
    Ok(StatusCode::NO_CONTENT)
}
