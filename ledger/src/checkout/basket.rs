//! Baskets: holds of one venue, seller and currency that are ordered together and paid once.
//!
//! Each hold becomes an ordinary order. The *first order* has the payment, with its refunds, disputes and receivable. The
//! others are its *members*: they show the status of that payment, and share its money through the
//! [purchase](crate::money::Purchase), which is stored at checkout. On a till's invoice without a package, each
//! member has [its own receivable](Order::has_own_invoice) instead.

use marquee_schema::{Level, Stored};
use serde::Deserialize;

use crate::catalog::terms::Terms;
use crate::checkout::order_input::{NewOrder, OrderSeats};
use crate::command::{PaymentChoice, Secret};
use crate::gift_cards::CardCredential;
use crate::holds::hold::Hold;
use crate::ids::{HoldId, OrderId, PerformanceId};
use crate::legacy::Steps;
use crate::levels;
use crate::money::currency::{Money, PostingAccount};
use crate::money::read_other_orders;
use crate::orders::order::{Buyer, Order, OrderStatus};
use crate::orders::supplement::OrderSupplement;
use crate::pricing::{FeePart, SaleKind, share_order_fee};
use crate::refusal::Refusal;
use crate::reports::campaigns::Campaign;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;

/// Maximum number of holds in a basket.
pub const MAX_HOLDS: usize = 20;
/// Maximum number of tickets in a basket.
pub const MAX_TICKETS: usize = 200;
/// A basket extends its holds until at most this long after the oldest was placed.
pub const MAX_HOLD_MS: u64 = 30 * 60_000;

/// Arguments of [`Command::OrderHolds`](crate::Command::OrderHolds).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 6)]
pub struct BasketOrder {
    /// The holds. Every order gets the secret of the first one.
    pub holds: Vec<BasketHold>,
    /// The buyer of every order.
    pub buyer: Buyer,
    /// The amounts of its checkout cover the whole basket. Each of its answers goes to all holds that ask the question.
    pub payment: PaymentChoice,
    /// The campaign that the buyer came from.
    pub campaign: Option<Box<Campaign>>,
    /// Gift cards and passes, which pay first. With cards, the only hold may be that of an exchange or a payment link.
    pub cards: Vec<CardCredential>,
    /// The [rest](crate::gift_cards::CardSplit::rest) that the buyer saw. The checkout's expected total ignores cards.
    pub expected_rest: Option<i64>,
    /// Further data to store with every order. Ignored for an exchange.
    #[stored(since = 21)]
    #[serde(default)]
    #[serde(rename = "extension")]
    pub supplement: OrderSupplement,
}

/// One hold of a [`BasketOrder`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 3)]
pub struct BasketHold {
    /// Unique id of the hold.
    pub hold: HoldId,
    /// The hold's secret.
    pub secret: Secret,
    /// Keys of questions with their answers. They take precedence over those of the basket.
    pub answers: Vec<(String, String)>,
    /// The [attendees](crate::tickets::attendees) in the order of the tickets. Without any, a hold of a package takes
    /// those of another hold in its set.
    #[stored(since = 22)]
    #[serde(default)]
    pub names: Vec<String>,
}

/// The orders that a [`BasketOrder`] placed.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 4)]
pub struct PlacedBasket {
    /// The order that has the payment: that of the first hold that is not free, if there is one.
    pub first_order: OrderId,
    /// The order of each hold.
    pub orders: Vec<OrderId>,
    /// The status of every order.
    pub status: OrderStatus,
    /// The sum of the orders' totals.
    pub total: Money,
}

