//! The payment link that turns a reservation into a phone order.

use axum::extract::State;
use marquee_ledger::office::phone_orders::{LINK_MINUTES_MAX, PaymentLinkRequest, PhoneOrder, link_token};
use marquee_ledger::{HoldId, OfficeId};
use marquee_services::office::phone_orders;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::fields::RequestLanguage;
use super::staff::{StaffCredentials, StaffPermission};
use crate::api::timestamps::format_timestamp;
use crate::extract::{Id, IdempotencyKey, Json};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::selling::guest_tokens;
use crate::{App, Problem, routes};

const DEFAULT_MINUTES: u32 = 24 * 60;

/// Returns the URL that opens the checkout for a reservation.
#[must_use]
pub fn payment_link_url(app: &App, id: HoldId, order: &PhoneOrder) -> String {
    format!("{}/checkout/{id}?key={}", app.shop_url(), guest_tokens::encode(link_token(order.hold.secret)))
}

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::PAYMENT_LINK_POST, routes!(send_payment_link))
}

/// The recipient and the deadline of a payment link.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct PaymentLinkForm {
    /// The customer's e-mail address. Changing it revokes the previous link.
    email: String,
    /// The time to pay. Defaults to one day. The link expires earlier if the reservation does.
    expires_in_minutes: Option<u32>,
}

/// A link that opens the checkout for a reservation.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PaymentLink)]
struct PaymentLinkBody {
    /// Anyone who has this URL can pay for the seats. Once they are paid, it does not open the tickets.
    url: String,
    /// The customer's e-mail address.
    email: String,
    /// Time at which unpaid seats go back on sale.
    expires_at: String,
    /// Whether the e-mail is queued for delivery. If not, send the link again, or pass `url` on yourself.
    is_queued: bool,
}

/// Send a payment link for a reservation
///
/// The customer pays the reserved price in the online checkout. A till can still sell the reservation, except during a
/// payment attempt. Send a new request to resend the link or to change its recipient or deadline.
#[utoipa::path(
    post, path = routes::PAYMENT_LINK_POST.path, tag = "box office", request_body = PaymentLinkForm,
    params(("id" = String, Path, description = "The reservation's id")),
    responses((status = 200, description = "The payment link", body = PaymentLinkBody)),
)]
async fn send_payment_link(
    State(app): State<App>,
    Id(id): Id<HoldId>,
    who: StaffCredentials,
    RequestLanguage(texts): RequestLanguage,
    key: IdempotencyKey,
    Json(form): Json<PaymentLinkForm>,
) -> Result<axum::Json<PaymentLinkBody>, Problem> {
    let clerk = who.authorize(&app, OfficeId::for_venue(id.partition()), StaffPermission::Counter)?;
    let minutes = form.expires_in_minutes.unwrap_or(DEFAULT_MINUTES);
    if !(1..=LINK_MINUTES_MAX).contains(&minutes) {
        return Err(Problem::invalid(
            "/expires_in_minutes",
            &format!("must be from 1 to {LINK_MINUTES_MAX}"),
        ));
    }
    let email = form.email.trim().to_owned();
    let request = PaymentLinkRequest::new(id, email, clerk.name, minutes, guest_tokens::new_secret(&key));
    let (order, is_queued) =
        phone_orders::send_payment_link(&app, key.key(), request, texts.language().tag()).await?;
    Ok(axum::Json(PaymentLinkBody {
        url: payment_link_url(&app, id, &order),
        expires_at: format_timestamp(order.link.expires_at_ms),
        email: order.link.email,
        is_queued,
    }))
}
