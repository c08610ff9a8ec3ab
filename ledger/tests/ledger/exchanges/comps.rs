//! A guest who is moved stays on the guest list, and takes withheld tickets.

use marquee_ledger::catalog::capacity::{AreaChange, CapacityChange};
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::checkout::comps::CompRequest;
use marquee_ledger::command::{AreaRequest, CancellingParty, HoldRequest, Secret, Selection};
use marquee_ledger::exchanges::ExchangeRequest;
use marquee_ledger::{AccountId, Command, OrderId, Outcome, PerformanceId, Refusal, levels};

use super::{LATER, SUPPORT, Theater, exchange_rules, request, terms_with};
use crate::fixture::{self, HALL, PERFORMANCE, VENUE};

const SOLD_OUT: PerformanceId = PerformanceId::from_parts(2, VENUE, 21);

fn two_standing() -> Selection {
    Selection::Areas(vec![AreaRequest { area: 0, concession: 0, quantity: 2 }])
}

impl Theater {
    fn give_comps(&mut self, performance: PerformanceId, selection: Selection) -> OrderId {
        let issued = self.apply(Command::IssueComps(Box::new(CompRequest {
            performance,
            selection,
            secret: Secret(1),
            recipient: fixture::guest_buyer("ann"),
            reason: String::new(),
            by: AccountId(9),
        })));
        let Ok(Outcome::Ordered { order, .. }) = issued else { panic!("{issued:?}") };
        order
    }

    /// Returns the numbers of free and of withheld tickets.
    fn unsold_tickets(&self, performance: PerformanceId) -> [u32; 2] {
        let area = self.0.read(|reader| reader.area_counts(performance)).unwrap()[0];
        [area.free(), area.withheld]
    }
}

#[test]
fn staff_move_a_guest_to_the_withheld_tickets_of_a_sold_out_night() {
    let mut theater = Theater::new();
    theater.0.level = levels::MOVED_GUESTS;
    let layout = fixture::parse_layout(".. ,, area:4");
    theater.apply(Command::DefineLayout { hall: HALL, version: 2, layout }).unwrap();
    let terms = Terms { layout_version: 2, ..terms_with(exchange_rules()) };
    let first = theater.open_third(terms.clone());
    theater.apply(Command::OpenPerformance { performance: SOLD_OUT, terms }).unwrap();
    for performance in [first, SOLD_OUT] {
        let change = CapacityChange::new(performance, 2, vec![AreaChange::new(0, None, Some(4))]);
        theater.0.submit(None, &Command::SetCapacity(Box::new(change))).unwrap();
    }
    let old = theater.give_comps(first, two_standing());
    let move_by = |by| {
        let hold = HoldRequest { performance: SOLD_OUT, ..fixture::hold_request("swap", two_standing()) };
        ExchangeRequest { hold, by, ..request(old, SOLD_OUT, &[]) }
    };
    assert_eq!(theater.hold(move_by(None)).err(), Some(Refusal::AreaFull { area: 0, free: 0 }));

    let abandoned = theater.hold(move_by(SUPPORT)).unwrap();
    assert_eq!(theater.unsold_tickets(SOLD_OUT), [0, 2]);
    theater
        .apply(Command::ReleaseHold { hold: abandoned.hold, secret: fixture::secret_for("swap") })
        .unwrap();
    assert_eq!(theater.unsold_tickets(SOLD_OUT), [0, 4]);

    let new = theater.exchange(move_by(SUPPORT));
    assert!(theater.order(new).is_on_guest_list() && !theater.order(old).is_on_guest_list());
    assert_eq!([first, SOLD_OUT].map(|night| theater.unsold_tickets(night)), [[0, 4], [0, 2]]);
    theater.cancel(new, &[], CancellingParty::Seller);
    assert_eq!(theater.unsold_tickets(SOLD_OUT), [0, 4]);
}

#[test]
fn a_guest_who_pays_a_difference_becomes_a_buyer() {
    for (level, waives_difference, stays_guest) in [
        (levels::MOVED_GUESTS, true, true),
        (levels::MOVED_GUESTS, false, false),
        (levels::ASSIGNED_VENUES, true, false),
    ] {
        let mut theater = Theater::new();
        theater.0.level = level;
        let old = theater.give_comps(PERFORMANCE, fixture::hold_seats("ann", &[0]).selection);
        let new =
            theater.exchange(ExchangeRequest { by: SUPPORT, waives_difference, ..request(old, LATER, &[0]) });
        assert_eq!(theater.order(new).is_on_guest_list(), stays_guest);
    }
}
