//! Backups, rollbacks, and the operator's reconciliation with the gateway.
//!
//! A rollback returns the ledger's storage to the latest backup. The gateway keeps its payments, refunds and disputes,
//! and buyers keep their codes and receipts. Nothing can recover the other changes, such as till sales and scans, so
//! the model discards them too.

use std::collections::BTreeMap;

use marquee_ledger::accounting::Account;
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::change::SeatStatus;
use marquee_ledger::money::Amount;
use marquee_ledger::orders::order::{OrderStatus, RefundStatus};
use marquee_ledger::recovery::discarded::{DiscardedCommand, DiscardedRefusal};
use marquee_ledger::recovery::lost_payments::{GatewayRefund, PaymentRecovery};
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_ledger::store::read::Reader;
use marquee_ledger::waitlist::WaitlistCommand;
use marquee_ledger::{Command, Money, OrderId, Refusal};
use redb::Savepoint;

use super::books::{Books, OpenBalances, OrderBooks, journal_rows};
use super::lost_refunds::LostRefunds;
use super::oracle::{Identifier, Invariant};
use super::steps::checkout::Shop;
use super::steps::counter::Counters;
use super::steps::gateway::{GatewayItem, ItemKind, Stage};
use super::world::{Admission, Message, Method, Purchase, World};
use crate::fixture::{NAMESPACE, PERFORMANCE, TestLedger, sandbox_payment};
use crate::operations::migration_coordinator::TestCoordinator;

#[derive(Default)]
pub(super) struct Recovery {
    backup: Option<Backup>,
    pub(super) has_rolled_back: bool,
    pub(super) are_sales_paused: bool,
    /// Whether the gateway's events have yet to be replayed after the latest rollback.
    needs_replay: bool,
    /// The lost refunds in the last command.
    pub(super) submitted: LostRefunds,
    /// The exchanges that waited for a card in a restored backup. Their ids are not lost.
    pub(super) restored_exchanges: Vec<OrderId>,
    /// The books of the history that is being adopted.
    discarded: Books,
    /// The repayments of chargebacks that only the bank statement has, by the first order of their chain.
    pub(super) lost_repayments: BTreeMap<OrderId, i64>,
}

/// The ledger's storage, and the model at the same moment.
struct Backup {
    storage: Savepoint,
    log_index: u64,
    terms: Terms,
    is_cancelled: bool,
    purchases: Vec<Purchase>,
    /// [`GatewayItem::delivered`] of each item.
    delivered: Vec<Option<Stage>>,
    counters: Counters,
    shop: Shop,
    books: Books,
    admissions: Vec<Admission>,
    in_transit: Vec<Message>,
    is_restored: bool,
}

/// The parts of an order that an adoption must restore.
#[derive(Debug, PartialEq)]
struct OrderSummary {
    open: Vec<Amount>,
    balances: OpenBalances,
    kept: i64,
    valid_tickets: Vec<usize>,
}

impl OrderSummary {
    fn of(books: &OrderBooks) -> Self {
        // The gateway pays a requested refund in either history.
        let owed = books.order.debts().iter().map(|debt| debt.amount).sum();
        Self {
            open: books.lines.iter().map(|line| line.open).collect(),
            balances: OpenBalances { owed, ..books.balances },
            kept: books.money.values().sum::<i64>() - books.balances.owed,
            valid_tickets: books.order.valid_ticket_indices(),
        }
    }
}

impl World {
    /// Takes a backup, unless a recovery is in progress. Below feature level 15, no refund may wait for a dispute.
    pub(super) fn take_backup(&mut self) -> Option<()> {
        let orders = self.purchases.iter().filter_map(|purchase| purchase.order.as_ref());
        let is_held =
            orders.flat_map(|order| &order.refunds).any(|refund| refund.status == RefundStatus::Held);
        if (is_held && !self.has_transactions())
            || self.recovery.are_sales_paused
            || self.recovery.needs_replay
            || !self.lost_payments().is_empty()
        {
            return None;
        }
        self.recovery.backup = Some(Backup {
            storage: self.ledger.state.begin_write().unwrap().ephemeral_savepoint().unwrap(),
            log_index: self.ledger.index,
            terms: self.terms.clone(),
            is_cancelled: self.is_cancelled,
            purchases: self.purchases.clone(),
            delivered: self.gateway.iter().map(|item| item.delivered).collect(),
            counters: self.counters.clone(),
            shop: self.shop.clone(),
            books: self.books.clone(),
            admissions: self.admissions.clone(),
            in_transit: self.in_transit.clone(),
            is_restored: false,
        });
        Some(())
    }

