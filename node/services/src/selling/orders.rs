//! Orders: placing, waiting for payment, reading, canceling and refunding.

use std::time::Duration;

use marquee_cluster::queries::orders::OrderByNumberQuery;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::command::{BuyerChange, Cancellation, CancellingParty, PaymentChoice};
use marquee_ledger::commerce::PurchaseView;
use marquee_ledger::journal::ChainLink;
use marquee_ledger::order::{BANK_TRANSFER_GATEWAY, Buyer, OrderStatus, PaymentStatus};
use marquee_ledger::placement::OrderPlacement;
use marquee_ledger::rules::{Action, Party, Prohibition};
use marquee_ledger::{
    AccountId, BookingNumber, Command, ExtendedCommand, ExtendedOutcome, ExtendedRefusal, HoldId, Order,
    OrderId, Outcome, PerformanceId, Refusal, RequestKey, TicketId,
};
use marquee_state::levels;
use tokio::time::Instant;

use super::documents::has_billing_address;
use super::unpaid_limit::{ClientNetwork, is_paid};
use super::{SalesError, SalesService, unexpected_outcome};
#[doc(hidden)]
pub use crate::compat::selling::orders::*;

/// An order with its receipt: the journal's hash chain link that proves the order's current state.
#[derive(Debug, Clone)]
pub struct OrderWithReceipt {
    /// The order itself.
    pub order: Order,
    /// The journal's hash chain link for the entry that last changed the order.
    pub receipt: Option<ChainLink>,
}

impl SalesService {
    /// Places an order. The payment is in progress when this returns. Seats that are not held yet count toward the
    /// unpaid-seat limit of the client's network; `from` is `None` for exempt clients.
    #[compile_once]
    pub(crate) async fn submit_order(
        &self,
        from: Option<ClientNetwork>,
        key: Option<RequestKey>,
        mut placement: OrderPlacement,
    ) -> Result<OrderId, SalesError> {
        let hold = placement.seats.hold();
        let requested = placement.seats.request().map(|request| request.performance);
        if let Some(hold) = hold {
            self.choose_account_for_hold(&mut placement.payment, hold)?;
            self.check_hold_not_suspended(hold)?;
        } else if let Some(performance) = requested {
            self.check_on_sale(key, performance).await?;
            self.choose_account(&mut placement.payment, Some(performance));
        }
        let needs_invoice = needs_invoice(&placement.payment);
        if placement.payment.method == BANK_TRANSFER_GATEWAY {
            Box::pin(self.choose_bank_transfer(&mut placement.payment, &placement.buyer)).await?;
        }
        let find_performance = || match hold {
            Some(hold) => Ok(self.find_hold(hold)?.map(|found| found.performance)),
            None => Ok(requested),
        };
        self.complete_checkout(&mut placement.payment, find_performance)?;
        let explain = self.limit_to_free_orders(&mut placement.payment, find_performance)?;
        let counted = match placement.seats.request() {
            Some(request) => self.count_unpaid_seats(from, key, request)?,
            None => None,
        };

        let secret = placement.seats.secret();
        let pending = self.0.replica.context().traces.begin_order(secret);
        let extended = placement.extended_command(self.0.replica.feature_level()).map(Box::new);
        let command = placement.into_base_command();
        let result = match hold {
            Some(_) => self.submit_sale(key, command, extended).await,
            None => self.submit_counted(counted.as_ref(), key, command, extended).await,
        };
        let outcome = match (result, hold) {
            // A retry with a different idempotency key learns whether the first attempt created an order.
            (Err(SalesError::Refused(Refusal::UnknownHold)), Some(hold)) => {
                return Err(self.missing_hold_refusal(hold, Some(secret), None)?.into());
            }
            (result, _) => result.map_err(explain)?,
        };
        let Outcome::Ordered { order, .. } = outcome else { return Err(unexpected_outcome(&outcome)) };
        pending.finish(order);

        if let Some(hold) = hold {
            self.count_as_ordered(hold, order)?;
        } else if let (Some(counted), Some(performance)) = (&counted, requested) {
            let until_ms = self.payment_deadline_ms(performance);
            self.0.unpaid.record_grant(counted, order.0, until_ms, self.0.replica.now_ms());
            self.stop_counting_if_paid(order)?;
        }
        if needs_invoice {
            Box::pin(self.invoice_new_order(order)).await;
        }
        Ok(order)
    }

    /// Submits a command, or its [extended form](OrderPlacement::extended_command) if it has one.
    pub(super) async fn submit_sale(
        &self,
        key: Option<RequestKey>,
        command: Command,
        extended: Option<Box<ExtendedCommand>>,
    ) -> Result<Outcome, SalesError> {
        let Some(extended) = extended else { return self.submit(key, command).await };
        // Boxed, so that other orders do not carry this future.
        match Box::pin(self.0.replica.submit_extended(key, *extended)).await?.result {
            Ok(ExtendedOutcome::Base(outcome)) => Ok(outcome),
            Err(ExtendedRefusal::Base(refusal)) => Err(refusal.into()),
            other => Err(unexpected_outcome(&other)),
        }
    }

