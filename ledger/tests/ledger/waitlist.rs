//! Waitlist offers: their order, their deadlines, and what stops them.

use std::sync::Arc;

use marquee_ledger::catalog::layout::{Layout, SeatKind};
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::change::{Change, SeatStatus};
use marquee_ledger::command::{
    AreaRequest, BestAvailable, OrderRequest, PaymentChoice, SeatOrArea, Selection,
};
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::orders::order::BANK_TRANSFER_GATEWAY;
use marquee_ledger::pricing::{PayLater, SalesRules};
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_ledger::waitlist::{OFFER_STEPS_MAX, Party, PartyEntry, WaitlistCommand, WaitlistRefusal};
use marquee_ledger::{Command, Hold, HoldId, Outcome, Refusal, levels};
use redb::Durability;

use crate::fixture::{self, HALL, PERFORMANCE, SHOW_START_MS, START_MS, TestLedger, guest_buyer, secret_for};

const HOUR_MS: u64 = 3_600_000;

/// Opens a performance and takes all of its seats off sale.
fn sold_out(layout: &str, terms: Terms) -> TestLedger {
    let mut stage = TestLedger::new();
    stage.level = levels::ORDER_LINES;
    stage.durability = Durability::None;
    let layout = fixture::parse_layout(layout);
    let seats: Vec<u32> = (0..layout.seat_count() as u32).collect();
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    stage.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    stage.apply_command(Command::Kill { performance: PERFORMANCE, seats, reason: String::new() }).unwrap();
    stage
}

const fn together(size: u8) -> Party {
    Party { size, category: None, may_sit_apart: false }
}

fn submit(stage: &mut TestLedger, command: WaitlistCommand) -> Result<Outcome, Refusal> {
    stage.apply_command(Command::Waitlist(PERFORMANCE, Box::new(command)))
}

fn join(stage: &mut TestLedger, who: &str, party: Party) -> Result<Outcome, Refusal> {
    submit(stage, WaitlistCommand::Join { party, contact: guest_buyer(who), secret: secret_for(who) })
}

fn revive(stage: &mut TestLedger, seats: impl IntoIterator<Item = u32>) {
    stage
        .apply_command(Command::Revive { performance: PERFORMANCE, seats: seats.into_iter().collect() })
        .unwrap();
}

fn entry(stage: &TestLedger, who: &str) -> Option<PartyEntry> {
    let key = CustomerKey::from_email(&guest_buyer(who).email);
    stage.read(|ledger| ledger.party_entry(PERFORMANCE, key).unwrap())
}

fn offer(stage: &TestLedger, who: &str) -> Option<(HoldId, Hold)> {
    let id = entry(stage, who)?.offer?;
    Some((id, stage.read(|ledger| ledger.hold(id).unwrap())?))
}

fn leave(stage: &mut TestLedger, who: &str) {
    let token = entry(stage, who).unwrap().token();
    submit(stage, WaitlistCommand::Leave(token)).unwrap();
}

fn accept(who: &str, (id, hold): &(HoldId, Hold)) -> Command {
    let buyer = guest_buyer(who);
    let payment = fixture::sandbox_payment();
    Command::PlaceOrder(OrderRequest { hold: *id, secret: hold.secret, buyer, payment })
}

#[test]
fn long_waitlist_is_closed_in_steps_from_level_16_on() {
    for (level, steps) in [(levels::TRANSACTIONS, [0, 0]), (levels::BOUNDED_WORK, [3, 0])] {
        let mut stage = sold_out(".....", fixture::default_terms());
        stage.level = level;
        for number in 0..103 {
            join(&mut stage, &format!("party{number}"), together(2)).unwrap();
        }
        for left in steps {
            submit(&mut stage, WaitlistCommand::Close).unwrap();
            assert_eq!(stage.read(|ledger| ledger.party_entries(PERFORMANCE).unwrap().len()), left);
            stage.audit();
        }
    }
}

