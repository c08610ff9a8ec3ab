//! Orders: waiting for payment, reading, canceling and refunding.

use std::time::Duration;

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::command::{BuyerChange, Cancellation, CancellingParty};
use marquee_ledger::orders::order::{Buyer, OrderStatus, PaymentStatus};
use marquee_ledger::payments::gateway_calls::GatewayCall;
use marquee_ledger::store::command_log::ChainLink;
use marquee_ledger::{AccountId, BookingNumber, Command, Order, OrderId, Outcome, RequestKey, TicketId};
use tokio::time::Instant;

use crate::orders::queries::orders::OrderByNumberQuery;
use crate::sales::{SalesError, SalesService, unexpected_outcome};

/// An order with its receipt: the journal's hash chain link that proves the order's current state.
#[derive(Debug, Clone)]
pub struct OrderWithReceipt {
    /// The order itself.
    pub order: Order,
    /// The journal's hash chain link for the entry that last changed the order.
    pub receipt: Option<ChainLink>,
}

impl SalesService {
    /// Waits until the order's payment succeeds, fails or needs action from the buyer, and returns the order.
    /// After `wait`, returns its current state.
    ///
    /// # Errors
    /// If storage fails or the order's venue is moving to another group.
    #[compile_once]
    pub async fn await_payment(
        &self,
        id: OrderId,
        wait: Duration,
    ) -> Result<Option<OrderWithReceipt>, Failure> {
        let deadline = Instant::now() + wait;
        let mut is_first_read = true;
        loop {
            // Watch before reading, so that no later change is missed.
            let watch = self.0.live.watch_order(id);
            // The first read usually finds the payment in progress, and then needs only the order's status.
            let must_wait = std::mem::take(&mut is_first_read) && self.is_processing_here(id)?;
            if !must_wait {
                match self.read_order(id, |order| !is_payment_processing(order.status, &order.payment))? {
                    Some((_order, false)) => {}
                    Some((proved, true)) => return Ok(Some(proved)),
                    None => return Ok(None),
                }
            }
            if tokio::time::timeout_at(deadline, watch.changed()).await.is_err() {
                return self.order_with_receipt(id);
            }
        }
    }