/// The reason why holds cannot be joined or ordered together. All of them keep their seats.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum BasketRefusal {
    /// One hold fails a check that also applies to a single order.
    #[error("{hold}: {refusal}")]
    #[stored(since = 20, fields = 2)]
    Hold {
        /// The first hold that fails.
        hold: HoldId,
        /// The reason.
        #[serde(deserialize_with = "marquee_schema::unnested")]
        refusal: Box<Refusal>,
    },
    /// The basket is empty, or has more than [`MAX_HOLDS`].
    #[error("a basket has between 1 and 20 holds")]
    #[stored(since = 20)]
    HoldCount,
    /// The basket has more than [`MAX_TICKETS`].
    #[error("a basket has at most 200 tickets")]
    #[stored(since = 20)]
    TooManyTickets,
    /// The hold is listed twice.
    #[error("{0} is listed twice")]
    #[stored(since = 20)]
    Duplicate(HoldId),
    /// The hold has another venue, seller or currency than the first, or is for an exchange or a reservation.
    #[error("{0} must be paid separately")]
    #[stored(since = 20)]
    PaidSeparately(HoldId),
    /// A till's basket lists the performance twice, or has another seller.
    #[error("{0} needs a sale of its own")]
    #[stored(since = 20)]
    SoldSeparately(PerformanceId),
}

/// The id of the basket that a hold was last joined to. Only an [extended](Hold::extended) hold can have this row.
#[derive(Stored, Deserialize)]
#[stored(since = 20)]
pub(crate) struct JoinedHold(pub(crate) u128);

impl BasketOrder {
    /// Creates the request without optional data.
    #[must_use]
    pub const fn new(holds: Vec<BasketHold>, buyer: Buyer, payment: PaymentChoice) -> Self {
        Self {
            holds,
            buyer,
            payment,
            campaign: None,
            cards: Vec::new(),
            expected_rest: None,
            supplement: OrderSupplement::EMPTY,
        }
    }

    /// Returns the order of the only hold, or `None` unless there is exactly one. The caller must apply the cards.
    #[must_use]
    pub(crate) fn into_placement(self) -> Option<NewOrder> {
        let Self { holds, buyer, mut payment, campaign, cards: _, expected_rest: _, supplement } = self;
        let [BasketHold { hold, secret, answers, names }] = <[BasketHold; 1]>::try_from(holds).ok()?;
        if let Some(checkout) = &mut payment.checkout {
            checkout.answers.splice(0..0, answers);
        }
        Some(NewOrder {
            seats: OrderSeats::Held { hold, secret },
            buyer,
            payment,
            campaign,
            supplement,
            names,
        })
    }
}

impl From<NewOrder> for BasketOrder {
    /// Returns a basket of one hold. It is empty if the seats are not held yet.
    fn from(placement: NewOrder) -> Self {
        let NewOrder { seats, buyer, payment, campaign, supplement, names } = placement;
        let entry = seats.hold().map(|hold| BasketHold { names, ..BasketHold::new(hold, seats.secret()) });
        let holds = entry.into_iter().collect();
        Self { holds, buyer, payment, campaign, cards: Vec::new(), expected_rest: None, supplement }
    }
}

impl PlacedBasket {
    /// Describes an order that was placed alone.
    #[must_use]
    pub fn single(order: OrderId, status: OrderStatus, total: Money) -> Self {
        Self { first_order: order, orders: vec![order], status, total }
    }
}

impl BasketHold {
    /// Creates an entry without names or answers of its own.
    #[must_use]
    pub const fn new(hold: HoldId, secret: Secret) -> Self {
        Self { hold, secret, answers: Vec::new(), names: Vec::new() }
    }
}

impl Order {
    /// Returns whether the order is in a basket, and is not its [first order](Self::purchase_id).
    #[must_use]
    pub fn is_basket_member(&self) -> bool {
        self.purchase_id() != self.id && self.replacement().is_none()
    }

    /// Returns the order that has the payment of this order's checkout.
    #[must_use]
    pub fn payer_id(&self) -> OrderId {
        self.other_payer().unwrap_or(self.id)
    }

    /// Returns the first order of the basket if it pays for this one.
    pub(crate) fn other_payer(&self) -> Option<OrderId> {
        (self.is_basket_member() && !self.has_own_invoice()).then(|| self.purchase_id())
    }

