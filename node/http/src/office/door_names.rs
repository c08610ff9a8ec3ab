//! The encrypted names that a scanner shows while it is offline.

use axum::extract::State;
use marquee_cluster::replica::Failure;
use marquee_ledger::attendees::Attendees;
use marquee_ledger::office::till::DoorNote;
use marquee_ledger::pricing::OrderLine;
use marquee_ledger::{Order, OrderId, PerformanceId, TicketId};
use marquee_services::office::door::encrypt_for_ticket;
use serde::Serialize;
use utoipa::ToSchema;

use super::checkins::{TicketHolderInfo, shown_number};
use super::door_manifest::{Door, DoorState, run_blocking_read};
use super::door_summary::version_of;
use super::fields::RequestLanguage;
use super::staff::{StaffCredentials, StaffPermission};
use crate::extract::{Id, PagedList, Pagination};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, Problem, routes};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::DOOR_NAMES, routes!(list_encrypted_holders))
}

/// A ticket holder's details, encrypted so that only the ticket's code can decrypt them.
///
/// A confined box office cannot produce the codes that other nodes have issued. For those, it adds an entry without
/// name, note and answers, whose code is the ticket's id.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SealedBearer)]
pub(super) struct EncryptedTicketHolder {
    /// Lookup tag: the first 16 bytes of the SHA-256 of `tag:` and the code, in base64url.
    tag: String,
    /// A 12-byte nonce followed by the AES-256-GCM ciphertext, in base64url.
    /// The plaintext is JSON with `name`, `place`, `kind`, `category`, `note` and any `seat_kind`, `answers` and `add_ons`.
    /// The key is the SHA-256 of `key:` and the code.
    sealed: String,
}

/// An entry of the guest list, or a booking with attendees. It is not encrypted, so that staff can find it without a code.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct DoorGuest {
    /// The booking's short number.
    number: String,
    /// The guest's or buyer's name.
    name: String,
    /// The valid tickets.
    tickets: Vec<DoorGuestTicket>,
}

/// A valid ticket of a guest.
#[derive(Debug, Serialize, ToSchema)]
struct DoorGuestTicket {
    #[schema(value_type = String)]
    id: TicketId,
    #[serde(flatten)]
    holder: TicketHolderInfo,
}

/// Get encrypted ticket holder names for offline scanning
///
/// `limit` counts bookings. Some codes may be missing, for example after a performance was rescheduled twice.
/// They still admit, but without a name.
#[utoipa::path(
    get, operation_id = "door_names", path = routes::DOOR_NAMES.path, tag = "box office",
    params(("id" = String, Path, description = "The performance's id"), Pagination),
    responses((status = 200, description = "Encrypted entries, in booking order", body = PagedList<EncryptedTicketHolder>)),
)]
async fn list_encrypted_holders(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    who: StaffCredentials,
    RequestLanguage(texts): RequestLanguage,
    page: Pagination,
) -> Result<axum::Json<PagedList<EncryptedTicketHolder>>, Problem> {
    who.authorize(&app, id.office(), StaffPermission::Scanning)?;
    run_blocking_read(move || {
        let state = DoorState::read(&app)?;
        let door = Door::open(&app, &state, id, texts)?;
        let batch = NameBatch::read(&door, page.decode_cursor()?, page.limit)?;
        Ok(PagedList::new(batch.encrypt(&door)?, batch.next))
    })
    .await
}

/// Returns a version of all names of a performance, or `None` while the sales index is incomplete.
pub(super) fn names_version(door: &Door<'_>) -> Result<Option<String>, Failure> {
    Ok(door.index.door_checksum(door.id())?.map(|checksum| version_of(&(checksum, format_version(door)))))
}

/// Consecutive bookings of a performance, with everything that their entries are made of.
pub(super) struct NameBatch {
    /// Only the bookings with a valid ticket.
    bookings: Vec<(Order, Attendees, DoorNote, Vec<OrderLine>)>,
    /// The last booking that was read, if more may follow.
    pub(super) next: Option<OrderId>,
}

