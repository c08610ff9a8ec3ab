//! Submits online orders. The ledger has one command for a single order and one for a basket, and both get their
//! payment from [`SalesService::prepare_payment`].

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::checkout::basket::{BasketOrder, BasketRefusal, PlacedBasket};
use marquee_ledger::checkout::order_input::{NewOrder, OrderSeats};
use marquee_ledger::command::PaymentChoice;
use marquee_ledger::orders::order::{BANK_TRANSFER_GATEWAY, Buyer};
use marquee_ledger::pricing::PricingRefusal;
use marquee_ledger::{Command, HoldId, OrderId, Outcome, PerformanceId, Refusal, RequestKey};

use super::baskets::{about_hold, basket_limit};
use crate::accounting::documents::has_billing_address;
use crate::holds::unpaid_limit::{ClientNetwork, is_paid};
use crate::sales::{SalesError, SalesService, unexpected_outcome};
use crate::{Problem, kinds};

/// The steps that a prepared payment needs once the ledger has answered.
struct PreparedPayment {
    needs_invoice: bool,
    /// Translates a rejection that the preparation caused.
    explain: fn(SalesError) -> SalesError,
}

impl SalesService {
    /// Like [`submit_placement`](Self::submit_placement), and returns only the order's id.
    pub(crate) async fn submit_order(
        &self,
        from: Option<ClientNetwork>,
        key: Option<RequestKey>,
        placement: NewOrder,
    ) -> Result<OrderId, SalesError> {
        Ok(self.submit_placement(from, key, placement).await?.first_order)
    }

    /// Places an order. The payment is in progress when this returns. Seats that are not held yet count toward the
    /// unpaid-seat limit of the client's network; `from` is `None` for exempt clients.
    #[compile_once]
    pub(super) async fn submit_placement(
        &self,
        from: Option<ClientNetwork>,
        key: Option<RequestKey>,
        mut placement: NewOrder,
    ) -> Result<PlacedBasket, SalesError> {
        let hold = placement.seats.hold();
        let requested = placement.seats.request().map(|request| request.performance);
        let prepared = self
            .prepare_payment(key, &placement.seats, &placement.buyer, &mut placement.payment, false)
            .await?;
        let counted = match placement.seats.request() {
            Some(request) => self.count_unpaid_seats(from, key, request)?,
            None => None,
        };

        let secret = placement.seats.secret();
        let pending = self.0.replica.context().traces.begin_order(secret);
        let command = placement.into_command();
        let result = match hold {
            Some(_) => self.submit(key, command).await,
            None => self.submit_counted(counted.as_ref(), key, command).await,
        };
        let outcome = match (result, hold) {
            // A retry with a different idempotency key learns whether the first attempt created an order.
            (Err(SalesError::Refused(Refusal::UnknownHold)), Some(hold)) => {
                return Err(self.missing_hold_refusal(hold, Some(secret), None)?.into());
            }
            (result, _) => result.map_err(prepared.explain)?,
        };
        let Outcome::Ordered { order, status, total } = outcome else {
            return Err(unexpected_outcome(&outcome));
        };
        pending.finish(order);
        self.0.replica.context().rooms.record_purchase();

        if let (Some(counted), Some(performance)) = (&counted, requested) {
            let until_ms = self.payment_deadline_ms(performance);
            self.0.unpaid.record_grant(counted, order.0, until_ms, self.0.replica.now_ms());
            self.stop_counting_if_paid(order)?;
        }
        self.finish_order(&prepared, hold, order).await?;
        Ok(PlacedBasket::single(order, status, total))
    }

