//! Refunds of single lines, payment reversals, and balances that a till settles.

use marquee_ledger::box_office::member::ClerkPermissions;
use marquee_ledger::box_office::till::Tender;
use marquee_ledger::change::SeatStatus;
use marquee_ledger::exchanges::ExchangeRequest;
use marquee_ledger::money::{PaymentReversal, TillSettlement};
use marquee_ledger::pricing::LineKind;
use marquee_ledger::refunds::command::RefundCommand;
use marquee_ledger::{Command, OrderId};

use super::counter::BRANCH_TILL;
use super::online::ORGANIZER;
use crate::mixed_features::books::OrderBooks;
use crate::mixed_features::coverage::Seeds;
use crate::mixed_features::oracle::Invariant;
use crate::mixed_features::transactions::run_sequence_with;
use crate::mixed_features::world::{Method, Purchase, SEAT_COUNT, World};
use crate::mixed_features::{Action, SEARCH_SEQUENCES_MAX, selected_seeds};

const ACTIONS: &[(u32, Action)] = &[
    (12, World::refund_line),
    (6, World::settle_invoice),
    (10, World::reverse_payment),
    (12, World::settle_at_till),
    (8, World::move_to_later_performance),
];

#[test]
fn random_corrections_follow_the_sellers_rules() {
    let goals =
        ["LineLowered", "ExtraEnded", "PaymentReversed", "PaidAtTill", "PaidOutAtTill", "AddOnNotOffered"];
    let seeds = Seeds { selected: selected_seeds(), known: &[25], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&goals, |seed| {
        let world = run_sequence_with(seed, ACTIONS);
        assert!(world.violations.is_empty(), "{:#?}", world.violations);
        world.reached_states()
    });
}

/// Returns whether only the `named` line changed. An add-on or donation ends once nothing is left of it.
pub(crate) fn refunds_only_line(
    before: &[&OrderBooks],
    after: &[OrderBooks],
    named: (OrderId, usize),
    amount: Option<i64>,
) -> bool {
    before.iter().zip(after).all(|(earlier, books)| {
        earlier.lines.iter().zip(&books.lines).enumerate().all(|(index, (old, new))| {
            if (books.order.id, index) != named {
                return (old.is_sold, old.open) == (new.is_sold, new.open);
            }
            let rest = amount.map_or(0, |amount| old.open.gross() - amount);
            let is_donation =
                books.order.lines().get(index).is_some_and(|line| line.kind == LineKind::Donation);
            let ends = rest == 0 && (old.is_add_on || is_donation);
            (new.is_sold, new.open.gross()) == (old.is_sold && !ends, rest)
        })
    })
}

impl World {
    /// The line may not exist, and the amount may be impossible.
    fn refund_line(&mut self) -> Option<()> {
        let index = self.pick_purchase(Purchase::was_booked)?;
        let order = self.purchases[index].id;
        let before = self.books.orders[&order].lines.clone();
        // Add-ons and donations are the last lines.
        let line = if self.chance(40) { before.len() - 1 } else { self.rng.usize(..=before.len()) };
        let amount = [None, None, None, Some(50), Some(-10), Some(i64::MAX)][self.rng.usize(..6)];
        let lines = vec![line as u16];
        let preview = self.with_view(order, |view| view.preview_line_refund(amount, &lines));
        let owed = self.owed();
        let command =
            RefundCommand::Lines { order, lines, amount, reason: String::new(), by: Some(ORGANIZER) };
        let outcome = self.submit(Command::Refund(Box::new(command))).ok()?;
        self.check_quote(preview.unwrap().quote.amount, &outcome, owed);
        let has_ended = before[line].is_sold && !self.is_line_sold(order, line);
        self.reached.insert(if has_ended { "ExtraEnded" } else { "LineLowered" });
        Some(())
    }

