//! The actions of the after-sales workload. Each returns `None` if it had no target or the ledger rejected it.

use marquee_ledger::box_office::allotment::BranchCommand;
use marquee_ledger::box_office::member::ClerkPermissions;
use marquee_ledger::box_office::till::{
    DeviceJob, Operation, ReceiptEvent, RequestedSeats, Return, Sale, Tender, TillCommand, TillTransaction,
};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::catalog::terms::{HallOccupancy, Rescheduling};
use marquee_ledger::command::{
    BestAvailable, Cancellation, CancellingParty, HoldRequest, Holder, PaymentChoice, Secret, Selection,
};
use marquee_ledger::door::{DoorCommand, Scan, ScanUndo};
use marquee_ledger::orders::order::GatewayRefundState::{
    DisputeLost, DisputeWon, Disputed, RefundFailed, Refunded,
};
use marquee_ledger::orders::order::{Buyer, PaymentStatus};
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement};
use marquee_ledger::{Command, Order, OrderId, Outcome, TicketId};

use super::{Method, Purchase, Workload};
use crate::cluster::admin::{START_MS, organizer_identity};
use crate::cluster::frontend::{ClientRequest, ClientResponse};
use crate::cluster::gateway::{CARD_OK, CARD_REFUND_FAILS};
use crate::cluster::office::PRICE;
use crate::cluster::trace::now_ms;

const HOUR_MS: u64 = 3_600_000;
/// Number of recent purchases from which an action picks, so that several actions meet on one order.
const RECENT_PURCHASES: usize = 6;

