//! Changing the number of a hold's standing tickets. The audit runs after every change.

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::checkout::input::HoldResize;
use marquee_ledger::command::{AreaRequest, OrderRequest, PaymentResult, Selection};
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::pricing::{QuantityLimits, Reduction, SalesRules, Tier, TierEnd};
use marquee_ledger::waitlist::{Party, WaitlistCommand};
use marquee_ledger::{Command, Hold, HoldId, Outcome, Refusal, levels};

use crate::fixture::{self, HALL, PERFORMANCE, START_MS, TestLedger};

const CAPACITY: usize = 8;

fn open(terms: Terms) -> TestLedger {
    let mut ledger = TestLedger::new();
    ledger.level = levels::HOLD_RESIZING;
    let layout = fixture::parse_layout(&format!("area:{CAPACITY}"));
    ledger.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    ledger.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    ledger
}

fn hold(ledger: &mut TestLedger, buyer: &str, quantity: u16) -> HoldId {
    let selection = Selection::Areas(vec![AreaRequest { area: 0, concession: 0, quantity }]);
    let result = ledger.apply_command(Command::Hold(fixture::hold_request(buyer, selection)));
    let Ok(Outcome::Held(held)) = result else { panic!("{result:?}") };
    held.hold
}

fn stored(ledger: &TestLedger, id: HoldId) -> Hold {
    ledger.read(|reader| reader.hold(id)).unwrap().unwrap()
}

/// Asserts that the hold keeps its expiry time, and that a rejection changes nothing.
fn resize(ledger: &mut TestLedger, id: HoldId, size: usize) -> Result<(), Refusal> {
    let before = stored(ledger, id);
    ledger.now_ms += 1_000;
    let resize = HoldResize::new(id, before.secret, vec![(0, 0); size], before.options());
    let result = ledger.submit(None, &Command::ResizeHold(Box::new(resize)));
    ledger.audit();
    let after = stored(ledger, id);
    if let Err(refusal) = result {
        assert_eq!(after, before);
        return Err(refusal);
    }
    assert_eq!((after.places.len(), after.expires_at_ms), (size, before.expires_at_ms));
    Ok(())
}

#[test]
fn random_changes_match_a_model_of_the_capacity_and_the_ticket_limit() {
    let mut ledger = open(Terms { ticket_limit: 5, ..fixture::default_terms() });
    let holds = ["ann", "ann", "bob"].map(|buyer| hold(&mut ledger, buyer, 1));
    let mut sizes = [1_usize; 3];
    let mut rng = fastrand::Rng::with_seed(1);
    for _step in 0..80 {
        let index = rng.usize(..3);
        let size = rng.usize(..7);
        let mut next = sizes;
        next[index] = size;
        let fits = size > 0 && next.iter().sum::<usize>() <= CAPACITY && next[2].max(next[0] + next[1]) <= 5;
        assert_eq!(resize(&mut ledger, holds[index], size).is_ok(), fits, "{sizes:?} to {next:?}");
        if fits {
            sizes = next;
        }
        assert_eq!(stored(&ledger, holds[index]).total(), 1_000 * sizes[index] as i64);
    }
}

#[test]
fn a_hold_can_only_shrink_after_the_sale_has_ended() {
    let mut ledger = open(Terms { on_sale_until_ms: START_MS + 1, ..fixture::default_terms() });
    let id = hold(&mut ledger, "ann", 2);
    assert_eq!(resize(&mut ledger, id, 3), Err(Refusal::SaleOver));
    assert_eq!(resize(&mut ledger, id, 1), Ok(()));
}

#[test]
fn removed_tickets_go_to_a_waiting_party_whose_offer_cannot_grow() {
    let mut ledger = open(fixture::default_terms());
    let id = hold(&mut ledger, "ann", 8);
    let party = Party { size: 2, category: None, may_sit_apart: false };
    let join = WaitlistCommand::Join {
        party,
        contact: fixture::guest_buyer("bob"),
        secret: fixture::secret_for("bob"),
    };
    ledger.apply_command(Command::Waitlist(PERFORMANCE, Box::new(join))).unwrap();
    resize(&mut ledger, id, 4).unwrap();
    let offer = ledger.read(|reader| reader.open_offers(PERFORMANCE)).unwrap()[0].0;
    assert_eq!(resize(&mut ledger, offer, 3), Err(Refusal::TooManyPlaces { max: 2 }));
    assert_eq!(resize(&mut ledger, offer, 1), Ok(()));
}

#[test]
fn a_declined_payment_that_succeeds_after_a_change_is_refunded() {
    let mut ledger = open(Terms { ticket_limit: 5, ..fixture::default_terms() });
    let id = hold(&mut ledger, "ann", 3);
    let request = OrderRequest {
        hold: id,
        secret: fixture::secret_for("ann"),
        buyer: fixture::guest_buyer("ann"),
        payment: fixture::sandbox_payment(),
    };
    let Ok(Outcome::Ordered { order, .. }) = ledger.apply_command(Command::PlaceOrder(request)) else {
        panic!()
    };
    assert_eq!(resize(&mut ledger, id, 1), Err(Refusal::HoldOrdered { order }));
    let result = PaymentResult::Declined { code: "declined".to_owned(), message: String::new() };
    ledger.apply_command(Command::SettlePayment { order, result }).unwrap();
    resize(&mut ledger, id, 1).unwrap();
    let settled = ledger.apply_command(fixture::capture_command(order, 3_000));
    assert_eq!(settled, Ok(Outcome::Settled { status: OrderStatus::Unfulfilled }));
    assert_eq!(resize(&mut ledger, id, 2), Ok(()));
}

#[test]
fn a_resized_hold_takes_and_returns_the_tickets_of_a_limited_tier() {
    let tier = Tier { name: "Early".to_owned(), ends: TierEnd::NEVER, reduction: Reduction::Amount(400) };
    let rules = SalesRules { tiers: vec![tier], ..SalesRules::default() };
    let mut ledger = open(Terms { rules: Some(rules.into()), ..fixture::default_terms() });
    let mut limits = QuantityLimits::default();
    limits.set_tier("Early", Some(3));
    ledger.submit(None, &Command::LimitQuantities { performance: PERFORMANCE, limits }).unwrap();
    let [ann, bob] = ["ann", "bob"].map(|buyer| hold(&mut ledger, buyer, 1));
    for (id, size, total, held) in
        [(ann, 3, 2_200, 3), (bob, 2, 1_600, 3), (ann, 2, 1_200, 3), (ann, 1, 600, 2), (bob, 3, 2_200, 3)]
    {
        resize(&mut ledger, id, size).unwrap();
        let stock = ledger.read(|reader| reader.stock(PERFORMANCE)).unwrap().unwrap();
        assert_eq!((stored(&ledger, id).total(), stock.tier("Early").held), (total, held));
    }
}

#[test]
fn a_hold_keeps_a_tier_that_has_ended_but_cannot_grow() {
    let ends = TierEnd::At(START_MS + 30_000);
    let tier = Tier { name: "Early".to_owned(), ends, reduction: Reduction::Amount(400) };
    let rules = SalesRules { tiers: vec![tier], ..SalesRules::default() };
    let mut ledger = open(Terms { rules: Some(rules.into()), ..fixture::default_terms() });
    let id = hold(&mut ledger, "ann", 1);
    resize(&mut ledger, id, 3).unwrap();
    ledger.now_ms += 30_000;
    assert_eq!(resize(&mut ledger, id, 4), Err(Refusal::TooManyPlaces { max: 3 }));
    resize(&mut ledger, id, 2).unwrap();
    assert_eq!(stored(&ledger, id).total(), 1_200);
}
