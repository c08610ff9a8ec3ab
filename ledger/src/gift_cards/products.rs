//! Gift cards and passes as products for sale.
//!
//! An order needs a performance, so each product is an *undated performance* with the product's id, and each card is
//! one of its standing tickets. Checkout, tills, payments and refunds then need no second path. The performance has no
//! ticket prices, so only `CardProduct::price_cards` can price a sale of it.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::box_office::counter_pricing::PricedSale;
use crate::catalog::terms::{RefundPolicy, Terms};
use crate::command::{Holder, PricedSeat, SeatOrArea, Secret};
use crate::ids::{EventId, HallId, PerformanceId};
use crate::money::currency::Currency;
use crate::orders::order::Order;
use crate::pricing::Pricing;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::read::Reader;

/// The start time in the terms of an undated performance. It lies in the year 9000, so no deadline that depends on it
/// ever passes. It must never be displayed.
pub const UNDATED_MS: u64 = 221_859_000_000_000;
/// Maximum value of a card or pass, in minor units.
pub const CARD_VALUE_MAX: i64 = 1_000_000_000;
/// Maximum number of cards in one order.
pub const CARDS_PER_ORDER_MAX: u16 = 20;
/// Maximum length of a buyer's message, in characters.
pub const MESSAGE_CHARS_MAX: usize = 300;
/// Maximum length of a product's name, in characters.
pub const NAME_CHARS_MAX: usize = 60;
/// Maximum number of suggested amounts.
pub const SUGGESTED_AMOUNTS_MAX: usize = 6;
/// Maximum number of visits on a pass.
pub const VISITS_MAX: u16 = 100;

const MINUTE_MS: u64 = 60_000;
const DAY_MS: u64 = 24 * 60 * MINUTE_MS;
/// A product has no stored event or hall. Their ids are the product's with this ordinal, which no generated id has.
const DERIVED_ORDINAL: u128 = 0xff;

/// A gift card or pass that a venue offers. Changing it does not affect cards that are already valid.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 5)]
pub struct CardProduct {
    /// The name that buyers see.
    pub name: String,
    /// The currency of all amounts. It never changes.
    pub currency: Currency,
    /// The value of a card.
    pub kind: CardProductKind,
    /// Days from a card's activation to its expiry. With `None`, it never expires.
    pub valid_days: Option<u16>,
    /// Whether new sales are accepted.
    pub is_on_sale: bool,
}

/// The value of a product's cards. Amounts are in minor units. A product never changes its variant.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum CardProductKind {
    /// A card for an amount that the buyer chooses.
    #[stored(since = 20, fields = 3)]
    GiftCard {
        /// The amounts that shops and tills offer first.
        suggested: Vec<i64>,
        /// The lowest amount.
        min: i64,
        /// The highest amount.
        max: i64,
    },
    /// A card for a number of admissions, which costs `visits * visit_value`.
    #[stored(since = 20, fields = 4)]
    Pass {
        /// The number of admissions. It never changes, so a sale's price determines its value per visit.
        visits: u16,
        /// The amount that one admission pays.
        visit_value: i64,
        /// The most admissions that one pass pays for at one performance.
        per_performance: u16,
        /// The highest ticket price that a visit covers; the holder pays the excess. `None` covers any price.
        covers_up_to: Option<i64>,
    },
}

/// The field that makes a [`CardProduct`] invalid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InvalidProduct {
    /// The name is empty or too long.
    Name,
    /// The validity is zero days.
    ValidDays,
    /// The bounds are reversed or not positive.
    Bounds,
    /// There are too many suggested amounts, or one is out of bounds.
    Suggested,
    /// The number of visits is out of range.
    Visits,
    /// The value per visit is not positive.
    VisitValue,
    /// The limit per performance is zero or above the number of visits.
    PerPerformance,
    /// The covered price is below the value per visit.
    CoversUpTo,
    /// A card's value could exceed [`CARD_VALUE_MAX`].
    TooHigh,
}

/// Arguments of [`Command::HoldCards`](crate::Command::HoldCards).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 6)]
pub struct CardHoldRequest {
    /// The product's id.
    pub product: PerformanceId,
    /// The customer who will own the hold.
    pub holder: Holder,
    /// Secret that gives access to the hold.
    pub secret: Secret,
    /// The value of each card, in minor units. A pass needs none.
    pub amount: Option<i64>,
    /// The number of cards.
    pub quantity: u16,
    /// The text to print on each card. May be empty.
    pub message: String,
}

/// The message of an open hold. Its order stores a copy.
#[derive(Stored, Deserialize)]
#[stored(since = 20)]
pub(crate) struct HeldCardMessage(pub(crate) String);

impl CardProduct {
    /// Returns a product that is on sale, and whose cards never expire.
    #[must_use]
    pub const fn new(name: String, currency: Currency, kind: CardProductKind) -> Self {
        Self { name, currency, kind, valid_days: None, is_on_sale: true }
    }

    /// Returns the number of visits of a pass, or `None` for a gift card.
    #[must_use]
    pub const fn visits(&self) -> Option<u16> {
        match self.kind {
            CardProductKind::GiftCard { .. } => None,
            CardProductKind::Pass { visits, .. } => Some(visits),
        }
    }

    /// Returns the price of one card, or `None` if the product is not sold for `amount`. A pass needs no amount.
    #[must_use]
    pub fn price(&self, amount: Option<i64>) -> Option<i64> {
        match self.kind {
            CardProductKind::GiftCard { min, max, .. } => {
                amount.filter(|amount| (min..=max).contains(amount))
            }
            CardProductKind::Pass { visits, visit_value, .. } => {
                let price = visit_value.saturating_mul(i64::from(visits));
                amount.is_none_or(|amount| amount == price).then_some(price)
            }
        }
    }