    /// Places an order for each hold. The payment is in progress when this returns.
    pub(super) async fn submit_basket(
        &self,
        key: Option<RequestKey>,
        mut basket: BasketOrder,
    ) -> Result<PlacedBasket, Problem> {
        let holds: Vec<_> = basket.holds.iter().map(|item| (item.hold, item.secret)).collect();
        self.check_one_seller(&basket)?;
        // The holds have one seller and currency, so the first one stands for all.
        let &(first, secret) = holds.first().ok_or_else(basket_limit)?;
        let seats = OrderSeats::Held { hold: first, secret };
        let has_cards = !basket.cards.is_empty();
        let prepared =
            self.prepare_payment(key, &seats, &basket.buyer, &mut basket.payment, has_cards).await?;
        let forbids_rest = self.require_cards_to_pay_all(&mut basket);

        let pending = self.0.replica.context().traces.begin_order(secret);
        let command = Command::OrderHolds(Box::new(basket));
        let placed = match self.0.replica.submit(key, command).await?.result {
            Ok(Outcome::BasketOrdered(placed)) => placed,
            Ok(other) => return Err(Problem::unexpected(&other)),
            Err(Refusal::Pricing(PricingRefusal::TotalChanged(_))) if forbids_rest => {
                return Err(Problem::new(kinds::NO_PAYMENT_GATEWAY));
            }
            // A retry with a different idempotency key learns whether the first attempt created the orders.
            Err(Refusal::Basket(BasketRefusal::Hold { hold, refusal }))
                if *refusal == Refusal::UnknownHold =>
            {
                return Err(about_hold(self.missing_hold_refusal(hold, Some(secret), None)?.into(), hold));
            }
            Err(refusal) => return Err((prepared.explain)(SalesError::Refused(refusal)).into()),
        };
        pending.finish(placed.first_order);
        self.0.replica.context().rooms.record_purchase();

        for (&(hold, _secret), &order) in holds.iter().zip(&placed.orders) {
            self.finish_order(&prepared, Some(hold), order).await?;
        }
        Ok(placed)
    }

    /// Checks that the seller of `seats` may sell, and sets the parts of a payment that the node decides: the account,
    /// the gateway and the amounts that it accepts.
    async fn prepare_payment(
        &self,
        key: Option<RequestKey>,
        seats: &OrderSeats,
        buyer: &Buyer,
        payment: &mut PaymentChoice,
        has_cards: bool,
    ) -> Result<PreparedPayment, SalesError> {
        let hold = seats.hold();
        let requested = seats.request().map(|request| request.performance);
        if let Some(hold) = hold {
            self.choose_account_for_hold(payment, hold)?;
            self.check_hold_not_suspended(hold)?;
        } else if let Some(performance) = requested {
            self.check_on_sale(key, performance).await?;
            self.choose_account(payment, Some(performance));
        }
        let is_transfer = payment.method == BANK_TRANSFER_GATEWAY;
        let needs_invoice = is_transfer || has_billing_address(payment);
        if is_transfer {
            Box::pin(self.choose_bank_transfer(payment, buyer)).await?;
        }
        let find_performance = || match hold {
            Some(hold) => Ok(self.find_hold(hold)?.map(|found| found.performance)),
            None => Ok(requested),
        };
        self.complete_checkout(payment, has_cards, find_performance)?;
        let explain = self.limit_to_free_orders(payment, find_performance)?;
        Ok(PreparedPayment { needs_invoice, explain })
    }

    /// Keeps counting a hold's seats toward the unpaid-seat limit until its new order is paid or expires, and issues
    /// the order's invoice if it needs one.
    async fn finish_order(
        &self,
        prepared: &PreparedPayment,
        hold: Option<HoldId>,
        order: OrderId,
    ) -> Result<(), Failure> {
        if let Some(hold) = hold
            && let Some(performance) = self.0.unpaid.performance_of(hold.0)
        {
            self.0.unpaid.record_order(hold.0, order, self.payment_deadline_ms(performance));
            self.stop_counting_if_paid(order)?;
        }
        if prepared.needs_invoice {
            Box::pin(self.invoice_new_order(order)).await;
        }
        Ok(())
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
}
