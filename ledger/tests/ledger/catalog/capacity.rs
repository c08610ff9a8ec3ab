//! A performance's own capacity and withheld tickets, with comps, waitlists, new layouts and recovery.

use marquee_ledger::catalog::capacity::{AreaChange, CapacityChange};
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::checkout::comps::CompRequest;
use marquee_ledger::command::{AreaRequest, CancellingParty, Selection};
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::operations::sandbox::SandboxSales;
use marquee_ledger::waitlist::{Party, WaitlistCommand};
use marquee_ledger::{AccountId, Command, OrderId, Outcome, Refusal, levels};
use proptest::prelude::*;
use redb::Durability;

use crate::fixture::{self, HALL, PERFORMANCE, TestLedger};
use crate::recovery::two_histories::{Fork, PATHS};

fn open(capacity: u32) -> TestLedger {
    let mut ledger =
        TestLedger { level: levels::OWN_CAPACITY, durability: Durability::None, ..TestLedger::new() };
    let layout = fixture::parse_layout(&format!("area:{capacity}"));
    ledger.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let terms = fixture::default_terms();
    ledger.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    ledger
}

/// Returns whether the ledger accepts the change.
fn set(ledger: &mut TestLedger, capacity: Option<u32>, withheld: Option<u32>) -> bool {
    let version =
        ledger.read(|reader| reader.performance(PERFORMANCE)).unwrap().unwrap().terms.layout_version;
    let change = CapacityChange::new(PERFORMANCE, version, vec![AreaChange::new(0, capacity, withheld)]);
    ledger.submit(None, &Command::SetCapacity(Box::new(change))).is_ok()
}

fn standing(quantity: u16) -> Selection {
    Selection::Areas(vec![AreaRequest { area: 0, concession: 0, quantity }])
}

fn hold(ledger: &mut TestLedger, who: &str, quantity: u16) -> bool {
    ledger.apply_command(Command::Hold(fixture::hold_request(who, standing(quantity)))).is_ok()
}

fn comp(ledger: &mut TestLedger, quantity: u16) -> Option<OrderId> {
    let request = CompRequest {
        performance: PERFORMANCE,
        selection: standing(quantity),
        secret: fixture::secret_for("band"),
        recipient: fixture::guest_buyer("band"),
        reason: "Band".to_owned(),
        by: AccountId(9),
    };
    match ledger.apply_command(Command::IssueComps(Box::new(request))) {
        Ok(Outcome::Ordered { order, .. }) => Some(order),
        Err(Refusal::AreaFull { .. }) => None,
        other => panic!("{other:?}"),
    }
}

fn cancel(ledger: &mut TestLedger, order: OrderId) {
    let command = Command::CancelTickets {
        order,
        tickets: Vec::new(),
        ground: CancellingParty::Seller,
        reason: String::new(),
        by: None,
    };
    ledger.apply_command(command).unwrap();
}

/// Audits the ledger, and returns the area's capacity, its withheld tickets and its free ones.
fn counts(ledger: &TestLedger) -> [u32; 3] {
    ledger.audit();
    let area = ledger.read(|reader| reader.area_counts(PERFORMANCE)).unwrap()[0];
    [area.capacity, area.withheld, area.free()]
}

#[derive(Debug, Clone)]
enum Step {
    Set(Option<u32>, Option<u32>),
    Hold(u16),
    Comp(u16),
    CancelComp,
}

fn arbitrary_step() -> impl Strategy<Value = Step> {
    prop_oneof![
        2 => (prop::option::of(1_u32..16), prop::option::of(0_u32..6)).prop_map(|(all, withheld)| Step::Set(all, withheld)),
        1 => (1_u16..4).prop_map(Step::Hold),
        3 => (1_u16..4).prop_map(Step::Comp),
        2 => Just(Step::CancelComp),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 32, failure_persistence: None, ..ProptestConfig::default() })]

    /// The model has the guest list's allowance and the number of comps that count toward it.
    #[test]
    fn comps_use_the_withheld_tickets_first_and_never_exceed_the_capacity(
        steps in prop::collection::vec(arbitrary_step(), 1..30),
    ) {
        let mut ledger = open(8);
        let mut comps: Vec<(OrderId, u32)> = Vec::new();
        let [mut capacity, mut held, mut allowance, mut used] = [8, 0, 0, 0];
        for (nth, step) in steps.into_iter().enumerate() {
            let taken = held + comps.iter().map(|(_order, quantity)| quantity).sum::<u32>();
            match step {
                Step::Set(all, withheld) => {
                    let fits = taken + withheld.unwrap_or(allowance - used) <= all.unwrap_or(capacity);
                    prop_assert_eq!(set(&mut ledger, all, withheld), fits);
                    if fits {
                        capacity = all.unwrap_or(capacity);
                        used = if withheld == Some(0) { 0 } else { used };
                        allowance = withheld.map_or(allowance, |withheld| withheld + used);
                    }
                }
                Step::Hold(quantity) => {
                    let fits = taken + u32::from(quantity) + allowance - used <= capacity;
                    prop_assert_eq!(hold(&mut ledger, &format!("buyer{nth}"), quantity), fits);
                    held += if fits { u32::from(quantity) } else { 0 };
                }
                Step::Comp(quantity) => {
                    let order = comp(&mut ledger, quantity);
                    prop_assert_eq!(order.is_some(), taken + u32::from(quantity) <= capacity);
                    if let Some(order) = order {
                        comps.push((order, quantity.into()));
                        used = allowance.min(used + u32::from(quantity));
                    }
                }
                Step::CancelComp => {
                    if let Some((order, quantity)) = comps.pop() {
                        cancel(&mut ledger, order);
                        used = used.saturating_sub(quantity);
                    }
                }
            }
            let taken = held + comps.iter().map(|(_order, quantity)| quantity).sum::<u32>();
            let withheld = allowance - used;
            prop_assert!(taken + withheld <= capacity);
            prop_assert_eq!(counts(&ledger), [capacity, withheld, capacity - taken - withheld]);
        }
    }
}

