//! Exchanges of imported tickets: their tax, and going live after them.

use std::ops::ControlFlow;

use marquee_ledger::accounting::JournalSelection;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::imports::ImportedTicket;
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement};
use marquee_ledger::pricing::{Percent, Tax, TaxRounding};

use super::*;
use crate::imports::imported_orders::{books, go_live, import, order, ticket};

impl Theater {
    /// Gives `PERFORMANCE` a tax of 25 %, and imports a ticket for `seat` that cost `price` with that tax.
    pub(super) fn import_taxed(&mut self, is_included: bool, seat: u32, price: i64) -> OrderId {
        self.0.level = levels::IMPORTED_ORDERS;
        let tax = Some(Tax { rate: Percent(250_000), is_included, rounding: TaxRounding::Line });
        self.amend(terms_with(SalesRules { tax, ..exchange_rules() }));
        let row = ImportedTicket::new(SeatOrArea::Seat(seat), 0, price, "a".to_owned());
        import(&mut self.0, 1, vec![order("1", vec![row])]);
        ticket(&self.0, "a").unwrap().order()
    }

    /// Returns the journal's imported sales, net ticket revenue and tax.
    pub(super) fn sales_and_tax(&self) -> [i64; 3] {
        let balances = books(&self.0);
        ["imported_sales", "tickets", "tax"].map(|account| {
            balances.iter().find(|balance| balance.0 == account).map_or(0, |balance| -balance.1)
        })
    }
}

#[test]
fn only_differences_are_taxed_and_a_refund_returns_the_declared_tax() {
    for (is_included, net, tax) in [(true, 800, 200), (false, 1_000, 250)] {
        let mut theater = Theater::new();
        let price = net + tax;
        let imported = theater.import_taxed(is_included, 0, price);
        let equal = theater.exchange(request(imported, PERFORMANCE, &[1]));
        assert_eq!((theater.order(equal).amount_due(), theater.sales_and_tax()), (0, [price, 0, 0]));
        let better = theater.exchange(request(equal, PERFORMANCE, &[10]));
        assert_eq!((theater.order(better).amount_due(), theater.sales_and_tax()), (price, [price, net, tax]));
        theater.cancel(better, &[], CancellingParty::Seller);
        assert_eq!(theater.sales_and_tax(), [price, -net, -tax]);
    }
}

#[test]
fn the_old_tickets_tax_is_reversed_at_its_own_rate() {
    // The new tickets cost 25.00 and 12.50 with tax, and 30.00 without any.
    for (old, price, performance, new, due, expected) in [
        (0, 1_250, PERFORMANCE, 10, 1_250, [1_250, 1_000, 250]),
        (10, 2_500, PERFORMANCE, 0, 0, [2_500, -1_000, -250]),
        (0, 1_250, LATER, 0, 1_750, [1_250, 2_000, -250]),
    ] {
        let mut theater = Theater::new();
        let imported = theater.import_taxed(false, old, price);
        let new = theater.exchange(request(imported, performance, &[new]));
        assert_eq!((theater.order(new).amount_due(), theater.sales_and_tax()), (due, expected));
    }
}

#[test]
fn a_refund_that_was_paid_by_hand_is_not_owed_again_after_going_live() {
    for (is_exchanged, paid) in [(false, 2_000), (true, 1_000)] {
        let mut theater = Theater::new();
        let imported = theater.import_taxed(true, 10, 2_000);
        if is_exchanged {
            theater.exchange(request(imported, PERFORMANCE, &[0]));
        } else {
            theater.cancel(imported, &[], CancellingParty::Seller);
        }
        let action = DebtAction::PaidOtherwise(theater.order(imported).debts()[0].refund);
        let settlement = DebtSettlement { order: imported, action, reason: String::new(), by: AccountId(5) };
        theater.apply(Command::SettleDebt(settlement)).unwrap();
        // The second run stands for an interruption after the ledger's last step.
        for _run in 0..2 {
            go_live(&mut theater.0);
            let owed: i64 = theater.order(imported).debts().iter().map(|debt| debt.amount).sum();
            assert_eq!((owed, theater.sales_and_tax()), (2_000 - paid, [0; 3]));
            assert!(books(&theater.0).contains(&("bank", -paid)));
        }
    }
}

#[test]
fn an_imported_sale_is_not_deferred() {
    for (level, expected) in [(levels::IMPORTED_ORDERS, 1_070), (levels::PURCHASE_CORRECTIONS, 0)] {
        let mut theater = Theater::new();
        theater.0.level = level;
        let row = ImportedTicket::new(SeatOrArea::Seat(0), 0, 1_070, "a".to_owned());
        import(&mut theater.0, 1, vec![order("1", vec![row])]);
        let mut deferred = 0;
        let scan = theater.0.read(|reader| {
            reader.scan_journal_rows(VENUE, &JournalSelection::Numbers(1..=9), 0, |_number, row| {
                deferred += row.performance_revenue();
                ControlFlow::Continue(())
            })
        });
        scan.unwrap();
        assert_eq!(deferred, expected);
    }
}
