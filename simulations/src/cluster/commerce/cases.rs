//! Cases that staff handle for the guest's buyers: disputes, chosen refunds and bank transfers.
//!
//! Each case has two seats that nobody else selects, so its result is known exactly, whatever faults interrupt it. Only
//! the purchase may fail. The rejection of any later step is a violation.

use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::command::{Cancellation, CancellingParty, HoldRequest, PaymentChoice, Selection};
use marquee_ledger::door::{DoorCommand, Scan};
use marquee_ledger::money::Tender;
use marquee_ledger::orders::order::GatewayRefundState::{DisputeLost, DisputeWon, Disputed};
use marquee_ledger::orders::order::{BANK_TRANSFER_GATEWAY, GatewayRefundState, RefundId};
use marquee_ledger::payments::bank_transfer::BankPayment;
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement};
use marquee_ledger::refunds::command::RefundCommand;
use marquee_ledger::{Command, Order, OrderId, Outcome};

use super::baskets::BasketCase;
use super::books::FinalState;
use super::buyers::{Shopper, guest, payment_choice, request_document};
use super::gift_cards::CardCase;
use super::imports::ImportCase;
use super::till::TillCase;
use super::venue::{GUEST, GUEST_SEATS, HOST};
use crate::cluster::admin::{START_MS, organizer_identity};
use crate::cluster::gateway::CARD_OK;

/// Number of staff members, each with a till and a share of the seats.
pub(super) const STAFF: u8 = 3;

/// The cases with their names in a run's statistics.
const CASES: [(&str, Case); 27] = [
    ("partial chargebacks", Case::Dispute(DisputeCase::Partial)),
    ("contested gift cards", Case::Card(CardCase::Contested)),
    ("chosen refunds", Case::ChosenRefund),
    ("renewals at the deadline", Case::Renewal),
    ("partial transfers", Case::Transfer(TransferCase::Open)),
    ("declined till exchanges", Case::Till(TillCase::DeclinedExchange)),
    ("chargebacks of used tickets", Case::Dispute(DisputeCase::Used)),
    ("declined baskets", Case::Basket(BasketCase::Declined)),
    ("written-off transfers", Case::Transfer(TransferCase::WrittenOff)),
    ("paid till exchanges", Case::Till(TillCase::PaidExchange)),
    ("partly canceled baskets", Case::Basket(BasketCase::PartlyCanceled)),
    ("refunded imports", Case::Import(ImportCase::Refunded)),
    ("late wins", Case::Dispute(DisputeCase::Won)),
    ("cancellations after a reduction", Case::ReducedTicket),
    ("refunds to gift cards", Case::Card(CardCase::Refunded)),
    ("completed transfers", Case::Transfer(TransferCase::Completed)),
    ("refunded till exchanges", Case::Till(TillCase::LateExchange)),
    ("wins after a resale", Case::Dispute(DisputeCase::WonAfterResale)),
    ("returned visits", Case::Card(CardCase::Pass)),
    ("confirmed card sales", Case::Till(TillCase::ConfirmedSale)),
    ("returned series dates", Case::Series),
    ("withdrawn transfers", Case::Transfer(TransferCase::Withdrawn)),
    ("declined card sales", Case::Till(TillCase::DeclinedSale)),
    ("late transfers", Case::Transfer(TransferCase::Late)),
    ("series at a till", Case::Till(TillCase::SeriesSale)),
    ("undone imports", Case::Import(ImportCase::Undone)),
    ("cash sales", Case::Till(TillCase::CashSale)),
];

#[derive(Clone, Copy)]
pub(super) enum Case {
    Dispute(DisputeCase),
    ChosenRefund,
    ReducedTicket,
    Transfer(TransferCase),
    Till(TillCase),
    Import(ImportCase),
    Basket(BasketCase),
    Card(CardCase),
    Series,
    Renewal,
}

/// Every dispute is lost at first.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum DisputeCase {
    Partial,
    Used,
    Won,
    WonAfterResale,
}

/// The sequel to a partial payment.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TransferCase {
    Open,
    Completed,
    WrittenOff,
    Withdrawn,
    /// The rest arrives after the order was withdrawn.
    Late,
}

/// Returns the cases of a run.
pub(super) fn select_cases(has_imports: bool) -> Vec<(&'static str, Case)> {
    CASES.into_iter().filter(|(_name, case)| has_imports || !matches!(case, Case::Import(_))).collect()
}

