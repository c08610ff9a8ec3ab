//! Payment links for a reservation, a till's basket or a renewal.

use axum::extract::State;
use axum::http::StatusCode;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{Id, IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::box_office::phone_orders::{LINK_MINUTES_MAX, PhoneOrder};
use marquee_ledger::{HoldId, PackageId, PerformanceId, RenewalId};
use marquee_services::RequestContext;
use marquee_services::box_office::office_overview::MINUTES_MAX;
use marquee_services::box_office::phone_orders;
use marquee_services::box_office::phone_orders::{BasketLinkRequest, ReservationLinkRequest};
use marquee_services::box_office::reservations::ReservedSeats;
use marquee_services::problem::Problem;
use marquee_texts::Texts;
use marquee_views::box_office::links::{payment_link_url, renewal_path};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::baskets::TillBasketSaleForm;
use super::bookings::{OfficeSeat, ReservationBody};
use super::fields::{RequestLanguage, minutes_to_ms};
use super::tills::TillContext;
use crate::constraints::constraints;

const DEFAULT_MINUTES: u32 = 24 * 60;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::PAYMENT_LINK_POST, api_handler!(send_payment_link))
        .api_route(&routes::TILL_PAYMENT_LINKS, api_handler!(send_basket_link))
        .api_route(&routes::TILL_RENEWAL_LINKS, api_handler!(send_renewal_link))
}

/// The recipient and the deadline of a payment link.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct PaymentLinkForm {
    /// The customer's e-mail address. Changing it revokes the previous link.
    email: String,
    /// Whether the customer agreed to marketing e-mail from the seller. The booking gets the consent if it is made with
    /// this e-mail address. False keeps the consent of an earlier link to the same e-mail address.
    #[serde(default)]
    marketing_consent: bool,
    /// The time to pay. Defaults to one day. The link expires earlier if the reservation does.
    expires_in_minutes: Option<u32>,
}

constraints!(PaymentLinkForm {
    email: email_constraint(),
    expires_in_minutes: number_range(1..=LINK_MINUTES_MAX)
});

/// A basket that a caller pays online.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct TillPaymentLinkForm {
    /// `tickets` or one of `packages`, with the caller's `name` and `email`. It cannot have cards or a renewal.
    sale: TillBasketSaleForm,
    /// The total in minor units that the clerk saw. The request is rejected if the actual total differs.
    expected: Option<i64>,
    /// The time to pay. Defaults to one day.
    expires_in_minutes: Option<u32>,
    /// Minutes before the first performance at which the link expires at the latest. Defaults to 30.
    until_minutes_before: Option<u32>,
}

constraints!(TillPaymentLinkForm {
    expires_in_minutes: number_range(1..=LINK_MINUTES_MAX),
    until_minutes_before: at_most(MINUTES_MAX)
});

/// The renewal whose link to send.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct TillRenewalLinkForm {
    #[schema(value_type = String)]
    package_id: PackageId,
    #[schema(value_type = String)]
    renewal_id: RenewalId,
}

constraints!(TillRenewalLinkForm {
    package_id: prefixed_id(PackageId::PREFIX),
    renewal_id: prefixed_id(RenewalId::PREFIX)
});

/// The first reservation of a new phone order, with the link that pays for all.
#[derive(Debug, Serialize, ToSchema)]
struct TillPhoneOrder {
    #[serde(flatten)]
    reservation: ReservationBody,
    link: PaymentLinkBody,
}

/// One of the reservations that a payment link covers.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct LinkedReservation {
    #[schema(value_type = String)]
    id: HoldId,
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    places: Vec<OfficeSeat>,
}

/// A link that opens the checkout for a reservation or a renewal.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PaymentLink)]
struct PaymentLinkBody {
    /// Anyone who has this URL can pay for the seats. Once they are paid, it does not open the tickets.
    url: String,
    /// The customer's e-mail address. Empty for a subscriber who has none.
    email: String,
    /// Time at which unpaid seats go back on sale.
    expires_at: String,
    /// Whether the e-mail is queued for delivery. If not, send the link again, or pass `url` on yourself.
    is_queued: bool,
}

impl LinkedReservation {
    pub(crate) fn new(ReservedSeats { id, hold, seating }: &ReservedSeats, texts: Texts) -> Self {
        Self {
            id: *id,
            performance_id: hold.performance,
            places: OfficeSeat::list(seating, texts, &hold.places),
        }
    }
}

