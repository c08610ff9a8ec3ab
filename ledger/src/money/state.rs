//! A purchase with everything that a [plan](fn@super::plan) needs to know.

use marquee_schema::Stored;
use serde::Deserialize;

use super::{Item, OrderAccount, Purchase, Seller};
use crate::gift_cards::ReservedCards;
use crate::ids::{OrderId, TicketId};
use crate::orders::order::Order;
use crate::pricing::CodeUse;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;

/// A purchase and its orders.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 5)]
pub struct PurchaseState {
    /// The lines and payments.
    pub purchase: Purchase,
    /// The order of each account. An order that is about to be sold comes last, and has no account yet.
    pub orders: Vec<Order>,
    /// The tickets that were used for entry.
    pub used: Vec<TicketId>,
    /// Whether the ledger stores `purchase`. Otherwise it was derived from the orders.
    pub is_stored: bool,
    /// Orders whose payments belong to the group that took the venue over, so that no refund may draw on them.
    pub(crate) surrendered: Vec<OrderId>,
}

impl PurchaseState {
    /// Returns a purchase without any order.
    #[must_use]
    pub const fn empty(seller: Seller) -> Self {
        let purchase = Purchase::new(seller, Vec::new(), Vec::new());
        Self { purchase, orders: Vec::new(), used: Vec::new(), is_stored: false, surrendered: Vec::new() }
    }

    /// Reads the purchase of `order`, which may be newer than its stored version. `load` reads the other orders.
    pub(crate) fn read(
        rows: Option<&impl OfficeRows>,
        order: &Order,
        load: impl Fn(OrderId) -> Result<Order, FatalError>,
    ) -> Result<Self, FatalError> {
        let mut state = Self::empty(Seller::default());
        if let Some(purchase) = rows.map(|rows| read_purchase(rows, order)).transpose()?.flatten() {
            for account in &purchase.accounts {
                state.orders.push(if account.order == order.id {
                    order.clone()
                } else {
                    load(account.order)?
                });
            }
            state.purchase = purchase;
            state.is_stored = true;
        } else {
            state.orders = order.other_orders(load)?;
            state.orders.push(order.clone());
            state.orders.sort_by_key(|other| (other.id != order.purchase_id(), other.id));
            state.purchase = Purchase::from_orders(Seller::default(), &state.orders);
        }
        let Some(rows) = rows else { return Ok(state) };
        if order.replacement().is_some() && order.charge_task.is_some() {
            // A pending exchange has no stored purchase, so its cards must explain the amount due.
            state.purchase.card_payments = ReservedCards::read(rows, order)?;
        }
        if state.purchase.seller.organization.is_none() {
            state.purchase.seller = rows.seller_of(state.orders.first().unwrap_or(order))?;
        }
        for order in &state.orders {
            // The cast is safe: an order has at most 200 tickets.
            state
                .used
                .extend(rows.used_tickets(order)?.into_iter().map(|index| order.id.ticket(index as u8)));
        }
        Ok(state)
    }

    /// Returns the promo code that the tickets of `order` were first bought with.
    pub(crate) fn code<'s>(&'s self, order: &'s Order) -> Option<&'s CodeUse> {
        self.origin(order).pricing.as_ref()?.code.as_deref()
    }

    /// Returns the order that `order` descends from by exchanges, or else `order` itself.
    pub(crate) fn origin<'s>(&'s self, order: &'s Order) -> &'s Order {
        let chain = std::iter::successors(self.predecessor(order), |later| self.predecessor(later));
        chain.take(self.orders.len()).last().unwrap_or(order)
    }

    /// Returns the order whose tickets `order` replaced.
    pub(crate) fn predecessor(&self, order: &Order) -> Option<&Order> {
        let replaced = order.replacement()?.order;
        self.orders.iter().find(|other| other.id == replaced)
    }