    /// Returns whether this group sells the order's venue and the order's payment is in progress.
    fn is_processing_here(&self, id: OrderId) -> Result<bool, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        let progress = ledger.order_progress(id)?;
        Ok(ledger.migration_state(id.partition())?.is_selling()
            && progress.is_some_and(|(status, payment)| is_payment_processing(status, &payment)))
    }

    /// Returns an order and its receipt from one snapshot.
    ///
    /// # Errors
    /// If storage fails.
    pub fn order_with_receipt(&self, id: OrderId) -> Result<Option<OrderWithReceipt>, Failure> {
        Ok(self.read_order(id, |_order| true)?.map(|(proved, _proof)| proved))
    }

    /// Returns this group's copy of an order, even if its venue has moved, and without checking the caller's access.
    pub fn find_order(&self, id: OrderId) -> Result<Option<Order>, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.order(id)?)
    }

    /// Returns the recorded gateway calls of an order. They may contain details that organizers must not see.
    pub fn gateway_calls(&self, id: OrderId) -> Result<Vec<GatewayCall>, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.gateway_calls(id)?)
    }

    /// Reads an order, and its receipt if `wants` returns true for the order. The returned flag is the result
    /// of `wants`.
    fn read_order(
        &self,
        id: OrderId,
        wants: impl Fn(&Order) -> bool,
    ) -> Result<Option<(OrderWithReceipt, bool)>, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        // If the venue is moving, the order may already have changed in the new group.
        if !ledger.migration_state(id.partition())?.is_selling() {
            return Err(Failure::Moved { group: self.0.replica.id() });
        }
        let Some(order) = ledger.order(id)? else { return Ok(None) };
        let wanted = wants(&order);
        let receipt = if wanted { ledger.chain_link_at(order.changed_at_index)? } else { None };
        Ok(Some((OrderWithReceipt { order, receipt }, wanted)))
    }

    /// Returns up to `limit` of an account's orders before the cursor `before`, newest first. Each is read
    /// from the group that owns it.
    ///
    /// # Errors
    /// If a group does not respond.
    pub async fn account_orders(
        &self,
        account: AccountId,
        before: Option<OrderId>,
        limit: usize,
    ) -> Result<Vec<OrderWithReceipt>, Failure> {
        let replica = &self.0.replica;
        let orders = replica.context().account_orders(replica.id(), account, before, limit).await?;
        Ok(orders.into_iter().map(|(order, receipt)| OrderWithReceipt { order, receipt }).collect())
    }

    /// Returns the id of the order with a booking number.
    ///
    /// # Errors
    /// If the venue's group does not respond.
    pub async fn find_by_booking_number(&self, number: BookingNumber) -> Result<Option<OrderId>, Failure> {
        let replica = &self.0.replica;
        let asked = OrderByNumberQuery { venue: number.venue, number: number.to_string() };
        Ok(replica.context().query_venue(replica.id(), number.venue, &asked).await?.into_iter().next())
    }

    /// Returns the default buyer details for an account: its e-mail address, and `name` or else the account's
    /// name.
    ///
    /// # Errors
    /// If the account's group does not respond.
    #[compile_once]
    pub async fn default_buyer(&self, account: AccountId, name: Option<String>) -> Result<Buyer, Failure> {
        let replica = &self.0.replica;
        let known = replica.context().account(replica.id(), account).await?;
        let (email, own_name) = known.map_or_else(Default::default, |known| {
            (known.email.as_str().to_owned(), known.name.as_str().to_owned())
        });
        Ok(Buyer { account: Some(account), email, name: name.unwrap_or(own_name), language: String::new() })
    }

    /// Like `submit_cancellation`, but keeps the seats of used tickets off sale.
    ///
    /// # Errors
    /// If the ledger rejects the command or does not respond.
    pub async fn cancel_tickets(
        &self,
        key: Option<RequestKey>,
        order: OrderId,
        tickets: Vec<TicketId>,
        ground: CancellingParty,
        reason: String,
        by: Option<AccountId>,
    ) -> Result<(), SalesError> {
        self.submit_cancellation(
            key,
            Cancellation { order, tickets, ground, reason, by, frees_used_seats: false },
        )
        .await
    }

    /// Cancels tickets of an order and refunds them.
    ///
    /// # Errors
    /// If the ledger rejects the command or does not respond.
    #[compile_once]
    pub(crate) async fn submit_cancellation(
        &self,
        key: Option<RequestKey>,
        cancellation: Cancellation,
    ) -> Result<(), SalesError> {
        log_actor(cancellation.order, cancellation.by);
        let outcome = self.submit(key, Command::Cancel(cancellation)).await?;
        let Outcome::Refunding { .. } = outcome else { return Err(unexpected_outcome(&outcome)) };
        Ok(())
    }

    /// Records that an order's buyer will attend a rescheduled performance.
    ///
    /// # Errors
    /// If the ledger rejects the command or does not respond.
    pub async fn confirm_attendance(&self, order: OrderId) -> Result<(), SalesError> {
        let outcome = self.submit(None, Command::NoteComing { order }).await?;
        let Outcome::Treated { .. } = outcome else { return Err(unexpected_outcome(&outcome)) };
        Ok(())
    }

    /// Changes an order's buyer name or e-mail address, and e-mails the tickets to the buyer.
    ///
    /// # Errors
    /// If the ledger rejects the command or does not respond.
    pub async fn change_buyer(&self, key: Option<RequestKey>, change: BuyerChange) -> Result<(), SalesError> {
        tracing::info!(order = %change.order, by = ?change.by, "changing an order's buyer name or e-mail address");
        let outcome = self.submit(key, Command::ChangeBuyer(change)).await?;
        let Outcome::Done = outcome else { return Err(unexpected_outcome(&outcome)) };
        Ok(())
    }

    /// Like [`change_buyer`](Self::change_buyer), but on the buyer's own request.
    ///
    /// # Errors
    /// If the ledger rejects the command or does not respond.
    pub async fn correct_buyer(
        &self,
        key: Option<RequestKey>,
        change: BuyerChange,
    ) -> Result<(), SalesError> {
        let outcome = self.submit(key, Command::CorrectBuyer(change)).await?;
        let Outcome::Done = outcome else { return Err(unexpected_outcome(&outcome)) };
        Ok(())
    }

    /// Refunds money without canceling tickets. `amount` defaults to the full refundable amount.
    pub(crate) async fn refund_whole_order(
        &self,
        key: Option<RequestKey>,
        order: OrderId,
        amount: Option<i64>,
        reason: String,
        by: Option<AccountId>,
    ) -> Result<(), SalesError> {
        log_actor(order, by);
        let outcome = self.submit(key, Command::RefundOrder { order, amount, reason, by }).await?;
        let Outcome::Refunding { .. } = outcome else { return Err(unexpected_outcome(&outcome)) };
        Ok(())
    }
}

/// Logs the account that acts on someone else's order.
fn log_actor(order: OrderId, by: Option<AccountId>) {
    if let Some(by) = by {
        tracing::info!(%order, %by, "canceling or refunding an order on the buyer's behalf");
    }
}

/// Returns whether the order's payment is pending and needs no action from the buyer.
fn is_payment_processing(status: OrderStatus, payment: &PaymentStatus) -> bool {
    match status {
        OrderStatus::AwaitingPayment => match payment {
            PaymentStatus::Pending => true,
            PaymentStatus::Free
            | PaymentStatus::ActionRequired { .. }
            | PaymentStatus::Captured { .. }
            | PaymentStatus::Invoiced
            | PaymentStatus::Declined { .. } => false,
        },
        OrderStatus::Expired
        | OrderStatus::Booked
        | OrderStatus::Declined
        | OrderStatus::Unfulfilled
        | OrderStatus::Cancelled => false,
    }
}
