//! Ticket routes: details, QR code, PDF and transfers, and the public keys that doors use to verify codes.

use marquee_services::orders::access;
use marquee_services::transfers::use_cases;
pub(crate) mod attendees;
pub mod wallets;

use axum::extract::State;
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use data_encoding::BASE64URL_NOPAD;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{
    Caller, ETag, Id, IdempotencyKey, IfNoneMatch, Json, PagedList, Pagination, Query,
};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{OrderId, TicketId};
use marquee_print::qr_code::QrMatrix;
use marquee_services::RequestContext;
use marquee_services::orders::account_lists::OrderFilter;
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::problem::Problem;
use marquee_services::sales::input::{Contact, NAME_CHARS_MAX};
use marquee_state::directory::ConfinedOffice;
use marquee_views::tickets::body::{TicketDetailsBody, render_received_tickets, render_ticket};
use marquee_views::tickets::pdf;
use marquee_views::tickets::pdf::PaperSizeQuery;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::constraints::constraints;

const QR_PIXELS_MIN: usize = 256;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::TICKET_KEYS, api_handler!(list_verification_keys))
        .api_route(&routes::TICKET, api_handler!(read_ticket))
        .api_route(&routes::TICKET_QR, api_handler!(read_qr_code))
        .api_route(&routes::TICKET_PDF, api_handler!(download_ticket_pdf))
        .api_route(&routes::TICKET_TRANSFER_POST, api_handler!(transfer_ticket))
        .api_route(&routes::TICKET_TRANSFER_DELETE, api_handler!(cancel_transfer))
        .api_route(&routes::TICKET_ACCEPTANCE, api_handler!(accept_transfer))
        .api_route(&routes::MY_TICKETS, api_handler!(list_received_tickets))
}

/// The recipient of a ticket transfer.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Transfer)]
struct TransferForm {
    /// The recipient's e-mail address.
    #[schema(example = "grace@example.com")]
    email: String,
    /// The name on the ticket.
    name: String,
}

constraints!(TransferForm { email: email_constraint(), name: optional_line(NAME_CHARS_MAX) });

/// Details for accepting a ticket transfer.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Acceptance)]
struct AcceptTransferForm {
    /// The transfer's token.
    #[schema(example = "3q2-7wAAAAAAAAAAAAAAAA")]
    token: String,
    /// Your e-mail address. Required for guests; defaults to the account's.
    email: Option<String>,
    /// The name on the ticket.
    name: Option<String>,
}

constraints!(AcceptTransferForm {
    token: token_constraint(),
    email: email_constraint(),
    name: optional_line(NAME_CHARS_MAX)
});

/// The public keys that verify ticket codes.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TicketKeys)]
struct VerificationKeys {
    /// All currently valid keys.
    keys: Vec<VerificationKey>,
}

/// A public key.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TicketKey)]
struct VerificationKey {
    /// Key number, as contained in ticket codes.
    #[schema(format = Int64)]
    number: u32,
    /// `Ed25519`.
    algorithm: &'static str,
    /// 32 bytes in base64url.
    public_key: String,
    /// For a box office's key, the venues for which it is valid. Omitted if it is valid for all venues.
    #[serde(skip_serializing_if = "Option::is_none")]
    venues: Option<Vec<String>>,
}

/// Get the ticket verification keys
///
/// With these keys, a door can verify ticket codes offline. A code is `MQ1.` followed by these big-endian
/// fields in unpadded base64url: version (1 byte, value 1), key number (4), ticket id (16), performance id
/// (16), serial (4), start time in Unix milliseconds (6), and an Ed25519 signature (64). The signature covers
/// `marquee ticket v1`, a zero byte and the preceding fields.
#[utoipa::path(
    get, operation_id = "list_ticket_keys", path = routes::TICKET_KEYS.path, tag = "selling",
    responses((status = 200, description = "The public keys", body = VerificationKeys)),
)]
async fn list_verification_keys(State(app): State<App>, has: IfNoneMatch) -> impl IntoResponse {
    let view = app.replica.context().views.current();
    let venues = |number| {
        let office = view
            .offices()
            .values()
            .find(|office| ConfinedOffice::partition_for_node(office.node) == number)?;
        let catalog = app.replica.catalog_cache().read();
        let own = catalog.venues_all().filter(|venue| office.covers_partition(venue.id.partition()));
        Some(own.map(|venue| venue.id.to_string()).collect())
    };
    let keys = app.selling.ticket_keys().public_keys().map(|(number, key)| VerificationKey {
        number,
        algorithm: "Ed25519",
        public_key: BASE64URL_NOPAD.encode(&key),
        venues: venues(number),
    });
    let keys: Vec<_> = keys.collect();
    let parts = keys.iter().flat_map(|key| key.venues.iter().flatten().chain([&key.public_key]));
    let parts: Vec<&[u8]> = parts.map(String::as_bytes).collect();
    let tag = ETag::from_parts(&parts);
    let mut response = has.respond(&tag, || axum::Json(VerificationKeys { keys }));
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("public, max-age=300"));
    response
}

