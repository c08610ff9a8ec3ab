//! Quotes: the amounts of a trade before a till makes it. They come from the till's own ledger, so they work offline.

use marquee_ledger::checkout::HoldOptions;
use marquee_ledger::command::{CancellingParty, PricedSeat, SeatOrArea};
use marquee_ledger::exchange::ExchangeRefusal;
use marquee_ledger::ids::TICKETS_PER_ORDER_MAX;
use marquee_ledger::office::counter_pricing::{PricedSale, SaleQuery};
use marquee_ledger::office::payments::PaymentTotals;
use marquee_ledger::office::till::Tender;
use marquee_ledger::office::till_basket::BasketAmounts;
use marquee_ledger::office::till_exchange::PricedReturn;
use marquee_ledger::pricing::{MAX_RULES, MAX_TEXT_CHARS, tax_totals};
use marquee_ledger::quote::Payout;
use marquee_ledger::{HoldId, OfficeId, Order, OrderId, PerformanceId, Refusal, TicketId};
use marquee_services::office::{office_level, read_ledger, till_baskets};
use marquee_state::sanitize::normalize_promo_code;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::baskets::TillBasketForm;
use super::order_lines::{ReceiptItem, ReceiptTax};
use super::tills::{TenderType, TillContext};
use crate::extract::Json;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::selling::bookings::validate_line;
use crate::selling::selection::SeatResolver;
use crate::{App, Problem, kinds, routes};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::TILL_QUOTES, routes!(quote_trade))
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

/// The tickets to price, or a reservation.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct QuotedSaleForm {
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// One entry per ticket. Ignored for a reservation.
    #[serde(default)]
    tickets: Vec<QuotedTicketForm>,
    #[schema(value_type = Option<String>)]
    reservation_id: Option<HoldId>,
    /// A promo code in any letter case.
    promo_code: Option<String>,
    /// Add-ons to sell with the tickets.
    #[serde(default)]
    add_ons: Vec<TillAddOnForm>,
    /// A donation in minor units.
    donation: Option<i64>,
}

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

/// Some units of an add-on.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct TillAddOnForm {
    /// The add-on's key.
    key: String,
    /// Number of units.
    quantity: u16,
}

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
async fn quote_trade(
    at: TillContext,
    Json(form): Json<TillQuoteForm>,
) -> Result<axum::Json<TillQuote>, Problem> {
    let tender = form.tender.to_tender(form.card, None, String::new())?;
    if let Some(basket) = form.basket {
        let basket = at.basket(basket, tender, form.sale.is_some() || form.back.is_some())?;
        return Ok(axum::Json(
            till_baskets::quote_basket(&at.app.selling, &at.app.replica, basket).await?.into(),
        ));
    }
    let TillContext { app, till, .. } = at;
    let office = till.office();
    let session = read_ledger(&app.replica, |ledger| ledger.till(till))?.session;
    let increment = session.map_or(0, |session| session.cash_increment);
    let (sold, mut payments, returned) = if form.is_exchange {
        let (Some(sale), Some(back)) = (&form.sale, &form.back) else { return Err(incomplete_exchange()) };
        let order = exchanged_order(&app, office, Some(back.booking_id), Some(sale.performance_id))?;
        let tickets = back.indices(&order);
        let level = office_level(&app.replica, office);
        let priced = with_query(&app, sale, &tender, |query| {
            Ok(read_ledger(&app.replica, |ledger| {
                ledger.quote_till_exchange_at_level(level, order, &tickets, query, increment)
            })??)
        })?;
        (priced.sale, priced.payments, Some(priced.back))
    } else {
        let (sold, payments) = match &form.sale {
            Some(sale) => {
                let sold = with_query(&app, sale, &tender, |query| {
                    let level = office_level(&app.replica, office);
                    Ok(read_ledger(&app.replica, |ledger| {
                        ledger.quote_counter_sale_at_level(level, office, query)
                    })??)
                })?;
                let payments = tender.sale_payments(sold.total(), increment)?;
                (sold, payments)
            }
            None => (PricedSale { places: Vec::new(), pricing: None }, Vec::new()),
        };
        let returned = form.back.as_ref().map(|back| price_return(&app, office, back, increment));
        (sold, payments, returned.transpose()?)
    };
    let gift_cards = returned.as_ref().map_or(0, PricedReturn::paid_by_cards);
    let (mut credit, mut refund_tender) = (0, None);
    if let Some(returned) = returned {
        (credit, refund_tender) = (returned.lines.amount, returned.method);
        payments.extend(returned.lines.payments);
    }
    let amount = sold.total() - credit;
    let PaymentTotals { cash, card, rounding } = tender.totals(amount, &payments);
    Ok(axum::Json(TillQuote {
        amount,
        credit,
        refund_tender,
        online_refund: match &form.back {
            Some(back) if !form.is_exchange && office.is_venue_office() => online_refund(&app, office, back)?,
            _ => 0,
        },
        cash,
        card,
        rounding,
        gift_cards,
        ticket_prices: sold.places.iter().map(|place| place.price).collect(),
        items: ReceiptItem::list(sold.lines()),
        tax: ReceiptTax::list(&tax_totals(sold.lines())),
    }))
}

