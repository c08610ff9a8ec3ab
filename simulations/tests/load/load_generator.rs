//! Tests of the load generator and its audit against a mock node.

use marquee_simulations::load::audit::{Findings, read_back};
use marquee_simulations::load::customer::{CustomerTask, PurchaseParams};
use marquee_simulations::load::generator::{ArrivalPattern, LoadGenerator, Outcome};
use marquee_simulations::load::session::Session;
use marquee_simulations::node::Login;

use super::mock_node::{MockBehavior, MockNode};

struct AuditedRun {
    outcome: Outcome,
    findings: Findings,
}

/// Runs twenty buyers on four connections against a mock with `seats` seats. Each wants one seat.
async fn run(seats: u32, manners: MockBehavior, errand: CustomerTask, pace: ArrivalPattern) -> AuditedRun {
    let house = MockNode::open(seats, manners).await;
    let wish = PurchaseParams {
        performances: vec!["prf_1".to_owned()],
        tickets: 1,
        card: "card_ok".to_owned(),
        run: "test".to_owned(),
    };
    let address = house.address;
    let crowd = LoadGenerator { address, errand, wish: wish.clone(), customers: 20, connections: 4, pace };
    let mut last = 0;
    let mut outcome = crowd.run(|done| last = done).await.unwrap();
    assert_eq!(last, 20, "every customer finishes");
    let login = Login { role: String::new(), email: "o@example.org".to_owned(), password: "p".to_owned() };
    let mut session = Session::open(address, &login).await.unwrap();
    let possessions = std::mem::take(&mut outcome.possessions);
    let findings = read_back(&mut session, &wish, errand, possessions, |_read| {}).await.unwrap();
    AuditedRun { outcome, findings }
}

fn finding_counts(findings: &Findings) -> (u64, u64, u64) {
    (findings.double_booked, findings.lost, findings.unclaimed)
}

#[tokio::test]
async fn correct_node_passes_the_audit_and_rejections_are_counted() {
    let ran = run(15, MockBehavior::Good, CustomerTask::Purchase, ArrivalPattern::AsAnswered).await;
    assert_eq!(finding_counts(&ran.findings), (0, 0, 0), "{:?}", ran.findings);
    let counts = ran.outcome.counts;
    assert_eq!((counts.succeeded, counts.refusals["none-side-by-side"], counts.unanswered), (15, 5, 0));
}

#[tokio::test]
async fn open_loop_run_serves_every_customer() {
    let pace = ArrivalPattern::Scheduled { per_second: 2_000.0 };
    let ran = run(20, MockBehavior::Good, CustomerTask::Purchase, pace).await;
    assert_eq!((ran.outcome.counts.succeeded, ran.findings.is_clean()), (20, true));
}

#[tokio::test]
async fn holds_are_audited_against_the_seat_map() {
    let ran = run(20, MockBehavior::Good, CustomerTask::Hold, ArrivalPattern::AsAnswered).await;
    assert_eq!((ran.outcome.counts.succeeded, finding_counts(&ran.findings)), (20, (0, 0, 0)));
    let ran = run(20, MockBehavior::SellsTwice, CustomerTask::Hold, ArrivalPattern::AsAnswered).await;
    assert_eq!(finding_counts(&ran.findings), (10, 0, 0), "{:?}", ran.findings);
}

#[tokio::test]
async fn a_seat_that_is_sold_twice_is_found() {
    let ran = run(20, MockBehavior::SellsTwice, CustomerTask::Purchase, ArrivalPattern::AsAnswered).await;
    assert_eq!(finding_counts(&ran.findings), (10, 0, 0), "{:?}", ran.findings);
}

#[tokio::test]
async fn lost_order_and_its_unclaimed_seat_are_detected() {
    let ran = run(20, MockBehavior::Forgets, CustomerTask::Purchase, ArrivalPattern::AsAnswered).await;
    assert_eq!(finding_counts(&ran.findings), (0, 1, 1), "{:?}", ran.findings);
    assert!(ran.findings.examples[0].contains("unknown-order"), "{:?}", ran.findings);
}

#[tokio::test]
async fn a_sold_seat_that_is_shown_as_free_is_found() {
    let ran = run(20, MockBehavior::ShowsFree, CustomerTask::Purchase, ArrivalPattern::AsAnswered).await;
    assert_eq!(finding_counts(&ran.findings), (0, 1, 0), "{:?}", ran.findings);
}

#[tokio::test]
async fn dropped_connection_counts_as_unanswered_and_is_reopened() {
    let ran = run(20, MockBehavior::HangsUp, CustomerTask::Purchase, ArrivalPattern::AsAnswered).await;
    let counts = ran.outcome.counts;
    assert_eq!((counts.succeeded, counts.unanswered), (19, 1), "{:?}", counts.unanswered_because);
    assert!(counts.unanswered_because.is_some());
}

#[tokio::test]
async fn slow_payment_is_awaited() {
    let ran = run(20, MockBehavior::PaysLate, CustomerTask::Purchase, ArrivalPattern::AsAnswered).await;
    assert_eq!((ran.outcome.counts.succeeded, ran.findings.is_clean()), (20, true));
}