#[test]
fn declined_seats_go_to_the_next_party_that_fits_and_the_rest_go_public() {
    let mut stage = sold_out(".....", fixture::default_terms());
    for (who, size) in [("five", 5), ("three", 3), ("two", 2)] {
        join(&mut stage, who, together(size)).unwrap();
    }
    revive(&mut stage, 0..3);
    let [Change::Seats(change), ..] = &stage.changes[..] else { panic!("{:?}", stage.changes) };
    assert_eq!(
        change.seats,
        [0, 1, 2].map(|seat| (seat, SeatStatus::Held)),
        "the seats never appear as free"
    );
    assert_eq!(offer(&stage, "three").unwrap().1.total(), 3_000);
    assert!(offer(&stage, "two").is_none());

    leave(&mut stage, "three");
    assert_eq!(offer(&stage, "two").unwrap().1.places.len(), 2);
    assert_eq!(join(&mut stage, "one", together(1)), Err(Refusal::Waitlist(WaitlistRefusal::SeatsAvailable)));
    join(&mut stage, "late", together(5)).unwrap();
    leave(&mut stage, "two");
    revive(&mut stage, 3..5);
    assert!(offer(&stage, "five").is_some(), "the large party kept its place");
    stage.audit();
    stage.apply_command(Command::WithdrawPerformance { performance: PERFORMANCE }).unwrap();
    assert_eq!(stage.read(|ledger| ledger.waitlists().unwrap()), []);
    stage.audit();
}

#[test]
fn a_person_has_one_entry_and_loses_it_by_buying() {
    for joined_at in [levels::ORDER_LINES, levels::PEOPLE] {
        let mut stage = sold_out(".....", fixture::default_terms());
        stage.level = joined_at;
        join(&mut stage, "ann+1", together(3)).unwrap();
        stage.level = levels::PEOPLE;
        assert_eq!(join(&mut stage, "Ann+2", together(3)), Err(Refusal::AlreadyExists));
        revive(&mut stage, 0..2);
        let orders = [("ann", 0), ("a.nn", 1)].map(|(who, seat)| {
            let hold = fixture::hold_seats(who, &[seat]);
            let buyer = guest_buyer(who);
            let bought =
                stage.apply_command(Command::Buy { hold, buyer, payment: fixture::sandbox_payment() });
            let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
            order
        });
        assert!(entry(&stage, "ann+1").is_some(), "nothing is paid yet");
        stage.now_ms += 1;
        join(&mut stage, "a.nn", together(3)).unwrap();
        for order in orders {
            stage.apply_command(fixture::capture_command(order, 1_000)).unwrap();
        }
        assert_eq!(entry(&stage, "ann+1"), None);
        assert!(entry(&stage, "a.nn").is_some(), "this party joined after ordering");
        join(&mut stage, "Ann+2", together(3)).unwrap();
        submit(&mut stage, WaitlistCommand::Close).unwrap();
        stage.audit();
    }
}

#[test]
fn staff_see_open_offers_and_then_waiting_parties_in_order() {
    let mut stage = sold_out(".....", fixture::default_terms());
    for (who, size) in [("ann", 3), ("bob", 1), ("cid", 2), ("dan", 3), ("eve", 1), ("fay", 2), ("gus", 1)] {
        join(&mut stage, who, together(size)).unwrap();
    }
    revive(&mut stage, [0, 2]);
    for (now_ms, expected) in
        [(stage.now_ms, "bob eve ann cid dan fay gus"), (SHOW_START_MS, "ann cid dan fay gus")]
    {
        let expected: Vec<String> = expected.split(' ').map(|who| guest_buyer(who).email).collect();
        for limit in 1..=4 {
            let mut after = None;
            for emails in expected.chunks(limit).chain([&expected[..0]]) {
                let page =
                    stage.read(|ledger| ledger.listed_parties(PERFORMANCE, after, limit, now_ms)).unwrap();
                after = page.last().map(|listed| listed.cursor);
                assert_eq!(page.into_iter().map(|listed| listed.email).collect::<Vec<_>>(), emails);
            }
        }
    }
}

#[test]
fn a_party_cannot_leave_and_keep_its_seats_unpaid() {
    let mut stage = sold_out("..", fixture::default_terms());
    stage.level = levels::PEOPLE;
    join(&mut stage, "ann", together(2)).unwrap();
    revive(&mut stage, 0..2);
    let ordered = stage.apply_command(accept("ann", &offer(&stage, "ann").unwrap()));
    let Ok(Outcome::Ordered { order, .. }) = ordered else { panic!("{ordered:?}") };
    leave(&mut stage, "ann");
    assert!(offer(&stage, "ann").is_some());
    stage.apply_command(fixture::capture_command(order, 2_000)).unwrap();
    leave(&mut stage, "ann");
    assert_eq!(entry(&stage, "ann"), None);
}

