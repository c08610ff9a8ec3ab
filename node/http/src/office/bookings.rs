//! Bookings and reservations for counter and door staff.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::http::StatusCode;
use marquee_cluster::queries::lookup::Lookup;
use marquee_cluster::reports::order_search::Keywords;
use marquee_ledger::command::{PricedSeat, SeatOrArea};
use marquee_ledger::contact::{ContactDetails, ContactInput};
use marquee_ledger::contact_records::CustomerRecord;
use marquee_ledger::customers::CustomerRef;
use marquee_ledger::office::OfficeRefusal;
use marquee_ledger::office::member::OfficeRole;
use marquee_ledger::office::till::{DoorNote, Reservation};
use marquee_ledger::order::{Buyer, PaymentStatus, TicketStatus};
use marquee_ledger::quote::Payout;
use marquee_ledger::rules::{Action, DisputeState, Party};
use marquee_ledger::{Currency, HoldId, OfficeId, Order, OrderId, PerformanceId, Refusal, TicketId};
use marquee_services::office::customer_picks::{SaleCustomer, format_pick, resolve_pick, venue_owner};
use marquee_services::office::reservations::{self, CallReason, OpenReservation};
use marquee_services::office::search::{self, Matches};
use marquee_services::office::tills::Clerk;
use marquee_services::office::{door, read_ledger};
use marquee_services::selling::permissions::CallerCredentials;
use marquee_services::selling::remote_records::RemoteRecords;
use marquee_state::organizations::Resource;
use marquee_texts::Texts;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::customers::{DetailsGuard, phone_only};
use super::door_sync::parse_performances;
use super::fields::{NAME_CHARS_MAX, RequestLanguage, TEXT_CHARS_MAX, minutes_to_ms, validate_required_line};
use super::order_lines::{DoorAddOn, DoorAnswer};
use super::phone_orders::LinkedReservation;
use super::products::OfficeSubscriber;
use super::purchases::OfficePurchase;
use super::quotes::quote_return;
use super::staff::{OfficePathId, StaffCredentials, StaffPermission};
use crate::api::timestamps::format_timestamp;
use crate::extract::{Id, IdempotencyKey, Json, Pagination, Query, encode_cursor};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::selling::bookings::validate_line;
use crate::selling::contacts::{ContactBody, ContactDetailsForm};
use crate::selling::purchase_details::PurchaseDetails;
use crate::selling::purchase_summary::PurchaseSummary;
use crate::selling::selection::{SeatResolver, SeatSelectionBody};
use crate::{App, Problem, api::display_text, routes, selling::guest_tokens};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::OFFICE_BOOKINGS, routes!(search_bookings))
        .api_route(&routes::BOOKING_NOTE_PUT, routes!(set_door_note))
        .api_route(&routes::RESERVATIONS_POST, routes!(create_reservation))
        .api_route(&routes::RESERVATION_DELETE, routes!(release_reservation))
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
pub(super) struct OfficeSeat {
    /// The id of the seat or the area.
    place_id: String,
    /// Section, row and seat.
    pub(super) place: String,
    /// Concession, price category, and any wheelchair space, companion seat or restricted view.
    pub(super) kind: String,
    /// `wheelchair` for a wheelchair space, or `companion` for a companion seat. Otherwise omitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) seat_kind: Option<&'static str>,
    /// Price in minor units.
    pub(super) price: i64,
    /// The key of the ticket type.
    concession: String,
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
    /// A booking or invoice number, an imported order's number or barcode, or a phone number, or words from a name,
    /// e-mail address or seat. Omit it to list all bookings, such as for a door list.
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

/// Returns the buyer's credentials, which give access to the order's tickets that were not transferred.
pub(super) const fn buyer_credentials(order: &Order) -> CallerCredentials {
    CallerCredentials { account: None, token: Some(order.secret), ticket_token: None }
}

impl OfficeSeat {
    pub(super) fn new(shop: &SeatResolver, texts: Texts, priced: &PricedSeat) -> Self {
        let words = display_text::format_line_item(texts, &shop.map, &shop.performance.sale, priced);
        let id = match priced.place {
            SeatOrArea::Seat(seat) => shop.map.id_prefix().seat_id(seat),
            SeatOrArea::Area(area) => shop.map.id_prefix().area_id(area),
        };
        Self {
            place_id: id.to_string(),
            place: words.place,
            kind: words.kind,
            seat_kind: shop.map.seat_kind(priced.place),
            price: priced.price,
            concession: shop
                .performance
                .sale
                .concessions
                .get(usize::from(priced.concession))
                .cloned()
                .unwrap_or_default(),
        }
    }
}

impl OfficeBooking {
    /// Loads an order with its ticket codes, for a reseller's sale.
    pub(super) fn load_with_codes(
        app: &App,
        office: OfficeId,
        id: OrderId,
        texts: Texts,
    ) -> Result<Self, Problem> {
        let order = read_ledger(&app.replica, |ledger| ledger.office_order(office, id))?
            .ok_or(Refusal::UnknownOrder)?;
        Self::new(app, office, &order, texts, &order.valid_ticket_indices())
    }