    /// Returns `false` if the order was certainly placed alone, so that looking for its basket needs no read.
    #[must_use]
    pub fn may_be_in_basket(&self) -> bool {
        self.purchase.is_some() && self.replacement().is_none()
    }

    /// Returns whether the order's checkout stored its purchase, as that of a basket does.
    ///
    /// The result is exact until the sale, and wherever orders share money. Later it is `false` for a first order that
    /// paid only for itself and has exchanges or till payments, so list orders with [`Reader::checkout_orders`].
    #[must_use]
    pub fn is_in_basket(&self) -> bool {
        self.purchase.as_ref().is_some_and(|part| {
            // Below feature level 20, only an exchange or a till payment creates the part, and neither is ever removed.
            let has_no_other_use = part.till_payments.is_empty() && part.successors.is_empty();
            part.replaces.is_none()
                && (has_no_other_use || self.is_basket_member() || self.paid_for_members() > 0)
        })
    }

    /// Returns the sum of the members' totals if this is the first order of a sold basket, and otherwise 0.
    pub(crate) fn paid_for_members(&self) -> i64 {
        let Some(sale) = self.purchase.as_ref().and_then(|_part| self.capture_posting()) else { return 0 };
        let line = |account| sale.lines.iter().find(|line| line.0 == account).map_or(0_i64, |line| line.1);
        if line(PostingAccount::Sales) < 0 { (-line(PostingAccount::Exchange)).max(0) } else { 0 }
    }
}

impl Reader<'_> {
    /// Prices a basket by the rules of feature level 20.
    ///
    /// # Errors
    /// See [`price_basket_at_level`](Self::price_basket_at_level).
    pub fn price_basket(&self, holds: &mut [Hold]) -> Result<(), FatalError> {
        self.price_basket_at_level(levels::BASKETS, holds)
    }

    /// Prices holds as ordering them together does at this feature level. The basket costs the sum of their totals.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record, or if a hold's performance does not exist.
    pub fn price_basket_at_level(&self, level: Level, holds: &mut [Hold]) -> Result<(), FatalError> {
        let terms = self.terms_of_holds(holds)?;
        price_holds(self.open_office_table()?, holds, &terms, Steps::at(level))
    }

    pub(crate) fn terms_of_holds(&self, holds: &[Hold]) -> Result<Vec<Terms>, FatalError> {
        let mut terms = Vec::with_capacity(holds.len());
        for hold in holds {
            let missing =
                || FatalError::contradiction(format!("{} is gone, but has a hold", hold.performance));
            terms.push(self.performance(hold.performance)?.ok_or_else(missing)?.terms);
        }
        Ok(terms)
    }

    /// Returns all orders that were placed together with `order`, starting with the one that has the payment.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn checkout_orders(&self, order: &Order) -> Result<Vec<Order>, FatalError> {
        let mut orders = Vec::new();
        if order.may_be_in_basket() {
            orders = read_other_orders(self.open_office_table()?, order, |id| self.linked_order(id))?;
            orders.retain(|other| other.replacement().is_none());
        }
        orders.push(order.clone());
        orders.sort_by_key(|other| (other.is_basket_member(), other.id));
        Ok(orders)
    }
}

/// See [`Reader::price_basket_at_level`]. `terms` has those of each hold's performance.
pub(crate) fn price_holds(
    rows: Option<&impl OfficeRows>,
    holds: &mut [Hold],
    terms: &[Terms],
    steps: Steps,
) -> Result<(), FatalError> {
    let kind = holds.first().map_or(SaleKind::Online, Hold::sale_kind);
    let mut parts = Vec::with_capacity(holds.len());
    for (hold, terms) in holds.iter_mut().zip(terms) {
        if let Some(pricing) = hold.pricing.as_deref_mut() {
            parts.push(FeePart { performance: hold.performance, terms, seats: &hold.places, pricing });
        }
    }
    share_order_fee(rows, kind, &mut parts, steps)
}
