//! The part that the downloads of an account, a guest and a seller's customer share. It has no ticket codes and no
//! links that give access, because the file is passed on.

use axum::http::header;
use axum::response::{IntoResponse, Response};
use marquee_formats::timestamps::format_timestamp;
use marquee_http::App;
use marquee_ledger::accounting::donors::Donor;
use marquee_ledger::packages::{Package, Renewal};
use marquee_ledger::{Order, PerformanceId};
use marquee_services::catalog::hall::SeatIdPrefix;
use marquee_services::orders::lifecycle::OrderWithReceipt;
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::privacy::download::Download;
use marquee_services::privacy::inventory::{PersonalData, ReceivedTicket, WaitingPerson};
use marquee_services::problem::Problem;
use marquee_state::wallets::{Device, RegistrationKey};
use serde::Serialize;
use utoipa::ToSchema;

use crate::accounting::documents::{BillingDocumentBody, render_document};
use crate::orders::body::{OrderBody, OrderRenderer};
use crate::orders::donations::donation_line;
use crate::packages::renewal_body::RenewalBody;
use crate::references::MoneyBody;
use crate::support::bodies::ExportedConversation;
use crate::tickets::body::{TicketDetailsBody, render_ticket};

/// Credentials that reveal no code.
const NOBODY: CallerCredentials = CallerCredentials { account: None, token: None, ticket_token: None };

/// A person's records other than their bookings.
#[derive(Serialize, ToSchema)]
#[schema(as = PersonalRecords)]
pub(crate) struct RecordsBody {
    /// The tickets that others transferred to the person.
    tickets: Vec<TicketDetailsBody>,
    /// The tickets that were offered to the person, and not accepted yet.
    ticket_offers: Vec<ExportedOffer>,
    /// The donations of bookings that were handed over to another person.
    donations: Vec<ExportedDonation>,
    /// The receipts, invoices and credit notes of the person's own bookings.
    documents: Vec<BillingDocumentBody>,
    /// Season ticket renewals.
    renewals: Vec<RenewalBody>,
    /// The open reservations.
    reservations: Vec<ExportedReservation>,
    /// Support conversations, newest first.
    conversations: Vec<ExportedConversation>,
    /// The entries on waiting lists.
    waitlist_entries: Vec<ExportedWaitlistEntry>,
    /// The wallet passes that are kept up to date.
    wallet_passes: Vec<ExportedPass>,
    /// False if a venue or server did not respond; repeat the download later.
    is_complete: bool,
}

/// A booking with its buyer.
#[derive(Serialize, ToSchema)]
#[schema(as = OwnBooking)]
pub(crate) struct ExportedBooking {
    #[serde(flatten)]
    #[schema(inline)]
    pub(crate) buyer: ExportedBuyer,
    #[serde(flatten)]
    pub(crate) booking: OrderBody,
}

/// The fields of a booking that describe its buyer.
#[derive(Serialize, ToSchema)]
pub(crate) struct ExportedBuyer {
    /// The name on the booking; may be empty.
    name: String,
    /// The e-mail address on the booking; may be empty.
    email: String,
    /// The note for door staff, or null.
    door_note: Option<String>,
}

/// A ticket that waits to be accepted.
#[derive(Serialize, ToSchema)]
struct ExportedOffer {
    /// The ticket.
    ticket_id: String,
    /// The name that the sender entered; may be empty.
    name: String,
    #[serde(flatten)]
    #[schema(inline)]
    performance: ExportedPerformance,
}

/// The donor of a booking that has another buyer now.
#[derive(Serialize, ToSchema)]
struct ExportedDonation {
    /// The booking that has the donation.
    booking_id: String,
    /// The donor's name; may be empty.
    name: String,
    /// The donor's e-mail address.
    email: String,
    /// The donation before any refund, or null if its venue did not respond.
    amount: Option<MoneyBody>,
    /// The time of the donation, or null if its venue did not respond.
    donated_at: Option<String>,
}

/// An open reservation.
#[derive(Serialize, ToSchema)]
#[schema(as = CustomerExportReservation)]
struct ExportedReservation {
    /// The reservation.
    id: String,
    /// The name under which it is picked up.
    name: String,
    #[serde(flatten)]
    #[schema(inline)]
    performance: ExportedPerformance,
}

/// An entry on a waiting list.
#[derive(Serialize, ToSchema)]
struct ExportedWaitlistEntry {
    #[serde(flatten)]
    #[schema(inline)]
    performance: ExportedPerformance,
    /// The size of the party, or null if the list only notifies.
    quantity: Option<u8>,
    /// Whether the party has asked for a wheelchair space.
    wheelchair: bool,
    /// The time of joining a list that only notifies, or null.
    joined_at: Option<String>,
}

/// A wallet pass.
#[derive(Serialize, ToSchema)]
struct ExportedPass {
    /// The ticket.
    ticket_id: String,
    /// `apple` or `google`.
    wallet: &'static str,
}

/// The performance of a record.
#[derive(Serialize, ToSchema)]
struct ExportedPerformance {
    /// The performance.
    performance_id: String,
    /// Title of the event, if it is still in the catalog.
    event_title: Option<String>,
}