    /// Previews the booking of an exchange that waits for its card payment, for tills that print their own tickets.
    pub(super) fn of_pending_exchange(
        app: &App,
        office: OfficeId,
        id: OrderId,
        texts: Texts,
    ) -> Result<Option<Self>, Problem> {
        let pending = read_ledger(&app.replica, |ledger| {
            Ok(ledger.pending_exchange_order(office, id)?.zip(ledger.quote_exchange_void(office, id)?))
        })?;
        let Some((order, void)) = pending else { return Ok(None) };
        let booking = Self::new(app, office, &order, texts, &order.valid_ticket_indices())?;
        Ok(Some(Self { return_amount: void.lines.amount, ..booking }))
    }

    /// Includes the codes of the tickets at the indices `disclosed`, as far as the buyer may see them.
    pub(super) fn new(
        app: &App,
        office: OfficeId,
        order: &Order,
        texts: Texts,
        disclosed: &[usize],
    ) -> Result<Self, Problem> {
        let shop = SeatResolver::for_published_or_draft(app, order.performance)?;
        let buyer = buyer_credentials(order);
        let (note, tickets) = read_ledger(&app.replica, |ledger| {
            let attendees = ledger.attendees(order.id)?;
            let mut tickets = Vec::with_capacity(order.tickets.len());
            for (index, ticket) in (0..=u8::MAX).zip(&order.tickets) {
                let used = ledger.attendance(order.performance, order.id.ticket(index))?;
                tickets.push(OfficeTicket {
                    id: order.id.ticket(index),
                    place: OfficeSeat::new(&shop, texts, &ticket.place),
                    name: attendees.ticket_name(order, index.into()).to_owned(),
                    is_exchanged: order.exchanged_for(usize::from(index)).is_some(),
                    is_valid: ticket.status == TicketStatus::Valid,
                    is_printable: order.kind().is_admission()
                        && order.permits(Action::Reprint, Party::Buyer, usize::from(index), false).is_ok(),
                    entries: used.entries,
                    exits: used.exits,
                    code: disclosed
                        .contains(&usize::from(index))
                        .then(|| app.selling.ticket_code(order, index, &shop.performance, &buyer))
                        .flatten(),
                });
            }
            Ok((ledger.door_note(order)?, tickets))
        })?;
        let return_amount = |tickets: &[usize]| -> Result<i64, Problem> {
            if order.awaits_transfer() {
                return Ok(0);
            }
            Ok(quote_return(app, office, order, tickets, 0)?.lines.amount)
        };
        let card_product = app
            .replica
            .catalog_cache()
            .read()
            .card_product(order.performance)
            .map(|product| product.name.clone());
        Ok(Self {
            id: order.id,
            number: super::checkins::shown_number(order).to_string(),
            performance_id: order.performance,
            card_product,
            name: order.buyer.name.clone(),
            tender: if order.is_paid_at_counter() {
                order.choice.method.clone()
            } else {
                "online".to_owned()
            },
            currency: order.currency,
            owed: return_amount(&[])?,
            return_amount: return_amount(&order.valid_ticket_indices())?,
            invoice_due: read_invoice_due(app, order)?,
            awaits_transfer: order.awaits_transfer(),
            payout: match order.payout() {
                Payout::Gateway => "gateway",
                Payout::AfterDispute => "after_dispute",
                Payout::BoxOffice => "box_office",
                Payout::BankTransfer => "bank_transfer",
            },
            is_disputed: order.dispute_state() != DisputeState::Undisputed,
            taken_by: read_ledger(&app.replica, |ledger| ledger.order_extension(order.id))?.taken_by,
            note: note.text,
            answers: DoorAnswer::list(order),
            add_ons: DoorAddOn::list(&app.selling.sold_extras(order)?),
            is_blocked: note.is_blocked,
            tickets,
            purchase: None,
            purchase_details: None,
            invoice_recipient: None,
            due_at_till: None,
            owed_at_till: None,
            email: None,
            contact: None,
            customer: None,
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
    who: StaffCredentials,
    RequestLanguage(texts): RequestLanguage,
    Query(sought): Query<BookingSearchQuery>,
    page: Pagination,
) -> Result<axum::Json<BookingSearchResults>, Problem> {
    let staff = who.authorize(&app, id, StaffPermission::Searching)?;
    if !id.is_venue_office() {
        return Err(OfficeRefusal::OtherOffice.into());
    }
    let is_counter = !matches!(staff.duty, Some(OfficeRole::Scanner { .. }));
    let has_words = !Keywords::new(sought.q.as_deref().unwrap_or_default()).is_empty();
    let is_search = sought.seat_id.is_some() || (has_words && sought.accessible != Some(true));
    let guard = is_counter.then(|| DetailsGuard::new(&staff, id, is_search));
    let search = move || run_booking_search(&app, id, &sought, &page, texts, guard.as_ref());
    let found = tokio::task::spawn_blocking(search).await;
    found.map_err(|panicked| Problem::internal(&panicked))?.map(axum::Json)
}

/// `guard` is `None` for door staff.
fn run_booking_search(
    app: &App,
    office: OfficeId,
    sought: &BookingSearchQuery,
    page: &Pagination,
    texts: Texts,
    guard: Option<&DetailsGuard>,
) -> Result<BookingSearchResults, Problem> {
    let (mut found, next) = find_matches(app, office, sought, page)?;
    let mut lookup = Lookup::default();
    if let Some(text) = sought.q.as_deref().filter(|_text| guard.is_some() && sought.seat_id.is_none())
        && sought.accessible != Some(true)
        && sought.all_performances == Some(true)
        && page.decode_cursor::<search::VenueCursor>()?.is_none()
    {
        let listed = next.is_none().then(|| found.orders.iter().map(Order::purchase_id).collect());
        lookup = search::look_up(&app.replica, office, text, listed)?;
    }
    let mut similar = Matches {
        orders: lookup.orders.into_iter().map(|(_rank, order)| order).collect(),
        reservations: lookup.reservations.into_iter().map(|(_rank, open)| open).collect(),
    };
    let mut ids = BTreeSet::new();
    for matches in [&mut found, &mut similar] {
        matches.orders.retain(|order| sought.include_unpaid == Some(true) || !order.awaits_transfer());
        ids.extend(matches.orders.iter().map(|order| order.performance));
        ids.extend(matches.reservations.iter().map(|(_id, _customer, hold)| hold.performance));
    }
    let performances = ids.into_iter().filter_map(|id| {
        let showing = app.selling.performance_details_or_draft(id).filter(|showing| !showing.is_undated())?;
        Some(MatchedPerformance {
            id,
            title: display_text::title_with_formats(texts, &showing),
            hall: showing.hall.name.clone(),
            starts_at: format_timestamp(showing.performance.schedule.starts_at_ms),
        })
    });
    let to_booking = |order: &Order| -> Result<OfficeBooking, Problem> {
        let mut booking = OfficeBooking::new(app, order.performance.office(), order, texts, &[])?;
        if let Some(guard) = guard {
            let (purchase, billed) = (app.selling.purchase_view(order)?, app.selling.billed_order(order)?);
            let details = PurchaseDetails::load(app, texts, order, RemoteRecords::none(), &|_other| true)?;
            booking.purchase = Some(details.money(app, texts)?);
            booking.purchase_details = Some(OfficePurchase::new(app, texts, details, order)?);
            if booking.invoice_due > 0 {
                let invoice = read_ledger(&app.replica, |ledger| ledger.current_document(billed.id))?;
                booking.invoice_recipient = invoice.map(|invoice| invoice.recipient);
            }
            booking.due_at_till = Some(if billed.id == order.id {
                purchase.due_at_till()
            } else {
                app.selling.purchase_view(&billed)?.due_at_till()
            });
            booking.owed_at_till = Some(purchase.owed_at_till());
            let seller = Resource::sale(order).organization(&app.replica.catalog_cache().read());
            booking.email = Some(order.buyer.email.clone());
            let record = CustomerRecord::Order(order.id);
            booking.contact =
                seller.map(|seller| guard.show_buyer(app, seller, record, &order.buyer)).transpose()?;
            let is_named = !order.buyer.name.is_empty() || !order.buyer.email.is_empty();
            let is_known =
                is_named && !read_ledger(&app.replica, |ledger| ledger.is_erasure_requested(order))?;
            booking.customer = is_known.then(|| format_pick(CustomerRef::Record(record)));
        }
        Ok(booking)
    };
    let to_reservation = |open: OpenReservation| {
        ReservationBody::new(app, open, texts, &|contact| {
            guard.map(|guard| guard.show(app, contact)).transpose()
        })
    };
    let mut subscribers = Vec::new();
    for (_rank, found) in lookup.subscribers {
        let Some(guard) = guard else { break };
        match OfficeSubscriber::new(app, texts, guard, found) {
            Ok(subscriber) => subscribers.push(subscriber),
            Err(problem) if problem.status() == StatusCode::TOO_MANY_REQUESTS => return Err(problem),
            // A series whose dates are gone cannot be renewed, and must not fail the search.
            Err(_unrenewable) => {}
        }
    }
    Ok(BookingSearchResults {
        items: found.orders.iter().map(to_booking).collect::<Result<_, _>>()?,
        reservations: found.reservations.into_iter().map(to_reservation).collect::<Result<_, _>>()?,
        similar: similar.orders.iter().map(to_booking).collect::<Result<_, _>>()?,
        similar_reservations: similar
            .reservations
            .into_iter()
            .map(to_reservation)
            .collect::<Result<_, _>>()?,
        subscribers,
        has_more_subscribers: lookup.has_more_subscribers,
        performances: performances.collect(),
        next,
    })
}

/// Runs the kind of search that the query asks for, and returns the matches with the next page's cursor.
fn find_matches(
    app: &App,
    office: OfficeId,
    sought: &BookingSearchQuery,
    page: &Pagination,
) -> Result<(Matches, Option<String>), Problem> {
    let (replica, text) = (&app.replica, sought.q.as_deref().unwrap_or_default());
    let listed =
        sought.performance_id.as_deref().map(|ids| parse_performances("performance_id", ids)).transpose()?;
    let performances: Vec<_> =
        listed.into_iter().flatten().map(|(id, _rest)| id).filter(|id| id.office() == office).collect();
    let performance = performances.first().copied();
    if let Some(seat) = &sought.seat_id {
        let performance = performance.ok_or_else(|| Problem::not_found("performance"))?;
        let seat = SeatResolver::for_published(app, performance)?.map.seat_index(seat);
        return Ok((
            search::find_by_seat(replica, performance, seat.ok_or_else(|| Problem::not_found("seat"))?)?,
            None,
        ));
    }
    if sought.accessible == Some(true) {
        return find_accessible(app, &performances, page);
    }
    let is_per_purchase = sought.per_purchase == Some(true) && sought.all_performances == Some(true);
    let row_of = |order: &Order| if is_per_purchase { order.purchase_id() } else { order.id };
    let mut numbered = search::find_by_number(replica, office, text)?.unwrap_or_default();
    // Another system's order number can also be a name, a seat or a phone number, so it does not end the search.
    let is_exact = numbered.orders.iter().any(|order| !order.is_imported());
    let is_in_scope =
        |order: &Order| sought.all_performances == Some(true) || performances.contains(&order.performance);
    numbered.orders.extend(search::find_by_phone(replica, office, text)?.into_iter().filter(is_in_scope));
    let mut listed = BTreeSet::new();
    numbered.orders.retain(|order| listed.insert(row_of(order)));
    let is_first_page;
    let (mut found, next) = if sought.all_performances == Some(true) {
        let cursor: Option<search::VenueCursor> = page.decode_cursor()?;
        if is_exact {
            return Ok((numbered, None));
        }
        is_first_page = cursor.is_none();
        let find = if is_per_purchase { search::find_purchases } else { search::find_in_venue };
        let (found, next) = find(replica, office, performance, text, cursor, page.limit)?;
        (found, next.and_then(encode_cursor))
    } else if performances.len() > 1 && !is_exact {
        let cursor = page.decode_cursor()?;
        is_first_page = cursor.is_none();
        let (found, next) = search::find_in_performances(replica, &performances, text, cursor, page.limit)?;
        (found, next.and_then(encode_cursor))
    } else {
        let after = page.decode_cursor::<OrderId>()?;
        let Some(performance) = performance.filter(|_id| !is_exact) else { return Ok((numbered, None)) };
        is_first_page = after.is_none();
        if is_first_page {
            SeatResolver::for_published(app, performance)?;
        }
        let (found, next) = search::find_in_performance(replica, performance, text, after, page.limit)?;
        (found, next.and_then(encode_cursor))
    };
    found.orders.retain(|order| !listed.contains(&row_of(order)));
    if is_first_page {
        found.orders = numbered.orders.into_iter().chain(found.orders).collect();
    }
    Ok((found, next))
}

fn find_accessible(
    app: &App,
    performances: &[PerformanceId],
    page: &Pagination,
) -> Result<(Matches, Option<String>), Problem> {
    if performances.is_empty() {
        return Err(Problem::not_found("performance"));
    }
    let mut seats = Vec::with_capacity(performances.len());
    for id in performances {
        seats.push((*id, SeatResolver::for_published(app, *id)?.map.accessible_seats().collect()));
    }
    let (found, next) = search::find_by_seats(&app.replica, &seats, page.decode_cursor()?, page.limit)?;
    Ok((found, next.and_then(encode_cursor)))
}

impl ReservationBody {
    /// Describes a reservation that a clerk has just made. The rate limit must not turn that into an error.
    pub(super) fn created(
        app: &App,
        open: OpenReservation,
        texts: Texts,
        guard: &DetailsGuard,
    ) -> Result<Self, Problem> {
        Self::new(app, open, texts, &|contact| {
            Ok(Some(guard.show(app, contact.clone()).unwrap_or_else(|_limited| phone_only(contact))))
        })
    }

    fn new(
        app: &App,
        open: OpenReservation,
        texts: Texts,
        show: &dyn Fn(ContactDetails) -> Result<Option<ContactBody>, Problem>,
    ) -> Result<Self, Problem> {
        let (id, Reservation { name, phone, .. }, hold) = open;
        let shop = SeatResolver::for_published(app, hold.performance)?;
        let showing = app.selling.performance_details(hold.performance);
        let mut contact =
            read_ledger(&app.replica, |ledger| ledger.reservation_contact(hold.performance, id))?;
        let link = read_ledger(&app.replica, |ledger| ledger.payment_link(hold.performance, id))?;
        let seller =
            Resource::Performance(hold.performance).organization(&app.replica.catalog_cache().read());
        // A link's e-mail address can join the reservation to a guest organization's customer, whose note is not for clerks.
        if link.is_some() && seller != venue_owner(&app.replica, hold.performance.office()) {
            contact.note.text.clear();
        }
        let expires_at_ms = hold.expires_at_ms.max(link.as_ref().map_or(0, |link| link.expires_at_ms));
        Ok(Self {
            id,
            performance_id: hold.performance,
            name,
            phone: if phone.is_empty() { contact.phone.text.clone() } else { phone },
            contact: show(contact)?,
            package_name: hold
                .pricing
                .as_ref()
                .filter(|_pricing| hold.is_package())
                .map(|pricing| pricing.lines[0].name.clone()),
            linked: LinkedReservation::list(
                app,
                link.as_ref().map_or(&[], |link| link.holds.as_slice()),
                texts,
            )?,
            email: link.map(|link| link.email),
            expires_at: format_timestamp(expires_at_ms),
            call_reason: showing
                .and_then(|showing| CallReason::for_reservation(&showing, id))
                .map(CallReason::name),
            places: hold.places.iter().map(|place| OfficeSeat::new(&shop, texts, place)).collect(),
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
    State(app): State<App>,
    Id(id): Id<OrderId>,
    who: StaffCredentials,
    Json(form): Json<DoorNoteForm>,
) -> Result<StatusCode, Problem> {
    let office = OfficeId::for_venue(id.partition());
    let clerk = who.authorize(&app, office, StaffPermission::Counter)?;
    let note =
        DoorNote { text: validate_line(&form.note, "/note", TEXT_CHARS_MAX)?, is_blocked: form.is_blocked };
    door::set_note(&app.replica, id, note, Clerk { name: clerk.name, permissions: clerk.permissions })
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Reserve seats under a name
///
/// A till can later sell the seats by the reservation's id.
#[utoipa::path(
    post, operation_id = "reserve", path = routes::RESERVATIONS_POST.path, tag = "box office", request_body = ReservationForm,
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 201, description = "The reservation", body = ReservationBody)),
)]
async fn create_reservation(
    State(app): State<App>,
    Id(performance): Id<PerformanceId>,
    who: StaffCredentials,
    RequestLanguage(texts): RequestLanguage,
    key: IdempotencyKey,
    Json(form): Json<ReservationForm>,
) -> Result<(StatusCode, axum::Json<ReservationBody>), Problem> {
    let office = performance.office();
    let guard = DetailsGuard::new(&who.authorize(&app, office, StaffPermission::Counter)?, office, true);
    let shop = SeatResolver::for_published(&app, performance)?;
    let mut contact = form.contact.to_input()?;
    let phone = form.phone.or_else(|| contact.phone.clone()).unwrap_or_default();
    let mut reservation = Reservation {
        name: validate_required_line(&form.name, "/name", NAME_CHARS_MAX)?,
        phone: validate_line(&phone, "/phone", NAME_CHARS_MAX)?,
        until_ms_before: minutes_to_ms(form.until_minutes_before.unwrap_or(30), "/until_minutes_before")?,
    };
    let (selection, secret) = (shop.resolve_selection(&form.selection)?, guest_tokens::new_secret(&key));
    // The phone number belongs in the customer's record, unless it is longer than that allows.
    let typed = ContactInput::filled(&reservation.phone, "", "");
    if typed.check().is_ok() {
        contact.phone = contact.phone.or(typed.phone);
    }
    let customer = if let Some(pick) = &form.customer {
        let mut buyer = Buyer { name: reservation.name.clone(), ..Buyer::default() };
        let typed_note = contact.note.clone();
        let mut customer =
            resolve_pick(&app.replica, key.key(), office, pick, &[performance], &mut buyer, contact).await?;
        let seller = Resource::Performance(performance).organization(&app.replica.catalog_cache().read());
        // A reservation shows its customer's note, and a guest organization's notes are not for clerks.
        if seller != venue_owner(&app.replica, office) {
            customer.id = None;
            customer.contact.note = customer.contact.note.and(typed_note);
        }
        if customer.id.is_none() {
            reservation.phone = customer.contact.phone.clone().unwrap_or_default();
        }
        customer
    } else {
        SaleCustomer::from(contact)
    };
    let made = reservations::reserve_for_pick(
        &app.replica,
        key.key(),
        performance,
        selection,
        reservation,
        secret,
        customer,
    )
    .await
    .map_err(|not_done| shop.error_to_problem(not_done))?
    .ok_or_else(Problem::hold_expired)?;
    Ok((StatusCode::CREATED, axum::Json(ReservationBody::created(&app, made, texts, &guard)?)))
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
    who: StaffCredentials,
    key: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    let office = OfficeId::for_venue(id.partition());
    who.authorize(&app, office, StaffPermission::Counter)?;
    reservations::release(&app.replica, key.key(), id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Returns the debt that a payment on `order` lowers, which another order of its purchase may have.
fn read_invoice_due(app: &App, order: &Order) -> Result<i64, Problem> {
    let order = app.selling.billed_order(order)?;
    if order.payer_id() == order.id || order.payment != PaymentStatus::Invoiced {
        return Ok(order.receivable());
    }
    let payer = read_ledger(&app.replica, |ledger| ledger.order(order.payer_id()))?;
    Ok(payer.map_or(0, |payer| payer.receivable()))
}
