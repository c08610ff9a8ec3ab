//! The encrypted names that a scanner shows while it is offline.

use marquee_http::catalog::hall_body::run_blocking;
use marquee_http::extract::{Id, PagedList, Pagination};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{PerformanceId, TicketId};
use marquee_services::RequestContext;
use marquee_services::door::names::NameBatch;
use marquee_services::door::snapshot::{Door, DoorSnapshot};
use marquee_services::door::tickets::TicketHolder;
use marquee_services::problem::Problem;
use marquee_views::catalog::display_text::format_seat_with_kind;
use serde::Serialize;
use utoipa::ToSchema;

use super::checkins::TicketHolderInfo;
use crate::box_office::fields::RequestLanguage;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::DOOR_NAMES, api_handler!(list_encrypted_holders))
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

/// A valid ticket of a guest. Its ticket type, note, answers and add-ons are only in the encrypted entry.
#[derive(Debug, Serialize, ToSchema)]
struct DoorGuestTicket {
    #[schema(value_type = String)]
    id: TicketId,
    /// The attendee's name, or else the holder's; may be empty.
    name: String,
    /// Section, row and seat, and whether it is a wheelchair space or companion seat.
    place: String,
    /// Index of the price category, as used in the door manifest's `bars`.
    category: u8,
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
    Id(id): Id<PerformanceId>,
    context: RequestContext,
    RequestLanguage(texts): RequestLanguage,
    page: Pagination,
) -> Result<axum::Json<PagedList<EncryptedTicketHolder>>, Problem> {
    let snapshot = DoorSnapshot::take(context, id.office(), None).await?;
    run_blocking(move || {
        let door = snapshot.door(id, texts)?;
        let batch = NameBatch::read(&door, page.decode_cursor()?, page.limit)?;
        Ok(axum::Json(PagedList::new(EncryptedTicketHolder::list(&door, &batch)?, batch.next)))
    })
    .await
}

impl EncryptedTicketHolder {
    pub(crate) fn list(door: &Door<'_>, batch: &NameBatch) -> Result<Vec<Self>, Problem> {
        let entries = batch.encrypt(door, &|holder| {
            let info = TicketHolderInfo::new(&door.seating, holder, door.texts);
            serde_json::to_vec(&info).map_err(|error| Problem::internal(&error))
        })?;
        Ok(entries.into_iter().map(|(tag, sealed)| Self { tag, sealed }).collect())
    }
}

impl DoorGuest {
    pub(crate) fn list(door: &Door<'_>, batch: &NameBatch) -> Vec<Self> {
        let ticket = |holder: &TicketHolder| DoorGuestTicket {
            id: holder.ticket,
            name: holder.name.clone(),
            place: format_seat_with_kind(door.texts, &door.seating.map, holder.seat.place),
            category: holder.seat.category,
        };
        let guests = batch.guests(door).into_iter().map(|guest| Self {
            number: guest.number.to_string(),
            name: guest.name,
            tickets: guest.tickets.iter().map(ticket).collect(),
        });
        guests.collect()
    }
}