    /// Loses everything since the latest backup, which may have been restored before.
    pub(super) fn roll_back(&mut self) -> Option<()> {
        self.restore_backup(false)
    }

    /// With an archive, the operator changes nothing before the adoption.
    fn restore_backup(&mut self, has_archive: bool) -> Option<()> {
        let backup = self.recovery.backup.take()?;
        self.check_records();
        let mut transaction = self.ledger.state.begin_write().unwrap();
        transaction.restore_savepoint(&backup.storage).unwrap();
        transaction.commit().unwrap();
        self.ledger.index = backup.log_index;
        self.ledger.reopen();
        let bank_statement = Vec::from_iter(self.purchases.iter().map(|purchase| purchase.transferred_in));
        self.roll_back_model(&backup);
        self.reached.extend(backup.is_restored.then_some("RestoredTwice"));

        let is_restore = self.chance(70);
        self.recovery = Recovery {
            backup: Some(Backup { is_restored: true, ..backup }),
            has_rolled_back: true,
            are_sales_paused: is_restore || self.ledger.level >= marquee_ledger::levels::ROLLBACK_PAUSES,
            needs_replay: true,
            ..std::mem::take(&mut self.recovery)
        };
        let cause = if is_restore { RollbackCause::Restore } else { RollbackCause::Recovery };
        self.apply(Command::RecordRollback { cause, clock_ms: self.ledger.now_ms }).unwrap();
        self.check_lost_ranges();
        let acts_first = !has_archive && self.ledger.level >= marquee_ledger::levels::LOST_REPAYMENTS;
        if acts_first {
            self.compare_bank_statement(&bank_statement);
        } else {
            self.recovery.lost_repayments.clear();
        }
        if !self.recovery.are_sales_paused {
            // No pause keeps a buyer from returning a refunded ticket again, so the operator must not wait.
            self.continue_recovery();
        } else if acts_first && self.chance(25) {
            // The operator does not wait for the reconciliation, and buyers return their tickets again.
            self.reopen_sales();
            for _buyer in 0..3 {
                self.cancel_as_seller();
                self.answer_refund_request();
            }
            self.reached.insert("ReopenedEarly");
        }
        Some(())
    }

    /// Restores the latest backup, and adopts the purchases from the archive. The sequence cannot continue afterward.
    pub(super) fn check_adoption(&mut self) -> Option<()> {
        let archive = self.ledger.snapshot();
        let discarded = self.books.clone();
        self.restore_backup(true)?;
        let archive = Reader::open(&archive, NAMESPACE).unwrap();
        self.recovery.discarded = discarded.clone();
        for performance in self.performances() {
            for change in
                self.ledger.read(|restored| archive.changes_missing_from(restored, performance)).unwrap()
            {
                self.submit(Command::Discarded(DiscardedCommand::Record(Box::new(change)))).unwrap();
            }
        }
        let mut refused = Vec::new();
        let mut changes = self.ledger.read(|reader| reader.discarded_changes(None, 999)).unwrap();
        changes.retain(|change| !change.orders.is_empty());
        self.rng.shuffle(&mut changes);
        let last_row = self.books.last_row;
        for change in &changes {
            let mut result = self.submit(Command::Discarded(DiscardedCommand::Adopt(change.id)));
            if result.is_err() {
                self.require(
                    self.lacks_seat(&discarded, &change.orders),
                    Invariant::AdoptionRestoresPurchase,
                    &result,
                );
                let partners = changes.iter().map(|partner| partner.id).collect();
                result = self.submit(Command::Discarded(DiscardedCommand::AdoptWith(change.id, partners)));
                self.reached.extend(result.is_ok().then_some("AdoptedWithPartner"));
            }
            if let Err(refusal) = result {
                let all: Vec<_> = changes.iter().flat_map(|change| change.orders.clone()).collect();
                let is_taken = refusal == Refusal::Discarded(DiscardedRefusal::SeatUnavailable)
                    && self.lacks_seat(&discarded, &all);
                self.require(is_taken, Invariant::AdoptionRestoresPurchase, &refusal);
                refused.extend_from_slice(&change.orders);
            } else {
                self.reached.insert("Adopted");
            }
        }
        self.check_adopted_cash(last_row);
        for (id, lost) in &discarded.orders {
            if lost.order.purchase_id() == *id && changes.iter().all(|change| !change.orders.contains(id)) {
                self.replay_unlisted_events(&discarded, *id);
            }
        }
        for (id, lost) in discarded.orders.iter().filter(|(id, _books)| !refused.contains(id)) {
            let unsold = OrderBooks::new(lost.order.clone());
            let versions =
                (OrderSummary::of(lost), OrderSummary::of(self.books.orders.get(id).unwrap_or(&unsold)));
            self.require(versions.0 == versions.1, Invariant::AdoptionRestoresPurchase, &(id, &versions));
        }
        self.check_reports();
        self.check_audit();
        Some(())
    }