impl NameBatch {
    pub(super) fn read(door: &Door<'_>, after: Option<OrderId>, limit: usize) -> Result<Self, Failure> {
        let orders = door.ledger.performance_orders(door.id(), after, limit)?;
        let next = orders.last().filter(|_last| orders.len() == limit).map(|last| last.id);
        let mut bookings = Vec::new();
        for order in orders.into_iter().filter(|order| order.valid_tickets().next().is_some()) {
            let note = door.ledger.door_note(&order)?;
            let extras = door.ledger.sold_extras(&order)?;
            let attendees = door.ledger.attendees(order.id)?;
            bookings.push((order, attendees, note, extras));
        }
        Ok(Self { bookings, next })
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.bookings.is_empty()
    }

    /// The hash includes each order's secret, so a lost scanner cannot use it to confirm a guessed name.
    pub(super) fn version(&self, door: &Door<'_>) -> String {
        version_of(&(&self.bookings, format_version(door)))
    }

    /// Returns the bookings that a scanner can find by name while it is offline.
    pub(super) fn guests(&self, door: &Door<'_>) -> Vec<DoorGuest> {
        let listed = self
            .bookings
            .iter()
            .filter(|(order, attendees, ..)| order.is_on_guest_list() || !attendees.is_empty());
        let guests = listed.map(|(order, attendees, note, extras)| {
            let tickets = order.valid_tickets().filter_map(|(index, _ticket)| {
                let index = u8::try_from(index).ok()?;
                let holder =
                    TicketHolderInfo::new(&door.shop, order, attendees, index, note, extras, door.texts)?;
                Some(DoorGuestTicket { id: order.id.ticket(index), holder })
            });
            let number = shown_number(order).to_string();
            DoorGuest { number, name: order.buyer.name.clone(), tickets: tickets.collect() }
        });
        guests.collect()
    }

    /// Signs every code again, which costs much more than reading the batch.
    pub(super) fn encrypt(&self, door: &Door<'_>) -> Result<Vec<EncryptedTicketHolder>, Problem> {
        let mut entries = Vec::new();
        for (order, attendees, note, extras) in &self.bookings {
            for (index, ticket) in order.valid_tickets() {
                // The cast is safe, because an order has at most 200 tickets.
                let index = index as u8;
                let id = order.id.ticket(index);
                let Some(mut holder) =
                    TicketHolderInfo::new(&door.shop, order, attendees, index, note, extras, door.texts)
                else {
                    continue;
                };
                entries.extend(encrypt_for_each(&possible_codes(door, id, ticket.serial), &holder)?);
                if door.app.is_confined_box_office() {
                    holder.remove_personal_data();
                    entries.extend(encrypt_for_each(&[id.to_string()], &holder)?);
                }
            }
        }
        Ok(entries)
    }
}

fn encrypt_for_each(
    codes: &[String],
    holder: &TicketHolderInfo,
) -> Result<Vec<EncryptedTicketHolder>, Problem> {
    let content = serde_json::to_vec(holder).map_err(|error| Problem::internal(&error))?;
    let encrypted = codes.iter().filter_map(|code| encrypt_for_ticket(code, content.clone()));
    Ok(encrypted.map(|(tag, sealed)| EncryptedTicketHolder { tag, sealed }).collect())
}

/// Returns a version of the inputs that all entries share. The codes of a made-up ticket stand for the signing keys
/// and the start times.
fn format_version(door: &Door<'_>) -> String {
    let ticket = OrderId::from_parts(0, door.id().partition(), 0).ticket(0);
    version_of(&(door.labels_version(), possible_codes(door, ticket, 0)))
}

fn possible_codes(door: &Door<'_>, ticket: TicketId, serial: u32) -> Vec<String> {
    door.app.selling.possible_ticket_codes(&door.shop.performance, ticket, serial)
}
