//! Released functions that have become [`use_cases`]. Their original modules re-export them.

use std::net::IpAddr;
use std::sync::Arc;

use axum::http::HeaderMap;
use axum::response::Response;
use marquee_cluster::queue::{QueueAnswer, RoomStatus};
use marquee_ledger::command::{BuyerChange, OrderRequest, Secret};
use marquee_ledger::documents::Document;
use marquee_ledger::erasure::ErasureScope;
use marquee_ledger::layout::SeatIndex;
use marquee_ledger::order::Buyer;
use marquee_ledger::waiting_room::RoomPass;
use marquee_ledger::waitlist::{EntryStatus, EntryToken};
use marquee_ledger::{
    AccountId, Order, OrderId, OrganizationId, PerformanceId, RequestKey, TicketId, VenueId,
};
use marquee_services::selling::permissions::{CallerCredentials, TicketRole};
use marquee_services::selling::use_cases::{self, PassRequest};
use marquee_texts::Language;

use super::bookings::buyer_change::BuyerChangeForm;
use super::waitlist_offers::decode_token;
use super::wallets::apple_pass_download;
use crate::extract::{Caller, ClientIp};
use crate::web::rate_limits::ClientNetwork;
use crate::{App, Problem};

impl BuyerChangeForm {
    pub fn validate(&self, app: &App, order: &Order) -> Result<(Buyer, String), Problem> {
        self.clone().into_edit().validate(app, order)
    }
}
pub async fn change_buyer(
    app: &App,
    (key, secret): (Option<RequestKey>, Secret),
    order: OrderId,
    (buyer, reason): (Buyer, String),
    by: Option<AccountId>,
) -> Result<(), Problem> {
    Ok(app.selling.change_buyer(key, BuyerChange { order, buyer, secret, reason, by }).await?)
}
pub async fn enter_queue(
    app: &App,
    caller: &Caller,
    id: PerformanceId,
    token: Option<&str>,
) -> Result<(QueueAnswer, Arc<RoomStatus>), Problem> {
    use_cases::enter_queue(&app.context(caller), id, token).await
}
pub async fn room_status(
    app: &App,
    id: PerformanceId,
    room: Option<u128>,
) -> Result<Arc<RoomStatus>, Problem> {
    use_cases::room_status(app, id, room).await
}
pub async fn admit_hold(
    app: &App,
    (caller, ip, headers): (&Caller, IpAddr, &HeaderMap),
    id: PerformanceId,
    key: Option<RequestKey>,
) -> Result<Option<RoomPass>, Problem> {
    use_cases::admit_hold(
        &app.context(caller).with_ip(ip),
        super::queue::pass_from(app, headers, id),
        id,
        key,
    )
    .await
}
pub async fn place_order(
    app: &App,
    network: Option<ClientNetwork>,
    key: Option<RequestKey>,
    request: OrderRequest,
) -> Result<OrderId, Problem> {
    use_cases::place_order_within_quotas(app, network, key, request).await
}
pub async fn submit_kill(
    app: &App,
    key: Option<RequestKey>,
    performance: PerformanceId,
    seats: Vec<SeatIndex>,
    reason: String,
) -> Result<(), Problem> {
    use_cases::submit_kill(app, key, performance, seats, reason).await
}
pub async fn complete_transfer(
    app: &App,
    id: TicketId,
    token: Option<Secret>,
    key: Option<RequestKey>,
    holder: Buyer,
    secret: Secret,
) -> Result<(), Problem> {
    complete_transfer_from(app, None, id, token, key, holder, secret).await
}
pub async fn complete_transfer_from(
    app: &App,
    network: Option<ClientNetwork>,
    id: TicketId,
    token: Option<Secret>,
    key: Option<RequestKey>,
    holder: Buyer,
    secret: Secret,
) -> Result<(), Problem> {
    use_cases::complete_transfer_from(app, network, id, token, key, holder, secret).await
}
pub fn load_authorized_ticket(
    app: &App,
    id: TicketId,
    caller: &CallerCredentials,
) -> Result<(Order, u8, TicketRole), Problem> {
    use_cases::load_authorized_ticket(app, id, caller)
}
pub fn authorize_transfer(app: &App, id: TicketId, caller: &CallerCredentials) -> Result<(), Problem> {
    use_cases::authorize_transfer(app, id, caller)
}
pub fn retain_readable(app: &App, order: &Order, caller: &CallerCredentials, documents: &mut Vec<Document>) {
    use_cases::retain_readable(app, order, caller, documents);
}
pub async fn authorize_document_list(
    app: &App,
    caller: &Caller,
    venue: VenueId,
    organization: OrganizationId,
) -> Result<(), Problem> {
    use_cases::authorize_document_list(&app.context(caller), venue, organization).await
}
pub fn validate_recipient(text: &str) -> Result<String, Problem> {
    use_cases::validate_text(text, "/billing_address")
}
pub async fn create_google_link(
    app: &App,
    ticket: TicketId,
    caller: &CallerCredentials,
    language: Language,
) -> Result<String, Problem> {
    use_cases::create_google_link(app, ticket, caller, language).await
}
pub async fn apple_pass_response(
    app: &App,
    ticket: TicketId,
    credentials: &CallerCredentials,
    language: Language,
) -> Result<Response, Problem> {
    apple_pass_download(app, PassRequest::new(ticket, credentials, language.into())).await
}
pub async fn apple_booking_pass_response(
    app: &App,
    ticket: TicketId,
    credentials: &CallerCredentials,
    language: Language,
) -> Result<Response, Problem> {
    apple_pass_download(app, PassRequest::new(ticket, credentials, language.into()).for_booking_page()).await
}
pub fn authorize_booking_erasure(
    app: &App,
    id: OrderId,
    caller: &CallerCredentials,
) -> Result<(Order, ErasureScope), Problem> {
    use_cases::authorize_booking_erasure(app, id, caller)
}
pub fn authorize_ticket_erasure(
    app: &App,
    id: TicketId,
    caller: &CallerCredentials,
) -> Result<(Order, ErasureScope), Problem> {
    use_cases::authorize_ticket_erasure(app, id, caller)
}
pub async fn add_to_waitlist(
    app: &App,
    (caller, ClientIp(ip)): (&Caller, ClientIp),
    id: PerformanceId,
    email: Option<&str>,
    language: Language,
) -> Result<(), Problem> {
    use_cases::request_notification(&app.context(caller).with_ip(ip).with_language(language), id, email).await
}
/// A party's request to be offered seats.
#[derive(Debug, serde::Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WaitlistPartyForm {
    /// Number of seats, from 1 to 10.
    #[schema(example = 4)]
    pub quantity: u32,
    /// Key of the price category. Omit it to accept any.
    pub price_category: Option<String>,
    /// Whether the party accepts seats that are not adjacent.
    #[serde(default)]
    pub may_sit_apart: bool,
    /// E-mail address for the offer. Omit it when signed in.
    pub email: Option<String>,
}

pub async fn add_party(
    app: &App,
    (caller, ClientIp(ip)): (&Caller, ClientIp),
    id: PerformanceId,
    form: WaitlistPartyForm,
    (language, secret): (Language, Secret),
) -> Result<Option<EntryToken>, Problem> {
    let mut request = use_cases::PartyRequest::default();
    (request.quantity, request.price_category) = (form.quantity, form.price_category);
    (request.may_sit_apart, request.email) = (form.may_sit_apart, form.email);
    use_cases::add_party(&app.context(caller).with_ip(ip).with_language(language), id, request, secret).await
}
pub async fn load_entry(app: &App, performance: PerformanceId, token: &str) -> Result<EntryStatus, Problem> {
    use_cases::load_party(app, performance, decode_token(token)).await
}
pub async fn remove_entry(app: &App, performance: PerformanceId, token: &str) -> Result<(), Problem> {
    use_cases::remove_party(app, performance, decode_token(token)).await
}