    /// Prices a sale on any channel. It has no tax, fees or discounts.
    ///
    /// # Errors
    /// If the product is not on sale, or the amount or quantity is out of range.
    pub(crate) fn price_cards(
        &self,
        amount: Option<i64>,
        quantity: u16,
        now_ms: u64,
    ) -> Result<PricedSale, Refusal> {
        if !self.is_on_sale {
            return Err(Refusal::SaleOver);
        }
        if quantity == 0 {
            return Err(Refusal::EmptySelection);
        }
        if quantity > CARDS_PER_ORDER_MAX {
            return Err(Refusal::TooManyPlaces { max: CARDS_PER_ORDER_MAX.into() });
        }
        let price = self.price(amount).ok_or(Refusal::UnknownPrice)?;
        let card = PricedSeat { place: SeatOrArea::Area(0), category: 0, concession: 0, price };
        let places = vec![card; usize::from(quantity)];
        let pricing = Some(Box::new(Pricing::plain(&places, now_ms)));
        Ok(PricedSale { places, pricing })
    }

    /// Returns the expiry of a card that becomes valid at the given time, in Unix milliseconds.
    #[must_use]
    pub fn expires_at_ms(&self, activated_at_ms: u64) -> Option<u64> {
        self.valid_days.map(|days| activated_at_ms.saturating_add(u64::from(days) * DAY_MS))
    }

    /// Checks the limits of all fields.
    ///
    /// # Errors
    /// Returns the first invalid field.
    pub fn check(&self) -> Result<(), InvalidProduct> {
        let require = |is_valid: bool, field: InvalidProduct| is_valid.then_some(()).ok_or(field);
        require((1..=NAME_CHARS_MAX).contains(&self.name.chars().count()), InvalidProduct::Name)?;
        require(self.valid_days != Some(0), InvalidProduct::ValidDays)?;
        match self.kind {
            CardProductKind::GiftCard { ref suggested, min, max } => {
                require(0 < min && min <= max, InvalidProduct::Bounds)?;
                require(max <= CARD_VALUE_MAX, InvalidProduct::TooHigh)?;
                let are_sold = suggested.iter().all(|amount| (min..=max).contains(amount));
                require(are_sold && suggested.len() <= SUGGESTED_AMOUNTS_MAX, InvalidProduct::Suggested)
            }
            CardProductKind::Pass { visits, visit_value, per_performance, covers_up_to } => {
                require((1..=VISITS_MAX).contains(&visits), InvalidProduct::Visits)?;
                require(visit_value <= CARD_VALUE_MAX / i64::from(VISITS_MAX), InvalidProduct::TooHigh)?;
                require(visit_value > 0, InvalidProduct::VisitValue)?;
                require(
                    covers_up_to.is_none_or(|covered| covered >= visit_value),
                    InvalidProduct::CoversUpTo,
                )?;
                require((1..=visits).contains(&per_performance), InvalidProduct::PerPerformance)
            }
        }
    }

    /// Returns whether an update keeps the fields on which open holds and unpaid orders rely.
    #[must_use]
    pub fn can_replace(&self, previous: &Self) -> bool {
        self.currency == previous.currency && self.visits() == previous.visits()
    }

    /// Returns the terms of the product's undated performance.
    #[must_use]
    pub fn terms(&self, id: PerformanceId) -> Terms {
        Terms {
            event: EventId::for_card_product(id),
            hall: HallId(id.0 | DERIVED_ORDINAL),
            layout_version: 1,
            starts_at_ms: UNDATED_MS,
            on_sale_from_ms: 0,
            on_sale_until_ms: UNDATED_MS,
            currency: self.currency,
            concessions: vec![String::new()],
            prices: Vec::new(),
            refund: RefundPolicy { until_ms_before: 0, share_basis_points: 10_000, halves_up: false },
            ticket_limit: 0,
            hold_ms: 15 * MINUTE_MS,
            extension_ms: 10 * MINUTE_MS,
            payment_ms: 10 * MINUTE_MS,
            occupancy: None,
            rules: None,
        }
    }
}

impl CardHoldRequest {
    /// Returns a request for one card, without an amount or message.
    #[must_use]
    pub const fn new(product: PerformanceId, holder: Holder, secret: Secret) -> Self {
        Self { product, holder, secret, amount: None, quantity: 1, message: String::new() }
    }
}

impl EventId {
    /// Returns the id that a product's orders have in place of an event's.
    #[must_use]
    pub const fn for_card_product(product: PerformanceId) -> Self {
        Self(product.0 | DERIVED_ORDINAL)
    }

    /// Returns whether the id stands for a product. Real events belong to no venue.
    #[must_use]
    pub const fn is_card_product(self) -> bool {
        self.partition() != 0 && self.0 & DERIVED_ORDINAL == DERIVED_ORDINAL
    }
}

impl Terms {
    /// Returns whether these are the terms of a [`CardProduct`].
    #[must_use]
    pub const fn is_undated(&self) -> bool {
        self.event.is_card_product()
    }

    /// Returns the start time, unless the performance is undated.
    #[must_use]
    pub fn start_ms(&self) -> Option<u64> {
        (!self.is_undated()).then_some(self.starts_at_ms)
    }
}

impl Order {
    /// Returns whether the order's tickets are gift cards or passes. It then has no show, date or seats.
    #[must_use]
    pub const fn is_card_sale(&self) -> bool {
        self.event.is_card_product()
    }
}

impl Reader<'_> {
    /// Returns the product with this id.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn card_product(&self, id: PerformanceId) -> Result<Option<CardProduct>, FatalError> {
        Ok(self.performance_record(id)?.and_then(|record| record.card_product.as_deref().cloned()))
    }
}