/// Get a ticket
///
/// For the ticket's holder or the sender of its transfer (signed in, or with a guest's token), the transfer's
/// recipient (with the transfer's token), the order's buyer, the event's organizer and support. Only the
/// holder sees the code.
#[utoipa::path(
    operation_id = "read_ticket",
    get, path = routes::TICKET.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The ticket"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
        ("x-ticket-token" = Option<String>, Header, description = "A guest's ticket token, or a transfer's token"),
    ),
    responses((status = 200, description = "The ticket", body = TicketDetailsBody)),
)]
async fn read_ticket(
    State(app): State<App>,
    Id(id): Id<TicketId>,
    context: RequestContext,
) -> Result<axum::Json<TicketDetailsBody>, Problem> {
    ticket_response(&app, id, &context.credentials())
}

/// Get a ticket's QR code
///
/// Returns the code of a valid ticket as an SVG image. For the ticket's holder.
#[utoipa::path(
    get, operation_id = "read_ticket_qr_code", path = routes::TICKET_QR.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The ticket"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
        ("x-ticket-token" = Option<String>, Header, description = "A guest's ticket token"),
    ),
    responses((status = 200, description = "The QR code", content_type = "image/svg+xml", body = String)),
)]
async fn read_qr_code(
    State(app): State<App>,
    Id(id): Id<TicketId>,
    context: RequestContext,
) -> Result<impl IntoResponse, Problem> {
    let credentials = context.credentials();
    let (order, index, _role) = access::load_authorized_ticket(&app, id, &credentials)?;
    let unknown = || Problem::not_found("ticket");
    let performance = app.selling.performance(order.performance).ok_or_else(unknown)?;
    let code = app.selling.ticket_code(&order, index, &performance, &credentials).ok_or_else(unknown)?;
    Ok(([(header::CONTENT_TYPE, "image/svg+xml")], render_qr_svg(&code)?))
}

/// Download a ticket as PDF
///
/// For the ticket's holder. Uses the first supported language in `Accept-Language`.
#[utoipa::path(
    get, operation_id = "ticket_pdf", path = routes::TICKET_PDF.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The ticket"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
        ("x-ticket-token" = Option<String>, Header, description = "A guest's ticket token"),
        PaperSizeQuery,
    ),
    responses((status = 200, description = "The ticket", content_type = "application/pdf")),
)]
async fn download_ticket_pdf(
    State(app): State<App>,
    Id(id): Id<TicketId>,
    context: RequestContext,
    Query(query): Query<PaperSizeQuery>,
) -> Result<Response, Problem> {
    let credentials = context.credentials();
    let (order, index, _role) = access::load_authorized_ticket(&app, id, &credentials)?;
    let texts = context.texts();
    pdf::tickets_pdf_response(&app, &order, Some(index), &credentials, &query, texts).await
}

/// Transfer a ticket
///
/// Starts a transfer. Send the recipient `offer.link`, or the token for `POST /v1/tickets/{id}/acceptance`.
/// The ticket's code stops working immediately, and no new code is issued until the transfer is accepted or
/// cancelled. A new transfer replaces a pending one. For the ticket's holder (signed in, or with a guest's
/// token) and support. Members who may edit orders can transfer the tickets that the buyer holds. Only the holder
/// gets the link and the token.
#[utoipa::path(
    post, operation_id = "transfer_ticket", path = routes::TICKET_TRANSFER_POST.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The ticket"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
        ("x-ticket-token" = Option<String>, Header, description = "A guest's ticket token"),
    ),
    request_body = TransferForm,
    responses((status = 200, description = "The updated ticket", body = TicketDetailsBody)),
)]
async fn transfer_ticket(
    State(app): State<App>,
    Id(id): Id<TicketId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(to): Json<TransferForm>,
) -> Result<axum::Json<TicketDetailsBody>, Problem> {
    use_cases::transfer_ticket(&context, idempotency.key(), id, Contact::new(Some(to.email), Some(to.name)))
        .await?;
    ticket_response(&app, id, &context.credentials())
}