impl Shopper {
    /// Handles one case after another, until the seats run out or the run enters its final phase. `number` is below
    /// [`STAFF`].
    pub(super) async fn handle_cases(mut self, number: u8, has_imports: bool) {
        let cases = select_cases(has_imports);
        self.record_sellers(HOST, GUEST).await;
        let share = GUEST_SEATS / u32::from(STAFF);
        let till = self.venue.guest[0].office().till(number + 1);
        let first_seat = u32::from(number) * share;
        let first_case = usize::from(number) * cases.len() / usize::from(STAFF);
        for (nth, seat) in (first_seat..first_seat + share).step_by(2).enumerate() {
            if !self.pause(5, 300).await {
                break;
            }
            let (name, case) = cases[(first_case + nth) % cases.len()];
            let result = match case {
                Case::Dispute(case) => self.dispute(seat, case).await,
                Case::ChosenRefund => self.choose_refund(seat).await,
                Case::ReducedTicket => self.reduce_and_cancel(seat).await,
                Case::Transfer(case) => self.pay_by_transfer(seat, case).await,
                Case::Import(case) => self.import_pair(seat, case).await,
                Case::Basket(case) => self.buy_basket(seat, case).await,
                Case::Card(case) => self.spend_card(seat, case).await,
                Case::Series => self.buy_series(seat).await,
                Case::Renewal => self.renew_series(seat).await,
                Case::Till(case) => self.run_till_session(till, seat, case).await,
            };
            if let Some((order, state)) = result {
                self.audit.expect_state(order, state);
                self.audit.count(name);
            }
        }
        self.mark_idle();
    }

    /// Buys `seat` and the next one by card, and requests a document.
    pub(super) async fn buy_pair(&mut self, seat: u32) -> Option<Order> {
        let request = self.request_pair(seat);
        let performance = request.performance;
        let secret = request.secret;
        let cart = self.hold(Command::Hold(request), performance, secret).await?;
        let order = self.pay(cart, CARD_OK).await?;
        self.audit.expect_state(order.id, FinalState::with_tickets(2));
        request_document(&mut self.client, order.id, 2).await;
        Some(order)
    }

    fn request_pair(&mut self, seat: u32) -> HoldRequest {
        let selection = Selection::Seats(vec![(seat, 0), (seat + 1, 0)]);
        HoldRequest { selection, ..self.hold_request(self.venue.guest[0], 2) }
    }

    async fn dispute(&mut self, seat: u32, case: DisputeCase) -> Option<(OrderId, FinalState)> {
        let order = self.buy_pair(seat).await?;
        let price = order.tickets[0].place.price;
        let dice = &mut self.client.dice;
        let (is_partial, is_used) = match case {
            DisputeCase::Partial => (true, dice.chance(500)),
            DisputeCase::Used => (false, true),
            DisputeCase::Won => (dice.chance(500), dice.chance(500)),
            DisputeCase::WonAfterResale => (false, false),
        };
        let amount = if is_partial { *dice.pick(&[1, price / 2, price])? } else { order.total };
        if is_used {
            self.admit_first_ticket(&order).await?;
        }
        self.report_dispute(&order, amount, [Disputed, DisputeLost]).await?;
        self.audit.record_movement(Some(order.id), Tender::Gateway, -amount);
        let charged_back = if is_used && !is_partial { order.total - price } else { 0 };
        let lost = FinalState { charged_back, ..FinalState::with_tickets((is_partial || is_used).into()) };
        let won = match case {
            DisputeCase::Partial | DisputeCase::Used => return Some((order.id, lost)),
            DisputeCase::Won => FinalState::with_tickets(2),
            DisputeCase::WonAfterResale => {
                self.audit.expect_state(order.id, lost);
                self.buy_pair(seat).await?;
                FinalState { refunded: amount, ..FinalState::default() }
            }
        };
        self.report_dispute(&order, amount, [DisputeLost, DisputeWon]).await?;
        self.audit.record_movement(Some(order.id), Tender::Gateway, amount);
        Some((order.id, won))
    }

    /// Reports two consecutive states, in either order.
    async fn report_dispute(
        &mut self,
        order: &Order,
        amount: i64,
        mut states: [GatewayRefundState; 2],
    ) -> Option<()> {
        if self.client.dice.chance(500) {
            states.reverse();
        }
        for act in states {
            let intent = order.intent.clone().unwrap_or_default();
            let name = "dispute".to_owned();
            self.require(Command::NoteAtGateway { order: order.id, intent, name, amount, act }).await?;
        }
        Some(())
    }

