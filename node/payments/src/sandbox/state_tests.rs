use super::*;
use crate::sandbox::wire::{IntentBody, RefundBody};
use crate::sandbox::{Delays, Limits};

const RUN_ID: &str = "0a0b0c0d";

fn state_with_limits(limits: Limits) -> SandboxState {
    SandboxState::new(RunConfig {
        run: RUN_ID.into(),
        pages: "http://127.0.0.1:1/pay".into(),
        page_key: [7; 32],
        delays: Delays::default(),
        limits,
        webhooks: true,
    })
}

fn default_state() -> SandboxState {
    state_with_limits(Limits::default())
}

fn new_intent(order: &str, method: &str, capture: CaptureMode) -> NewIntent {
    NewIntent::parse(IntentBody {
        order: order.into(),
        amount_minor: 2_500,
        currency: "EUR".into(),
        method: method.into(),
        email: "ada@example.org".into(),
        return_url: "https://shop.example/".into(),
        capture,
    })
    .unwrap()
}

fn charge(book: &mut SandboxState, now_ms: i64, order: &str, method: &str) -> IntentView {
    book.charge(now_ms, order, new_intent(order, method, CaptureMode::Automatic)).unwrap()
}

fn new_refund(intent: &str, amount_minor: i64) -> NewRefund {
    NewRefund::parse(RefundBody {
        intent: intent.into(),
        order: "o".into(),
        amount_minor,
        currency: "EUR".into(),
        reason: String::new(),
    })
    .unwrap()
}

/// Takes the undelivered events and returns each one's status by its JSON name.
fn take_event_statuses(book: &mut SandboxState) -> Vec<String> {
    let name = |value| serde_json::to_value(value).unwrap().as_str().unwrap().to_owned();
    let statuses = |event: &Arc<EventView>| match &event.subject {
        EventPayload::Intent(view) => name(serde_json::to_value(view.status).unwrap()),
        EventPayload::Refund(view) => format!("refund {}", name(serde_json::to_value(view.status).unwrap())),
        EventPayload::Account(view) => view.id.clone(),
        EventPayload::Dispute(view) => {
            format!("dispute {}", name(serde_json::to_value(view.status).unwrap()))
        }
    };
    book.take_event_batch().iter().map(statuses).collect()
}

