//! The gift cards and passes that a venue sells.

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{Id, IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::gift_cards::products::{
    CARD_VALUE_MAX, CARDS_PER_ORDER_MAX, CardHoldRequest, CardProduct, CardProductKind, MESSAGE_CHARS_MAX,
    NAME_CHARS_MAX, SUGGESTED_AMOUNTS_MAX, VISITS_MAX,
};
use marquee_ledger::{OrderId, PerformanceId, VenueId};
use marquee_services::RequestContext;
use marquee_services::accounting::statements::parse_currency;
use marquee_services::gift_cards::products::{delete_product, find_product, list_products, save_product};
use marquee_services::gift_cards::sales;
use marquee_services::problem::Problem;
use marquee_views::gift_cards::sold_cards::cards_pdf_response;
use marquee_views::holds::body::HoldBody;
use marquee_views::holds::selection::SeatResolver;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::constraints::constraints;
use crate::created::created_response;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::CARD_PRODUCTS, api_handler!(list_card_products))
        .api_route(&routes::CARD_PRODUCTS_POST, api_handler!(create_card_product))
        .api_route(&routes::CARD_PRODUCT_PUT, api_handler!(replace_card_product))
        .api_route(&routes::CARD_PRODUCT_DELETE, api_handler!(delete_card_product))
        .api_route(&routes::CARD_PRODUCT_HOLDS, api_handler!(hold_cards))
        .api_route(&routes::BOOKING_CARDS_PDF, api_handler!(download_cards_pdf))
}

/// A gift card or pass to sell. Specify exactly one of `gift_card` and `pass`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct CardProductForm {
    /// The name that buyers see.
    name: String,
    /// The ISO 4217 code of all amounts. It cannot change.
    currency: String,
    /// The amounts of a gift card.
    gift_card: Option<GiftCardOffer>,
    /// The visits of a pass.
    pass: Option<PassOffer>,
    /// Days from payment to expiry. By default, cards never expire.
    valid_days: Option<u16>,
    /// Whether it can be bought. Defaults to true.
    on_sale: Option<bool>,
}

constraints!(CardProductForm {
    name: non_blank_line(NAME_CHARS_MAX),
    currency: currency_code(),
    valid_days: number_range(1..=u16::MAX)
});

/// The amounts for which a gift card is sold, in minor units.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct GiftCardOffer {
    /// The amounts that shops and tills offer first.
    #[serde(default)]
    suggested_amounts: Vec<i64>,
    /// The lowest amount.
    min_amount: i64,
    /// The highest amount.
    max_amount: i64,
}

constraints!(GiftCardOffer {
    suggested_amounts: array_of(0..=SUGGESTED_AMOUNTS_MAX, number_range(1..=CARD_VALUE_MAX)),
    min_amount: number_range(1..=CARD_VALUE_MAX),
    max_amount: number_range(1..=CARD_VALUE_MAX)
});

/// A pass, which costs `visits` times `visit_value`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct PassOffer {
    /// The number of admissions. It cannot change.
    visits: u16,
    /// The value of one admission, in minor units.
    visit_value: i64,
    /// The most admissions that one pass pays for at one performance.
    visits_per_performance: u16,
    /// The highest ticket price that a visit covers, in minor units. The holder pays the excess. Null covers any price.
    covers_up_to: Option<i64>,
}

constraints!(PassOffer {
    visits: number_range(1..=VISITS_MAX),
    visit_value: number_range(1..=CARD_VALUE_MAX / i64::from(VISITS_MAX)),
    visits_per_performance: number_range(1..=VISITS_MAX)
});

/// A gift card or pass that a venue sells.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = CardProduct)]
struct CardProductBody {
    /// Unique id of the product. Its holds and bookings have it as their `performance_id`.
    id: String,
    /// The name that buyers see.
    name: String,
    /// The ISO 4217 code of all amounts.
    currency: String,
    /// Null for a pass.
    gift_card: Option<GiftCardOffer>,
    /// Null for a gift card.
    pass: Option<PassOffer>,
    /// Days from payment to expiry. Null if cards never expire.
    valid_days: Option<u16>,
    /// Whether it can be bought.
    on_sale: bool,
}

/// All products of a venue.
#[derive(Debug, Serialize, ToSchema)]
struct CardProductList {
    /// The products, gift cards first.
    items: Vec<CardProductBody>,
}

/// The cards to buy.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct CardHoldForm {
    /// The value of each gift card, in minor units. Omit it for a pass.
    amount: Option<i64>,
    /// The number of cards. Defaults to 1.
    quantity: Option<u16>,
    /// A message to print on each card.
    message: Option<String>,
}

constraints!(CardHoldForm {
    amount: number_range(1..=CARD_VALUE_MAX),
    quantity: number_range(1..=CARDS_PER_ORDER_MAX),
    message: optional_text(MESSAGE_CHARS_MAX)
});

/// List a venue's gift cards and passes
///
/// Returns the products on sale. The venue's team also gets the others.
#[utoipa::path(
    get, operation_id = "list_card_products", path = routes::CARD_PRODUCTS.path, tag = "selling",
    params(("id" = String, Path, description = "The venue")),
    responses((status = 200, description = "The products", body = CardProductList)),
)]
async fn list_card_products(
    Id(venue): Id<VenueId>,
    context: RequestContext,
) -> Result<axum::Json<CardProductList>, Problem> {
    let products = list_products(&context, venue)?;
    let items = products.iter().map(|(id, product)| CardProductBody::new(*id, product)).collect();
    Ok(axum::Json(CardProductList { items }))
}