    async fn admit_first_ticket(&mut self, order: &Order) -> Option<()> {
        let scan = Scan {
            key: self.client.dice.next_u128(),
            ticket: order.id.ticket(0),
            performance: order.performance,
            serial: order.tickets[0].serial,
            gate: String::new(),
            is_exit: false,
            passed_at_ms: None,
            by: self.client.name.clone(),
            day: None,
        };
        let command = OfficeCommand::Door(DoorCommand::Scan(scan));
        self.require(Command::Office(order.performance.office(), Box::new(command))).await
    }

    async fn choose_refund(&mut self, seat: u32) -> Option<(OrderId, FinalState)> {
        let order = self.buy_pair(seat).await?;
        let price = order.tickets[0].place.price;
        let refund = *self.client.dice.pick(&[0, 1, price / 3, price])?;
        let command = RefundCommand::Cancel { cancellation: cancel_first_ticket(order.id), refund };
        self.require(Command::Refund(Box::new(command))).await?;
        Some((order.id, FinalState { refunded: refund, ..FinalState::with_tickets(1) }))
    }

    /// The two refunds together must return the ticket's price.
    async fn reduce_and_cancel(&mut self, seat: u32) -> Option<(OrderId, FinalState)> {
        let order = self.buy_pair(seat).await?;
        let price = order.tickets[0].place.price;
        let amount = self.client.dice.pick(&[1, price / 3, price]).copied();
        let Cancellation { tickets, reason, by, .. } = cancel_first_ticket(order.id);
        let command = RefundCommand::Reduce { order: order.id, tickets, amount, reason, by };
        self.require(Command::Refund(Box::new(command))).await?;
        self.require(Command::Cancel(cancel_first_ticket(order.id))).await?;
        Some((order.id, FinalState { refunded: price, ..FinalState::with_tickets(1) }))
    }

    async fn pay_by_transfer(&mut self, seat: u32, case: TransferCase) -> Option<(OrderId, FinalState)> {
        let hold = self.request_pair(seat);
        let payment = PaymentChoice {
            gateway: BANK_TRANSFER_GATEWAY.to_owned(),
            ..payment_choice(BANK_TRANSFER_GATEWAY)
        };
        let command = Command::Buy { buyer: guest(hold.secret), hold, payment };
        let Outcome::Ordered { order, total, .. } = self.apply(command).await? else { return None };
        request_document(&mut self.client, order, 2).await;
        let paid = self.client.dice.between(1, total.amount as u64 - 1) as i64;
        self.receive_transfer(order, paid).await?;
        if matches!(case, TransferCase::Withdrawn | TransferCase::Late) {
            self.require(Command::Cancel(Cancellation { tickets: Vec::new(), ..cancel_first_ticket(order) }))
                .await?;
        }
        let rest = total.amount - paid;
        let is_repaid = self.client.dice.chance(500);
        let state = match case {
            TransferCase::Open => FinalState { receivable: rest, ..FinalState::default() },
            TransferCase::Completed | TransferCase::Late => {
                self.receive_transfer(order, rest).await?;
                FinalState::with_tickets(2)
            }
            TransferCase::WrittenOff => {
                self.settle(order, DebtAction::WriteOffInvoice).await?;
                FinalState { bad_debt: rest, ..FinalState::with_tickets(2) }
            }
            TransferCase::Withdrawn if is_repaid => {
                self.settle(order, DebtAction::PaidOtherwise(RefundId(0))).await?;
                self.audit.record_movement(Some(order), Tender::Bank, -paid);
                FinalState::default()
            }
            TransferCase::Withdrawn => FinalState { owed: paid, ..FinalState::default() },
        };
        Some((order, state))
    }

    async fn receive_transfer(&mut self, order: OrderId, amount: i64) -> Option<()> {
        self.audit.record_movement(Some(order), Tender::Bank, amount);
        let value_at_ms = START_MS - 86_400_000;
        let by = organizer_identity().account;
        let payment = BankPayment::new(order, Some(amount), value_at_ms, String::new(), by);
        self.require(Command::RecordPayment(Box::new(payment))).await
    }

    async fn settle(&mut self, order: OrderId, action: DebtAction) -> Option<()> {
        let by = organizer_identity().account;
        self.require(Command::SettleDebt(DebtSettlement { order, action, reason: String::new(), by })).await
    }
}

pub(super) fn cancel_first_ticket(order: OrderId) -> Cancellation {
    Cancellation {
        order,
        tickets: vec![order.ticket(0)],
        ground: CancellingParty::Seller,
        reason: String::new(),
        by: Some(organizer_identity().account),
        frees_used_seats: false,
    }
}
