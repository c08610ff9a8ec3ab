//! Quotes: the amounts of a trade before a till makes it. They come from the till's own ledger, so they work offline.

use marquee_http::extract::Json;
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::box_office::payments::PaymentTotals;
use marquee_ledger::box_office::till_basket::BasketAmounts;
use marquee_ledger::catalog::terms::PRICE_MAX;
use marquee_ledger::checkout::input::HoldOptions;
use marquee_ledger::command::{PricedSeat, SeatOrArea};
use marquee_ledger::ids::TICKETS_PER_ORDER_MAX;
use marquee_ledger::pricing::{MAX_RULES, MAX_TEXT_CHARS, tax_totals};
use marquee_ledger::{HoldId, OrderId, PerformanceId, Refusal, TicketId};
use marquee_services::box_office::tills::quotes::{QuotedReturn, QuotedSale, TransactionQuote};
use marquee_services::box_office::tills::{baskets, quotes};
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::input::validate_line;
use marquee_state::sanitize::normalize_promo_code;
use marquee_views::holds::selection::SeatResolver;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::baskets::TillBasketForm;
use super::order_lines::{ReceiptItem, ReceiptTax};
use super::tills::{TenderType, TillContext};
use crate::constraints::constraints;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::TILL_QUOTES, api_handler!(quote_transaction))
}

/// A sale, a return, or both, to price.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct TillQuoteForm {
    sale: Option<QuotedSaleForm>,
    #[serde(rename = "return")]
    back: Option<QuotedReturnForm>,
    /// Takes the place of `sale` and `return`. Its quote runs all checks of the trade.
    basket: Option<TillBasketForm>,
    /// Whether the sale replaces the returned tickets. See the trade's `is_exchange`.
    #[serde(default)]
    is_exchange: bool,
    tender: TenderType,
    /// The card part of a `split` sale, in minor units.
    card: Option<i64>,
}

constraints!(TillQuoteForm { card: number_range(0..=PRICE_MAX) });

/// The tickets to price, or a reservation.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct QuotedSaleForm {
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// One entry per ticket. Ignored for a reservation, unless `changes_reservation` is true.
    #[serde(default)]
    tickets: Vec<QuotedTicketForm>,
    #[schema(value_type = Option<String>)]
    reservation_id: Option<HoldId>,
    /// Whether `tickets` replace the reserved ones, as in a sale with both `selection` and `reservation_id`.
    #[serde(default)]
    changes_reservation: bool,
    /// A promo code in any letter case.
    promo_code: Option<String>,
    /// Add-ons to sell with the tickets.
    #[serde(default)]
    add_ons: Vec<TillAddOnForm>,
    /// A donation in minor units.
    donation: Option<i64>,
}

constraints!(QuotedSaleForm {
    performance_id: prefixed_id(PerformanceId::PREFIX),
    reservation_id: prefixed_id(HoldId::PREFIX),
    tickets: max_items(TICKETS_PER_ORDER_MAX),
    promo_code: optional_line(MAX_TEXT_CHARS),
    add_ons: max_items(MAX_RULES),
    donation: number_range(0..=PRICE_MAX)
});

/// A ticket to price.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct QuotedTicketForm {
    /// The price category's key.
    price_category: String,
    /// The concession's key. Defaults to the performance's first concession.
    concession: Option<String>,
}

/// The tickets whose return to price.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct QuotedReturnForm {
    #[schema(value_type = String)]
    booking_id: OrderId,
    /// Defaults to all valid tickets.
    #[schema(value_type = Option<Vec<String>>)]
    ticket_ids: Option<Vec<TicketId>>,
}

constraints!(QuotedReturnForm {
    booking_id: prefixed_id(OrderId::PREFIX),
    ticket_ids: each_item(prefixed_id(TicketId::PREFIX))
});

/// Some units of an add-on.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct TillAddOnForm {
    /// The add-on's key.
    key: String,
    /// Number of units.
    quantity: u16,
}

constraints!(TillAddOnForm { key: optional_line(MAX_TEXT_CHARS), quantity: at_most(u16::MAX) });

/// The amounts of a trade, in minor units. Payouts are negative.
#[derive(Debug, Serialize, ToSchema)]
struct TillQuote {
    /// The sale's total minus `credit`, before cash rounding. Send it as the trade's `expected`.
    amount: i64,
    /// The amount that the till refunds or credits for the return. In an exchange, it includes the value of the old
    /// tickets that pays for the new ones.
    credit: i64,
    /// The `tender` that the trade must have because the till refunds money. Null if it refunds none.
    refund_tender: Option<String>,
    /// The amount that the payment gateway refunds for a return, in addition to `credit`. It is 0 with `is_exchange`.
    online_refund: i64,
    /// The part of `amount` that is settled in cash.
    cash: i64,
    /// The part of `amount` that is settled by card.
    card: i64,
    /// The cash that changes hands beyond `cash`, because of cash rounding.
    rounding: i64,
    /// The sum that gift cards and passes pay, in addition to `amount`.
    gift_cards: i64,
    /// The all-in price of each ticket of the sale.
    ticket_prices: Vec<i64>,
    /// The order lines of the sale.
    items: Vec<ReceiptItem>,
    /// The sale's tax by rate. Empty if nothing is taxed.
    tax: Vec<ReceiptTax>,
}

