//! The removal of sandbox sales at the end of a sequence.

use marquee_ledger::change::SeatStatus;
use marquee_ledger::operations::sandbox::{RemovalStep, SandboxSales};
use marquee_ledger::{Command, Order, OrderId};
use marquee_schema::Level;

use super::imports;
use crate::fixture::{HALL, PERFORMANCE, TestLedger, default_terms, hold_seats, parse_layout};
use crate::mixed_features::coverage::Seeds;
use crate::mixed_features::transactions::{run_sequence, run_sequence_with};
use crate::mixed_features::{SEARCH_SEQUENCES_MAX, selected_seeds};

const LEVEL: Level = Level(18);

fn plan(ledger: &TestLedger) -> (Vec<RemovalStep>, SandboxSales) {
    let mut sales = SandboxSales::default();
    let steps = ledger.read(|reader| reader.plan_sandbox_removal(&mut sales).unwrap());
    (steps, sales)
}

fn remove(ledger: &mut TestLedger, steps_max: usize) {
    for step in plan(ledger).0.into_iter().take(steps_max) {
        ledger.submit(None, &Command::RemoveSandboxSales(step)).unwrap();
    }
}

#[test]
fn interrupted_removal_leaves_no_sale_and_voids_every_ticket() {
    let mut removed = 0;
    // The sequences of even seeds end with a takeover.
    for seed in selected_seeds().filter(|seed| seed % 2 == 1) {
        let mut world = run_sequence(seed);
        let ledger = &mut world.ledger;
        ledger.level = ledger.level.max(LEVEL);
        let before = ledger.audit();
        let (steps, sales) = plan(ledger);
        assert_eq!(sales.orders(), before.orders);
        let orders = ledger.read(|reader| reader.orders_after(OrderId(0), 10_000).unwrap());
        remove(ledger, (seed / 2) as usize % steps.len());
        ledger.reopen();
        remove(ledger, usize::MAX);

        let after = ledger.audit();
        assert_eq!(
            (after.performances, after.orders, after.holds, after.tasks),
            (before.performances, 0, 0, 0)
        );
        let (steps, sales) = plan(ledger);
        assert_eq!((steps.len() as u64, sales), (after.performances, SandboxSales::default()));
        for order in &orders {
            let void = ledger.read(|reader| reader.lost_counters(order.performance).unwrap());
            let counter = (order.id.0 >> 8) as u64 & 0xff_ffff_ffff;
            assert!(void.iter().any(|range| range.contains(&counter)));
        }
        removed += orders.len();
    }
    assert!(removed > 0 || selected_seeds().count() == 1);
}

#[test]
fn interrupted_removal_keeps_imported_tickets_as_they_are() {
    let orders = |ledger: &TestLedger| ledger.read(|reader| reader.orders_after(OrderId(0), 10_000).unwrap());
    let summary = |order: &Order| {
        let tickets = order.tickets.iter().map(|ticket| (ticket.place, ticket.status, ticket.serial));
        (order.id, order.secret, order.buyer.clone(), order.choice.clone(), Vec::from_iter(tickets))
    };
    let seeds = Seeds { selected: selected_seeds(), known: &[], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&["ImportedTicketExchanged"], |seed| {
        if seed.is_multiple_of(2) {
            return None;
        }
        let mut world = run_sequence_with(seed, imports::ACTIONS);
        let ledger = &mut world.ledger;
        let mut kept = orders(ledger);
        kept.retain(|order| {
            order.is_imported() && (!order.is_undone_import() || order.choice.marketing.is_some())
        });
        let steps = plan(ledger).0.len();
        remove(ledger, steps - (seed / 2) as usize % steps);
        ledger.reopen();
        remove(ledger, usize::MAX);

        ledger.audit();
        let after = orders(ledger);
        assert_eq!(Vec::from_iter(after.iter().map(summary)), Vec::from_iter(kept.iter().map(summary)));
        assert!(!after.iter().any(Order::has_exchanges));
        kept.iter().any(Order::has_exchanges).then_some("ImportedTicketExchanged")
    });
}

#[test]
fn kills_stay_and_freed_seats_can_be_held_again() {
    let mut ledger = TestLedger { level: LEVEL, ..TestLedger::new() };
    for command in [
        Command::DefineLayout { hall: HALL, version: 1, layout: parse_layout("...") },
        Command::OpenPerformance { performance: PERFORMANCE, terms: default_terms() },
        Command::Kill { performance: PERFORMANCE, seats: vec![0], reason: "Camera".to_owned() },
        Command::Hold(hold_seats("ann", &[1, 2])),
    ] {
        ledger.apply_command(command).unwrap();
    }
    remove(&mut ledger, usize::MAX);
    let statuses = ledger.read(|reader| reader.availability(PERFORMANCE).unwrap().unwrap().statuses);
    assert_eq!(statuses, [SeatStatus::Killed, SeatStatus::Free, SeatStatus::Free]);
    ledger.apply_command(Command::Hold(hold_seats("bob", &[1, 2]))).unwrap();
    assert_eq!(ledger.audit().holds, 1);
}
