//! The [cases](super::cases) at the host's tills. Each has a session of its own, which closes only if no card is open.

use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::box_office::till::{
    Operation, Receipt, ReceiptEvent, RequestedSeats, Return, Sale, Tender, TillCommand, TillTransaction,
};
use marquee_ledger::command::{Secret, Selection};
use marquee_ledger::money::Tender::{Cash, Safe, Terminal};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{Command, OrderId, TillId};

use super::books::FinalState;
use super::buyers::{Shopper, guest};
use super::cases::cancel_first_ticket;
use crate::cluster::office::staff::send_till_operation;

/// Each session's float and the cash that is taken out during it, in minor units.
const FLOAT: i64 = 5_000;
const CASH_OUT: i64 = 1_200;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TillCase {
    CashSale,
    SeriesSale,
    ConfirmedSale,
    DeclinedSale,
    PaidExchange,
    DeclinedExchange,
    /// The seller cancels the old ticket before the card is charged.
    LateExchange,
}

impl Shopper {
    pub(super) async fn run_till_session(
        &mut self,
        till: TillId,
        seat: u32,
        case: TillCase,
    ) -> Option<(OrderId, FinalState)> {
        let currency = "USD".parse().ok()?;
        self.ring(till, Operation::Open(currency, FLOAT)).await?;
        let mut takings = 0;
        let result = match case {
            TillCase::CashSale => {
                let till_transaction = self.sale_of(seat, Tender::Cash { given: None });
                let (order, receipt) = self.ring_sale(till, Operation::Transact(till_transaction)).await?;
                takings = receipt.amount;
                self.audit.record_movement(Some(order), Cash, takings);
                Some((order, FinalState::with_tickets(1)))
            }
            TillCase::SeriesSale => {
                let (order, amount) = self.sell_series(till, seat).await?;
                takings = amount;
                self.audit.record_movement(Some(order), Cash, takings);
                Some((order, FinalState::with_tickets(1)))
            }
            TillCase::ConfirmedSale | TillCase::DeclinedSale => self.sell_by_card(till, seat, case).await,
            TillCase::PaidExchange | TillCase::DeclinedExchange | TillCase::LateExchange => {
                self.exchange_by_card(till, seat, case).await
            }
        };
        self.ring(till, Operation::Move(-CASH_OUT, "To the safe".to_owned())).await?;
        let surplus: i64 = *self.client.dice.pick(&[-7, 0, 30])?;
        self.ring(till, Operation::Close(FLOAT + takings - CASH_OUT + surplus)).await?;
        // The drawer is empty again.
        self.audit.record_movement(None, Cash, -takings);
        self.audit.record_movement(None, Safe, takings + surplus);
        result
    }

    async fn sell_by_card(
        &mut self,
        till: TillId,
        seat: u32,
        case: TillCase,
    ) -> Option<(OrderId, FinalState)> {
        let till_transaction = self.sale_of(seat, Tender::Card);
        let (order, receipt) = self.ring_sale(till, Operation::Transact(till_transaction)).await?;
        self.wait_for_terminal().await;
        if case == TillCase::DeclinedSale {
            self.void(till, order).await?;
            return Some((order, FinalState::default()));
        }
        self.confirm_card(till, order, &receipt).await?;
        Some((order, FinalState::with_tickets(1)))
    }

    /// Exchanges a ticket that was bought online for a more expensive one. Returns the state of the old order.
    async fn exchange_by_card(
        &mut self,
        till: TillId,
        seat: u32,
        case: TillCase,
    ) -> Option<(OrderId, FinalState)> {
        let old = self.buy_pair(seat).await?;
        let mut till_transaction = self.sale_of(seat, Tender::Card);
        till_transaction.back = Some(Return { tickets: Some(vec![old.id.ticket(0)]), ..return_of(old.id) });
        let (new, receipt) = self.ring_sale(till, Operation::Exchange(till_transaction)).await?;
        self.audit.update_books(|books| books.unpaid_exchanges.insert(new));
        self.wait_for_terminal().await;
        let state = if case == TillCase::PaidExchange {
            self.audit.update_books(|books| books.unpaid_exchanges.remove(&new));
            self.confirm_card(till, new, &receipt).await?;
            self.audit.expect_state(new, FinalState::with_tickets(1));
            FinalState::with_tickets(1)
        } else if case == TillCase::LateExchange {
            self.require(Command::Cancel(cancel_first_ticket(old.id))).await?;
            self.confirm_card(till, new, &receipt).await?;
            let refund = self.void(till, new).await?;
            self.confirm_card(till, new, &refund).await?;
            FinalState { refunded: old.tickets[0].place.price, ..FinalState::with_tickets(1) }
        } else {
            self.void(till, new).await?;
            FinalState::with_tickets(2)
        };
        Some((old.id, state))
    }

    /// Waits long enough for the audit to see the unconfirmed state.
    async fn wait_for_terminal(&mut self) {
        self.client.sleep_between(100, 200).await;
    }

    /// Reports twice that the terminal charged or refunded the receipt's amount.
    async fn confirm_card(&mut self, till: TillId, order: OrderId, receipt: &Receipt) -> Option<()> {
        self.audit.record_movement(Some(order), Terminal, receipt.amount);
        let paid = TillCommand::Paid(receipt.number, receipt.amount, "approved".to_owned());
        let command = Command::Office(till.office(), Box::new(OfficeCommand::Till(till.number(), paid)));
        self.require(command.clone()).await?;
        self.require(command).await
    }

    async fn void(&mut self, till: TillId, order: OrderId) -> Option<Receipt> {
        let till_transaction = TillTransaction {
            sale: None,
            back: Some(return_of(order)),
            tender: Tender::Card,
            expected: None,
        };
        self.ring(till, Operation::Transact(Box::new(till_transaction))).await
    }

    async fn ring_sale(&mut self, till: TillId, operation: Operation) -> Option<(OrderId, Receipt)> {
        let receipt = self.ring(till, operation).await?;
        let ReceiptEvent::Transacted { sold: Some(lines), .. } = &receipt.event else { return None };
        Some((lines.order, receipt))
    }

    async fn ring(&mut self, till: TillId, operation: Operation) -> Option<Receipt> {
        let response = send_till_operation(&mut self.client, till, operation.clone()).await?;
        if response.receipt.is_none() {
            self.client.public.auditor.record_violation(format!("{operation:?} was rejected: {response:?}"));
        }
        response.receipt
    }

    /// Sells a seat of the more expensive performance to a buyer who gets e-mail.
    fn sale_of(&mut self, seat: u32, tender: Tender) -> Box<TillTransaction> {
        let secret = Secret(self.client.dice.next_u128());
        let sale = Sale {
            performance: self.venue.guest[1],
            places: RequestedSeats::Free(Selection::Seats(vec![(seat, 0)])),
            buyer: Buyer { language: "en".to_owned(), ..guest(secret) },
            secret,
            seller: String::new(),
            options: None,
            has_marketing_consent: false,
        };
        Box::new(TillTransaction { sale: Some(sale), back: None, tender, expected: None })
    }
}

const fn return_of(order: OrderId) -> Return {
    Return { order, tickets: None, reason: String::new(), frees_used_seats: false }
}