    /// The archive does not list gateway events that change nothing for the buyer: a chargeback that only takes the place
    /// of a refund, or a dashboard refund that replaces a failed one. They can still change the seller's accounts, and the
    /// reconciliation books them.
    fn replay_unlisted_events(&mut self, discarded: &Books, first: OrderId) {
        let mut lost = Vec::new();
        let mut restored = Vec::new();
        let mut purchases = Vec::new();
        for books in discarded.chain(first) {
            let known = self.books.orders.get(&books.order.id);
            let unsold = OrderBooks::new(books.order.clone());
            lost.push(OrderSummary::of(books));
            restored.push(OrderSummary::of(known.unwrap_or(&unsold)));
            purchases.extend(known.map(|known| self.index_of(known.order.id)));
        }
        let difference = |amount: fn(&OrderSummary) -> i64| -> i64 {
            lost.iter().map(amount).sum::<i64>() - restored.iter().map(amount).sum::<i64>()
        };
        let has_same_tickets =
            lost.iter().zip(&restored).all(|(lost, restored)| lost.valid_tickets == restored.valid_tickets);
        let has_same_totals = difference(|order| order.kept) == 0
            && difference(|order| order.balances.receivable) == 0
            && difference(|order| order.balances.owed) == 0
            && difference(|order| order.balances.forfeited) == 0;
        let lacks = |kind, stage| {
            self.gateway.iter().any(|item| {
                purchases.contains(&item.purchase)
                    && (item.kind, item.stage) == (kind, stage)
                    && item.delivered != Some(stage)
            })
        };
        let lacks_chargeback = (difference(|order| order.balances.charged_back) > 0
            || lacks(ItemKind::Dispute, Stage::Paid))
            && lost.iter().zip(&restored).all(|(lost, restored)| lost.open == restored.open)
            && difference(|order| order.balances.charged_back + order.balances.bad_debt) == 0;
        let lacks_replacement = lacks(ItemKind::DashboardRefund, Stage::Reversed)
            && lacks(ItemKind::DashboardRefund, Stage::Paid);
        if lost != restored && (lacks_chargeback || lacks_replacement) && has_same_tickets && has_same_totals
        {
            purchases.into_iter().for_each(|index| self.replay_events(index));
        }
    }

    /// Checks the rows after `last_row`. The restored sessions are open and do not expect the adopted cash, so their
    /// true counts will show it as a difference. The adoption must book the opposite one.
    fn check_adopted_cash(&mut self, last_row: u64) {
        let rows = journal_rows(&self.ledger, last_row);
        let debit = |account: Account, has_order: bool| -> i64 {
            let rows = rows.values().filter(|row| row.order().is_some() == has_order);
            let lines = rows.flat_map(|row| row.lines().into_iter().chain(row.host_lines()));
            lines.filter(|line| line.account == account).map(|line| line.amount).sum()
        };
        let adopted = debit(Account::Cash, true);
        let booked = [Account::Cash, Account::DrawerDifferences, Account::CashInTransit]
            .map(|account| debit(account, false));
        self.require(booked == [-adopted, adopted, 0], Invariant::BooksMatchMoney, &(adopted, booked));
    }

    pub(super) fn adopt_code_uses(&mut self, chain: &[OrderBooks]) {
        for id in chain.iter().map(|books| books.order.id) {
            self.books
                .orders
                .get_mut(&id)
                .unwrap()
                .returned_uses
                .clone_from(&self.recovery.discarded.orders[&id].returned_uses);
        }
    }