/// One test card's expected behavior: the card, the status in the charge response, the events emitted
/// immediately, the milliseconds to advance the clock, the events emitted by then, and the final status.
type CardScenario =
    (&'static str, IntentState, &'static [&'static str], i64, &'static [&'static str], IntentState);

#[test]
fn each_test_card_behaves_as_documented() {
    let slow = 3_000;
    let late = 1_200_000;
    let stories: &[CardScenario] = &[
        ("card_ok", IntentState::Succeeded, &["succeeded"], late, &[], IntentState::Succeeded),
        ("card_declined", IntentState::Failed, &["failed"], late, &[], IntentState::Failed),
        ("card_two_step", IntentState::RequiresAction, &[], late, &[], IntentState::RequiresAction),
        ("card_slow", IntentState::Processing, &[], slow - 1, &[], IntentState::Processing),
        ("card_slow", IntentState::Processing, &[], slow, &["succeeded"], IntentState::Succeeded),
        ("card_late", IntentState::Processing, &[], late - 1, &[], IntentState::Processing),
        ("card_late", IntentState::Processing, &[], late, &["succeeded"], IntentState::Succeeded),
        ("card_twice", IntentState::Succeeded, &["succeeded"], 500, &["succeeded"], IntentState::Succeeded),
        ("card_lost", IntentState::Processing, &[], late, &[], IntentState::Succeeded),
    ];
    for (card, answer, at_once, later_ms, then, end) in stories {
        let mut book = default_state();
        let view = charge(&mut book, 0, "o", card);
        assert_eq!(view.status, *answer, "{card}");
        assert_eq!(take_event_statuses(&mut book), *at_once, "{card}");
        book.fire_due_timers(*later_ms);
        assert_eq!(take_event_statuses(&mut book), *then, "{card} after {later_ms} ms");
        assert_eq!(book.intent(&view.id).unwrap().status, *end, "{card}");
    }
}

#[test]
fn bank_can_reverse_a_succeeded_refund_and_a_lost_dispute() {
    let mut book = default_state();
    let paid = charge(&mut book, 0, "o", "card_ok");
    let refund = book.refund(0, "r", new_refund(&paid.id, 2_000)).unwrap();
    book.fire_due_timers(60_000);
    assert_eq!(book.refund_status(&refund.id).unwrap().status, RefundState::Succeeded);
    book.take_event_batch();
    for _ in 0..2 {
        assert_eq!(book.fail_refund(60_000, &refund.id).unwrap().status, RefundState::Failed);
    }
    assert_eq!(book.intent(&paid.id).unwrap().refunded_minor, 0);
    for status in [DisputeState::Lost, DisputeState::Won] {
        book.set_dispute(60_000, &paid.id, status, None).unwrap();
    }
    assert_eq!(take_event_statuses(&mut book), ["refund failed", "dispute lost", "dispute won"]);
}

#[test]
fn redelivered_event_keeps_its_id() {
    let mut book = default_state();
    charge(&mut book, 0, "o", "card_twice");
    let first = book.take_event_batch();
    book.fire_due_timers(500);
    assert_eq!(book.take_event_batch(), first);
    assert_eq!(book.events_after(None, None, 10).len(), 1, "it is listed once");
}

#[test]
fn card_lost_reports_processing_on_retry() {
    let mut book = default_state();
    charge(&mut book, 0, "o", "card_lost");
    let again = charge(&mut book, 1, "o", "card_lost");
    assert_eq!((again.status, again.captured_minor), (IntentState::Processing, 0));
    assert_eq!(book.intents_for_order("o")[0].status, IntentState::Succeeded);
}

#[test]
fn canceled_intent_stays_canceled_when_its_timer_fires() {
    let mut book = default_state();
    let slow = charge(&mut book, 0, "o", "card_slow");
    assert_eq!(book.cancel(10, &slow.id).unwrap().status, IntentState::Canceled);
    book.fire_due_timers(10_000);
    assert_eq!(take_event_statuses(&mut book), ["canceled"]);
    assert_eq!(book.cancel(11, &slow.id).unwrap().status, IntentState::Canceled);
    assert_eq!(take_event_statuses(&mut book), [""; 0], "an unchanged intent emits no event");
    assert_eq!(book.complete(12, &slow.id, true), Err(Rejection::NotOpen));
}

#[test]
fn manual_capture_can_be_partial() {
    let mut book = default_state();
    let view = book.charge(0, "k", new_intent("o", "card_ok", CaptureMode::Manual)).unwrap();
    assert_eq!((view.status, view.captured_minor), (IntentState::RequiresCapture, 0));
    assert_eq!(book.refund(0, "r", new_refund(&view.id, 1)), Err(Rejection::NotCaptured));
    for (amount_minor, rejection) in
        [(2_501, Rejection::AmountTooLarge { left_minor: 2_500 }), (0, Rejection::InvalidAmount)]
    {
        assert_eq!(book.capture(1, &view.id, Some(amount_minor)), Err(rejection));
    }
    let captured = book.capture(1, &view.id, Some(2_000)).unwrap();
    assert_eq!((captured.status, captured.captured_minor), (IntentState::Succeeded, 2_000));
    assert_eq!(book.capture(2, &view.id, None), Err(Rejection::NotCapturable));
    assert_eq!(
        book.refund(3, "r", new_refund(&view.id, 2_001)),
        Err(Rejection::AmountTooLarge { left_minor: 2_000 })
    );
    assert_eq!(take_event_statuses(&mut book), ["requires_capture", "succeeded"]);
}

#[test]
fn refunds_together_never_exceed_the_capture_and_a_failed_one_frees_its_share() {
    let mut book = default_state();
    let view = charge(&mut book, 0, "o", "card_refund_fails");
    take_event_statuses(&mut book);
    let first = book.refund(0, "r1", new_refund(&view.id, 2_000)).unwrap();
    assert_eq!(first.status, RefundState::Pending);
    assert_eq!(
        book.refund(0, "r2", new_refund(&view.id, 501)),
        Err(Rejection::AmountTooLarge { left_minor: 500 })
    );
    assert_eq!(book.refund(0, "r1", new_refund(&view.id, 1_999)), Err(Rejection::KeyReused));
    book.fire_due_timers(100);
    assert_eq!(book.refund(200, "r1", new_refund(&view.id, 2_000)).unwrap().status, RefundState::Failed);
    assert_eq!(book.refund_status(&first.id).unwrap().failure.unwrap().code, "declined_by_bank");
    assert_eq!(book.intent(&view.id).unwrap().refunded_minor, 0);
    assert_eq!(take_event_statuses(&mut book), ["refund pending", "refund failed"]);
}

#[test]
fn several_attempts_of_an_order_are_listed_latest_first() {
    let mut book = default_state();
    book.charge(0, "o-1", new_intent("o", "card_declined", CaptureMode::Automatic)).unwrap();
    book.charge(1, "o-2", new_intent("o", "card_ok", CaptureMode::Automatic)).unwrap();
    let statuses: Vec<_> = book.intents_for_order("o").iter().map(|view| view.status).collect();
    assert_eq!(statuses, [IntentState::Succeeded, IntentState::Failed]);
    assert_eq!(book.intents_for_order("other"), []);
}

#[test]
fn oldest_intent_is_evicted_and_canceled_if_open() {
    let mut book = state_with_limits(Limits { intents: 2, ..Limits::default() });
    let open = charge(&mut book, 0, "o1", "card_two_step");
    charge(&mut book, 1, "o2", "card_ok");
    take_event_statuses(&mut book);
    charge(&mut book, 2, "o3", "card_ok");
    assert_eq!(take_event_statuses(&mut book), ["canceled", "succeeded"]);
    assert_eq!(book.intent(&open.id), Err(Rejection::NoSuchIntent));
    assert_eq!(book.intents_for_order("o1"), []);
    let again = charge(&mut book, 3, "o1", "card_ok");
    assert_ne!(again.id, open.id, "the key is evicted with its intent, and numbers are not reused");
}

#[test]
fn timer_is_evicted_with_its_record() {
    let mut book = state_with_limits(Limits { intents: 2, ..Limits::default() });
    for number in 0..10 {
        charge(&mut book, number, &format!("late{number}"), "card_late");
    }
    assert_eq!(book.timers.len(), 2);
    let paid = charge(&mut book, 10, "o", "card_refund_fails");
    for number in 0..10 {
        book.refund(11, &format!("r{number}"), new_refund(&paid.id, 1)).unwrap();
    }
    assert_eq!(book.timers.len(), 3, "one late intent and two refunds");
}

#[test]
fn undelivered_events_are_bounded() {
    let mut book =
        state_with_limits(Limits { undelivered_events: 3, events: 2, batch_events: 2, ..Limits::default() });
    for number in 0..5 {
        charge(&mut book, number, &format!("o{number}"), "card_ok");
    }
    assert_eq!(book.stats.events_dropped, 2);
    assert_eq!(
        (book.take_event_batch().len(), book.take_event_batch().len(), book.has_undelivered()),
        (2, 1, false)
    );
    let listed = book.events_after(None, None, 10);
    assert_eq!(listed.len(), 2);
    assert_eq!(book.events_after(None, Some(&listed[0].id), 10), listed[1..]);
}

#[test]
fn ids_of_another_run_and_guessed_pages_are_not_found() {
    let mut book = default_state();
    let view = charge(&mut book, 0, "o", "card_two_step");
    let url = view.action_url.unwrap();
    let token = url.rsplit('/').next().unwrap();
    assert!(book.approval_page(&view.id, token).is_ok());
    assert!(book.approval_page(&view.id, "guess").is_err());
    assert_ne!(token, book.page_secret("form", &view.id).unwrap());
    for id in ["pi_ffffffff_0", "pi_0a0b0c0d_1", "pi_0a0b0c0d_", "re_0a0b0c0d_0", "", "pi_0a0b0c0d_-1"] {
        assert_eq!(book.intent(id), Err(Rejection::NoSuchIntent), "{id}");
    }
}

#[test]
fn a_payment_from_before_a_restart_can_be_refunded() {
    let mut book = default_state();
    let refund = book.refund(0, "key", new_refund("pi_ffffffff_7", 500)).unwrap();
    assert_eq!((refund.status, refund.intent.as_str()), (RefundState::Succeeded, "pi_ffffffff_7"));
    assert_eq!(book.refund(0, "key", new_refund("pi_ffffffff_7", 500)).unwrap().id, refund.id);
    assert_eq!(take_event_statuses(&mut book), ["refund succeeded"]);
    for unknown in ["pi_0a0b0c0d_7", "pi_none", "pi_other_7"] {
        assert_eq!(book.refund(0, unknown, new_refund(unknown, 500)).err(), Some(Rejection::NoSuchIntent));
    }
}
