//! Reading whole purchases, for pages and lists that show each purchase once.

use std::borrow::Cow;
use std::collections::BTreeSet;

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, Order, OrderId};

use super::account_lists::OrderPage;
use super::remote_records::RemoteRecords;
use super::view::OrderView;
use crate::orders::queries::order_records::has_purchase_record;
use crate::sales::SalesService;

/// Returns the order that had the tickets of `order` before any seat moves, or `None` if `find` lacks an order in between.
/// A move is free, so a payment that is reversed later falls due on that order's [payer](Order::payer_id).
#[must_use]
pub fn before_seat_moves<'o>(
    order: &'o Order,
    find: impl Fn(OrderId) -> Option<&'o Order>,
) -> Option<&'o Order> {
    let mut current = order;
    while current.is_seat_move() {
        let earlier = find(current.replacement()?.order)?;
        // The ids fall with each step, which ends the loop.
        if earlier.id >= current.id {
            return None;
        }
        current = earlier;
    }
    Some(current)
}

impl SalesService {
    /// Returns the order [before any seat moves](before_seat_moves) if that was sold on invoice or paid by bank
    /// transfer, and otherwise `order`. Payments belong to the result.
    ///
    /// # Errors
    /// If storage fails.
    pub(crate) fn billed_order<'o>(&self, order: &'o Order) -> Result<Cow<'o, Order>, Failure> {
        if !order.is_seat_move() {
            return Ok(Cow::Borrowed(order));
        }
        let orders = self.purchase_orders(order, RemoteRecords::none())?;
        let bought = before_seat_moves(order, |id| orders.iter().find(|other| other.id == id));
        Ok(bought.filter(|bought| bought.is_on_invoice()).cloned().map_or(Cow::Borrowed(order), Cow::Owned))
    }

    /// Returns `order` and the other orders of its purchase, oldest first.
    ///
    /// # Errors
    /// If storage fails.
    pub fn purchase_orders(&self, order: &Order, records: &RemoteRecords) -> Result<Vec<Order>, Failure> {
        let mut orders = records.purchase(self, order)?.map(|purchase| purchase.orders).unwrap_or_default();
        orders.retain(|other| other.id != order.id);
        orders.push(order.clone());
        orders.sort_by_key(|other| other.id);
        Ok(orders)
    }

    /// Returns the first order of the subscription that `order` gives an added date to, if it does.
    ///
    /// # Errors
    /// If storage fails.
    pub fn added_to(&self, order: &Order, records: &RemoteRecords) -> Result<Option<OrderId>, Failure> {
        if !order.is_package() {
            return Ok(None);
        }
        Ok(records.package_sale(self, order)?.and_then(|sale| sale.added_to))
    }

    /// Returns the orders of the other purchases that staff see together with `purchase`: a subscription's added dates,
    /// or an added date's subscription and its other added dates. It needs a replica of the venue.
    ///
    /// # Errors
    /// If storage fails.
    pub fn subscription_orders(&self, purchase: &[Order]) -> Result<Vec<Order>, Failure> {
        let mut packages = BTreeSet::new();
        let mut seen: BTreeSet<OrderId> = purchase.iter().map(Order::purchase_id).collect();
        let mut orders = Vec::new();
        for order in purchase.iter().filter(|order| order.is_package() && order.replacement().is_none()) {
            if !packages.insert(order.package_name()) {
                continue;
            }
            let first = self.added_to(order, RemoteRecords::none())?.unwrap_or(order.id);
            let linked = self.read_purchase(order, |ledger| {
                let Some(first) = ledger.order(first)? else { return Ok(Vec::new()) };
                let mut linked = ledger.added_date_orders(&first)?;
                linked.push(first);
                Ok(linked)
            })?;
            for other in linked.iter().filter(|other| seen.insert(other.purchase_id())) {
                orders.extend(self.purchase_orders(other, RemoteRecords::none())?);
            }
        }
        Ok(orders)
    }

    /// Returns the orders of each purchase that `page` has an order of. Orders whose venue does not respond are added to
    /// the page's unavailable ones.
    ///
    /// # Errors
    /// If storage fails.
    #[compile_once]
    pub async fn whole_purchases(&self, page: &mut OrderPage) -> Result<Vec<Vec<Order>>, Failure> {
        let mut seen = BTreeSet::new();
        let mut purchases = Vec::new();
        let mut linked = OrderPage::default();
        for stored in &page.orders {
            if !seen.insert(stored.order.purchase_id()) {
                continue;
            }
            if has_purchase_record(&stored.order) {
                linked.orders.push(stored.clone());
            } else {
                purchases.push(vec![stored.order.clone()]);
            }
        }
        let records = RemoteRecords::for_page(&self.0.replica, &mut linked).await;
        page.unavailable.extend(linked.unavailable);
        for stored in &linked.orders {
            purchases.push(self.purchase_orders(&stored.order, &records)?);
        }
        Ok(purchases)
    }

    /// Groups a page of an account's orders, which was read with the cursor `before`. A purchase has all orders that the
    /// account bought in it, and appears only on the page of the newest one.
    ///
    /// # Errors
    /// If storage fails.
    #[compile_once]
    pub async fn account_purchases(
        &self,
        page: &mut OrderPage,
        account: AccountId,
        before: Option<OrderId>,
    ) -> Result<Vec<Vec<Order>>, Failure> {
        let mut purchases = self.whole_purchases(page).await?;
        purchases.retain_mut(|orders| {
            orders.retain(|order| order.buyer.account == Some(account));
            orders.last().is_some_and(|newest| {
                before.is_none_or(|before| newest.id < before)
                    && page.next.is_none_or(|next| newest.id >= next)
            })
        });
        purchases.sort_by_key(|orders| std::cmp::Reverse(orders.last().map(|newest| newest.id)));
        Ok(purchases)
    }
}

/// Returns the total of a purchase's orders after refunds, or their price while they are unpaid.
#[must_use]
pub fn current_total(orders: &[Order]) -> i64 {
    orders.iter().map(|order| OrderView::new(order).current_total).sum()
}
