//! Purchases: several orders or several payments of one customer, within one venue, seller and currency.
//!
//! Each order stores its own part of the purchase, so the record is migrated, restored and adopted with its orders.
//! An order with one payment and no exchange has no such part.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::command::Secret;
use crate::exchanges::{Replacement, Successor};
use crate::ids::OrderId;
use crate::money::currency::PostingAccount;
use crate::money::{Purchase, Tender, read_other_orders, read_purchase};
use crate::orders::order::{BANK_TRANSFER_GATEWAY, Order};
use crate::store::error::FatalError;
use crate::store::read::Reader;

/// Maximum number of orders in a purchase: the first one, and one for each exchange.
pub const MAX_ORDERS: usize = 20;
/// Like [`MAX_ORDERS`], for a purchase that began with a [basket](crate::checkout::basket).
pub const MAX_BASKET_ORDERS: usize = 60;

/// An order's part of a purchase.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 7)]
pub struct PurchasePart {
    /// The purchase's first order, which identifies the purchase.
    pub first_order: OrderId,
    /// The money that tills took or paid out for this order, oldest first. The amounts sum to the order's
    /// [`Gateway`](crate::money::currency::PostingAccount::Gateway) balance. Empty if all of it moved by the order's
    /// payment method and without rounding.
    pub till_payments: Vec<TillPayment>,
    /// The exchange that the order was placed for. The order joins the purchase only when it is booked.
    pub replaces: Option<Replacement>,
    /// The exchanges that replaced tickets of this order, oldest first.
    pub successors: Vec<Successor>,
    /// Whether the payment of another order of the purchase is disputed.
    pub has_open_dispute: bool,
    /// Whether the payment of another order of the purchase was charged back.
    pub has_lost_dispute: bool,
    /// The secret of the hold, if staff placed it for an exchange that is now complete. It no longer grants access.
    pub retired_secret: Option<Secret>,
    /// Whether the order replaces a [comp](Order::is_comp) free of charge, which makes it one too.
    #[stored(since = 23)]
    #[serde(default)]
    pub continues_comp: bool,
}

/// A whole purchase, assembled from its orders.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PurchaseRecord {
    /// The first order, which identifies the purchase.
    pub id: OrderId,
    /// The orders, oldest first.
    pub orders: Vec<Order>,
    /// The money that arrived and was refunded, by order.
    pub payments: Vec<PurchasePayment>,
}

/// One movement of money between the buyer and the seller.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PurchasePayment {
    /// The order that the payment belongs to.
    pub order: OrderId,
    /// The name of the gateway, `gift_card`, or the means of payment at a till: `cash`, `card` or `invoice`.
    pub method: String,
    /// Amount in minor units. Negative for a refund or chargeback.
    pub amount: i64,
}

/// One movement of money through a till.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 3)]
pub struct TillPayment {
    /// The means of payment.
    pub method: TillMethod,
    /// The part of the order's price that was settled, in minor units. Negative for a payout.
    pub amount: i64,
    /// The cash that entered the drawer beyond `amount`, because of cash rounding. May be negative.
    pub rounding: i64,
}

/// A means of payment that can settle a part of an order at a till.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum TillMethod {
    /// Cash, through the drawer.
    #[stored(since = 12)]
    Cash,
    /// Card, through a terminal.
    #[stored(since = 12)]
    Card,
}

impl PurchasePart {
    /// Creates the part of an order that has no exchange and lists no payments.
    #[must_use]
    pub const fn new(first_order: OrderId) -> Self {
        Self {
            first_order,
            till_payments: Vec::new(),
            replaces: None,
            successors: Vec::new(),
            has_open_dispute: false,
            has_lost_dispute: false,
            retired_secret: None,
            continues_comp: false,
        }
    }
}

impl Order {
    /// Returns the first order of the order's purchase. An incomplete exchange is a purchase of its own.
    #[must_use]
    pub fn purchase_id(&self) -> OrderId {
        let Some(part) = &self.purchase else { return self.id };
        // A till sale with its own payments begins a purchase. If it was restored under a new id, `first_order` is stale.
        let has_joined =
            if part.replaces.is_some() { self.was_booked() } else { part.till_payments.is_empty() };
        if has_joined { part.first_order } else { self.id }
    }

    /// Returns whether the order's purchase has several orders, or was stored at checkout.
    #[must_use]
    pub fn has_other_orders(&self) -> bool {
        self.purchase_id() != self.id || !self.successors().is_empty() || self.is_in_basket()
    }

    /// Returns the number of further exchanges that the purchase of this order and the `others` has room for.
    pub(crate) fn room_for_exchanges(&self, others: &[Self]) -> usize {
        let has_basket = others.iter().chain([self]).any(Self::is_basket_member);
        let max = if has_basket { MAX_BASKET_ORDERS } else { MAX_ORDERS };
        max.saturating_sub(others.len() + 1)
    }