#[test]
fn the_waitlist_gets_released_and_added_tickets_but_not_a_canceled_comp() {
    let mut ledger = open(4);
    assert!(set(&mut ledger, None, Some(2)) && hold(&mut ledger, "ann", 2));
    let guests = comp(&mut ledger, 2).unwrap();
    for who in ["bob", "cid"] {
        let party = Party { size: 2, category: None, may_sit_apart: false };
        let join = WaitlistCommand::Join {
            party,
            contact: fixture::guest_buyer(who),
            secret: fixture::secret_for(who),
        };
        ledger.apply_command(Command::Waitlist(PERFORMANCE, Box::new(join))).unwrap();
    }
    let has_offer = |ledger: &TestLedger, who: &str| {
        let key = CustomerKey::from_email(&fixture::guest_buyer(who).email);
        ledger.read(|reader| reader.party_entry(PERFORMANCE, key)).unwrap().unwrap().offer.is_some()
    };

    cancel(&mut ledger, guests);
    assert_eq!((counts(&ledger), has_offer(&ledger, "bob")), ([4, 2, 0], false));
    assert!(set(&mut ledger, None, Some(0)));
    assert_eq!((has_offer(&ledger, "bob"), has_offer(&ledger, "cid")), (true, false));
    assert!(set(&mut ledger, Some(7), None));
    assert_eq!((counts(&ledger), has_offer(&ledger, "cid")), ([7, 0, 1], true));
}

#[test]
fn a_new_layout_replaces_the_own_capacity_only_if_it_resizes_the_area() {
    let mut ledger = open(4);
    assert!(set(&mut ledger, Some(10), Some(3)) && hold(&mut ledger, "ann", 6));
    let mut amend = |version: u32, layout: &str| {
        let layout = fixture::parse_layout(layout);
        ledger.apply_command(Command::DefineLayout { hall: HALL, version, layout }).unwrap();
        let terms = Terms { layout_version: version, ..fixture::default_terms() };
        let command = Command::AmendPerformance { performance: PERFORMANCE, terms, keeps_kinds: true };
        (ledger.apply_command(command).is_ok(), counts(&ledger))
    };
    assert_eq!(amend(2, ".. area:4"), (true, [10, 3, 1]));
    assert_eq!(amend(3, ".. area:5"), (false, [10, 3, 1]));
    assert_eq!(amend(4, ".. area:8"), (true, [8, 2, 0]));
}

#[test]
fn a_renamed_area_keeps_its_own_capacity() {
    let mut ledger = open(40);
    assert!(set(&mut ledger, Some(10), Some(3)));
    let mut layout = fixture::parse_layout("area:40");
    layout.areas[0].name = "Dance floor".to_owned();
    ledger.apply_command(Command::DefineLayout { hall: HALL, version: 2, layout }).unwrap();
    let terms = Terms { layout_version: 2, ..fixture::default_terms() };
    ledger
        .apply_command(Command::AmendPerformance { performance: PERFORMANCE, terms, keeps_kinds: true })
        .unwrap();
    assert_eq!(counts(&ledger), [10, 3, 7]);
}

#[test]
fn a_recovered_order_takes_withheld_tickets_instead_of_clashing() {
    for path in PATHS {
        let mut lost = open(4);
        assert!(set(&mut lost, Some(5), Some(3)));
        let (fork, mut current) = Fork::new(path, &mut lost);
        comp(&mut lost, 2).unwrap();
        assert!(hold(&mut current, "ann", 2));
        fork.recover(&mut lost, &mut current).unwrap();
        assert_eq!(counts(&current), [5, 1, 0], "{path:?}");
    }
}

#[test]
fn going_live_keeps_the_capacity_and_withholds_the_tickets_of_test_comps_again() {
    let mut ledger = open(4);
    assert!(set(&mut ledger, Some(9), Some(3)));
    comp(&mut ledger, 5).unwrap();
    for step in ledger.read(|reader| reader.plan_sandbox_removal(&mut SandboxSales::default())).unwrap() {
        ledger.submit(None, &Command::RemoveSandboxSales(step)).unwrap();
    }
    assert_eq!(counts(&ledger), [9, 3, 6]);
}