    /// Returns the indices of the orders over which exchanges have spread the group of `order`. The result is empty
    /// unless that group forbids partial returns.
    pub(crate) fn group_of(&self, order: &Order) -> Vec<usize> {
        let Some(first) = self.first_of_group(order) else { return Vec::new() };
        (0..self.orders.len())
            .filter(|index| self.first_of_group(&self.orders[*index]) == Some(first))
            .collect()
    }

    fn first_of_group(&self, order: &Order) -> Option<OrderId> {
        let chain =
            std::iter::successors(Some(order), |later| self.predecessor(later)).take(self.orders.len());
        chain.take_while(|member| member.forbids_partial_returns()).last().map(|first| first.id)
    }

    /// Returns whether a sold add-on has no ticket left for its performance.
    pub(crate) fn has_stranded_add_on(&self) -> bool {
        let sold = |item: Item| {
            let accounts = self.orders.iter().zip(&self.purchase.accounts);
            accounts
                .flat_map(|(order, account)| account.lines.iter().map(move |line| (order.performance, line)))
                .filter(move |(_performance, line)| line.is_sold && line.item == item)
        };
        sold(Item::AddOn)
            .any(|(performance, _line)| sold(Item::Ticket).all(|(other, _ticket)| other != performance))
    }

    /// Returns what the payments of `order` can still refund as money. It is negative if a bank charged back refunded
    /// money.
    #[must_use]
    pub fn funds(&self, order: &Order) -> i64 {
        let cards = self.purchase.card_payments.iter().filter(|payment| payment.order == order.id);
        let on_cards: i64 = cards.map(|payment| self.purchase.unrefunded(payment)).sum();
        self.purchase.payments_of(order).map(|payment| payment.held).sum::<i64>() - order.owed() - on_cards
    }
}

impl Order {
    /// Returns the sum of the refunds of the order's payment that are granted and not yet paid.
    pub(crate) fn owed(&self) -> i64 {
        self.refunds.iter().filter(|refund| refund.status.is_owed()).map(|refund| refund.amount).sum()
    }
}

impl Reader<'_> {
    /// Returns the purchase that an order belongs to, or `None` if there is no such order. The orders have their
    /// current deadlines.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn purchase_state(&self, id: OrderId) -> Result<Option<PurchaseState>, FatalError> {
        let Some(order) = self.order(id)? else { return Ok(None) };
        let missing = |other| FatalError::contradiction(format!("{id} names {other}, which does not exist"));
        let load = |other| self.order(other)?.ok_or_else(|| missing(other));
        PurchaseState::read(self.open_office_table()?, &order, load).map(Some)
    }

    /// Returns the sums of an order's charges, without reading the other orders of its purchase.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn order_account(&self, order: &Order) -> Result<OrderAccount, FatalError> {
        match self.open_office_table()? {
            Some(rows) => read_account(rows, order),
            None => Ok(OrderAccount::from_order(order)),
        }
    }
}

/// Returns the stored purchase of `order`, if there is one.
pub(crate) fn read_purchase(rows: &impl OfficeRows, order: &Order) -> Result<Option<Purchase>, FatalError> {
    rows.one(order.performance.office().0, order.purchase_id().0)
}

/// Loads the other orders of the purchase of `order`.
pub(crate) fn read_other_orders(
    rows: Option<&impl OfficeRows>,
    order: &Order,
    load: impl Fn(OrderId) -> Result<Order, FatalError>,
) -> Result<Vec<Order>, FatalError> {
    let Some(purchase) = rows.map(|rows| read_purchase(rows, order)).transpose()?.flatten() else {
        return order.other_orders(load);
    };
    purchase.accounts.iter().map(|account| account.order).filter(|id| *id != order.id).map(load).collect()
}

/// See [`Reader::order_account`].
pub(crate) fn read_account(rows: &impl OfficeRows, order: &Order) -> Result<OrderAccount, FatalError> {
    let mut stored = read_purchase(rows, order)?.into_iter().flat_map(|purchase| purchase.accounts);
    Ok(stored.find(|account| account.order == order.id).unwrap_or_else(|| OrderAccount::from_order(order)))
}