/// Loads the order whose tickets are exchanged for seats of `performance`, and checks the conditions that the ledger
/// cannot check.
pub(super) fn exchanged_order(
    app: &App,
    office: OfficeId,
    order: Option<OrderId>,
    performance: Option<PerformanceId>,
) -> Result<Order, Problem> {
    let (id, performance) = order.zip(performance).ok_or_else(incomplete_exchange)?;
    if !office.is_venue_office() {
        return Err(Problem::invalid(
            "/is_exchange",
            "needs the venue's own box office and feature level 12",
        ));
    }
    let order = load_order(app, office, id)?;
    if !app.selling.have_same_seller(order.performance, performance) {
        return Err(Refusal::from(ExchangeRefusal::OtherPerformance).into());
    }
    Ok(order)
}

fn incomplete_exchange() -> Problem {
    Problem::invalid("/is_exchange", "needs both a sale and a return")
}

/// Resolves the sale's tickets and options, and passes them to `price`.
fn with_query<T>(
    app: &App,
    form: &QuotedSaleForm,
    tender: &Tender,
    price: impl FnOnce(&SaleQuery<'_>) -> Result<T, Problem>,
) -> Result<T, Problem> {
    if form.tickets.len() > TICKETS_PER_ORDER_MAX {
        return Err(Refusal::TooManyPlaces { max: TICKETS_PER_ORDER_MAX as u32 }.into());
    }
    let shop = SeatResolver::for_published(app, form.performance_id)?;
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
    let seats: Option<Vec<PricedSeat>> = form.tickets.iter().map(seat).collect();
    let seats = seats.ok_or_else(|| Problem::new(kinds::UNKNOWN_PRICE))?;
    let options = sale_options(form.promo_code.as_deref(), &form.add_ons, form.donation)?;
    let query = SaleQuery {
        performance: form.performance_id,
        seats: &seats,
        reservation: form.reservation_id,
        tender,
        options: options.as_deref(),
        now_ms: app.replica.now_ms(),
    };
    price(&query)
}

fn price_return(
    app: &App,
    office: OfficeId,
    form: &QuotedReturnForm,
    increment: i64,
) -> Result<PricedReturn, Problem> {
    if let Some(void) =
        read_ledger(&app.replica, |ledger| ledger.quote_exchange_void(office, form.booking_id))?
    {
        return Ok(void);
    }
    let order = load_order(app, office, form.booking_id)?;
    quote_return(app, office, &order, &form.indices(&order), increment)
}

fn online_refund(app: &App, office: OfficeId, form: &QuotedReturnForm) -> Result<i64, Problem> {
    // An exchange that waits for its card payment has no order yet.
    let order = read_ledger(&app.replica, |ledger| ledger.office_order(office, form.booking_id))?;
    let Some(order) = order else { return Ok(0) };
    let tickets = form.indices(&order);
    if tickets.is_empty() {
        return Ok(0);
    }
    let purchase = app.selling.purchase_view(&order)?;
    let preview = purchase.preview_cancellation(&tickets, CancellingParty::Seller, None, app.now_ms())?;
    Ok(preview
        .payouts
        .iter()
        .filter(|(payout, _amount)| *payout == Payout::Gateway)
        .map(|(_payout, amount)| amount)
        .sum())
}

/// Prices the return of the valid tickets at the indices `tickets`.
pub(super) fn quote_return(
    app: &App,
    office: OfficeId,
    order: &Order,
    tickets: &[usize],
    increment: i64,
) -> Result<PricedReturn, Problem> {
    let level = office_level(&app.replica, office);
    Ok(read_ledger(&app.replica, |ledger| {
        ledger.quote_till_return_at_level(level, office, order, tickets, increment)
    })??)
}

fn load_order(app: &App, office: OfficeId, id: OrderId) -> Result<Order, Problem> {
    Ok(read_ledger(&app.replica, |ledger| ledger.office_order(office, id))?.ok_or(Refusal::UnknownOrder)?)
}

impl QuotedReturnForm {
    /// Returns the indices of the selected tickets that are valid.
    fn indices(&self, order: &Order) -> Vec<usize> {
        let mut tickets = order.valid_ticket_indices();
        if let Some(ids) = &self.ticket_ids {
            // The cast is safe, because an order has at most 200 tickets.
            tickets.retain(|index| ids.contains(&order.id.ticket(*index as u8)));
        }
        tickets
    }
}