impl PaymentLinkBody {
    fn new(app: &App, id: HoldId, order: &PhoneOrder, is_queued: bool) -> Self {
        Self {
            url: payment_link_url(app, id, order),
            expires_at: format_timestamp(order.link.expires_at_ms),
            email: order.link.email.clone(),
            is_queued,
        }
    }
}

/// Send a payment link for a reservation
///
/// The customer pays the reserved price in the online checkout. A till can still sell the reservation, except during a
/// payment attempt. Send a new request to resend the link or to change its recipient or deadline. That
/// applies to all reservations of the link.
#[utoipa::path(
    post, path = routes::PAYMENT_LINK_POST.path, tag = "box office", request_body = PaymentLinkForm,
    params(("id" = String, Path, description = "The reservation's id")),
    responses((status = 200, description = "The payment link", body = PaymentLinkBody)),
)]
async fn send_payment_link(
    State(app): State<App>,
    Id(id): Id<HoldId>,
    context: RequestContext,
    RequestLanguage(texts): RequestLanguage,
    key: IdempotencyKey,
    Json(form): Json<PaymentLinkForm>,
) -> Result<axum::Json<PaymentLinkBody>, Problem> {
    let request = ReservationLinkRequest {
        email: form.email.trim().to_owned(),
        has_marketing_consent: form.marketing_consent,
        minutes: validate_minutes(form.expires_in_minutes),
        secret: guest_tokens::new_secret(&key),
    };
    let (order, is_queued) =
        phone_orders::send_payment_link(&context, key.key(), id, request, texts.tag()).await?;
    Ok(axum::Json(PaymentLinkBody::new(&app, id, &order, is_queued)))
}

/// Reserve a basket and send its payment link
///
/// Each performance gets a reservation. They are paid, sold at a till, resent and released together.
#[utoipa::path(
    post, path = routes::TILL_PAYMENT_LINKS.path, tag = "box office", request_body = TillPaymentLinkForm,
    params(("id" = String, Path, description = "The till's id")),
    responses((status = 201, description = "The phone order", body = TillPhoneOrder)),
)]
async fn send_basket_link(
    at: TillContext,
    Json(form): Json<TillPaymentLinkForm>,
) -> Result<(StatusCode, axum::Json<TillPhoneOrder>), Problem> {
    let request = BasketLinkRequest {
        minutes: validate_minutes(form.expires_in_minutes)?,
        until_ms_before: minutes_to_ms(form.until_minutes_before.unwrap_or(30), "/until_minutes_before")?,
        sale: form.sale.to_sale(&at)?,
        customer: form.sale.customer,
        expected: form.expected,
        secret: guest_tokens::new_secret(&at.key),
    };
    let (reservation, order, is_queued) =
        phone_orders::send_basket_link(&at.clerk, at.key.key(), request).await?;
    let link = PaymentLinkBody::new(&at.app, reservation.seats.id, &order, is_queued);
    let reservation = ReservationBody::new(reservation, at.texts);
    Ok((StatusCode::CREATED, axum::Json(TillPhoneOrder { reservation, link })))
}

/// Send a subscriber's renewal link
///
/// It is the link of the subscriber's invitation, and goes to the same e-mail address.
#[utoipa::path(
    post, path = routes::TILL_RENEWAL_LINKS.path, tag = "box office", request_body = TillRenewalLinkForm,
    params(("id" = String, Path, description = "The till's id")),
    responses((status = 200, description = "The payment link", body = PaymentLinkBody)),
)]
async fn send_renewal_link(
    at: TillContext,
    Json(TillRenewalLinkForm { package_id, renewal_id }): Json<TillRenewalLinkForm>,
) -> Result<axum::Json<PaymentLinkBody>, Problem> {
    let cause = guest_tokens::new_secret(&at.key);
    let (renewal, until_ms, is_queued) =
        phone_orders::send_renewal_link(&at.clerk, at.key.key(), package_id, renewal_id, cause).await?;
    Ok(axum::Json(PaymentLinkBody {
        url: format!("{}{}", at.app.shop_url(), renewal_path(&renewal)),
        email: renewal.buyer.email,
        expires_at: format_timestamp(until_ms),
        is_queued,
    }))
}

fn validate_minutes(minutes: Option<u32>) -> Result<u32, Problem> {
    let minutes = minutes.unwrap_or(DEFAULT_MINUTES);
    if !(1..=LINK_MINUTES_MAX).contains(&minutes) {
        return Err(Problem::invalid(
            "/expires_in_minutes",
            &format!("must be from 1 to {LINK_MINUTES_MAX}"),
        ));
    }
    Ok(minutes)
}