#[test]
fn wheelchair_spaces_go_only_to_parties_that_ask_for_them() {
    let mut stage = sold_out("@c|@c|...", fixture::default_terms());
    stage.level = levels::PEOPLE;
    let seats = |stage: &TestLedger, who| {
        Some(Vec::from_iter(offer(stage, who)?.1.places.iter().map(|seat| seat.place)))
    };
    let apart =
        Party { size: 3, category: Some("A".to_owned()), may_sit_apart: true }.with_wheelchair_space();
    assert_eq!(marquee_schema::Stored::required_level(&apart), levels::PEOPLE);
    join(&mut stage, "ann", together(2)).unwrap();
    join(&mut stage, "bob", together(2).with_wheelchair_space()).unwrap();
    join(&mut stage, "cy", apart).unwrap();
    revive(&mut stage, 0..2);
    assert_eq!(
        (seats(&stage, "ann"), seats(&stage, "bob")),
        (None, Some([0, 1].map(SeatOrArea::Seat).into()))
    );
    leave(&mut stage, "ann");
    revive(&mut stage, 4..7);
    assert_eq!(seats(&stage, "cy"), None);
    revive(&mut stage, 2..4);
    assert_eq!(seats(&stage, "cy"), Some([2, 3, 4].map(SeatOrArea::Seat).into()));
    stage.audit();
}

#[test]
fn a_late_offer_email_does_not_shorten_the_time_for_a_bank_transfer() {
    let pay_later = Some(PayLater { days: 7, max_tickets: 5, instructions: "IBAN DE00".to_owned() });
    let rules = Some(Arc::new(SalesRules { pay_later, ..SalesRules::default() }));
    let mut stage = sold_out("..", Terms { rules, ..fixture::default_terms() });
    join(&mut stage, "ann", together(2)).unwrap();
    revive(&mut stage, 0..2);
    let (id, hold) = offer(&stage, "ann").unwrap();
    let payment = PaymentChoice { gateway: BANK_TRANSFER_GATEWAY.to_owned(), ..fixture::sandbox_payment() };
    let request = OrderRequest { hold: id, secret: hold.secret, buyer: guest_buyer("ann"), payment };
    stage.apply_command(Command::PlaceOrder(request)).unwrap();
    let due_at_ms = offer(&stage, "ann").unwrap().1.expires_at_ms;
    submit(&mut stage, WaitlistCommand::StartDeadline(id)).unwrap();
    assert_eq!(offer(&stage, "ann").unwrap().1.expires_at_ms, due_at_ms);
    stage.audit();
}

#[test]
fn acceptance_and_expiry_never_both_win() {
    for is_in_time in [true, false] {
        let mut stage = sold_out("..", fixture::default_terms());
        for who in ["ann", "bob"] {
            join(&mut stage, who, together(2)).unwrap();
        }
        revive(&mut stage, 0..2);
        stage.now_ms += 20 * HOUR_MS;
        stage.apply_command(Command::ExpireHolds { limit: 9 }).unwrap();
        let offered = offer(&stage, "ann").expect("an offer does not expire before it is e-mailed");
        submit(&mut stage, WaitlistCommand::StartDeadline(offered.0)).unwrap();
        stage.now_ms += 12 * HOUR_MS - u64::from(is_in_time);
        assert_eq!(stage.apply_command(accept("ann", &offered)).is_ok(), is_in_time);
        stage.now_ms += 1;
        stage.apply_command(Command::ExpireHolds { limit: 9 }).unwrap();
        assert_eq!(offer(&stage, "bob").is_some(), !is_in_time);
        if !is_in_time {
            leave(&mut stage, "bob");
            assert!(offer(&stage, "ann").is_none(), "an entry gets one offer");
        }
        stage.audit();
    }
}

