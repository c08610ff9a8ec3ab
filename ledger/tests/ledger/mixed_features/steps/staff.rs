//! The seller's commands that need feature level 15.

use marquee_ledger::accounting::statement::{StatementCommand, StatementItem, StatementItemKind};
use marquee_ledger::command::{Cancellation, CancellingParty};
use marquee_ledger::money::{Initiator, PurchaseView};
use marquee_ledger::orders::order::GatewayRefundState;
use marquee_ledger::payments::bank_transfer::BankPayment;
use marquee_ledger::payments::debts::DebtAction;
use marquee_ledger::refunds::command::RefundCommand;
use marquee_ledger::{Command, Money, OrderId, OrganizationId, Outcome, TicketId};

use super::online::ORGANIZER;
use crate::fixture::{START_MS, VENUE};
use crate::mixed_features::oracle::Invariant;
use crate::mixed_features::world::{Purchase, World};

pub(crate) const SELLER: OrganizationId = OrganizationId(1);

impl World {
    /// Cancels a ticket for a chosen amount, or lowers its price.
    pub(crate) fn choose_refund(&mut self) -> Option<()> {
        let index = self.pick_purchase(Purchase::was_booked)?;
        let order = self.purchases[index].id;
        let ticket = self.rng.usize(..self.purchases[index].seats.len());
        let amount = [0, 10, 330, 900][self.rng.usize(..4)];
        let cancels = self.chance(50);
        let reduction = Some(amount).filter(|amount| *amount > 0);
        let preview = self.with_view(order, |view| match cancels {
            true => view.preview_cancellation(
                &[ticket],
                CancellingParty::Seller,
                Some(amount),
                self.ledger.now_ms,
            ),
            false => view.preview_refund(reduction, &[ticket]),
        });
        let ticket = order.ticket(ticket as u8);
        let owed = self.owed();
        let outcome =
            self.submit(if cancels { cancel(ticket, amount) } else { reduce(ticket, reduction) }).ok()?;
        self.check_quote(preview.unwrap().quote.amount, &outcome, owed);
        self.reached.insert(if cancels { "CanceledWithChosenRefund" } else { "TicketReduced" });
        Some(())
    }

    /// Collects or writes off the part of a chargeback that canceled no ticket.
    pub(crate) fn settle_chargeback(&mut self) -> Option<()> {
        let open = self.books.orders.iter().map(|(id, books)| (*id, books.balances.charged_back));
        let (order, amount) = self.pick(open.filter(|(_order, amount)| *amount > 0).collect())?;
        let index = self.index_of(order);
        if self.chance(50) {
            return self.settle(index, DebtAction::WriteOffInvoice);
        }
        self.submit(bank_payment(order, amount)).ok()?;
        self.purchases[index].transferred_in += amount;
        self.reached.insert("ChargebackCollected");
        Some(())
    }

    /// Records, repeats or reverses a payout.
    pub(crate) fn record_statement(&mut self) -> Option<()> {
        let reference = format!("po_{}", self.rng.u8(..4) / 3);
        let (command, amount, state) = if !self.books.statements.contains_key(&reference) || self.chance(40) {
            (self.payout(&reference, 970), 970, "StatementRecorded")
        } else {
            let reversal =
                StatementCommand::reverse(VENUE, SELLER, Initiator::System, reference.clone(), START_MS);
            (Command::Statement(Box::new(reversal)), 0, "StatementReversed")
        };
        self.submit(command).ok()?;
        self.books.statements.insert(reference, amount);
        self.reached.insert(state);
        Some(())
    }

    pub(crate) fn enter_impossible_amount(&mut self) -> Option<()> {
        let index = self.pick_purchase(|purchase| purchase.order.is_some())?;
        let order = self.purchases[index].id;
        let amount = [i64::MAX, i64::MAX / 20 * 10, i64::MIN, -10][self.rng.usize(..4)];
        let state = |world: &Self| {
            (world.ledger.read(|reader| reader.purchase_state(order)).unwrap(), world.all_tasks())
        };
        let before = state(self);
        let ticket = order.ticket(0);
        let reason = String::new();
        let intent = format!("pi-{order}");
        let name = "impossible".to_owned();
        let act = GatewayRefundState::DisputeLost;
        let is_accepted = match self.rng.u8(..8) {
            0 => self.submit(cancel(ticket, amount)).is_ok(),
            1 => self.submit(reduce(ticket, Some(amount))).is_ok(),
            2 => self.submit(bank_payment(order, amount)).is_ok(),
            // A payout may be negative.
            3 => self.submit(self.payout("impossible", amount.saturating_mul(i64::MAX))).is_ok(),
            4 => self.settle(index, DebtAction::InvoicePaid(Some(amount))).is_some(),
            5 => self.apply(Command::NoteAtGateway { order, intent, name, amount, act }).is_some(),
            6 => self.count_drawer(0, amount).is_some(),
            _ => self.apply(Command::RefundOrder { order, amount: Some(amount), reason, by: None }).is_some(),
        };
        self.require(!is_accepted && before == state(self), Invariant::RefusalChangesNothing, &amount);
        self.reached.insert("ImpossibleAmount");
        Some(())
    }

    /// Reads an order as the pages that quote a refund do.
    pub(super) fn with_view<T>(&self, id: OrderId, read: impl FnOnce(&PurchaseView<'_>) -> T) -> T {
        self.ledger.read(|reader| {
            let order = reader.order(id).unwrap().unwrap();
            read(&PurchaseView::new(&order, self.ledger.level, || reader.purchase_state(id)).unwrap())
        })
    }

    pub(crate) fn owed(&self) -> i64 {
        self.books.orders.values().map(|books| books.balances.owed).sum()
    }

    pub(super) fn check_quote(&mut self, quoted: i64, outcome: &Outcome, owed_before: i64) {
        let is_reported = matches!(outcome, Outcome::Refunding { amount, .. } if amount.amount == quoted);
        self.require(
            is_reported && self.owed() - owed_before == quoted,
            Invariant::QuoteIsBooked,
            &(quoted, outcome),
        );
    }

    fn payout(&self, reference: &str, amount: i64) -> Command {
        let item = |kind, amount| StatementItem::new(kind, Money { amount, currency: self.terms.currency });
        let items = vec![item(StatementItemKind::GatewayFee, 30), item(StatementItemKind::Payout, amount)];
        let command =
            StatementCommand::record(VENUE, SELLER, Initiator::System, reference.to_owned(), START_MS, items);
        Command::Statement(Box::new(command))
    }
}

/// The value date may lie in a closed period.
pub(crate) fn bank_payment(order: OrderId, amount: i64) -> Command {
    Command::RecordPayment(Box::new(BankPayment::new(
        order,
        Some(amount),
        START_MS,
        String::new(),
        ORGANIZER,
    )))
}

fn cancel(ticket: TicketId, refund: i64) -> Command {
    let cancellation = Cancellation {
        order: ticket.order(),
        tickets: vec![ticket],
        ground: CancellingParty::Seller,
        reason: String::new(),
        by: Some(ORGANIZER),
        frees_used_seats: false,
    };
    Command::Refund(Box::new(RefundCommand::Cancel { cancellation, refund }))
}

fn reduce(ticket: TicketId, amount: Option<i64>) -> Command {
    let order = ticket.order();
    let tickets = vec![ticket];
    let by = Some(ORGANIZER);
    Command::Refund(Box::new(RefundCommand::Reduce { order, tickets, amount, reason: String::new(), by }))
}
