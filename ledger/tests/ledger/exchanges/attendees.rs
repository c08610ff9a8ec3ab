//! The names on tickets in exchanges, restores and retention.

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::command::{AreaRequest, BuyerChange, HoldRequest, Secret, Selection};
use marquee_ledger::exchanges::ExchangeRequest;
use marquee_ledger::orders::buyer_change::BuyerChangeKind;
use marquee_ledger::privacy::erasure::{Erasure, ErasureScope};
use marquee_ledger::tickets::attendees::{NameChange, NamingRefusal};
use marquee_ledger::{AccountId, Command, OrderId, Outcome, PerformanceId, Refusal, levels};

use super::discarded::histories;
use super::{LATER, Theater, exchange_rules, request, request_one, terms_with};
use crate::fixture::{self, HALL, PERFORMANCE, VENUE};

impl Theater {
    fn rename(&mut self, order: OrderId, names: &[&str]) -> Result<(), Refusal> {
        let names = (0..).zip(names).map(|(index, name)| (order.ticket(index), (*name).to_owned()));
        let change = NameChange::new(VENUE, names.collect(), true);
        self.0.now_ms += 1;
        self.0.submit(None, &Command::NameTickets(Box::new(change))).map(drop)
    }

    fn names(&self, order: OrderId) -> Vec<String> {
        let attendees = self.0.read(|reader| reader.attendees(order)).unwrap();
        attendees.named().map(|(_index, name)| name.to_owned()).collect()
    }
}

#[test]
fn an_exchange_takes_the_name_that_its_ticket_has_when_it_is_paid() {
    let mut theater = Theater::new();
    theater.0.level = levels::NAMED_TICKETS;
    let old = theater.buy(&[0, 1]);
    theater.rename(old, &["Ida", "Jo"]).unwrap();
    let new = theater.start(request_one(old, 1, LATER, 5));
    theater.rename(old, &["Ida", "Kai"]).unwrap();
    theater.capture(new);
    assert_eq!(theater.names(new), ["Kai"]);

    assert_eq!(theater.rename(old, &["Lea", "Max"]), Err(Refusal::Naming(NamingRefusal::NotValid)));
    assert_eq!(theater.names(old), ["Ida", "Kai"]);
    theater.rename(old, &["Ida", ""]).unwrap();
    assert_eq!(theater.names(old), ["Ida"]);
}

#[test]
fn names_survive_a_corrected_email_address_but_not_a_handover() {
    let mut theater = Theater::new();
    theater.0.level = levels::NAMED_TICKETS;
    let order = theater.buy(&[0]);
    theater.rename(order, &["Ida"]).unwrap();
    let mut buyer = theater.0.read(|reader| reader.order(order)).unwrap().unwrap().buyer;
    for (name, email, expected) in
        [(None, "right@example.com", &["Ida"][..]), (Some("Kai"), "kai@example.com", &[])]
    {
        buyer.name = name.map_or(buyer.name, str::to_owned);
        email.clone_into(&mut buyer.email);
        let buyer = buyer.clone();
        let by = Some(AccountId(1));
        let change = BuyerChange { order, buyer, secret: Secret(8), reason: String::new(), by, kind: None };
        theater.apply(Command::ChangeBuyer(change)).unwrap();
        assert_eq!(theater.names(order), expected);
    }
}

#[test]
fn an_exchange_keeps_the_order_of_standing_tickets() {
    let mut theater = Theater::new();
    theater.0.level = levels::TRACEABLE_EXCHANGES;
    let layout = fixture::parse_layout(".. ,, area:9");
    theater.apply(Command::DefineLayout { hall: HALL, version: 2, layout }).unwrap();
    let standing = Terms { layout_version: 2, ..terms_with(exchange_rules()) };
    let mut reversed = standing.clone();
    reversed.concessions.reverse();
    let first = theater.open_third(standing);
    let second = PerformanceId::from_parts(2, VENUE, 21);
    theater.apply(Command::OpenPerformance { performance: second, terms: reversed }).unwrap();
    let both_types = |name, performance| {
        let areas = [0, 1].map(|concession| AreaRequest { area: 0, concession, quantity: 1 });
        HoldRequest { performance, ..fixture::hold_request(name, Selection::Areas(areas.into())) }
    };

    let buyer = fixture::guest_buyer("ann");
    let bought = theater.apply(Command::Buy {
        hold: both_types("ann", first),
        buyer,
        payment: fixture::sandbox_payment(),
    });
    let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
    theater.capture(order);
    theater.rename(order, &["Ida", "Jo"]).unwrap();
    let new =
        theater.exchange(ExchangeRequest { hold: both_types("swap", second), ..request(order, second, &[]) });
    assert_eq!(theater.names(new), ["Ida", "Jo"]);
    assert_eq!(theater.order(new).tickets[0].place.concession, 1, "Ida still has an adult's ticket");
}

#[test]
fn a_corrected_name_reaches_the_buyers_own_ticket() {
    let mut theater = Theater::new();
    theater.0.level = levels::HANDOVERS;
    let order = theater.buy(&[0, 1]);
    let mut buyer = theater.order(order).buyer;
    theater.rename(order, &[&buyer.name, "Jo"]).unwrap();
    "Ann Lee".clone_into(&mut buyer.name);
    let kind = Some(BuyerChangeKind::CORRECTION);
    let change =
        BuyerChange { order, buyer, secret: Secret(8), reason: String::new(), by: Some(AccountId(1)), kind };
    theater.apply(Command::ChangeBuyer(change)).unwrap();
    assert_eq!(theater.names(order), ["Ann Lee", "Jo"]);
}

#[test]
fn names_are_adopted_unless_their_buyer_was_erased() {
    for is_erased in [false, true] {
        let (mut lost, mut restored, known) = histories();
        lost.0.level = levels::NAMED_TICKETS;
        restored.0.level = levels::NAMED_TICKETS;
        lost.rename(known, &["Ida", "Jo"]).unwrap();
        let new = lost.exchange(request(known, LATER, &[0, 1]));
        restored.record_changes_of(&lost);
        if is_erased {
            restored.apply(Command::Anonymise { orders: vec![known], account: None, erasure: None }).unwrap();
        }
        restored.adopt_change(known).unwrap();
        let expected: &[&str] = if is_erased { &[] } else { &["Ida", "Jo"] };
        assert_eq!(restored.names(new), expected);
    }
}

#[test]
fn retention_removes_names_and_returns_for_later_ones() {
    let mut theater = Theater::new();
    theater.0.level = levels::NAMED_TICKETS;
    let order = theater.buy(&[0]);
    theater.0.now_ms += 400 * 24 * 3_600_000;
    for name in ["Ida", "Jo"] {
        theater.rename(order, &[name]).unwrap();
        assert_eq!(theater.0.read(|reader| reader.retained_orders(PERFORMANCE, 9)).unwrap().len(), 1);
        let erasure = Some(Erasure { scope: ErasureScope::Expired, invoices_before_ms: 0 });
        theater.apply(Command::Anonymise { orders: vec![order], account: None, erasure }).unwrap();
        assert_eq!(theater.names(order), [""; 0]);
    }
}