/// Cancel a ticket transfer
///
/// The sender gets the ticket back with a new code, and the transfer's token stops working. For the sender,
/// and for staff who may start the transfer.
#[utoipa::path(
    delete, operation_id = "call_back", path = routes::TICKET_TRANSFER_DELETE.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The ticket"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
        ("x-ticket-token" = Option<String>, Header, description = "A guest's ticket token"),
    ),
    responses((status = 200, description = "The updated ticket", body = TicketDetailsBody)),
)]
async fn cancel_transfer(
    State(app): State<App>,
    Id(id): Id<TicketId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
) -> Result<axum::Json<TicketDetailsBody>, Problem> {
    use_cases::cancel_transfer(&context, idempotency.key(), id).await?;
    ticket_response(&app, id, &context.credentials())
}

/// Accept a ticket transfer
///
/// Uses up the transfer's token and makes you the holder, with a new ticket code. If you are signed in, the
/// ticket is added to your account. A guest provides an e-mail address and gets a ticket token in the
/// response.
#[utoipa::path(
    post, operation_id = "accept_ticket_transfer", path = routes::TICKET_ACCEPTANCE.path, tag = "selling",
    params(("id" = String, Path, description = "The ticket")),
    request_body = AcceptTransferForm,
    responses((status = 200, description = "The updated ticket", body = TicketDetailsBody)),
)]
async fn accept_transfer(
    State(app): State<App>,
    Id(id): Id<TicketId>,
    mut context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<AcceptTransferForm>,
) -> Result<axum::Json<TicketDetailsBody>, Problem> {
    let key = idempotency.key();
    let secret = guest_tokens::new_secret(&idempotency);
    context.ticket_token = guest_tokens::decode(&form.token);
    use_cases::accept_transfer(&context, key, secret, id, Contact::new(form.email, form.name)).await?;
    context.ticket_token = Some(secret);
    let mut body = ticket_response(&app, id, &context.credentials())?;
    body.token = context.claims.is_none().then(|| guest_tokens::encode(secret));
    Ok(body)
}

/// List tickets transferred to you
///
/// Lists the tickets that your account has accepted, newest order first.
#[utoipa::path(
    get, operation_id = "list_given", path = routes::MY_TICKETS.path, tag = "selling",
    params(
        ("limit" = Option<usize>, Query, description = "Maximum number of orders. Defaults to 50"),
        ("cursor" = Option<String>, Query, description = "The `next` value of the previous page"),
    ),
    responses((status = 200, description = "A page of tickets", body = PagedList<TicketDetailsBody>)),
)]
async fn list_received_tickets(
    State(app): State<App>,
    caller: Caller,
    page: Pagination,
) -> Result<axum::Json<PagedList<TicketDetailsBody>>, Problem> {
    let signed = caller.account()?;
    let before = page.decode_cursor::<OrderId>()?;
    let mut found =
        app.selling.list_account_orders(signed.account, OrderFilter::Received, before, page.limit).await?;
    let records = RemoteRecords::for_page(&app.replica, &mut found).await;
    let mut items = Vec::new();
    for stored in &found.orders {
        items.extend(render_received_tickets(&app, &stored.order, &records, signed)?);
    }
    Ok(axum::Json(PagedList::of_orders(items, &found)))
}

/// Renders a ticket code as an SVG QR code.
pub(crate) fn render_qr_svg(code: &str) -> Result<String, Problem> {
    // Ticket codes are far below the capacity of a QR code.
    let code = QrMatrix::encode_robust(code).map_err(|error| Problem::internal(&error))?;
    Ok(code.to_svg_file(QR_PIXELS_MIN))
}

fn ticket_response(
    app: &App,
    id: TicketId,
    credentials: &CallerCredentials,
) -> Result<axum::Json<TicketDetailsBody>, Problem> {
    let (order, index, _role) = access::load_authorized_ticket(app, id, credentials)?;
    Ok(axum::Json(render_ticket(app, &order, RemoteRecords::none(), index, credentials)?))
}
