//! Actions of buyers, ticket holders and the organizer on the website.

use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::catalog::terms::{HallOccupancy, Rescheduling};
use marquee_ledger::command::{Cancellation, CancellingParty, HoldRequest, PaymentChoice};
use marquee_ledger::orders::order::{Buyer, Order};
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement};
use marquee_ledger::pricing::{LineRefund, OrderLine};
use marquee_ledger::privacy::erasure::{Erasure, ErasureScope};
use marquee_ledger::{AccountId, Command, OrderId, Outcome, levels};

use crate::fixture::{PERFORMANCE, guest_buyer, hold_seats, secret_for};
use crate::mixed_features::oracle::Invariant;
use crate::mixed_features::world::{Incident, Message, Method, Purchase, World};

pub(crate) const ORGANIZER: AccountId = AccountId::from_parts(1, 0, 1);
const HOUR_MS: u64 = 3_600_000;

impl World {
    /// Buys seats. The hold may expire before the ledger learns of the payment.
    pub(crate) fn buy_online(&mut self) -> Option<()> {
        let seats = self.pick_seats(false)?;
        let name = format!("b{}", self.purchases.len());
        if self.chance(30) {
            self.apply(Command::ExpireHolds { limit: 9 });
        }
        let payment = self.next_payment();
        let buy = Command::Buy {
            hold: HoldRequest { options: self.pick_options(), ..hold_seats(&name, &seats) },
            buyer: guest_buyer(&name),
            payment: payment.clone(),
        };
        let pass = self.wait_for_pass(&buy);
        let Outcome::Ordered { order, .. } = self.apply(buy.with_pass(pass))? else {
            panic!("the purchase has no order")
        };
        self.reached.extend(pass.map(|_pass| "BoughtWithPass"));
        self.pay_online(order, seats, &payment);
        Some(())
    }

    /// Records a new web order and pays it.
    pub(super) fn pay_online(&mut self, order: OrderId, seats: Vec<SeatIndex>, payment: &PaymentChoice) {
        let due = self.ledger.read(|reader| reader.order(order)).unwrap().unwrap().amount_due();
        self.record_account(order, payment, due);
        let index = self.add_purchase(order, Method::Web, seats);
        let purchase = &mut self.purchases[index];
        let is_exchange = purchase.replaces.is_some();
        purchase.consent = payment.marketing.filter(|_choice| !is_exchange).map(|choice| choice.is_granted);
        self.check(!self.recovery.are_sales_paused, Invariant::RestorePausesOnlineSales, index);
        if due > 0 {
            self.send(Message::Captured(index), if is_exchange { 55 } else { 85 });
        }
    }

    pub(crate) fn cancel_as_buyer(&mut self) -> Option<()> {
        let (index, before) = self.cancel(CancellingParty::Buyer)?;
        let is_rescheduled = self.is_rescheduled_since(self.purchases[index].placed_at_ms);
        let purchase = &mut self.purchases[index];
        if !matches!(purchase.method, Method::Web | Method::Transfer) {
            // Nobody showed this buyer a refund policy.
            purchase.incidents.insert(Incident::CounterBuyerCancelled);
        } else if !is_rescheduled {
            let share = i64::from(self.terms.refund.share_basis_points);
            let half = if purchase.order.as_ref()?.refund_policy.halves_up { 5_000 } else { 0 };
            let by_policy = |amount: i64| amount - (amount * share + half) / 10_000;
            let line_fee = |line: &OrderLine| match line.refund {
                LineRefund::ByPolicy => by_policy(line.amount()),
                LineRefund::Refunded => 0,
                LineRefund::Retained => line.amount(),
            };
            let fee_for = |tickets: &[usize]| match purchase.lines.is_empty() {
                true => by_policy(purchase.value_of(tickets)),
                false => purchase.lines_of(tickets).map(line_fee).sum(),
            };
            let fee = fee_for(&before) - fee_for(&Vec::from_iter(purchase.valid_tickets()));
            // The refund is rounded up to the currency's step.
            purchase.fees += fee - fee % self.terms.currency.price_step();
            self.reached.extend((fee > 0).then_some("CancellationFee"));
        }
        Some(())
    }

    /// Returns whether a rescheduling entitles an order from this time to a full refund.
    pub(crate) fn is_rescheduled_since(&self, placed_at_ms: u64) -> bool {
        let moved = self.terms.occupancy.and_then(|occupancy| occupancy.moved);
        moved.is_some_and(|moved| {
            placed_at_ms < moved.bought_before_ms && self.ledger.now_ms < moved.whole_until_ms
        })
    }