impl Workload {
    /// Returns the name of the action if the ledger accepted it.
    pub(super) async fn perform_random_action(&mut self) -> Option<&'static str> {
        match self.client.dice.next_below(100) {
            0..10 => self.buy_online().await.and(Some("web sales")),
            10..16 => {
                let method = self.pick_method()?;
                self.till_transaction(method, true, None).await.and(Some("till sales"))
            }
            16..18 => self.resell().await.and(Some("reseller sales")),
            18..26 => self.cancel().await.and(Some("cancellations")),
            26..34 => self.return_at_till().await.and(Some("returns and exchanges")),
            34..37 => self.refund_as_goodwill().await.and(Some("goodwill refunds")),
            37..41 => self.transfer().await.and(Some("transfers")),
            41..51 => self.scan().await.and(Some("scans")),
            51..53 => self.undo_scan().await.and(Some("undone scans")),
            53..69 => self.change_at_gateway().await.and(Some("disputes and dashboard refunds")),
            69..81 => self.settle().await.and(Some("settlements")),
            81..83 => self.change_schedule().await.and(Some("schedule changes")),
            _ => self.deliver_message().await.and(Some("late messages")),
        }
    }

    /// Delivers a random message in transit, and sometimes keeps it to deliver it again.
    pub(super) async fn deliver_message(&mut self) -> Option<()> {
        let index = self.pick_index(0, self.in_transit.len())?;
        let command = match self.client.dice.chance(250) {
            true => self.in_transit[index].clone(),
            false => self.in_transit.swap_remove(index),
        };
        if let (request, Err(refusal)) = self.client.send_command(command).await? {
            self.client.public.auditor.record_violation(format!("{request:?} was rejected: {refusal}"));
        }
        Some(())
    }

    async fn buy_online(&mut self) -> Option<()> {
        let claim = self.client.dice.next_u128();
        let selection = self.random_selection();
        let card = if self.client.dice.chance(500) { CARD_OK } else { CARD_REFUND_FAILS };
        let performance = self.records.performance;
        let hold = HoldRequest {
            performance,
            holder: Holder::Guest(claim),
            selection,
            secret: Secret(claim),
            options: None,
        };
        let payment = PaymentChoice {
            gateway: "sandbox".to_owned(),
            method: card.to_owned(),
            return_url: "https://tickets.example/".to_owned(),
            seller: String::new(),
            connected: None,
            marketing: None,
            checkout: None,
        };
        let Outcome::Ordered { order, .. } =
            self.apply(Command::Buy { hold, buyer: guest(claim), payment }).await?
        else {
            return None;
        };
        self.add_purchase(order, Method::Web, 0);
        Some(())
    }

    async fn resell(&mut self) -> Option<()> {
        let sale = Sale { places: RequestedSeats::Free(best_available(1)), ..self.random_sale() };
        let resell = OfficeCommand::Branch(BranchCommand::Resell(Box::new(sale)));
        let response = self.client.send_office_action(self.house.branch, resell).await?;
        let Ok(Some(OfficeOutcome::Resold(order))) = response.result else { return None };
        self.add_purchase(order, Method::Reseller, PRICE);
        Some(())
    }

    async fn cancel(&mut self) -> Option<()> {
        let (_index, order) = self.pick_order().await?;
        let (ticket, _serial) = self.pick_ticket(&order)?;
        let is_seller = self.client.dice.chance(500);
        let cancellation = Cancellation {
            order: order.id,
            tickets: if self.client.dice.chance(500) { vec![ticket] } else { Vec::new() },
            ground: if is_seller { CancellingParty::Seller } else { CancellingParty::Buyer },
            reason: String::new(),
            by: is_seller.then_some(organizer_identity().account),
            frees_used_seats: self.client.dice.chance(500),
        };
        self.apply(Command::Cancel(cancellation)).await.map(drop)
    }

    async fn return_at_till(&mut self) -> Option<()> {
        let (index, order) = self.pick_order().await?;
        let (ticket, _serial) = self.pick_ticket(&order)?;
        let method = match self.records.purchases[index].method {
            Method::Web | Method::Comp => self.pick_method()?,
            Method::Reseller => Method::Invoice,
            method @ (Method::Cash | Method::Card | Method::Invoice) => method,
        };
        let dice = &mut self.client.dice;
        let tickets = dice.chance(500).then(|| vec![ticket]);
        let back =
            Return { order: order.id, tickets, reason: String::new(), frees_used_seats: dice.chance(500) };
        let is_exchange = dice.chance(350);
        self.till_transaction(method, is_exchange, Some((index, back))).await
    }

    /// Rings up a sale, a return or both, and takes or pays out the amount on the receipt.
    async fn till_transaction(
        &mut self,
        method: Method,
        is_sale: bool,
        back: Option<(usize, Return)>,
    ) -> Option<()> {
        let tender = match method {
            Method::Card => Tender::Card,
            Method::Invoice | Method::Reseller => Tender::Invoice { to: "School".to_owned() },
            Method::Comp => Tender::Free { reason: "press".to_owned() },
            Method::Cash | Method::Web => Tender::Cash { given: None },
        };
        let (returned, back) = back.unzip();
        let till_transaction =
            TillTransaction { sale: is_sale.then(|| self.random_sale()), back, tender, expected: None };
        let ring = TillCommand::Ring {
            clerk: self.client.name.clone(),
            operation: Operation::Transact(Box::new(till_transaction)),
            job: DeviceJob::default(),
            permissions: if self.client.dice.chance(500) {
                ClerkPermissions::ALL
            } else {
                ClerkPermissions::default()
            },
        };
        let office = self.records.till.office();
        let till = self.records.till.number();
        let receipt =
            self.client.send_office_action(office, OfficeCommand::Till(till, ring)).await?.receipt?;
        let ReceiptEvent::Transacted { sold, .. } = &receipt.event else { return None };
        let price = sold
            .as_ref()
            .filter(|_lines| method != Method::Comp)
            .map_or(0, |lines| PRICE * lines.places.len() as i64);
        if let Some(lines) = sold {
            self.add_purchase(lines.order, method, if method == Method::Invoice { 0 } else { price });
        }
        // A credit note for an invoice moves no money.
        if let Some(index) = returned.filter(|index| self.records.purchases[*index].method != Method::Invoice)
        {
            self.records.purchases[index].collected -= price - receipt.amount;
        }
        if method == Method::Cash {
            self.records.drawer += receipt.amount;
        } else if method == Method::Card && receipt.amount != 0 {
            self.records.terminal += receipt.amount;
            let paid = TillCommand::Paid(receipt.number, receipt.amount, "approved".to_owned());
            self.client.send_office_action(office, OfficeCommand::Till(till, paid)).await?;
        }
        Some(())
    }

    async fn refund_as_goodwill(&mut self) -> Option<()> {
        let (index, order) = self.pick_order().await?;
        let amount = 300;
        let by = Some(organizer_identity().account);
        self.apply(Command::RefundOrder { order: order.id, amount: Some(amount), reason: String::new(), by })
            .await?;
        self.records.purchases[index].goodwill += amount;
        Some(())
    }

    async fn transfer(&mut self) -> Option<()> {
        let (_index, order) = self.pick_order().await?;
        let (ticket, _serial) = self.pick_ticket(&order)?;
        let claim = self.client.dice.next_u128();
        let Outcome::Transferred { serial } =
            self.apply(Command::TransferTicket { ticket, to: guest(claim) }).await?
        else {
            return None;
        };
        let accept = Command::AcceptTicket { ticket, serial, holder: guest(claim), secret: Secret(claim) };
        self.apply(accept).await.map(drop)
    }

    /// Scans a ticket. An offline scanner admits it and reports that later.
    async fn scan(&mut self) -> Option<()> {
        let (_index, order) = self.pick_order().await?;
        let (ticket, serial) = self.pick_ticket(&order)?;
        let scan = Scan {
            key: self.client.dice.next_u128(),
            ticket,
            performance: order.performance,
            serial,
            gate: String::new(),
            is_exit: false,
            passed_at_ms: self.client.dice.chance(250).then(|| START_MS + now_ms()),
            by: self.client.name.clone(),
            day: None,
        };
        let command = self.door_command(DoorCommand::Scan(scan.clone()));
        if scan.passed_at_ms.is_some() {
            self.in_transit.push(command);
        } else {
            let Outcome::Office(outcome) = self.apply(command).await? else { return None };
            if !matches!(&*outcome, OfficeOutcome::Scanned(result) if result.denial.is_none()) {
                return None;
            }
        }
        self.records.admissions.push(scan);
        Some(())
    }

    async fn undo_scan(&mut self) -> Option<()> {
        let index = self.pick_index(0, self.records.admissions.len())?;
        let Scan { ticket, performance, key, .. } = self.records.admissions[index];
        let undo = ScanUndo { ticket, performance, key: Some(key), by: self.client.name.clone() };
        let command = self.door_command(DoorCommand::Undo(undo));
        self.apply(command).await?;
        self.records.admissions.swap_remove(index);
        Some(())
    }

    /// Opens or advances a dispute or a dashboard refund, and puts its event in transit.
    async fn change_at_gateway(&mut self) -> Option<()> {
        let (index, order) = self.pick_order().await?;
        let dice = &mut self.client.dice;
        let purchase = &mut self.records.purchases[index];
        if purchase.method != Method::Web || !matches!(order.payment, PaymentStatus::Captured { .. }) {
            return None;
        }
        let items = &mut purchase.at_gateway;
        let fresh = *dice.pick(&[
            (order.total, Disputed),
            (order.total, Disputed),
            (500, Disputed),
            (400, Refunded),
        ])?;
        match items.last_mut() {
            Some((_amount, state @ Disputed)) => {
                *state = if dice.chance(600) { DisputeLost } else { DisputeWon }
            }
            Some((_amount, state @ DisputeLost)) => *state = DisputeWon,
            Some((_amount, state @ Refunded)) => *state = RefundFailed,
            Some((_, DisputeWon | RefundFailed)) | None => items.push(fresh),
        }
        let (amount, act) = *items.last()?;
        let name = format!("item-{}", items.len());
        let intent = order.intent.unwrap_or_default();
        self.in_transit.push(Command::NoteAtGateway { order: order.id, intent, name, amount, act });
        Some(())
    }

    /// Settles an order's first debt, or else its invoice or chargeback.
    async fn settle(&mut self) -> Option<()> {
        let (index, order) = self.pick_order().await?;
        let debt = order.debts().first().copied();
        let choice = self.client.dice.next_below(4);
        let action = match (debt, choice) {
            (Some(debt), 0) => DebtAction::PaidOtherwise(debt.refund),
            (Some(debt), 1) => DebtAction::WriteOff(debt.refund),
            (Some(debt), _) => DebtAction::Retry(debt.refund),
            (None, 0) => DebtAction::WriteOffInvoice,
            (None, _) => DebtAction::InvoicePaid(Some(PRICE)),
        };
        let by = organizer_identity().account;
        self.apply(Command::SettleDebt(DebtSettlement {
            order: order.id,
            action,
            reason: String::new(),
            by,
        }))
        .await?;
        let purchase = &mut self.records.purchases[index];
        let amount = debt.map_or(0, |debt| debt.amount);
        match action {
            DebtAction::PaidOtherwise(_) => purchase.transferred_out += amount,
            DebtAction::WriteOff(_) => purchase.debts_written_off += amount,
            DebtAction::WriteOffInvoice => purchase.is_written_off = true,
            DebtAction::InvoicePaid(_) => purchase.transferred_in += PRICE,
            DebtAction::Retry(_) => {}
        }
        Some(())
    }

    /// Postpones the performance, or cancels it once it has enough orders.
    async fn change_schedule(&mut self) -> Option<()> {
        let performance = self.records.performance;
        if self.records.purchases.len() > 2 * RECENT_PURCHASES && self.client.dice.chance(400) {
            return self
                .apply(Command::CancelPerformance { performance, reason: "storm".to_owned() })
                .await
                .map(drop);
        }
        self.terms.starts_at_ms += HOUR_MS;
        let at_ms = START_MS + now_ms();
        self.terms.occupancy = Some(HallOccupancy {
            until_ms: self.terms.starts_at_ms + HOUR_MS,
            is_shared: false,
            ends_sale: true,
            moved: Some(Rescheduling { bought_before_ms: at_ms, whole_until_ms: at_ms + HOUR_MS }),
        });
        let terms = self.terms.clone();
        self.apply(Command::AmendPerformance { performance, terms, keeps_kinds: true }).await.map(drop)
    }

    async fn apply(&mut self, command: Command) -> Option<Outcome> {
        self.client.send_command(command).await?.1.ok()
    }

    /// Picks a recent purchase and reads its order. A reseller's order is missing until the branch reports it.
    async fn pick_order(&mut self) -> Option<(usize, Order)> {
        let count = self.records.purchases.len();
        let index = self.pick_index(count.saturating_sub(RECENT_PURCHASES), count)?;
        let request = ClientRequest::Orders(self.records.performance, vec![self.records.purchases[index].id]);
        let ClientResponse::Orders(mut orders) = self.client.send_with_retries(request).await? else {
            return None;
        };
        Some((index, orders.pop()?))
    }

    /// Picks a ticket, which may be canceled, and returns it with the serial of its code.
    fn pick_ticket(&mut self, order: &Order) -> Option<(TicketId, u32)> {
        let index = self.pick_index(0, order.tickets.len())?;
        Some((order.id.ticket(index as u8), order.tickets[index].serial))
    }

    fn pick_index(&mut self, first: usize, end: usize) -> Option<usize> {
        (first < end).then(|| first + self.client.dice.next_below((end - first) as u64) as usize)
    }

    fn pick_method(&mut self) -> Option<Method> {
        self.client.dice.pick(&[Method::Cash, Method::Card, Method::Invoice, Method::Comp]).copied()
    }

    fn random_selection(&mut self) -> Selection {
        best_available(self.client.dice.between(1, 2) as usize)
    }

    fn random_sale(&mut self) -> Sale {
        Sale {
            performance: self.records.performance,
            places: RequestedSeats::Free(self.random_selection()),
            buyer: Buyer::default(),
            secret: Secret(self.client.dice.next_u128()),
            seller: String::new(),
            options: None,
            has_marketing_consent: false,
        }
    }

    fn door_command(&self, command: DoorCommand) -> Command {
        Command::Office(self.records.performance.office(), Box::new(OfficeCommand::Door(command)))
    }

    fn add_purchase(&mut self, id: OrderId, method: Method, collected: i64) {
        self.records.purchases.push(Purchase {
            id,
            method,
            collected,
            transferred_in: 0,
            transferred_out: 0,
            goodwill: 0,
            debts_written_off: 0,
            is_written_off: false,
            at_gateway: Vec::new(),
        });
    }
}

fn best_available(count: usize) -> Selection {
    Selection::BestAvailable(BestAvailable {
        concessions: vec![0; count],
        section: None,
        category: None,
        accessible: false,
    })
}

fn guest(claim: u128) -> Buyer {
    Buyer { email: format!("{claim:x}@example.org"), ..Buyer::default() }
}
