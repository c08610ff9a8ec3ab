//! Every order can be looked up by its booking number.

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::{BookingNumber, Command, OrderId, Outcome, PerformanceId};

use crate::fixture::{self, HALL, PERFORMANCE, TestLedger, VENUE};

#[test]
fn orders_are_found_by_number_across_performances() {
    let mut stage = TestLedger::new();
    let layout = fixture::parse_layout(&".".repeat(40));
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let other = PerformanceId::from_parts(2, VENUE, 9);
    let mut orders = Vec::<OrderId>::new();
    for (performance, starts_at_ms) in
        [(PERFORMANCE, fixture::SHOW_START_MS), (other, fixture::SHOW_START_MS + 86_400_000)]
    {
        let terms = Terms { starts_at_ms, ..fixture::default_terms() };
        stage.apply_command(Command::OpenPerformance { performance, terms }).unwrap();
    }
    for seat in 0..40 {
        // The clock runs an hour ahead for ten of the orders.
        match seat {
            10 => stage.now_ms += 3_600_000,
            20 => stage.now_ms -= 3_600_000,
            _default => stage.now_ms += u64::from(seat % 3),
        }
        let mut hold = fixture::hold_seats(&format!("buyer {seat}"), &[seat]);
        hold.performance = if seat % 4 == 0 { other } else { PERFORMANCE };
        let bought = stage.apply_command(Command::Buy {
            hold,
            buyer: fixture::guest_buyer("ann"),
            payment: fixture::sandbox_payment(),
        });
        let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
        orders.push(order);
    }
    for order in &orders {
        let number = BookingNumber::from(*order);
        assert_eq!(stage.read(|reader| reader.order_by_number(number)).unwrap(), Some(*order), "{number}");
    }
    let unknown = BookingNumber::from(OrderId::from_parts(0, VENUE, 1_000_000));
    assert_eq!(stage.read(|reader| reader.order_by_number(unknown)).unwrap(), None);
}
