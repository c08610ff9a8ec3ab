//! Sequences that also import orders, import later exports of them, and undo imports.
//!
//! The index of a purchase is both its reference and the id of its import.

use std::collections::BTreeSet;

use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::change::SeatStatus;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::exchanges::Replacement;
use marquee_ledger::imports::{ImportedOrder, ImportedTicket, RowVerdict};
use marquee_ledger::pricing::Pricing;
use marquee_ledger::{Command, OrderId, Outcome, TicketId};

use super::online::ORGANIZER;
use crate::fixture::PERFORMANCE;
use crate::imports::imported_orders::{batch, import_key, order};
use crate::mixed_features::coverage::Seeds;
use crate::mixed_features::oracle::Invariant;
use crate::mixed_features::policy::Intent;
use crate::mixed_features::prices::Quote;
use crate::mixed_features::transactions::run_sequence_with;
use crate::mixed_features::world::{Method, Purchase, World, seat_price};
use crate::mixed_features::{Action, SEARCH_SEQUENCES_MAX, selected_seeds};

pub(super) const ACTIONS: &[(u32, Action)] =
    &[(24, World::import_order), (10, World::import_later_export), (5, World::undo_import)];

#[test]
fn random_sequences_with_imports_follow_the_sellers_rules() {
    let goals =
        ["CanceledByImport", "CancelByHand", "ImportUndone", "TouchedOrderKept", "ImportedTaxReversed"];
    let seeds = Seeds { selected: selected_seeds(), known: &[26], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&goals, |seed| {
        let mut world = run_sequence_with(seed, ACTIONS);
        assert!(world.violations.is_empty(), "{:#?}", world.violations);
        std::mem::take(&mut world.reached)
    });
}

impl World {
    fn import_order(&mut self) -> Option<()> {
        let index = self.purchases.len();
        let mut seats = self.pick_seats(false)?;
        let statuses = self.seat_statuses();
        let exported = self.export(index, &seats);
        let expected = Vec::from_iter(seats.iter().map(|seat| match statuses[*seat as usize] {
            _ if self.is_cancelled => RowVerdict::PerformanceUnavailable,
            SeatStatus::Free => RowVerdict::Imported,
            SeatStatus::Held | SeatStatus::Booked | SeatStatus::Killed => RowVerdict::SeatTaken,
        }));
        seats.retain(|seat| !self.is_cancelled && statuses[*seat as usize] == SeatStatus::Free);
        if let Some(first) = seats.first() {
            let lines = Purchase::new(OrderId(0), Method::Imported, seats.clone(), 0).untaxed_lines();
            let quote = Quote::of_sale(Pricing { lines, ..Pricing::default() }, false);
            self.shop.quotes.insert((Some(PERFORMANCE), *first), (Vec::new(), quote));
        }
        self.import(index, exported, expected);
        let id = self.ticket_by_barcode(index, *seats.first()?).unwrap().order();
        self.add_purchase(id, Method::Imported, seats);
        self.purchases[index].consent = Some(true);
        Some(())
    }

    /// Imports an order again, with its rows reversed and some of them refunded.
    fn import_later_export(&mut self) -> Option<()> {
        let index = self.pick_imported()?;
        let purchase = self.purchases[index].clone();
        let mut exported = self.export(index, &purchase.seats);
        let mut expected = Vec::new();
        let exchanged = self.exchanged_tickets(purchase.id);
        for (ticket, row) in exported.tickets.iter_mut().enumerate() {
            row.is_valid = self.chance(70);
            let is_valid = purchase.valid_tickets().any(|valid| valid == ticket);
            expected.push(match row.is_valid {
                true if purchase.refunded_elsewhere.contains(&ticket) => RowVerdict::Differs,
                true => RowVerdict::AlreadyImported,
                false if is_valid && exchanged.is_empty() => {
                    self.refund_elsewhere(index, ticket);
                    self.reached.insert("CanceledByImport");
                    RowVerdict::Canceled
                }
                false if is_valid || exchanged.contains(&ticket) => {
                    self.reached.insert("CancelByHand");
                    RowVerdict::CancelByHand
                }
                false => RowVerdict::Skipped,
            });
        }
        exported.tickets.reverse();
        expected.reverse();
        self.import(index, exported, expected);
        Some(())
    }