impl From<BasketAmounts> for TillQuote {
    fn from(amounts: BasketAmounts) -> Self {
        let PaymentTotals { cash, card, rounding } = amounts.payments.iter().collect();
        let price: i64 = amounts.lines.iter().map(|line| line.net + line.tax).sum();
        Self {
            amount: amounts.amount,
            credit: price - amounts.cards.max(0) - amounts.amount,
            refund_tender: None,
            online_refund: 0,
            cash,
            card,
            rounding,
            gift_cards: amounts.cards,
            ticket_prices: amounts.prices,
            items: ReceiptItem::list(&amounts.lines),
            tax: ReceiptTax::list(&tax_totals(&amounts.lines)),
        }
    }
}

impl From<TransactionQuote> for TillQuote {
    fn from(quote: TransactionQuote) -> Self {
        let PaymentTotals { cash, card, rounding } = quote.totals;
        Self {
            amount: quote.amount,
            credit: quote.credit,
            refund_tender: quote.refund_tender,
            online_refund: quote.online_refund,
            cash,
            card,
            rounding,
            gift_cards: quote.gift_cards,
            ticket_prices: quote.sold.places.iter().map(|place| place.price).collect(),
            items: ReceiptItem::list(quote.sold.lines()),
            tax: ReceiptTax::list(&tax_totals(quote.sold.lines())),
        }
    }
}

/// Converts a sale's code, add-ons and donation. The ledger checks them against the sales rules.
pub(super) fn sale_options(
    promo_code: Option<&str>,
    add_ons: &[TillAddOnForm],
    donation: Option<i64>,
) -> Result<Option<Box<HoldOptions>>, Problem> {
    if add_ons.len() > MAX_RULES {
        return Err(Problem::invalid("/add_ons", &format!("at most {MAX_RULES} add-ons")));
    }
    let add_on = |form: &TillAddOnForm| -> Result<(String, u16), Problem> {
        Ok((validate_line(&form.key, "/add_ons", MAX_TEXT_CHARS)?, form.quantity))
    };
    let code = validate_line(promo_code.unwrap_or_default(), "/promo_code", MAX_TEXT_CHARS)?;
    let options = HoldOptions {
        promo_code: normalize_promo_code(&code),
        add_ons: add_ons.iter().map(add_on).collect::<Result<_, _>>()?,
        donation: donation.unwrap_or(0),
    };
    Ok(options.boxed())
}

/// Get a quote for a sale, return or exchange
///
/// Uses the same calculation as the trade, and changes nothing. It does not check that seats are free or that the
/// clerk may make the trade.
#[utoipa::path(
    post, operation_id = "quote_trade", path = routes::TILL_QUOTES.path, tag = "box office", request_body = TillQuoteForm,
    params(("id" = String, Path, description = "The till's id")),
    responses((status = 200, description = "The amounts and order lines", body = TillQuote)),
)]
async fn quote_transaction(
    at: TillContext,
    Json(form): Json<TillQuoteForm>,
) -> Result<axum::Json<TillQuote>, Problem> {
    let tender = form.tender.to_tender(form.card, None, String::new())?;
    if let Some(basket) = form.basket {
        let request = at.basket(basket, tender, form.sale.is_some() || form.back.is_some())?;
        return Ok(axum::Json(baskets::quote_basket(&at.clerk, request).await?.into()));
    }
    let sale = form.sale.map(|sale| QuotedSale {
        performance: sale.performance_id,
        reservation: sale.reservation_id,
        items: sale.to_items(&at.app),
    });
    let back = form.back.map(|back| QuotedReturn { order: back.booking_id, tickets: back.ticket_ids });
    let quote = if form.is_exchange { quotes::quote_exchange } else { quotes::quote_transaction };
    Ok(axum::Json(quote(&at.clerk, sale, back.as_ref(), &tender)?.into()))
}

impl QuotedSaleForm {
    fn to_items(&self, app: &App) -> Result<(Vec<PricedSeat>, Option<Box<HoldOptions>>), Problem> {
        if self.tickets.len() > TICKETS_PER_ORDER_MAX {
            return Err(Refusal::TooManyPlaces { max: TICKETS_PER_ORDER_MAX as u32 }.into());
        }
        let shop = SeatResolver::for_published(app, self.performance_id)?;
        let seat = |ticket: &QuotedTicketForm| {
            let concession = match &ticket.concession {
                Some(key) => shop.performance.sale.concessions.iter().position(|known| known == key)?,
                None => 0,
            };
            Some(PricedSeat {
                place: SeatOrArea::Area(0),
                category: shop.map.category_index(&ticket.price_category)?,
                concession: u8::try_from(concession).ok()?,
                price: 0,
            })
        };
        let seats: Option<Vec<PricedSeat>> = self.tickets.iter().map(seat).collect();
        let mut seats = seats.ok_or_else(|| Problem::new(kinds::UNKNOWN_PRICE))?;
        if self.reservation_id.is_some() && !self.changes_reservation {
            seats.clear();
        }
        Ok((seats, sale_options(self.promo_code.as_deref(), &self.add_ons, self.donation)?))
    }
}