    pub(crate) fn cancel_as_seller(&mut self) -> Option<()> {
        let (index, _tickets) = self.cancel(CancellingParty::Seller)?;
        self.note_counter_refund(index);
        Some(())
    }

    pub(crate) fn refund_as_goodwill(&mut self) -> Option<()> {
        let index = self.pick_purchase(|purchase| purchase.order.is_some())?;
        let order = self.purchases[index].id;
        let amount = self.chance(70).then_some(300);
        let outcome =
            self.apply(Command::RefundOrder { order, amount, reason: String::new(), by: Some(ORGANIZER) })?;
        let Outcome::Refunding { amount, .. } = outcome else { panic!("unexpected outcome {outcome:?}") };
        self.purchases[index].goodwill += amount.amount;
        self.note_counter_refund(index);
        Some(())
    }

    /// Offers a ticket if it is not on offer, and usually completes or withdraws the transfer.
    pub(crate) fn transfer_ticket(&mut self) -> Option<()> {
        let index = self.pick_purchase(Purchase::has_valid_ticket)?;
        let position = self.pick(self.purchases[index].valid_tickets().collect())?;
        let ticket = self.purchases[index].id.ticket(position as u8);
        if self.purchases[index].order.as_ref()?.tickets[position].offered.is_none() {
            self.apply(Command::TransferTicket { ticket, to: guest_buyer("friend") })?;
        }
        let serial = self.purchases[index].order.as_ref()?.tickets[position].serial;
        let command = match self.rng.u8(..4) {
            0 => return Some(()),
            1 => Command::CallBackTicket { ticket },
            _ => Command::AcceptTicket {
                ticket,
                serial,
                holder: guest_buyer("friend"),
                secret: secret_for("friend"),
            },
        };
        self.apply(command).map(drop)
    }

    /// Applies retention to all orders. Each is erased or loses only its consent, and the books stay as they are.
    pub(crate) fn check_retention(&mut self) {
        let before = self.all_orders();
        let erasure = Some(Erasure { scope: ErasureScope::Expired, invoices_before_ms: 0 });
        let orders = before.iter().map(|order| order.id).collect();
        self.ledger.apply_command(Command::Anonymise { orders, account: None, erasure }).unwrap();
        for (mut before, after) in before.into_iter().zip(self.all_orders()) {
            let has_consent = |order: &Order| order.choice.marketing.is_some_and(|choice| choice.is_granted);
            assert!(!has_consent(&after), "{after:?}");
            assert_eq!(before.choice.connected, after.choice.connected);
            if has_consent(&before) && after.choice.marketing.is_some() {
                // A deferred erasure withdraws the consent, and records that in the history.
                before.choice.marketing = after.choice.marketing;
                before.postings.extend(after.postings.last().cloned());
                before.changed_at_index = after.changed_at_index;
            }
            let is_invoiced =
                (before.is_on_invoice() && before.is_paid_at_counter()) || self.has_named_document(before.id);
            let keeps_invoiced = self.ledger.level < levels::PEOPLE;
            let is_needed = (is_invoiced && keeps_invoiced)
                || before.open_amount() > 0
                || !before.debts().is_empty()
                || before.has_pending_gateway_work();
            if is_needed {
                assert_eq!(before, after);
            } else if !(before.is_blocked() || keeps_invoiced && before.choice.method == "invoice") {
                assert!(after.people().all(|who| *who == Buyer::default()), "{after:?}");
            }
            assert!(before == after || after.people().all(|who| *who == Buyer::default()), "{after:?}");
            assert_eq!(
                (before.refundable(), before.valid_ticket_indices()),
                (after.refundable(), after.valid_ticket_indices())
            );
        }
    }

    pub(crate) fn settle_debt(&mut self) -> Option<()> {
        let debts = |purchase: &Purchase| purchase.order.as_ref().map(Order::debts).unwrap_or_default();
        let index = self.pick_purchase(|purchase| !debts(purchase).is_empty())?;
        let debt = self.pick(debts(&self.purchases[index]))?;
        // Staff check at the gateway before they settle an unconfirmed refund in another way.
        let was_paid = self.sum_items(index, |item| item.has_timed_out && item.delivered.is_none()) > 0;
        match if was_paid { 2 } else { self.rng.u8(..4) } {
            0 => {
                self.settle(index, DebtAction::PaidOtherwise(debt.refund))?;
                self.purchases[index].transferred_out += debt.amount;
            }
            1 => {
                self.settle(index, DebtAction::WriteOff(debt.refund))?;
                self.purchases[index].debts_written_off += debt.amount;
            }
            _ => self.settle(index, DebtAction::Retry(debt.refund))?,
        }
        Some(())
    }