    /// Returns whether the discarded versions of `orders` need a seat that is neither free nor already theirs.
    fn lacks_seat(&self, discarded: &Books, orders: &[OrderId]) -> bool {
        let seats_in = |books: &Books| {
            let mut seats = Vec::new();
            for OrderBooks { order, .. } in orders.iter().filter_map(|id| books.orders.get(id)) {
                let own = &self.purchases[self.index_of(order.id)].seats;
                if order.status == OrderStatus::AwaitingPayment {
                    seats.extend_from_slice(own);
                }
                seats.extend(order.valid_tickets().map(|(ticket, _ticket)| own[ticket]));
            }
            seats
        };
        let kept = seats_in(&self.books);
        let statuses = self.seat_statuses();
        seats_in(discarded)
            .iter()
            .any(|seat| !kept.contains(seat) && statuses[*seat as usize] != SeatStatus::Free)
    }

    /// Takes the operator's next step: replays the gateway's events, resolves a lost payment, or reopens sales.
    pub(super) fn continue_recovery(&mut self) -> Option<()> {
        if std::mem::take(&mut self.recovery.needs_replay) {
            (0..self.purchases.len()).for_each(|index| self.replay_events(index));
        } else if let Some(index) = self.pick(self.lost_payments()) {
            self.recover_payment(index);
        } else {
            self.recovery.are_sales_paused.then(|| self.reopen_sales())?;
        }
        Some(())
    }

    fn reopen_sales(&mut self) {
        self.recovery.are_sales_paused = false;
        self.apply(Command::ReopenSales).unwrap();
        if self.has_order_lines() {
            self.apply(Command::Waitlist(PERFORMANCE, Box::new(WaitlistCommand::Offer))).unwrap();
        }
    }

    /// Moves the venue to another ledger and back, because the branch stays in this one. No earlier backup is restored.
    pub(super) fn move_venue_and_back(&mut self) -> Option<()> {
        if self.recovery.are_sales_paused || self.recovery.needs_replay || !self.lost_payments().is_empty() {
            return None;
        }
        self.recovery.backup = None;
        let mut other = self.empty_ledger();
        let epoch = self.ledger.now_ms;
        let move_venue = |from: &mut TestLedger, to: &mut TestLedger, epoch| {
            let mut coordinator = TestCoordinator::start_attempt(from, epoch, 1_000);
            coordinator.finish_migration(from, to);
            coordinator
        };
        move_venue(&mut self.ledger, &mut other, epoch).delete_source_rows(&mut self.ledger);
        move_venue(&mut other, &mut self.ledger, epoch + 1);
        self.reached.insert("VenueMoved");
        Some(())
    }

    pub(super) fn empty_ledger(&self) -> TestLedger {
        TestLedger { level: self.ledger.level, durability: self.ledger.durability, ..TestLedger::new() }
    }

    /// Books all lost refunds of an order that the ledger has, including those that are already booked.
    pub(super) fn recover_refunds(&mut self, index: usize) {
        if self.recover_refunds_with_history(index).is_some() {
            return self.record_lost_repayments();
        }
        let order = self.purchases[index].id;
        let value = self.purchases[index].valid_value();
        let refunds = self.submit_lost_refunds(index);
        self.apply(Command::RecoverRefunds { order, intent: format!("pi-{order}"), refunds }).unwrap();
        self.reached
            .extend((self.purchases[index].valid_value() < value).then_some("LostRefundVoidedTicket"));
        self.record_lost_repayments();
    }

    /// Like the outbox, books a purchase's lost refunds before it sends another. Returns whether it sends the item now.
    pub(super) fn clear_refund(&mut self, item: usize) -> bool {
        if self.ledger.level < marquee_ledger::levels::REFUND_RECOVERY {
            return true;
        }
        let payer = self.gateway[item].purchase;
        for index in std::iter::once(payer).chain(self.linked(payer)) {
            if self.has_unbooked_refund(index) {
                self.recover_refunds(index);
            }
        }
        let latest = self.ledger.read(|reader| reader.rollbacks(PERFORMANCE.partition())).unwrap().pop();
        let epoch = self.gateway[item].metadata.key.unwrap().1;
        let waits = latest.is_some_and(|rollback| rollback.are_sales_paused && rollback.epoch == epoch)
            && self.linked(payer).into_iter().any(|index| self.purchases[index].has_valid_ticket());
        !waits && self.gateway[item].stage == Stage::Open
    }