    /// Keeps counting a hold's seats toward the unpaid-seat limit until its order is paid or expires.
    pub(super) fn count_as_ordered(&self, hold: HoldId, order: OrderId) -> Result<(), Failure> {
        let Some(performance) = self.0.unpaid.performance_of(hold.0) else { return Ok(()) };
        self.0.unpaid.record_order(hold.0, order, self.payment_deadline_ms(performance));
        self.stop_counting_if_paid(order)
    }

    /// Returns the earliest time at which an order placed now could expire unpaid.
    fn payment_deadline_ms(&self, performance: PerformanceId) -> u64 {
        let payment_ms = self.performance(performance).map_or(0, |known| known.sale.pace.payment_ms);
        self.0.replica.now_ms().saturating_add(payment_ms)
    }

    /// Stops counting an order's seats as unpaid if the order was paid before the unpaid-seat limiter learned
    /// its id.
    fn stop_counting_if_paid(&self, id: OrderId) -> Result<(), Failure> {
        let progress = self.0.replica.snapshot()?.ledger()?.order_progress(id)?;
        if progress.is_some_and(|(status, _payment)| is_paid(status)) {
            self.0.unpaid.record_payment(id.0);
        }
        Ok(())
    }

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

    /// Like [`submit_cancellation`](Self::submit_cancellation), but keeps the seats of used tickets off sale.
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
    pub async fn submit_cancellation(
        &self,
        key: Option<RequestKey>,
        cancellation: Cancellation,
    ) -> Result<(), SalesError> {
        let Cancellation { order, tickets, ground, reason, by, frees_used_seats } = cancellation;
        let (by, level) = (self.audit_actor(order, by), self.0.replica.feature_level());
        // Below this feature level, the ledger lets a buyer cancel a counter sale, so check the rules here.
        if level < levels::AFTER_SALES
            && matches!(ground, CancellingParty::Buyer)
            && let Some(found) = self.order_with_receipt(order)?
            && found.order.permits(Action::Cancel, Party::Buyer, 0, false) == Err(Prohibition::SoldAtCounter)
        {
            return Err(Refusal::from(Prohibition::SoldAtCounter).into());
        }
        // Earlier feature levels lack the field and always free the seats.
        let frees_used_seats = frees_used_seats && level >= levels::AFTER_SALES;
        let command = if level >= levels::ORDER_REMARKS {
            Command::Cancel(Cancellation { order, tickets, ground, reason, by, frees_used_seats })
        } else {
            Command::CancelTickets { order, tickets, ground, reason, by }
        };
        let outcome = self.submit(key, command).await?;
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
    ///
    /// # Errors
    /// If the ledger rejects the command or does not respond.
    pub async fn refund(
        &self,
        key: Option<RequestKey>,
        order: OrderId,
        amount: Option<i64>,
        reason: String,
        by: Option<AccountId>,
    ) -> Result<(), SalesError> {
        let by = self.audit_actor(order, by);
        let outcome = self.submit(key, Command::RefundOrder { order, amount, reason, by }).await?;
        let Outcome::Refunding { .. } = outcome else { return Err(unexpected_outcome(&outcome)) };
        Ok(())
    }
}

impl SalesService {
    /// Logs the account that acts on someone else's order. Returns it for the ledger if the group's feature
    /// level can record it.
    fn audit_actor(&self, order: OrderId, by: Option<AccountId>) -> Option<AccountId> {
        let by = by?;
        tracing::info!(%order, %by, "canceling or refunding an order on the buyer's behalf");
        (self.0.replica.feature_level() >= levels::REFUND_ISSUERS).then_some(by)
    }
}

pub(super) fn needs_invoice(payment: &PaymentChoice) -> bool {
    payment.method == BANK_TRANSFER_GATEWAY || has_billing_address(payment)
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
        OrderStatus::Lapsed
        | OrderStatus::Booked
        | OrderStatus::Declined
        | OrderStatus::Unfulfilled
        | OrderStatus::Cancelled => false,
    }
}

/// Returns the refund, in minor units, if the buyer cancels every ticket that they may cancel at `now_ms`. It
/// assumes that no ticket was used for entry, and ignores the purchase; see [`SalesService::purchase_view`].
#[must_use]
pub fn refund_if_cancelled(order: &Order, now_ms: u64) -> i64 {
    let Ok(purchase) =
        PurchaseView::new::<std::convert::Infallible>(order, marquee_ledger::levels::TRANSACTIONS, || {
            Ok(None)
        });
    purchase.cancellation_refund(&order.cancellable_by_buyer(&[], now_ms), CancellingParty::Buyer, now_ms)
}
