//! Sends a purchase of several orders to the venue's new owner, which accepts it only whole.
//!
//! If the owner knows none of the orders, each has its own verdict. The purchase is sent once every order is kept or
//! closed, so the refund of one performance leaves the others valid and its debt arrives with them. If the owner knows an
//! order, refunding an exchange leaves the earlier tickets valid there, and the purchase must not be sent.

use marquee_ledger::money::Purchase;
use marquee_ledger::operations::migration::{
    Conflict, ConflictCause, ConflictVerdict, MergeStep, MigrationAction, OrderImport,
};
use marquee_ledger::orders::rows::OrderRows;
use marquee_ledger::{Command, OrderId, Refusal, RequestKey};

use super::{ConflictResolver, ConflictingOrder, IDEMPOTENCY_KEY_SALT, order_with_layout};
use crate::migration::MoveError;
use crate::replica::Failure;

impl ConflictResolver<'_> {
    /// Returns whether the new owner has imported the purchase of a kept order.
    pub(super) async fn keep_purchase(&self, id: OrderId) -> Result<bool, MoveError> {
        let (imports, conflicts) = self.read_purchase(id)?;
        let is_pending = imports.iter().any(|import| import.order.has_pending_gateway_work());
        let is_refunded = |conflict: &Conflict| conflict.verdict == Some(ConflictVerdict::Refund);
        let waits = |conflict: &Conflict| is_refunded(conflict) || conflict.objection.is_some();
        let result = if is_new(&imports, &conflicts) {
            if is_pending || unfinished(&imports, &conflicts).any(waits) {
                return Ok(false);
            }
            self.keep_all_orders(id).await?
        } else if let Some(refunded) = conflicts.iter().find(|conflict| is_refunded(conflict)) {
            Err(format!("{} of the same purchase is refunded", refunded.order))
        } else if is_pending {
            Err("a refund of the purchase is pending; try again once it is paid".to_owned())
        } else {
            self.keep_all_orders(id).await?
        };
        if let Err(why) = &result {
            self.withdraw_purchase(id, why).await?;
        }
        Ok(result.is_ok())
    }

    /// Copies a void or refunded order to the new owner. Returns whether its conflict may be closed.
    pub(super) async fn copy_closed_order(&self, entry: &ConflictingOrder) -> Result<bool, MoveError> {
        let ConflictingOrder { conflict, order, .. } = entry;
        let has_debt = !order.debts().is_empty();
        if has_debt && conflict.objection.is_some() {
            return Ok(false);
        }
        let (imports, conflicts) = self.read_purchase(order.id)?;
        let is_overruled = conflicts
            .iter()
            .any(|other| matches!(other.verdict, Some(ConflictVerdict::Refund | ConflictVerdict::Leave)));
        let is_whole =
            order.has_other_orders() && (is_new(&imports, &conflicts) || (has_debt && !is_overruled));
        if is_whole && unfinished(&imports, &conflicts).next().is_some() {
            return Ok(false);
        }
        let result = if is_whole {
            self.send_purchase(order.id).await?
        } else {
            self.send_to_new_owner(entry).await?
        };
        let Err(refusal) = result else { return Ok(true) };
        if !has_debt {
            tracing::warn!(order = %order.id, %refusal, "the venue's new owner rejected a void or refunded order; its buyer cannot view it");
            return Ok(true);
        }
        tracing::warn!(order = %order.id, %refusal, "the venue's new owner rejected an order with a debt; its conflict stays open");
        let why = format!("the venue's owner cannot list the debt ({refusal}); repay the buyer yourself");
        self.apply_local_step(MigrationAction::Withdraw { order: order.id, why }).await?;
        Ok(false)
    }

    /// Extends the verdict to the other new orders, so that none of them can be refunded here after the import.
    async fn keep_all_orders(&self, id: OrderId) -> Result<Result<(), String>, MoveError> {
        let (imports, conflicts) = self.read_purchase(id)?;
        let orders: Vec<OrderId> = unfinished(&imports, &conflicts).map(|conflict| conflict.order).collect();
        for order in orders {
            self.apply_local_step(MigrationAction::Judge { order, verdict: ConflictVerdict::Keep }).await?;
        }
        self.send_purchase(id).await
    }

    /// Has the new owner import the whole purchase of an order. The inner error is the objection.
    async fn send_purchase(&self, id: OrderId) -> Result<Result<(), String>, MoveError> {
        let (orders, conflicts) = self.read_purchase(id)?;
        // All orders of the purchase share one idempotency key for each round of verdicts.
        let body: u128 = conflicts
            .iter()
            .filter(|conflict| conflict.origin == ConflictCause::Late)
            .map(|conflict| u128::from(conflict.verdicts))
            .sum();
        let first = orders.first().map_or(id, |import| import.order.id);
        let key = RequestKey { id: first.0 ^ !IDEMPOTENCY_KEY_SALT ^ body, body };
        if let Some(result) = self.send_with_record(id, Some(key), &orders).await? {
            return Ok(result);
        }
        let command = Command::AdoptPurchase { venue: self.venue, orders, record: None, rows: Vec::new() };
        match self.replica.submit(Some(key), command).await {
            Ok(answer) => Ok(answer.result.map(drop).map_err(|refusal| refusal.to_string())),
            Err(failure) => Err(failure.into()),
        }
    }

    /// Has the new owner import the purchase of the order `id` with its lines, payments and rows. Returns `None` if this ledger
    /// does not store them. The owner must then derive them from the orders.
    pub(super) async fn send_with_record(
        &self,
        id: OrderId,
        key: Option<RequestKey>,
        orders: &[OrderImport],
    ) -> Result<Option<Result<(), String>>, Failure> {
        let (record, rows) = self.read_records(id, orders)?;
        if record.is_none() && rows.iter().all(|rows| *rows == OrderRows::default()) {
            return Ok(None);
        }
        let command = Command::AdoptPurchase { venue: self.venue, orders: orders.to_vec(), record, rows };
        match self.replica.submit(key, command).await {
            Ok(answer) => Ok(Some(answer.result.map(drop).map_err(|refusal| refusal.to_string()))),
            Err(failure) => Err(failure),
        }
    }

    /// Returns the stored purchase of the order `id`, and the rows of its `orders`.
    pub(super) fn read_records(
        &self,
        id: OrderId,
        orders: &[OrderImport],
    ) -> Result<(Option<Box<Purchase>>, Vec<OrderRows>), Failure> {
        let snapshot = self.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        let rows =
            orders.iter().map(|import| ledger.order_rows(import.order.id)).collect::<Result<_, _>>()?;
        let state = ledger.purchase_state(id)?.filter(|state| state.is_stored);
        Ok((state.map(|state| Box::new(state.purchase)), rows))
    }

    /// Withdraws the `Keep` verdicts of the orders that clash, or all of them if the cause is another.
    async fn withdraw_purchase(&self, id: OrderId, why: &str) -> Result<(), MoveError> {
        tracing::warn!(order = %id, why, "failed to keep a purchase; see `marquee cluster conflicts`");
        let (imports, mut conflicts) = self.read_purchase(id)?;
        let clashing =
            if is_new(&imports, &conflicts) { self.clashing_orders(id, imports).await? } else { Vec::new() };
        conflicts.retain(|conflict| conflict.is_open() && conflict.verdict == Some(ConflictVerdict::Keep));
        if conflicts.iter().any(|conflict| clashing.contains(&conflict.order)) {
            conflicts.retain(|conflict| clashing.contains(&conflict.order));
        }
        for conflict in conflicts {
            self.apply_local_step(MigrationAction::Withdraw { order: conflict.order, why: why.to_owned() })
                .await?;
        }
        Ok(())
    }

    async fn clashing_orders(&self, id: OrderId, orders: Vec<OrderImport>) -> Result<Vec<OrderId>, Failure> {
        let (_record, rows) = self.read_records(id, &orders)?;
        let step = Box::new(MergeStep::CheckOrders { orders, rows });
        let answer = self.replica.submit(None, Command::Merge { venue: self.venue, step }).await?;
        Ok(if let Err(Refusal::OrdersClash(orders)) = answer.result { orders } else { Vec::new() })
    }

    /// Returns the orders of an order's purchase, oldest first, and their conflicts.
    pub(super) fn read_purchase(&self, id: OrderId) -> Result<(Vec<OrderImport>, Vec<Conflict>), Failure> {
        let snapshot = self.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        let mut imports = Vec::new();
        let mut conflicts = Vec::new();
        for member in ledger.purchase(id)?.into_iter().flat_map(|purchase| purchase.orders) {
            let (order, layout_version) = order_with_layout(&ledger, member.id)?;
            conflicts.extend(ledger.conflict(order.id)?);
            imports.push(OrderImport { order, layout_version, keeps_day: false });
        }
        Ok((imports, conflicts))
    }
}

/// Returns whether the whole purchase was made after the takeover.
fn is_new(imports: &[OrderImport], conflicts: &[Conflict]) -> bool {
    conflicts.iter().filter(|conflict| conflict.origin == ConflictCause::Late).count() == imports.len()
}

/// Returns the open conflicts of the new orders that still have tickets or gateway refunds.
fn unfinished<'c>(imports: &[OrderImport], conflicts: &'c [Conflict]) -> impl Iterator<Item = &'c Conflict> {
    conflicts.iter().filter(move |conflict| {
        conflict.origin == ConflictCause::Late
            && conflict.is_open()
            && imports.iter().any(|import| import.order.id == conflict.order && !import.order.is_closed())
    })
}