/// Renders every record of a download. The bookings are separate, because the documented files nest them differently.
pub(crate) fn render_download(
    app: &App,
    download: &Download,
) -> Result<(Vec<ExportedBooking>, RecordsBody), Problem> {
    let PersonalData {
        orders,
        received_tickets,
        donations,
        renewals,
        reservations,
        // The caller renders the details that its reader may see.
        customers: _,
        conversations,
        waitlist_entries,
        wallet_passes,
        // They only repeat the e-mail address and the bookings.
        email_records: _,
        kept_customers: _,
        gaps,
    } = &download.data;
    let bookings =
        orders.iter().map(|order| render_booking(app, download, order)).collect::<Result<_, _>>()?;
    let (offers, tickets): (Vec<&ReceivedTicket>, Vec<_>) =
        received_tickets.iter().partition(|ticket| ticket.is_offer());
    let tickets =
        tickets.iter().map(|held| render_ticket(app, &held.order, &download.remote, held.index, &NOBODY));
    let offers = offers.iter().map(|offer| ExportedOffer {
        ticket_id: offer.order.id.ticket(offer.index).to_string(),
        name: offer.person.name.clone(),
        performance: ExportedPerformance::new(app, offer.order.performance),
    });
    let donations = donations.iter().map(|donor| render_donation(download, donor));
    let reservations = reservations.iter().map(|held| ExportedReservation {
        id: held.id.to_string(),
        name: held.name.clone(),
        performance: ExportedPerformance::new(app, held.performance),
    });
    let renewals = renewals.iter().filter_map(|stored| stored.details.as_ref());
    let records = RecordsBody {
        tickets: tickets.collect::<Result<_, _>>()?,
        ticket_offers: offers.collect(),
        donations: donations.collect(),
        documents: download
            .buyer
            .documents
            .iter()
            .map(|(document, details)| render_document(document, details))
            .collect(),
        renewals: renewals.map(|(package, renewal)| render_renewal(app, package, renewal)).collect(),
        reservations: reservations.collect(),
        conversations: conversations.iter().map(ExportedConversation::new).collect(),
        waitlist_entries: waitlist_entries.iter().map(|(id, entry)| render_entry(app, *id, entry)).collect(),
        wallet_passes: wallet_passes.iter().map(render_pass).collect(),
        is_complete: gaps.is_empty(),
    };
    Ok((bookings, records))
}

/// Returns `body` as a JSON file that no cache stores.
pub(crate) fn file_response(name: &str, body: &impl Serialize) -> Result<Response, Problem> {
    let json = serde_json::to_string_pretty(body).map_err(|error| Problem::internal(&error))?;
    let disposition = format!("attachment; filename=\"{name}\"");
    let headers = [
        (header::CONTENT_TYPE, "application/json"),
        (header::CONTENT_DISPOSITION, disposition.as_str()),
        (header::CACHE_CONTROL, "private, no-store"),
    ];
    Ok((headers, json).into_response())
}

impl ExportedPerformance {
    fn new(app: &App, id: PerformanceId) -> Self {
        let details = app.selling.performance_details_or_draft(id);
        Self {
            performance_id: id.to_string(),
            event_title: details.map(|details| details.event.facts.title.clone()),
        }
    }
}

fn render_booking(app: &App, download: &Download, order: &Order) -> Result<ExportedBooking, Problem> {
    let renderer = OrderRenderer::for_performance(app, order.performance)?.with_records(&download.remote);
    let stored = OrderWithReceipt { order: order.clone(), receipt: None };
    let mut booking = renderer.render_order(&stored, &NOBODY, false)?;
    booking.remove_payment_url();
    if order.is_card_sale() {
        booking.card_message = Some(download.remote.supplement(&app.selling, order)?.card_message);
    }
    let note = download.buyer.door_notes.iter().find(|(id, _note)| *id == order.id);
    let buyer = ExportedBuyer {
        name: order.buyer.name.clone(),
        email: order.buyer.email.clone(),
        door_note: note.map(|(_id, note)| note.clone()),
    };
    Ok(ExportedBooking { buyer, booking })
}

fn render_donation(download: &Download, donor: &Donor) -> ExportedDonation {
    let order = download.donation_orders.iter().find(|order| order.id == donor.order);
    ExportedDonation {
        booking_id: donor.order.to_string(),
        name: donor.person.name.clone(),
        email: donor.person.email.clone(),
        amount: order.and_then(|order| Some(MoneyBody::new(donation_line(order)?.amount(), order.currency))),
        donated_at: order.map(|order| format_timestamp(order.placed_at_ms)),
    }
}

fn render_renewal(app: &App, package: &Package, renewal: &Renewal) -> RenewalBody {
    let date = package.definition.performances.iter().find_map(|id| app.selling.performance_or_draft(*id));
    RenewalBody::new(renewal.clone(), date.map(|date| SeatIdPrefix::new(date.hall, date.seat_map_version)))
}

fn render_entry(app: &App, id: PerformanceId, entry: &WaitingPerson) -> ExportedWaitlistEntry {
    let performance = ExportedPerformance::new(app, id);
    match entry {
        WaitingPerson::Party(entry) => ExportedWaitlistEntry {
            performance,
            quantity: Some(entry.party.size),
            wheelchair: entry.party.needs_wheelchair_space(),
            joined_at: None,
        },
        WaitingPerson::Notified(entry) => ExportedWaitlistEntry {
            performance,
            quantity: None,
            wheelchair: false,
            joined_at: Some(format_timestamp(entry.since_ms)),
        },
    }
}

fn render_pass(key: &RegistrationKey) -> ExportedPass {
    let wallet = match key.device {
        Device::Apple(_) => "apple",
        Device::Google => "google",
    };
    ExportedPass { ticket_id: key.pass.ticket.to_string(), wallet }
}
