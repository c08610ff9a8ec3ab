//! The [cases](super::cases) in which one payment covers both of the guest's performances.

use marquee_ledger::checkout::basket::{BasketHold, BasketOrder, PlacedBasket};
use marquee_ledger::command::{HoldRequest, Selection};
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::{Command, Order, OrderId, Outcome, PerformanceId};

use super::books::FinalState;
use super::buyers::{Shopper, guest, payment_choice};
use super::cases::cancel_first_ticket;
use crate::cluster::frontend::{ClientRequest, ClientResponse};
use crate::cluster::gateway::{CARD_DECLINED, CARD_OK, CARD_SLOW};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum BasketCase {
    /// The first payment is declined, and the same holds are ordered again.
    Declined,
    /// The seller cancels the ticket for the second performance.
    PartlyCanceled,
}

impl Shopper {
    pub(super) async fn buy_basket(&mut self, seat: u32, case: BasketCase) -> Option<(OrderId, FinalState)> {
        let mut holds = Vec::new();
        for performance in self.venue.guest {
            holds.push(self.hold_seat(performance, seat).await?);
        }
        if case == BasketCase::Declined {
            let declined = self.place_basket(basket_order(holds.clone(), CARD_DECLINED)).await?;
            if self.await_basket(&declined).await.is_some() {
                self.client
                    .public
                    .auditor
                    .record_violation(format!("{declined:?} was booked without a payment"));
            }
        }
        let method = *self.client.dice.pick(&[CARD_OK, CARD_SLOW])?;
        let placed = self.place_basket(basket_order(holds, method)).await?;
        let second = self.await_basket(&placed).await?.pop()?;
        let mut state = FinalState::with_tickets(1);
        if case == BasketCase::PartlyCanceled {
            self.require(Command::Cancel(cancel_first_ticket(second.id))).await?;
            self.audit.expect_state(second.id, FinalState::default());
            // The percentage part of the order fee ends with its ticket. The fixed part is on the first order.
            state.refunded = second.tickets[0].place.price + second.extras();
        }
        Some((placed.first_order, state))
    }

    pub(super) async fn hold_seat(&mut self, performance: PerformanceId, seat: u32) -> Option<BasketHold> {
        let request =
            HoldRequest { selection: Selection::Seats(vec![(seat, 0)]), ..self.hold_request(performance, 1) };
        let secret = request.secret;
        let cart = self.hold(Command::Hold(request), performance, secret).await?;
        Some(BasketHold::new(cart.hold, secret))
    }

    /// Returns `None` if the basket is rejected, for example because a fault outlasted its holds.
    pub(super) async fn place_basket(&mut self, request: BasketOrder) -> Option<PlacedBasket> {
        let result = self.client.submit(Command::OrderHolds(Box::new(request))).await?;
        let Ok(Outcome::BasketOrdered(placed)) = result else { return None };
        Some(placed)
    }

    /// Waits for the final result of the payment. If the orders were booked, expects their tickets and returns them.
    pub(super) async fn await_basket(&mut self, placed: &PlacedBasket) -> Option<Vec<Order>> {
        loop {
            let request = ClientRequest::Orders(self.venue.guest[0], placed.orders.clone());
            let ClientResponse::Orders(orders) = self.client.send_with_retries(request).await? else {
                return None;
            };
            let first = orders.iter().find(|order| order.id == placed.first_order)?;
            if first.status == OrderStatus::Booked {
                for order in &orders {
                    self.audit.expect_state(order.id, FinalState::with_tickets(order.tickets.len()));
                }
                return Some(orders);
            }
            if first.status != OrderStatus::AwaitingPayment && first.charge_task.is_none() {
                return None;
            }
            self.client.sleep_between(30, 120).await;
        }
    }
}

/// Builds a guest's request to pay for `holds` through the gateway.
pub(super) fn basket_order(holds: Vec<BasketHold>, method: &str) -> BasketOrder {
    let buyer = guest(holds[0].secret);
    BasketOrder::new(holds, buyer, payment_choice(method))
}
