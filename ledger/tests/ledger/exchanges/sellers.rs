//! The recorded seller of an event, which limits exchanges and moves with its venue.

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::exchanges::ExchangeRefusal;
use marquee_ledger::{AccountId, Command, EventId, OrganizationId, PerformanceId, levels};

use super::{Theater, request};
use crate::fixture::{self, TestLedger, VENUE};
use crate::operations::migration_coordinator::TestCoordinator;

const HOST: OrganizationId = OrganizationId::from_owner(AccountId(1));
const GUEST: OrganizationId = OrganizationId::from_owner(AccountId(2));

fn record(ledger: &mut TestLedger, event: EventId, owner: OrganizationId) {
    let command = Command::RecordSellers { venue: VENUE, venue_owner: HOST, events: vec![(event, owner)] };
    ledger.submit(None, &command).unwrap();
}

/// Returns the seller and the host.
fn recorded(ledger: &TestLedger, event: EventId) -> [Option<OrganizationId>; 2] {
    let seller = ledger.read(|reader| reader.event_seller(VENUE, event)).unwrap();
    [seller.organization, seller.host]
}

/// Opens a performance of a new event.
fn open_event(theater: &mut Theater, number: u64) -> (EventId, PerformanceId) {
    let event = EventId::from_parts(3, 0, number);
    let performance = PerformanceId::from_parts(2, VENUE, number);
    let terms = Terms { event, ..fixture::default_terms() };
    theater.apply(Command::OpenPerformance { performance, terms }).unwrap();
    (event, performance)
}

fn move_venue(from: &mut TestLedger, to: &mut TestLedger, epoch: u64) {
    let mut coordinator = TestCoordinator::start_attempt(from, epoch, 100);
    coordinator.send_missing_rows(from, to).unwrap();
    coordinator.finish_migration(from, to);
    coordinator.delete_source_rows(from);
}

#[test]
fn an_exchange_stays_with_one_seller_who_never_changes() {
    let mut theater = Theater::new();
    theater.0.level = levels::TRANSACTIONS;
    let own = open_event(&mut theater, 10);
    let guests = open_event(&mut theater, 11);
    for (event, owner) in
        [(fixture::default_terms().event, HOST), (own.0, HOST), (guests.0, GUEST), (guests.0, HOST)]
    {
        record(&mut theater.0, event, owner);
    }
    assert_eq!(recorded(&theater.0, own.0), [Some(HOST), None]);
    assert_eq!(recorded(&theater.0, guests.0), [Some(GUEST), Some(HOST)]);
    let order = theater.buy(&[0]);
    theater.0.reopen();
    assert_eq!(theater.hold(request(order, guests.1, &[0])), Err(ExchangeRefusal::OtherPerformance.into()));
    theater.exchange(request(order, own.1, &[0]));
}

#[test]
fn a_venue_returns_with_the_sellers_that_another_group_recorded() {
    let mut theater = Theater::new();
    let mut other = TestLedger::new();
    theater.0.level = levels::TRANSACTIONS;
    other.level = levels::TRANSACTIONS;
    let own_event = fixture::default_terms().event;
    let (event, performance) = open_event(&mut theater, 10);
    record(&mut theater.0, event, GUEST);
    // The sale caches that its own seller is unknown.
    let order = theater.buy(&[0]);
    move_venue(&mut theater.0, &mut other, 1);
    assert_eq!(recorded(&theater.0, event), [None, None]);
    record(&mut other, own_event, HOST);
    move_venue(&mut other, &mut theater.0, 2);
    assert_eq!(
        theater.hold(request(order, performance, &[0])),
        Err(ExchangeRefusal::OtherPerformance.into())
    );
}