    fn undo_import(&mut self) -> Option<()> {
        let index = self.pick_imported()?;
        let purchase = self.purchases[index].clone();
        let books = &self.books.orders[&purchase.id];
        let owed = self.owed();
        let is_touched = purchase.valid_tickets().count() + purchase.refunded_elsewhere.len()
            < purchase.seats.len()
            || books.reduced > 0
            || books.order.tickets.iter().any(|ticket| ticket.serial > 0)
            || self.admissions.iter().any(|one| one.purchase == index && one.is_reported && !one.is_undone);
        if !is_touched {
            purchase.valid_tickets().for_each(|ticket| self.refund_elsewhere(index, ticket));
            self.purchases[index].consent = None;
        }
        self.purchases[index].is_import_undone = true;
        let result = self
            .submit_as(Intent::Ordinary, Command::UndoImport { import: import_key(index), by: ORGANIZER });
        let after = &self.purchases[index];
        let is_right = matches!(&result, Ok(Outcome::ImportUndone(record)) if record.kept_orders == u64::from(is_touched))
            && self.owed() == owed
            && self.ticket_by_barcode(index, purchase.seats[0]).is_some() == is_touched
            && if is_touched {
                after.valid_tickets().eq(purchase.valid_tickets())
            } else {
                after.collected == 0 && !after.has_valid_ticket()
            };
        self.require(is_right, Invariant::ImportFollowsExport, &result);
        self.reached.insert(if is_touched { "TouchedOrderKept" } else { "ImportUndone" });
        Some(())
    }

    /// Checks that exactly the imported orders that the ledger has, and has not undone, have their barcodes.
    pub(crate) fn check_old_barcodes(&mut self) {
        let mut expected = BTreeSet::new();
        for (index, purchase) in self.purchases.iter().enumerate() {
            if purchase.method == Method::Imported
                && self.books.orders.get(&purchase.id).is_some_and(|books| !books.order.is_undone_import())
            {
                expected.extend(
                    purchase
                        .seats
                        .iter()
                        .zip(0..)
                        .map(|(seat, ticket)| (barcode(index, *seat), purchase.id.ticket(ticket))),
                );
            }
        }
        let stored = self.ledger.read(|reader| reader.old_barcodes(PERFORMANCE)).unwrap();
        let stored = BTreeSet::from_iter(stored.into_iter().map(|old| (old.barcode, old.ticket)));
        self.require(stored == expected, Invariant::ImportFollowsExport, &(&stored, &expected));
    }

    fn import(&mut self, index: usize, exported: ImportedOrder, expected: Vec<RowVerdict>) {
        let batch = batch(index, vec![exported]);
        let expected = vec![expected];
        let owed = self.owed();
        let preview = self.ledger.read(|reader| reader.preview_import(&batch.orders)).unwrap();
        let result = self.submit_as(Intent::Ordinary, Command::ImportOrders(batch));
        let is_right =
            preview == expected && result == Ok(Outcome::OrdersImported(preview)) && self.owed() == owed;
        self.require(is_right, Invariant::ImportFollowsExport, &(result, expected));
    }

    fn export(&self, index: usize, seats: &[SeatIndex]) -> ImportedOrder {
        let row = |seat: &SeatIndex| {
            ImportedTicket::new(SeatOrArea::Seat(*seat), 0, seat_price(*seat), barcode(index, *seat))
        };
        let mut exported = order(&format!("R{index}"), seats.iter().map(row).collect());
        exported.currency = self.terms.currency;
        exported
    }

    fn refund_elsewhere(&mut self, index: usize, ticket: usize) {
        let purchase = &mut self.purchases[index];
        purchase.collected -= self.books.orders[&purchase.id].ticket_amounts(ticket)[1];
        purchase.refunded_elsewhere.push(ticket);
    }

    fn pick_imported(&mut self) -> Option<usize> {
        self.pick_purchase(|purchase| {
            purchase.method == Method::Imported && !purchase.is_lost && !purchase.is_import_undone
        })
    }

    fn exchanged_tickets(&self, order: OrderId) -> Vec<usize> {
        let exchanges = self
            .purchases
            .iter()
            .filter(|later| later.was_booked())
            .filter_map(|later| later.replaces.as_ref());
        exchanges.filter(|old| old.order == order).flat_map(Replacement::indices).collect()
    }

    fn ticket_by_barcode(&self, index: usize, seat: SeatIndex) -> Option<TicketId> {
        self.ledger.read(|reader| reader.ticket_by_barcode(PERFORMANCE, &barcode(index, seat))).unwrap()
    }
}

fn barcode(purchase: usize, seat: SeatIndex) -> String {
    format!("{purchase}-{seat}")
}
