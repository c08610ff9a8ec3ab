//! Orders: bought, waited for, looked at, cancelled, refunded.

use std::time::Duration;

use marquee_cluster::queries::orders::OrderNumbered;
use marquee_cluster::replica::Failure;
use marquee_ledger::command::{
    BuyerChange, CancelGround, Cancellation, HoldRequest, OrderRequest, PaymentChoice,
};
use marquee_ledger::journal::ChainLink;
use marquee_ledger::order::{Buyer, OrderStatus, PaymentStatus};
use marquee_ledger::{
    AccountId, BookingNumber, Command, Key, Order, OrderId, Outcome, PerformanceId, Refusal, TicketId,
};
use marquee_state::levels;
use tokio::time::Instant;

use super::unpaid::{Network, is_paid};
use super::{NotDone, Selling, misplaced};

/// An order with the proof of how it stands.
#[derive(Debug, Clone)]
pub struct Proved {
    /// The order.
    pub order: Order,
    /// The journal's link of the entry that changed it last.
    pub receipt: Option<ChainLink>,
}

impl Selling {
    /// Orders what a hold keeps. The payment is under way when this returns.
    ///
    /// # Errors
    /// When the ledger refuses or does not answer.
    pub async fn order(&self, key: Option<Key>, request: OrderRequest) -> Result<OrderId, NotDone> {
        let (hold, secret) = (request.hold, request.secret);
        let outcome = match self.ask(key, Command::PlaceOrder(request)).await {
            // Who asks again with another key hears what became of the first time.
            Err(NotDone::Refused(Refusal::UnknownHold)) => {
                return Err(self.gone(hold, Some(secret), None)?.into());
            }
            answered => answered?,
        };
        let Outcome::Ordered { order, .. } = outcome else { return Err(misplaced(&outcome)) };
        if let Some(performance) = self.0.unpaid.performance_of(hold.0) {
            self.0.unpaid.ordered(hold.0, order, self.pay_until(performance));
            self.look_whether_paid(order)?;
        }
        Ok(order)
    }

    /// Holds and orders in one step. The places count for the network that they are asked for `from`, unless that is exempt.
    ///
    /// # Errors
    /// When the network keeps too much, or the ledger refuses or does not answer.
    pub async fn buy(
        &self,
        from: Option<Network>,
        key: Option<Key>,
        hold: HoldRequest,
        buyer: Buyer,
        payment: PaymentChoice,
    ) -> Result<OrderId, NotDone> {
        self.check_published(&hold)?;
        let (asked, performance) = (self.count(from, key, &hold)?, hold.performance);
        let outcome = self.ask_for(asked.as_ref(), key, Command::Buy { hold, buyer, payment }).await?;
        let Outcome::Ordered { order, .. } = outcome else { return Err(misplaced(&outcome)) };
        if let Some(asked) = &asked {
            let (until_ms, now_ms) = (self.pay_until(performance), self.0.replica.now_ms());
            self.0.unpaid.granted(asked, order.0, until_ms, now_ms);
            self.look_whether_paid(order)?;
        }
        Ok(order)
    }

    /// Until when an order that is placed now is kept, at the least.
    fn pay_until(&self, performance: PerformanceId) -> u64 {
        let payment_ms = self.performance(performance).map_or(0, |known| known.sale.pace.payment_ms);
        self.0.replica.now_ms().saturating_add(payment_ms)
    }

    /// An order may have been paid before its places were known by its id.
    fn look_whether_paid(&self, id: OrderId) -> Result<(), Failure> {
        let order = self.0.replica.snapshot()?.ledger()?.order(id)?;
        if order.is_some_and(|order| is_paid(order.status)) {
            self.0.unpaid.paid(id.0);
        }
        Ok(())
    }

    /// The order, once nothing more is to be waited for: it is paid, it will not be, or its buyer must do something
    /// first; or as it is when `wait` is over.
    ///
    /// # Errors
    /// When the storage failed, or the order's venue moves.
    pub async fn settled(&self, id: OrderId, wait: Duration) -> Result<Option<Proved>, Failure> {
        let deadline = Instant::now() + wait;
        loop {
            // Watched before it is read: a change after the reading is not missed.
            let watch = self.0.live.watch_order(id);
            match self.read(id, |order| !is_under_way(order))? {
                Some((_order, false)) => {}
                Some((proved, true)) => return Ok(Some(proved)),
                None => return Ok(None),
            }
            if tokio::time::timeout_at(deadline, watch.changed()).await.is_err() {
                return self.proved(id);
            }
        }
    }

    /// An order as it is, with its proof, read at one moment.
    ///
    /// # Errors
    /// When the storage failed.
    pub fn proved(&self, id: OrderId) -> Result<Option<Proved>, Failure> {
        Ok(self.read(id, |_order| true)?.map(|(proved, _proof)| proved))
    }