#[test]
fn online_holds_wait_while_offers_are_behind() {
    let mut stage = sold_out(&".......... ".repeat(8), fixture::default_terms());
    let parties = OFFER_STEPS_MAX + 5;
    for nth in 0..parties {
        join(&mut stage, &format!("p{nth}"), together(1)).unwrap();
    }
    stage
        .apply_command(Command::RecordRollback { cause: RollbackCause::Restore, clock_ms: START_MS })
        .unwrap();
    revive(&mut stage, 0..80);
    assert!(offer(&stage, "p0").is_none(), "sales are paused");
    stage.apply_command(Command::ReopenSales).unwrap();
    let any_seat = BestAvailable { concessions: vec![0], section: None, category: None, accessible: false };
    let hold = Command::Hold(fixture::hold_request("walk-in", Selection::BestAvailable(any_seat)));
    for _round in 0..2 {
        stage.reopen();
        let refused = stage.apply_with_key(1, 1, hold.clone()).result;
        assert_eq!(refused, Err(Refusal::Waitlist(WaitlistRefusal::OffersPending)));
        submit(&mut stage, WaitlistCommand::Offer).unwrap();
    }
    stage.apply_with_key(1, 1, hold).result.unwrap();
    assert_eq!(stage.audit().holds, u64::from(parties) + 1);
}

#[test]
fn ticket_limit_and_cutoff_apply() {
    let mut stage = sold_out("..... area:2", Terms { ticket_limit: 2, ..fixture::default_terms() });
    let standing = AreaRequest { area: 0, concession: 0, quantity: 2 };
    let standing = fixture::hold_request("cy", Selection::Areas(vec![standing]));
    let Ok(Outcome::Held(held)) = stage.apply_command(Command::Hold(standing)) else { panic!() };
    assert_eq!(join(&mut stage, "ann", together(3)), Err(Refusal::TicketLimit { limit: 2 }));
    for who in ["ann", "bob", "dee"] {
        join(&mut stage, who, together(2)).unwrap();
    }
    revive(&mut stage, [0]);
    let hold = fixture::hold_seats("ann", &[0]);
    let payment = fixture::sandbox_payment();
    stage.apply_command(Command::Buy { hold, buyer: guest_buyer("ann"), payment }).unwrap();
    stage.apply_command(Command::ReleaseHold { hold: held.hold, secret: secret_for("cy") }).unwrap();
    assert_eq!(entry(&stage, "ann"), None, "two more tickets would exceed her limit");
    assert_eq!(offer(&stage, "bob").unwrap().1.places[1].place, SeatOrArea::Area(0));

    stage.now_ms = SHOW_START_MS - HOUR_MS;
    revive(&mut stage, 1..5);
    assert!(offer(&stage, "dee").is_none());
    assert_eq!(join(&mut stage, "eve", together(2)), Err(Refusal::Waitlist(WaitlistRefusal::Closed)));
    submit(&mut stage, WaitlistCommand::Close).unwrap();
    assert!(entry(&stage, "dee").is_none() && offer(&stage, "bob").is_some());
    stage.audit();
}

/// Returns whether the party can sit in `free`, by trying every position in the layout.
pub(crate) fn fits(layout: &Layout, free: &[bool], party: &Party) -> bool {
    let mut free = free.iter();
    let mut run = 0;
    let mut longest = 0;
    let mut total = 0;
    for (nth, seat) in layout.rows.iter().flat_map(|row| row.seats.iter().enumerate()) {
        let category = &layout.categories[usize::from(seat.category)];
        let is_usable = *free.next().unwrap()
            && seat.kind == SeatKind::Standard
            && party.category.as_ref().is_none_or(|wanted| wanted == category);
        run = if nth == 0 || seat.apart { 0 } else { run };
        run = if is_usable { run + 1 } else { 0 };
        longest = longest.max(run);
        total += u8::from(is_usable);
    }
    party.size <= if party.may_sit_apart { total } else { longest }
}

