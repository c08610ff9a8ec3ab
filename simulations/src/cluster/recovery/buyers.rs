//! Buyers and a clerk who keep working through a disaster, and record the responses that they receive.

use std::sync::Arc;

use marquee_ledger::box_office::till::{
    Operation, ReceiptEvent, RequestedSeats, Sale, Tender, TillTransaction,
};
use marquee_ledger::command::{CancellingParty, Secret};
use marquee_ledger::orders::order::{Buyer, OrderStatus};
use marquee_ledger::{BookingNumber, Command, OrderId, Outcome, PerformanceId, TillId};
use parking_lot::Mutex;

use super::audit::CustomerRecords;
use crate::cluster::auditor::PerformanceSpec;
use crate::cluster::commerce::request_document;
use crate::cluster::customers::{SimClient, hold_request, order_command};
use crate::cluster::frontend::{ClientRequest, ClientResponse};
use crate::cluster::gateway::CARD_OK;
use crate::cluster::office::staff::{best_seats, send_till_operation};

/// A client that buys and returns tickets. It returns each ticket at most once, even if a rollback makes it
/// valid again.
pub(super) struct Shopper {
    pub(super) client: SimClient,
    pub(super) records: Arc<Mutex<CustomerRecords>>,
    /// Whether the client requests a receipt or an invoice for each of its orders.
    pub(super) requests_documents: bool,
}

impl Shopper {
    /// Buys online and returns single tickets until the run enters its final phase.
    pub(super) async fn shop(mut self, shows: [PerformanceSpec; 2]) {
        let mut tickets: Vec<(OrderId, u8)> = Vec::new();
        while self.pause_and_continue().await {
            if !tickets.is_empty() && self.client.dice.chance(400) {
                let (order, index) =
                    tickets.swap_remove(self.client.dice.next_below(tickets.len() as u64) as usize);
                self.return_tickets(order, vec![index]).await;
                continue;
            }
            let show = &shows[self.client.dice.next_below(2) as usize];
            let quantity = self.client.dice.between(1, 3) as u8;
            if let Some(order) = self.buy(show, quantity).await {
                tickets.extend((0..quantity).map(|index| (order, index)));
            }
        }
    }

    /// Sells single tickets for cash until the run enters its final phase.
    pub(super) async fn run_till(mut self, performance: PerformanceId, till: TillId) {
        while self.pause_and_continue().await {
            let sale = Sale {
                performance,
                places: RequestedSeats::Free(best_seats(1)),
                buyer: Buyer::default(),
                secret: Secret(self.client.dice.next_u128()),
                seller: String::new(),
                options: None,
                has_marketing_consent: false,
            };
            let tender = Tender::Cash { given: None };
            let till_transaction = TillTransaction { sale: Some(sale), back: None, tender, expected: None };
            let response =
                send_till_operation(&mut self.client, till, Operation::Transact(Box::new(till_transaction)))
                    .await;
            let Some(receipt) = response.and_then(|response| response.receipt) else { continue };
            let mut records = self.records.lock();
            records.record_identifier(format!("receipt {} of {till}", receipt.number));
            if let ReceiptEvent::Transacted { sold: Some(lines), .. } = receipt.event {
                records.record_identifier(format!("booking number {}", BookingNumber::from(lines.order)));
                records.record_booking(lines.order);
            }
        }
    }

    /// Returns the order once it is booked, or `None` if the sale is rejected or lost.
    pub(super) async fn buy(&mut self, show: &PerformanceSpec, quantity: u8) -> Option<OrderId> {
        let claim = self.client.dice.next_u128();
        let hold = Command::Hold(hold_request(show, claim, best_seats(quantity)));
        self.hold_and_pay(show, hold, claim).await
    }

    /// Like [`buy`](Self::buy), for a command that places a hold with the secret `claim`.
    pub(super) async fn hold_and_pay(
        &mut self,
        show: &PerformanceSpec,
        hold: Command,
        claim: u128,
    ) -> Option<OrderId> {
        let Ok(Outcome::Held(held)) = self.client.send_command(hold).await?.1 else { return None };
        let placed = self.client.send_command(order_command(held.hold, claim, CARD_OK)).await?.1;
        let Ok(Outcome::Ordered { order, .. }) = placed else { return None };
        self.records.lock().record_identifier(format!("booking number {}", BookingNumber::from(order)));
        loop {
            self.client.sleep_between(50, 150).await;
            let request = ClientRequest::Orders(show.performance, vec![order]);
            let ClientResponse::Orders(found) = self.client.send_with_retries(request).await? else {
                return None;
            };
            let status = found.first()?.status;
            if status == OrderStatus::Booked {
                self.records.lock().record_booking(order);
                if self.requests_documents {
                    request_document(&mut self.client, order, held.places.len()).await;
                }
                return Some(order);
            }
            if status != OrderStatus::AwaitingPayment {
                return None;
            }
        }
    }

    /// Returns tickets for a full refund. The result is `None` if that is rejected.
    pub(super) async fn return_tickets(&mut self, order: OrderId, indexes: Vec<u8>) -> Option<()> {
        self.records.lock().record_return_request(order, &indexes);
        self.client.send_command(return_command(order, &indexes)).await?.1.ok()?;
        self.records.lock().record_return(order, &indexes);
        Some(())
    }

    pub(super) fn mark_idle(&self) {
        self.client.public.stage.mark_idle(&self.client.name);
    }

    async fn pause_and_continue(&mut self) -> bool {
        self.mark_idle();
        self.client.sleep_between(50, 600).await;
        if self.client.public.stage.is_closing() {
            return false;
        }
        self.client.public.stage.mark_busy(&self.client.name, "shopping".to_owned());
        true
    }
}

pub(super) fn return_command(order: OrderId, indexes: &[u8]) -> Command {
    Command::CancelTickets {
        order,
        tickets: indexes.iter().map(|index| order.ticket(*index)).collect(),
        ground: CancellingParty::Seller,
        reason: "the buyer cannot attend".to_owned(),
        by: None,
    }
}