    /// Closes the unsent refund requests that a recovery has dropped. They move no money.
    pub(super) fn withdraw_dropped_requests(&mut self) {
        for index in 0..self.gateway.len() {
            let GatewayItem { purchase, kind, stage, .. } = self.gateway[index];
            let (ItemKind::Refund(refund), Stage::Open) = (kind, stage) else { continue };
            let order =
                self.ledger.read(|reader| reader.order(self.purchases[purchase].id)).unwrap().unwrap();
            if order.refunds[usize::from(refund.0)].status == RefundStatus::Dropped {
                let item = &mut self.gateway[index];
                item.stage = Stage::Reversed;
                item.delivered = Some(Stage::Reversed);
            }
        }
    }

    /// Returns whether the ledger has the payment and lacks one of its lost refunds.
    fn has_unbooked_refund(&self, index: usize) -> bool {
        self.purchases[index].is_captured()
            && self.sum_items(index, |item| item.kind == ItemKind::LostRefund && item.delivered.is_none()) > 0
    }

    fn roll_back_model(&mut self, backup: &Backup) {
        self.terms = backup.terms.clone();
        self.is_cancelled = backup.is_cancelled;
        self.counters = backup.counters.clone();
        self.shop = backup.shop.clone();
        self.books = backup.books.clone();
        for books in self.books.orders.values_mut() {
            books.later_write_offs = 0;
            books.lines.iter_mut().for_each(|line| line.has_ended_since_rollback = false);
        }
        for history in self.books.chains.values_mut() {
            (history.later_fees, history.abandoned) = Default::default();
        }
        self.admissions = backup.admissions.clone();
        self.in_transit = backup.in_transit.clone();
        for (index, purchase) in self.purchases.iter_mut().enumerate() {
            let mut restored = backup
                .purchases
                .get(index)
                .cloned()
                .unwrap_or_else(|| Purchase { is_lost: true, ..purchase.as_sold() });
            self.reached.extend((restored.is_lost && purchase.replaces.is_some()).then_some("ExchangeLost"));
            if purchase.method == Method::Web {
                restored.collected = purchase.collected;
                restored.lost_fees = purchase.lost_fees + purchase.fees - restored.fees;
                restored.goodwill = purchase.goodwill;
            }
            *purchase = restored;
        }
        let exchanges = &self.counters.card_exchanges;
        self.recovery
            .restored_exchanges
            .extend(exchanges.iter().filter_map(|exchange| exchange.receipt.ticket_order_id()));
        self.reached.extend(exchanges.first().map(|_exchange| "BackupWithCardExchange"));
        let mut later = self.gateway.split_off(backup.delivered.len());
        self.gateway.iter_mut().zip(&backup.delivered).for_each(|(item, stage)| item.delivered = *stage);
        for item in &mut later {
            item.delivered = None;
            let Some((refund, epoch)) = item.metadata.key else { continue };
            let purchase = &self.purchases[item.purchase];
            item.is_held =
                purchase.order.as_ref().is_some_and(|order| order.requested_refund(refund, epoch).is_some());
            if !item.is_held {
                item.kind = ItemKind::LostRefund;
            } else if item.stage == Stage::Open {
                self.issued.remove(&Identifier::RefundKey(purchase.id, refund, epoch));
            }
        }
        // The model treats an unanswered refund request as never sent, so no lost refund is pending.
        later.retain(|item| item.stage != Stage::Open || item.kind == ItemKind::Dispute);
        self.gateway.extend(later);
    }

    /// Returns the web purchases that the ledger lacks and that the gateway has not fully refunded. Below feature level
    /// 15, the payment of a lost exchange is left out, because it is refunded without the ledger.
    fn lost_payments(&self) -> Vec<usize> {
        let is_listed = |index: &usize| {
            let purchase = &self.purchases[*index];
            purchase.method == Method::Web
                && purchase.order.is_none()
                && (purchase.replaces.is_none() || self.has_transactions())
                && self.unrefunded(*index) > 0
        };
        (0..self.purchases.len()).filter(is_listed).collect()
    }

