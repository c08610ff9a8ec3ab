//! The JSON form of a hold.

use marquee_formats::timestamps::format_timestamp;
use marquee_http::credentials::guest_tokens;
use marquee_ledger::command::{PlacedHold, PricedSeat, SeatOrArea, Secret};
use marquee_ledger::pricing::PricingRefusal;
use marquee_ledger::{Currency, Hold, HoldId, Money, OrderId, PerformanceId};
use marquee_services::problem::Problem;
use serde::Serialize;
use utoipa::ToSchema;

use crate::exchanges::body::ExchangeBody;
use crate::holds::selection::SeatResolver;
use crate::orders::lines::{OrderLineBody, PriceBreakdown, TaxTotalBody};
use crate::references::MoneyBody;

/// A hold.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Hold)]
pub struct HoldBody<'a> {
    /// Unique id of the hold.
    #[schema(value_type = String, example = "hld_01kc0000000000000000000000")]
    id: HoldId,
    /// Access token for the hold. Store it for later requests.
    token: String,
    /// The performance.
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// The held numbered seats.
    seats: Vec<HeldSeatBody<'a>>,
    /// The held general-admission tickets, one entry each.
    areas: Vec<HeldAreaBody<'a>>,
    /// Expiry time.
    expires_at: String,
    /// The amount that the buyer will pay.
    total: MoneyBody,
    /// The total without tax. Null if the tax is not recorded.
    net: Option<MoneyBody>,
    /// The tax in the total. Null if the tax is not recorded.
    tax: Option<MoneyBody>,
    /// The sums of the lines by tax rate.
    tax_totals: Vec<TaxTotalBody>,
    /// The promo code that was applied.
    pub promo_code: Option<String>,
    /// The items that sum to the total. Empty if the tax is not recorded.
    lines: Vec<OrderLineBody>,
    /// The order placed for this hold, while its payment is pending.
    #[schema(value_type = Option<String>)]
    order_id: Option<OrderId>,
    /// The tickets that these seats replace, and the difference. Present only for an exchange.
    #[serde(skip_serializing_if = "Option::is_none")]
    exchange: Option<ExchangeBody>,
}

/// A held seat.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = HeldSeat)]
struct HeldSeatBody<'a> {
    /// The seat.
    id: String,
    /// The section's name.
    section: &'a str,
    /// The row.
    row: &'a str,
    /// The seat's number.
    number: &'a str,
    /// `wheelchair` for a wheelchair space, or `companion` for a companion seat. Otherwise omitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    seat_kind: Option<&'static str>,
    /// The price category's key.
    price_category: &'a str,
    /// The concession's key.
    concession: &'a str,
    /// Price of the seat.
    price: MoneyBody,
}

/// A held general-admission ticket.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = HeldArea)]
struct HeldAreaBody<'a> {
    /// The area.
    area: String,
    /// The area's name.
    name: &'a str,
    /// The concession's key.
    concession: &'a str,
    /// Price of the ticket.
    price: MoneyBody,
}

impl SeatResolver {
    /// Converts one concession key for each of a hold's `seats` to the ledger's indexes.
    ///
    /// # Errors
    /// If the number of keys differs from `seats`, or a key is unknown.
    pub fn resolve_seat_concessions(&self, keys: &[String], seats: usize) -> Result<Vec<u8>, Problem> {
        if keys.len() != seats {
            // The cast is safe: a hold has at most 200 seats.
            return Err(PricingRefusal::TicketTypeCount(seats as u32).into());
        }
        let keys = keys.iter().enumerate();
        keys.map(|(at, key)| self.resolve_concession(Some(key), || format!("/concessions/{at}"))).collect()
    }

    /// Describes a hold that was just placed. The body includes `secret` as the hold's token.
    pub fn render_new_hold(&self, held: &PlacedHold, secret: Secret) -> HoldBody<'_> {
        let (seats, areas) = self.render_held_seats(&held.places, held.total.currency);
        let PriceBreakdown { net, tax, tax_totals, promo_code, lines } =
            PriceBreakdown::new(held.pricing.as_deref(), held.total.currency);
        HoldBody {
            id: held.hold,
            token: guest_tokens::encode(secret),
            performance_id: self.performance.id,
            seats,
            areas,
            expires_at: format_timestamp(held.expires_at_ms),
            total: MoneyBody::new(held.total.amount, held.total.currency),
            net,
            tax,
            tax_totals,
            promo_code,
            lines,
            order_id: None,
            exchange: held
                .exchange
                .as_deref()
                .map(|old| ExchangeBody::new(old, held.total.amount, held.total.currency)),
        }
    }

    /// Describes a stored hold, with its token and its order, if it has one.
    pub fn render_hold(&self, id: HoldId, hold: Hold) -> HoldBody<'_> {
        let total = Money { amount: hold.total(), currency: self.performance.sale.currency };
        let Hold { places, expires_at_ms, pricing, exchange, .. } = hold;
        let held = PlacedHold { hold: id, places, total, expires_at_ms, pricing, exchange };
        HoldBody { order_id: hold.order, ..self.render_new_hold(&held, hold.secret) }
    }

    fn render_held_seats(
        &self,
        places: &[PricedSeat],
        currency: Currency,
    ) -> (Vec<HeldSeatBody<'_>>, Vec<HeldAreaBody<'_>>) {
        let mut seats = Vec::with_capacity(places.len());
        let mut areas = Vec::new();
        let tag = self.map.id_prefix();
        for priced in places {
            let price = MoneyBody::new(priced.price, currency);
            let concession = self.concession_key(priced.concession);
            match priced.place {
                SeatOrArea::Seat(index) => {
                    let label = self.map.seat(index);
                    seats.push(HeldSeatBody {
                        id: tag.seat_id(index).to_string(),
                        section: label.map_or("", |label| label.section),
                        row: label.map_or("", |label| label.row),
                        number: label.map_or("", |label| label.number),
                        seat_kind: label.and_then(|label| label.kind_name()),
                        price_category: self.map.category(priced.category),
                        concession,
                        price,
                    });
                }
                SeatOrArea::Area(index) => areas.push(HeldAreaBody {
                    area: tag.area_id(index).to_string(),
                    name: self.map.area(index).map_or("", |(area, _section)| &area.name),
                    concession,
                    price,
                }),
            }
        }
        (seats, areas)
    }

    fn concession_key(&self, index: u8) -> &str {
        self.performance.sale.concessions.get(usize::from(index)).map_or("", String::as_str)
    }
}