    /// An order, and whether its proof was wanted and read too.
    fn read(&self, id: OrderId, wants: impl Fn(&Order) -> bool) -> Result<Option<(Proved, bool)>, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        // An order of a venue on the move may have changed elsewhere already.
        if !ledger.standing(id.partition())?.sells() {
            return Err(Failure::Moved { group: self.0.replica.id() });
        }
        let Some(order) = ledger.order(id)? else { return Ok(None) };
        let wanted = wants(&order);
        let receipt = if wanted { ledger.receipt(order.changed_at_index)? } else { None };
        Ok(Some((Proved { order, receipt }, wanted)))
    }

    /// At most `limit` orders of an account, the latest first; those before `before`, if that is given. Each comes from
    /// its own home.
    ///
    /// # Errors
    /// When a home does not answer.
    pub async fn orders_of(
        &self,
        account: AccountId,
        before: Option<OrderId>,
        limit: usize,
    ) -> Result<Vec<Proved>, Failure> {
        let replica = &self.0.replica;
        let orders = replica.context().orders_of(replica.id(), account, before, limit).await?;
        Ok(orders.into_iter().map(|(order, receipt)| Proved { order, receipt }).collect())
    }

    /// The order that a booking number names.
    ///
    /// # Errors
    /// When the venue's home does not answer.
    pub async fn numbered(&self, number: BookingNumber) -> Result<Option<OrderId>, Failure> {
        let replica = &self.0.replica;
        let asked = OrderNumbered { venue: number.venue, number: number.to_string() };
        Ok(replica.context().query_venue(replica.id(), number.venue, &asked).await?.into_iter().next())
    }

    /// Who buys for an account that says no other address: the account's own, under its person's name unless another is
    /// said.
    ///
    /// # Errors
    /// When the account's home does not answer.
    pub async fn buyer_of(&self, account: AccountId, name: Option<String>) -> Result<Buyer, Failure> {
        let replica = &self.0.replica;
        let known = replica.context().account(replica.id(), account).await?;
        let (email, own_name) = known.map_or_else(Default::default, |known| {
            (known.email.as_str().to_owned(), known.name.as_str().to_owned())
        });
        Ok(Buyer { account: Some(account), email, name: name.unwrap_or(own_name), language: String::new() })
    }

    /// Cancels tickets of an order; all that are valid if none is named.
    ///
    /// # Errors
    /// When the ledger refuses or does not answer.
    pub async fn cancel(
        &self,
        key: Option<Key>,
        order: OrderId,
        tickets: Vec<TicketId>,
        ground: CancelGround,
        reason: String,
        by: Option<AccountId>,
    ) -> Result<(), NotDone> {
        let by = self.told_to_the_ledger(order, by);
        let command = if self.0.replica.group().level() >= levels::REMARKS {
            Command::Cancel(Cancellation { order, tickets, ground, reason, by })
        } else {
            Command::CancelTickets { order, tickets, ground, reason, by }
        };
        let outcome = self.ask(key, command).await?;
        let Outcome::Refunding { .. } = outcome else { return Err(misplaced(&outcome)) };
        Ok(())
    }

    /// Notes that an order's buyer comes although the start was moved.
    ///
    /// # Errors
    /// When the ledger refuses or does not answer.
    pub async fn note_coming(&self, order: OrderId) -> Result<(), NotDone> {
        let outcome = self.ask(None, Command::NoteComing { order }).await?;
        let Outcome::Treated { .. } = outcome else { return Err(misplaced(&outcome)) };
        Ok(())
    }

    /// Gives an order another name or address, and has its buyer written the tickets.
    ///
    /// # Errors
    /// When the ledger refuses or does not answer.
    pub async fn change_buyer(&self, key: Option<Key>, change: BuyerChange) -> Result<(), NotDone> {
        tracing::info!(order = %change.order, by = ?change.by, "an order gets another name or address");
        let outcome = self.ask(key, Command::ChangeBuyer(change)).await?;
        let Outcome::Done = outcome else { return Err(misplaced(&outcome)) };
        Ok(())
    }

    /// Pays money back while the tickets stay valid; everything that can be if no amount is named.
    ///
    /// # Errors
    /// When the ledger refuses or does not answer.
    pub async fn refund(
        &self,
        key: Option<Key>,
        order: OrderId,
        amount: Option<i64>,
        reason: String,
        by: Option<AccountId>,
    ) -> Result<(), NotDone> {
        let by = self.told_to_the_ledger(order, by);
        let outcome = self.ask(key, Command::RefundOrder { order, amount, reason, by }).await?;
        let Outcome::Refunding { .. } = outcome else { return Err(misplaced(&outcome)) };
        Ok(())
    }
}

impl Selling {
    /// Who does something to an order that they did not place, as far as the venue's group can keep that; the log of the node has it
    /// in any case.
    fn told_to_the_ledger(&self, order: OrderId, by: Option<AccountId>) -> Option<AccountId> {
        let by = by?;
        tracing::info!(%order, %by, "tickets or money of somebody else's order are given back");
        (self.0.replica.group().level() >= levels::ACTORS).then_some(by)
    }
}

/// Whether it is worth waiting for the order's payment.
fn is_under_way(order: &Order) -> bool {
    match order.status {
        OrderStatus::AwaitingPayment => match order.payment {
            PaymentStatus::Pending => true,
            PaymentStatus::Free
            | PaymentStatus::ActionRequired { .. }
            | PaymentStatus::Captured { .. }
            | PaymentStatus::Declined { .. } => false,
        },
        OrderStatus::Lapsed
        | OrderStatus::Booked
        | OrderStatus::Declined
        | OrderStatus::Unfulfilled
        | OrderStatus::Cancelled => false,
    }
}

/// What the buyer would get back for cancelling every valid ticket at `now_ms`, in minor units.
#[must_use]
pub fn refund_if_cancelled(order: &Order, now_ms: u64) -> i64 {
    if order.status != OrderStatus::Booked || now_ms >= order.cancel_until_ms {
        return 0;
    }
    let shares = order.valid_tickets().map(|(_index, ticket)| order.back_of(ticket.place.price, now_ms));
    shares.sum::<i64>().min(order.refundable()).max(0)
}