#[test]
fn no_earlier_fitting_party_is_passed_over() {
    const LAYOUT: &str = "...|.... ..,,,x ,,,,@c";
    let layout = fixture::parse_layout(LAYOUT);
    let mut offers = 0;
    for seed in 0..20 {
        let mut random = fastrand::Rng::with_seed(seed);
        let mut stage = sold_out(LAYOUT, fixture::default_terms());
        let mut waiting: Vec<(String, Party)> = Vec::new();
        let mut offered: Vec<String> = Vec::new();
        for step in 0..60 {
            match random.u8(..8) {
                0..4 => {
                    let category = [None, Some("A"), Some("B")][random.usize(..3)].map(str::to_owned);
                    let party = Party { size: random.u8(1..6), category, may_sit_apart: random.u8(..4) == 0 };
                    if join(&mut stage, &format!("p{step}"), party.clone()).is_ok() {
                        waiting.push((format!("p{step}"), party));
                    }
                }
                4 | 5 => {
                    let killed =
                        (0..).zip(seat_statuses(&stage)).filter(|(_seat, it)| *it == SeatStatus::Killed);
                    let seats =
                        killed.map(|(seat, _status)| seat).filter(|_seat| random.u8(..4) == 0).collect();
                    _ = stage.apply_command(Command::Revive { performance: PERFORMANCE, seats });
                }
                6 if !offered.is_empty() => leave(&mut stage, &offered.remove(random.usize(..offered.len()))),
                _ => stage.reopen(),
            }
            // Undo this step's offers, then replay them in the order in which the parties joined.
            let mut free: Vec<bool> =
                seat_statuses(&stage).iter().map(|it| *it == SeatStatus::Free).collect();
            let seats_of = |who: &str| -> Vec<usize> {
                let places = offer(&stage, who).map(|(_id, hold)| hold.places).unwrap_or_default();
                let index = |place| if let SeatOrArea::Seat(seat) = place { seat as usize } else { panic!() };
                places.iter().map(|priced| index(priced.place)).collect()
            };
            waiting.iter().flat_map(|(who, _party)| seats_of(who)).for_each(|seat| free[seat] = true);
            waiting.retain(|(who, party)| {
                let seats = seats_of(who);
                assert_eq!(!seats.is_empty(), fits(&layout, &free, party), "seed {seed}, step {step}, {who}");
                if !seats.is_empty() {
                    let own: Vec<bool> = (0..free.len()).map(|seat| seats.contains(&seat)).collect();
                    assert!(seats.len() == usize::from(party.size) && fits(&layout, &own, party));
                    seats.iter().for_each(|seat| free[*seat] = false);
                    offered.push(who.clone());
                    offers += 1;
                }
                seats.is_empty()
            });
        }
        stage.audit();
    }
    assert!(offers > 40, "only {offers} offers were checked");
}

pub(crate) fn seat_statuses(stage: &TestLedger) -> Vec<SeatStatus> {
    stage.read(|ledger| ledger.availability(PERFORMANCE).unwrap().unwrap().statuses)
}

#[test]
fn parties_at_their_limit_keep_their_places_and_are_skipped_in_bounded_steps() {
    let count = OFFER_STEPS_MAX + 1;
    let terms = Terms { ticket_limit: 2, ..fixture::default_terms() };
    let mut stage = sold_out(&".".repeat(count as usize + 2), terms.clone());
    stage.level = levels::PEOPLE;
    for seat in 0..count {
        let who = format!("p{seat}");
        join(&mut stage, &who, together(2)).unwrap();
        revive(&mut stage, [seat]);
        let hold = fixture::hold_seats(&who, &[seat]);
        let buyer = guest_buyer(&format!("{who}+x"));
        stage.apply_command(Command::Buy { hold, buyer, payment: fixture::sandbox_payment() }).unwrap();
    }
    join(&mut stage, "last", together(2)).unwrap();
    revive(&mut stage, count..count + 2);
    let is_behind = |stage: &TestLedger| stage.read(|ledger| ledger.waitlist(PERFORMANCE).unwrap().is_behind);
    assert!(is_behind(&stage) && offer(&stage, "last").is_none());
    stage.audit();
    stage.reopen();
    submit(&mut stage, WaitlistCommand::Offer).unwrap();
    assert!(!is_behind(&stage));
    assert!(offer(&stage, "last").is_some() && offer(&stage, "p0").is_none());
    stage.now_ms += terms.hold_ms + terms.payment_ms;
    stage.apply_command(Command::ExpireHolds { limit: 99 }).unwrap();
    assert!(offer(&stage, "p0").is_some());
    stage.audit();
}