    /// Returns whether only the purchase knows which of the order's extras are sold: one was refunded by itself, or has
    /// outlived the order's tickets.
    #[must_use]
    pub fn has_detached_extras(&self) -> bool {
        self.was_booked() && self.balance(PostingAccount::Sales) != -self.live_amount()
    }

    pub(crate) fn purchase_part(&mut self) -> &mut PurchasePart {
        let id = self.id;
        self.purchase.get_or_insert_with(|| Box::new(PurchasePart::new(id)))
    }

    /// Returns [`PurchasePart::retired_secret`].
    #[must_use]
    pub fn retired_secret(&self) -> Option<Secret> {
        self.purchase.as_ref()?.retired_secret
    }

    /// Follows the exchange links: the orders that this one descends from, nearest first, and then the rest. The members
    /// of a stored purchase come from [`read_other_orders`] instead.
    pub(crate) fn other_orders(
        &self,
        load: impl Fn(OrderId) -> Result<Self, FatalError>,
    ) -> Result<Vec<Self>, FatalError> {
        let mut others: Vec<Self> = Vec::new();
        let is_new = |others: &[Self], id| id != self.id && others.iter().all(|known| known.id != id);
        while let Some(replacement) = others.last().unwrap_or(self).completed_replacement()
            && is_new(&others, replacement.order)
        {
            others.push(load(replacement.order)?);
        }
        loop {
            let successors = std::iter::once(self).chain(&others).flat_map(Self::successors);
            let next = successors.map(|later| later.order).find(|id| is_new(&others, *id));
            let Some(id) = next else { return Ok(others) };
            others.push(load(id)?);
        }
    }

    fn payments(&self, stored: Option<&Purchase>) -> Vec<PurchasePayment> {
        let mut cards = stored.map(|purchase| purchase.card_amounts(self.id)).unwrap_or_default();
        let payment =
            |method: &str, amount| PurchasePayment { order: self.id, method: method.to_owned(), amount };
        if let Some(part) = self.purchase.as_ref().filter(|part| !part.till_payments.is_empty()) {
            let name = |method| match method {
                TillMethod::Cash => "cash",
                TillMethod::Card => "card",
            };
            let at_tills = part.till_payments.iter().map(|paid| payment(name(paid.method), paid.amount));
            return at_tills
                .chain(cards.into_iter().map(|amount| payment(Tender::StoredValue.name(), amount)))
                .collect();
        }
        let method = if self.is_paid_at_counter() { &self.choice.method } else { &self.choice.gateway };
        let lines = self.postings.iter().flat_map(|posting| &posting.lines);
        let moved = lines.filter(|line| matches!(line.0, PostingAccount::Gateway | PostingAccount::Bank));
        let is_transfer = |account| account == PostingAccount::Bank && !self.is_on_invoice();
        moved
            .map(|line| {
                // One bank line sums the next card payments or refunds.
                if line.0 == PostingAccount::Bank
                    && let Some(count) =
                        (1..=cards.len()).find(|count| cards[..*count].iter().sum::<i64>() == line.1)
                {
                    cards.drain(..count);
                    return payment(Tender::StoredValue.name(), line.1);
                }
                payment(if is_transfer(line.0) { BANK_TRANSFER_GATEWAY } else { method.as_str() }, line.1)
            })
            .collect()
    }
}

impl Reader<'_> {
    /// Returns the purchase that an order belongs to, or `None` if there is no such order.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn purchase(&self, id: OrderId) -> Result<Option<PurchaseRecord>, FatalError> {
        let Some(order) = self.order(id)? else { return Ok(None) };
        let missing = |other| FatalError::contradiction(format!("{id} names {other}, which does not exist"));
        let load = |other| self.order(other)?.ok_or_else(|| missing(other));
        let mut orders = read_other_orders(self.open_office_table()?, &order, load)?;
        let id = order.purchase_id();
        let stored = self.open_office_table()?.map(|rows| read_purchase(rows, &order)).transpose()?.flatten();
        orders.push(order);
        Ok(Some(PurchaseRecord::with_cards(id, orders, stored.as_ref())))
    }
}

impl PurchaseRecord {
    /// Assembles the record of the purchase `id` from all of its orders.
    #[must_use]
    pub fn from_orders(id: OrderId, orders: Vec<Order>) -> Self {
        Self::with_cards(id, orders, None)
    }

    /// Like [`from_orders`](Self::from_orders), but tells gift cards from bank transfers, which needs the stored
    /// purchase.
    #[must_use]
    pub fn with_cards(id: OrderId, mut orders: Vec<Order>, stored: Option<&Purchase>) -> Self {
        orders.sort_by_key(|order| order.id);
        let payments = orders.iter().flat_map(|order| order.payments(stored)).collect();
        Self { id, orders, payments }
    }
}