    /// Writes an invoice off, or records a payment, which may be too low, too high or late.
    pub(crate) fn settle_invoice(&mut self) -> Option<()> {
        let index = self.pick_purchase(|purchase| purchase.method == Method::Invoice)?;
        if self.chance(25) {
            self.settle(index, DebtAction::WriteOffInvoice)?;
            self.purchases[index].is_invoice_written_off = true;
        } else {
            let amount = [600, 1_000, self.purchases[index].total()][self.rng.usize(..3)];
            self.settle(index, DebtAction::InvoicePaid(Some(amount)))?;
            self.purchases[index].transferred_in += amount;
        }
        Some(())
    }

    /// Postpones the performance with a short period of full refunds, or cancels it.
    pub(crate) fn change_schedule(&mut self) -> Option<()> {
        let performance = PERFORMANCE;
        let now_ms = self.ledger.now_ms;
        if self.purchases.len() > 5 && !self.is_cancelled && self.chance(40) {
            self.apply(Command::CancelPerformance { performance, reason: "storm".to_owned() })?;
            self.is_cancelled = true;
            self.reached.insert("PerformanceCancelled");
            (0..self.purchases.len()).for_each(|index| self.note_counter_refund(index));
            self.send(Message::CancelOrders, 50);
            return Some(());
        }
        let mut terms = self.terms.clone();
        let from_ms = self.terms.starts_at_ms;
        terms.starts_at_ms += HOUR_MS;
        let moved = Some(Rescheduling { bought_before_ms: now_ms, whole_until_ms: now_ms + HOUR_MS / 4 });
        terms.occupancy = Some(HallOccupancy {
            until_ms: terms.starts_at_ms + HOUR_MS,
            is_shared: false,
            ends_sale: true,
            moved,
        });
        self.apply(Command::AmendPerformance { performance, terms: terms.clone(), keeps_kinds: true })?;
        self.terms = terms;
        self.apply(Command::Announce { performance, from_ms }).map(drop)
    }

    /// Cancels one ticket or a whole order. Returns the purchase and the tickets that were valid before.
    fn cancel(&mut self, ground: CancellingParty) -> Option<(usize, Vec<usize>)> {
        let index = self.pick_purchase(Purchase::has_valid_ticket)?;
        let order = self.purchases[index].id;
        let before: Vec<usize> = self.purchases[index].valid_tickets().collect();
        let ticket = self.pick(self.purchases[index].valid_tickets().collect())?;
        let tickets = if self.chance(50) { vec![order.ticket(ticket as u8)] } else { Vec::new() };
        let by = (ground == CancellingParty::Seller).then_some(ORGANIZER);
        let frees_used_seats = self.has_after_sales() && self.chance(50);
        let quote = self.has_transactions().then(|| {
            let mut chosen = if tickets.is_empty() { before.clone() } else { vec![ticket] };
            let current = &self.books.orders[&order].order;
            chosen.retain(|index| {
                ground == CancellingParty::Seller || current.tickets[*index].transferred.is_none()
            });
            (
                self.with_view(order, |view| view.cancellation_refund(&chosen, ground, self.ledger.now_ms)),
                self.owed(),
            )
        });
        let outcome = self.apply(Command::Cancel(Cancellation {
            order,
            tickets,
            ground,
            reason: String::new(),
            by,
            frees_used_seats,
        }))?;
        if let Some((quoted, owed)) = quote {
            self.check_quote(quoted, &outcome, owed);
        }
        Some((index, before))
    }

    pub(super) fn settle(&mut self, index: usize, action: DebtAction) -> Option<()> {
        let order = self.has_after_sales().then_some(self.purchases[index].id)?;
        self.apply(Command::SettleDebt(DebtSettlement {
            order,
            action,
            reason: String::new(),
            by: ORGANIZER,
        }))
        .map(drop)
    }

    fn note_counter_refund(&mut self, index: usize) {
        let purchase = &mut self.purchases[index];
        purchase.incidents.extend((purchase.method != Method::Web).then_some(Incident::CounterRefundOwed));
    }
}
