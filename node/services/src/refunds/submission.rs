//! Reading an order's purchase for quotes, and submitting the refunds that staff choose.

use marquee_cluster::replica::Failure;
use marquee_ledger::gift_cards::CreditSource;
use marquee_ledger::money::PurchaseView;
use marquee_ledger::pricing::OrderLine;
use marquee_ledger::refunds::command::RefundCommand;
use marquee_ledger::refunds::remaining_dates::RemainingRefund;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{Command, FatalError, Order, RequestKey};
use marquee_schema::Level;

use crate::box_office::office_level;
use crate::sales::{SalesError, SalesService};

impl SalesService {
    /// Returns the order within its purchase. Away from the order's replicas, use
    /// [`RemoteRecords`](crate::orders::remote_records::RemoteRecords).
    ///
    /// # Errors
    /// If storage fails.
    pub fn purchase_view<'o>(&self, order: &'o Order) -> Result<PurchaseView<'o>, Failure> {
        let read = || self.read_purchase(order, |ledger| ledger.purchase_state(order.id));
        PurchaseView::new(order, self.order_level(order), read)
    }

    /// Previews [`RefundCommand::Remaining`] for an order's purchase. Returns `None` if no date remains at `now_ms`.
    pub fn preview_remaining_refund(
        &self,
        order: &Order,
        now_ms: u64,
    ) -> Result<Option<RemainingRefund>, Failure> {
        let level = self.order_level(order);
        Ok(self.0.replica.snapshot()?.ledger()?.preview_remaining_refund(order.id, level, now_ms)?)
    }

    /// See [`Reader::inherited_extras`].
    ///
    /// # Errors
    /// If storage fails.
    pub fn inherited_extras(&self, order: &Order) -> Result<Vec<OrderLine>, Failure> {
        if !order.has_other_orders() {
            return Ok(Vec::new());
        }
        self.read_purchase(order, |ledger| ledger.inherited_extras(order))
    }

    /// See [`Reader::sold_extras`].
    ///
    /// # Errors
    /// If storage fails.
    pub fn sold_extras(&self, order: &Order) -> Result<Vec<OrderLine>, Failure> {
        if order.has_other_orders() || order.has_detached_extras() {
            return self.read_purchase(order, |ledger| ledger.sold_extras(order));
        }
        Ok(order.live_lines().filter(|line| line.ticket().is_none()).cloned().collect())
    }

    pub(crate) fn order_level(&self, order: &Order) -> Level {
        office_level(&self.0.replica, order.performance.office())
    }

    /// Runs `read` on this node's replica of the order's group. Returns the default if there is none.
    pub(crate) fn read_purchase<T: Default>(
        &self,
        order: &Order,
        read: impl FnOnce(&Reader<'_>) -> Result<T, FatalError>,
    ) -> Result<T, Failure> {
        let Some(snapshot) = self.door_snapshot(order)? else { return Ok(T::default()) };
        let ledger = snapshot.ledger()?;
        // A group that is receiving or deleting the venue may have only some of the orders.
        if !ledger.migration_state(order.id.partition())?.is_selling() {
            return Ok(T::default());
        }
        Ok(read(&ledger)?)
    }

    /// Submits an authorized refund that returns money.
    pub(super) async fn refund_as_money(
        &self,
        key: Option<RequestKey>,
        refund: CreditSource,
    ) -> Result<(), SalesError> {
        match refund {
            CreditSource::Cancellation(cancellation) => self.submit_cancellation(key, cancellation).await,
            // The ledger has a separate command for a whole order.
            CreditSource::Refund(RefundCommand::Reduce { order, tickets, amount, reason, by })
                if tickets.is_empty() =>
            {
                self.refund_whole_order(key, order, amount, reason, by).await
            }
            CreditSource::Refund(command) => {
                let order = command.order();
                self.0.replica.context().traces.record(order);
                tracing::info!(%order, "canceling or refunding an order on the buyer's behalf");
                self.0.replica.submit(key, Command::Refund(Box::new(command))).await?.result?;
                Ok(())
            }
        }
    }
}