    /// Delivers the capture of an order, and the latest event of each refund and dispute that the ledger lacks.
    /// Like the node's reconciliation, it books the lost refunds before a dispute.
    pub(super) fn replay_events(&mut self, index: usize) {
        let purchase = &self.purchases[index];
        if purchase.method == Method::Web
            && purchase.order.is_some()
            && purchase.due() > 0
            && !purchase.is_captured()
        {
            self.deliver(Message::Captured(index));
        }
        for item in 0..self.gateway.len() {
            let GatewayItem { purchase, kind, stage, delivered, .. } = self.gateway[item];
            let has_event = stage != Stage::Open || kind == ItemKind::Dispute;
            if purchase == index && has_event && delivered != Some(stage) {
                if kind == ItemKind::Dispute && self.has_unbooked_refund(index) {
                    self.recover_refunds(index);
                }
                self.deliver_gateway_event(item, stage);
            }
        }
    }

    /// Rebooks a lost payment, or refunds it if the operator prefers that or the ledger rejects the rebooking.
    fn recover_payment(&mut self, index: usize) {
        if self.purchases[index].replaces.is_some() {
            self.recover_exchange_payment(index);
            return self.record_lost_repayments();
        }
        let order = self.purchases[index].id;
        let amount = self.purchases[index].total();
        let mut recovery = Box::new(PaymentRecovery {
            order,
            purchase: self.charges[&order].clone(),
            gateway: sandbox_payment().gateway,
            intent: format!("pi-{order}"),
            paid: Money { amount, currency: self.terms.currency },
            // A refund with a history follows its exchange.
            refunds: self.submit_refunds(index, |item| {
                item.kind != ItemKind::Dispute && item.metadata.history.is_none()
            }),
            rebooks: self.chance(70),
        });
        if recovery.rebooks && self.apply(Command::RecoverPayment(recovery.clone())).is_none() {
            self.check_rejected_rebooking(index);
            self.reached.insert("RebookingRejected");
            recovery.rebooks = false;
        }
        if !recovery.rebooks {
            recovery.refunds = self.submit_refunds(index, |item| item.kind != ItemKind::Dispute);
            self.apply(Command::RecoverPayment(recovery.clone())).unwrap();
        }
        let has_ticket = self.purchases[index].has_valid_ticket();
        // Only a refund can have taken all tickets of a rebooked order.
        let is_right = has_ticket == recovery.rebooks || (!has_ticket && !recovery.refunds.is_empty());
        self.check(is_right, Invariant::LostPaymentIsRecovered, index);
        self.reached.insert(if has_ticket { "Rebooked" } else { "LostPaymentRefunded" });
        self.check_lost_ranges();
        if self.recovery.lost_repayments.contains_key(&order) && self.has_unbooked_refund(index) {
            // The node books these before the operator can act.
            self.recover_refunds(index);
        }
        self.record_lost_repayments();
        self.replay_events(index);
    }

    /// From feature level 15 on, the ledger also books the failures of the refunds that it has.
    pub(super) fn submit_lost_refunds(&mut self, index: usize) -> Vec<GatewayRefund> {
        let books_failures = self.has_transactions();
        let has_failed = |item: &GatewayItem| {
            let is_known =
                (matches!(item.kind, ItemKind::Refund(_)) && !item.is_held) || item.delivered.is_some();
            books_failures && is_known && item.kind != ItemKind::Dispute && item.stage == Stage::Reversed
        };
        for item in self.gateway.iter_mut().filter(|item| item.purchase == index && has_failed(item)) {
            item.delivered = Some(Stage::Reversed);
        }
        let is_sent =
            |item: &GatewayItem| matches!(item.kind, ItemKind::Refund(_)) && item.stage == Stage::Paid;
        self.submit_refunds(index, |item| {
            item.kind == ItemKind::LostRefund || has_failed(item) || is_sent(item)
        })
    }

    /// Returns the gateway's records of a payment's refunds, and marks those that the ledger lacks as delivered.
    fn submit_refunds(
        &mut self,
        index: usize,
        includes: impl Fn(&GatewayItem) -> bool,
    ) -> Vec<GatewayRefund> {
        let items = self.gateway.iter_mut().enumerate();
        let items = items.filter(|(_name, item)| item.purchase == index && includes(item));
        let to_record = |(name, item): (usize, &mut GatewayItem)| {
            if !matches!(item.kind, ItemKind::Refund(_)) {
                item.delivered.get_or_insert(item.stage);
            }
            let metadata = item.metadata.clone();
            GatewayRefund {
                name: name.to_string(),
                key: metadata.key,
                amount: item.amount,
                has_failed: item.stage == Stage::Reversed,
                void_tickets: Some(metadata.void_tickets),
                fees: metadata.fees,
            }
        };
        items.map(to_record).collect()
    }
}
