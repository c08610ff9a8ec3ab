//! Adding guests to a guest list.

use marquee_ledger::catalog::capacity::{AreaChange, CapacityChange};
use marquee_ledger::checkout::guest_list::{Guest, GuestAddition, GuestPlacement};
use marquee_ledger::command::Secret;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{AccountId, Command, Outcome, Refusal, levels};

use crate::fixture::{self, HALL, PERFORMANCE, TestLedger};

fn open(layout: &str) -> TestLedger {
    let mut ledger = TestLedger::new();
    ledger.level = levels::ASSIGNED_VENUES;
    let layout = fixture::parse_layout(layout);
    ledger.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let terms = fixture::default_terms();
    ledger.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    ledger
}

/// Returns the number of new orders.
fn add(ledger: &mut TestLedger, placement: GuestPlacement, guests: &[(&str, u16)]) -> Result<usize, Refusal> {
    let mut addition = GuestAddition::new(PERFORMANCE, placement, String::new(), AccountId(9));
    for (name, quantity) in guests {
        let person = Buyer { name: (*name).to_owned(), ..Buyer::default() };
        addition.guests.push(Guest::new(person, *quantity, Secret(1)));
    }
    let outcome = ledger.submit(None, &Command::AddGuests(Box::new(addition)))?;
    ledger.audit();
    let Outcome::GuestsAdded(orders) = outcome else { panic!("{outcome:?}") };
    Ok(orders.len())
}

#[test]
fn all_new_guests_or_none_get_free_and_withheld_tickets() {
    let mut ledger = open(". area:5");
    let withheld = CapacityChange::new(PERFORMANCE, 1, vec![AreaChange::new(0, None, Some(4))]);
    ledger.submit(None, &Command::SetCapacity(Box::new(withheld))).unwrap();
    let area = GuestPlacement::Area(0);
    let full = |free| Err(Refusal::AreaFull { area: 0, free });
    assert_eq!(add(&mut ledger, area, &[("Ana", 3), ("Ben", 3)]), full(5));
    assert_eq!(add(&mut ledger, area, &[("Ana", 3)]), Ok(1));
    // This caller read the list before Ana was added.
    assert_eq!(add(&mut ledger, area, &[("ANA", 3), ("Ben", 2)]), Ok(1));
    assert_eq!(add(&mut ledger, area, &[("Cy", 1)]), full(0));
}

#[test]
fn a_party_that_cannot_sit_together_is_split() {
    let mut ledger = open("... ...");
    let seats = GuestPlacement::Seats(None);
    let too_many = Refusal::NoneSideBySide { quantity: 7, free: 6 };
    assert_eq!(add(&mut ledger, seats, &[("Ana", 2), ("Ben", 5)]), Err(too_many));
    assert_eq!(add(&mut ledger, seats, &[("Ana", 2), ("Ben", 4)]), Ok(2));
}