    /// Exchanges all tickets of an order with an add-on, which other actions rarely do.
    fn move_to_later_performance(&mut self) -> Option<()> {
        self.later_terms.as_ref()?;
        let index = self.pick_purchase(|purchase| {
            purchase.has_valid_ticket() && purchase.lines.iter().any(|line| line.add_on().is_some())
        })?;
        let order = self.purchases[index].id;
        let tickets =
            Vec::from_iter(self.purchases[index].valid_tickets().map(|own| order.ticket(own as u8)));
        let statuses = self.seat_statuses();
        let free = (SEAT_COUNT..2 * SEAT_COUNT).filter(|seat| statuses[*seat as usize] == SeatStatus::Free);
        let seats = Vec::from_iter(free).get(..tickets.len())?.to_vec();
        let by = (self.purchases[index].method != Method::Web || self.chance(30)).then_some(ORGANIZER);
        let hold = self.next_hold(&seats);
        let request = ExchangeRequest { order, tickets, hold, pass: None, by, waives_difference: false };
        self.place_hold(Command::Exchange(Box::new(request)), seats)
    }

    fn reverse_payment(&mut self) -> Option<()> {
        let index = self.pick_purchase(|purchase| is_paid_later(purchase) && purchase.transferred_in > 0)?;
        let Purchase { id, transferred_in, transferred_out, collected, .. } = self.purchases[index];
        let amount = [transferred_in, transferred_in + 10, 100, i64::MIN][self.rng.usize(..4)];
        let before = self.books.orders[&id].clone();
        let reversal = PaymentReversal::new(id, Some(amount), String::new(), ORGANIZER);
        let is_recorded = (1..=transferred_in).contains(&amount);
        if self.submit(Command::ReversePayment(Box::new(reversal))).is_err() {
            let is_spent = transferred_out > 0
                || collected < 0
                || before.balances.forfeited > 0
                || before.order.has_exchanges();
            self.check(!is_recorded || is_spent, Invariant::SellerLosesNothing, index);
            return None;
        }
        self.purchases[index].transferred_in -= amount;
        let after = &self.books.orders[&id];
        let dropped = amount.min(before.balances.owed);
        let is_right = is_recorded
            && after.order.tickets == before.order.tickets
            && after.balances.owed == before.balances.owed - dropped
            && after.balances.receivable == before.balances.receivable + amount - dropped;
        self.check(is_right, Invariant::BooksMatchMoney, index);
        self.reached.insert("PaymentReversed");
        Some(())
    }

    fn settle_at_till(&mut self) -> Option<()> {
        let index = self.pick_purchase(is_paid_later)?;
        let order = self.purchases[index].id;
        let books = &self.books.orders[&order];
        let due = books.balances.receivable;
        // The model of an unpaid transfer counts only the money at the bank, so a till pays it in full.
        let amounts =
            if books.was_booked() { vec![due, due.min(330), -books.balances.owed] } else { vec![due] };
        let possible = self.pick(amounts.into_iter().filter(|amount| *amount != 0).collect::<Vec<i64>>())?;
        let amount = if self.chance(20) { possible.signum() * i64::MAX } else { possible };
        let is_card = self.chance(40);
        let tender = if is_card { Tender::Card } else { Tender::Cash { given: None } };
        let till = self.rng.usize(..=BRANCH_TILL);
        let id = self.counters.tills[till].id;
        let settlement =
            TillSettlement::new(id, order, amount, tender, "Ada".to_owned(), ClerkPermissions::ALL);
        self.submit(Command::SettleAtTill(Box::new(settlement))).ok()?;
        self.check(amount == possible && till != BRANCH_TILL, Invariant::RefusalChangesNothing, index);
        self.purchases[index].collected += amount;
        let contents = &mut self.counters.tills[till];
        if is_card {
            contents.terminal += amount;
        } else {
            let coin = contents.increment.max(1);
            contents.drawer += amount.signum() * ((amount.abs() + coin / 2) / coin * coin);
        }
        self.reached.insert(if amount > 0 { "PaidAtTill" } else { "PaidOutAtTill" });
        Some(())
    }
}

fn is_paid_later(purchase: &Purchase) -> bool {
    purchase.order.is_some() && matches!(purchase.method, Method::Invoice | Method::Transfer)
}