/// Offer a gift card or pass
///
/// It sells online and at the venue's tills, and pays only for the owner's performances at this venue.
#[utoipa::path(
    post, operation_id = "create_card_product", path = routes::CARD_PRODUCTS_POST.path, tag = "selling",
    params(("id" = String, Path, description = "The venue")),
    request_body = CardProductForm,
    responses((status = 201, description = "The new product", body = CardProductBody)),
)]
async fn create_card_product(
    Id(venue): Id<VenueId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<CardProductForm>,
) -> Result<(StatusCode, axum::Json<CardProductBody>), Problem> {
    let (id, product) = save_product(&context, idempotency.key(), venue, None, form.into_product()?).await?;
    Ok((StatusCode::CREATED, axum::Json(CardProductBody::new(id, &product))))
}

/// Replace a gift card or pass product
///
/// Cards that are already valid keep their value and expiry.
#[utoipa::path(
    put, operation_id = "replace_card_product", path = routes::CARD_PRODUCT_PUT.path, tag = "selling",
    params(("id" = String, Path, description = "The product")),
    request_body = CardProductForm,
    responses((status = 200, description = "The changed product", body = CardProductBody)),
)]
async fn replace_card_product(
    Id(id): Id<PerformanceId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<CardProductForm>,
) -> Result<axum::Json<CardProductBody>, Problem> {
    let (venue, _previous) = find_product(&context, id)?;
    let (id, product) =
        save_product(&context, idempotency.key(), venue, Some(id), form.into_product()?).await?;
    Ok(axum::Json(CardProductBody::new(id, &product)))
}

/// Delete a gift card or pass product
///
/// A product with orders cannot be deleted. Take it off sale instead.
#[utoipa::path(
    delete, operation_id = "delete_card_product", path = routes::CARD_PRODUCT_DELETE.path, tag = "selling",
    params(("id" = String, Path, description = "The product")),
    responses((status = 204, description = "The product was deleted")),
)]
async fn delete_card_product(
    Id(id): Id<PerformanceId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    delete_product(&context, idempotency.key(), id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Hold gift cards or passes
///
/// Book the hold like one for seats, alone or with others. Each card is one entry of its `areas`.
#[utoipa::path(
    post, operation_id = "hold_cards", path = routes::CARD_PRODUCT_HOLDS.path, tag = "selling",
    params(("id" = String, Path, description = "The product")),
    request_body = CardHoldForm,
    responses((status = 201, description = "The cards are held", body = HoldBody<'_>)),
)]
async fn hold_cards(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<CardHoldForm>,
) -> Result<Response, Problem> {
    let secret = guest_tokens::new_secret(&idempotency);
    let mut request = CardHoldRequest::new(id, context.hold_owner(secret), secret);
    request.amount = form.amount;
    request.quantity = form.quantity.unwrap_or(1);
    request.message = form.message.unwrap_or_default();
    let held = sales::hold_cards(&context, idempotency.key(), request).await?;
    let resolver = SeatResolver::for_published_or_draft(&app, id)?;
    created_response(format!("/v1/holds/{}", held.hold), &resolver.render_new_hold(&held, secret))
}

/// Download a booking's gift cards and passes
///
/// Returns a PDF with one page for each valid card of the booking's purchase, with its code and message.
#[utoipa::path(
    get, operation_id = "gift_cards_pdf", path = routes::BOOKING_CARDS_PDF.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The order"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
    ),
    responses((status = 200, description = "The cards", content_type = "application/pdf")),
)]
async fn download_cards_pdf(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    context: RequestContext,
) -> Result<Response, Problem> {
    cards_pdf_response(&app, &context, id).await
}

impl CardProductForm {
    fn into_product(self) -> Result<CardProduct, Problem> {
        let kind = match (self.gift_card, self.pass) {
            (Some(GiftCardOffer { suggested_amounts, min_amount, max_amount }), None) => {
                CardProductKind::GiftCard { suggested: suggested_amounts, min: min_amount, max: max_amount }
            }
            (None, Some(PassOffer { visits, visit_value, visits_per_performance, covers_up_to })) => {
                CardProductKind::Pass {
                    visits,
                    visit_value,
                    per_performance: visits_per_performance,
                    covers_up_to,
                }
            }
            _none_or_both => {
                return Err(Problem::invalid("", "specify exactly one of \"gift_card\" and \"pass\""));
            }
        };
        let mut product = CardProduct::new(self.name, parse_currency(&self.currency)?, kind);
        product.valid_days = self.valid_days;
        product.is_on_sale = self.on_sale.unwrap_or(true);
        Ok(product)
    }
}

impl CardProductBody {
    fn new(id: PerformanceId, product: &CardProduct) -> Self {
        let mut body = Self {
            id: id.to_string(),
            name: product.name.clone(),
            currency: product.currency.to_string(),
            gift_card: None,
            pass: None,
            valid_days: product.valid_days,
            on_sale: product.is_on_sale,
        };
        if let CardProductKind::GiftCard { ref suggested, min, max } = product.kind {
            body.gift_card = Some(GiftCardOffer {
                suggested_amounts: suggested.clone(),
                min_amount: min,
                max_amount: max,
            });
        } else if let CardProductKind::Pass { visits, visit_value, per_performance, covers_up_to } =
            product.kind
        {
            body.pass = Some(PassOffer {
                visits,
                visit_value,
                visits_per_performance: per_performance,
                covers_up_to,
            });
        }
        body
    }
}
