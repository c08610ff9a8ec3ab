//! Corrections of answers.

use marquee_ledger::checkout::input::{Checkout, MAX_ANSWER_CHARS};
use marquee_ledger::orders::answers::{AnswerCorrection, MAX_ANSWER_CHANGES};
use marquee_ledger::pricing::{PricingRefusal, Question};
use marquee_ledger::{AccountId, Command, OrderId, Refusal, levels};

use super::sale::sale;
use super::{amend, expect_hold, place_order, read_order};
use crate::fixture::{self, PERFORMANCE, TestLedger};

fn pairs(answers: &[(&str, &str)]) -> Vec<(String, String)> {
    answers.iter().map(|&(key, answer)| (key.to_owned(), answer.to_owned())).collect()
}

fn correct(ledger: &mut TestLedger, order: OrderId, answers: &[(&str, &str)]) -> Result<(), Refusal> {
    let correction = AnswerCorrection::new(order, pairs(answers), "By phone".to_owned(), AccountId(1));
    ledger.submit(None, &Command::CorrectAnswers(Box::new(correction))).map(drop)
}

/// Books an order for a performance with the required choice `diet` and the optional text `note`.
fn booked() -> (TestLedger, OrderId) {
    let mut offer = sale("EUR", &[4_000]);
    for (key, choices) in [("diet", vec!["Fish".to_owned(), "Vegan".to_owned()]), ("note", Vec::new())] {
        let (key, label, is_required) = (key.to_owned(), key.to_uppercase(), !choices.is_empty());
        offer.rules.questions.push(Question { key, label, choices, is_required, is_shown_at_door: false });
    }
    let mut ledger = offer.open(100);
    ledger.level = levels::ANSWER_CORRECTIONS;
    let held = expect_hold(&mut ledger, Command::Hold(offer.hold_request()));
    let answers = pairs(&[("diet", "Fish")]);
    let billing_address = "1 Main St".to_owned();
    let checkout = Checkout { answers, billing_address, ..Checkout::default() };
    let order = place_order(&mut ledger, held.hold, checkout).unwrap();
    assert_eq!(correct(&mut ledger, order.id, &[("note", "Late")]), Err(Refusal::NotBooked));
    ledger.apply_command(fixture::capture_command(order.id, order.total)).unwrap();
    (ledger, order.id)
}

#[test]
fn correction_is_validated_like_a_checkout_and_erased_with_the_buyer() {
    let (mut ledger, id) = booked();
    let before = read_order(&ledger, id);
    let long = "x".repeat(MAX_ANSWER_CHARS + 1);
    for (key, answer) in [("diet", "Meat"), ("diet", " "), ("age", "7"), ("note", long.as_str())] {
        let refusal = PricingRefusal::InvalidAnswer(key.to_owned()).into();
        let valid = if key == "note" { ("diet", "Vegan") } else { ("note", "Late") };
        assert_eq!(correct(&mut ledger, id, &[valid, (key, answer)]), Err(refusal));
        assert_eq!(read_order(&ledger, id), before);
    }
    for _attempt in 0..2 {
        correct(&mut ledger, id, &[("diet", " Vegan "), ("note", "")]).unwrap();
    }
    let after = read_order(&ledger, id);
    assert_eq!(
        (after.answer("diet"), after.secret, &after.tickets),
        ("Vegan", before.secret, &before.tickets)
    );
    assert_eq!(after.details.unwrap().billing_address, "1 Main St");
    let changes = ledger.read(|reader| reader.answer_changes(id)).unwrap();
    assert_eq!((changes.len(), changes[0].reason.as_str()), (1, "By phone"));
    assert_eq!(changes[0].questions, pairs(&[("diet", "DIET")]));

    ledger.apply_command(Command::Anonymise { orders: vec![id], account: None, erasure: None }).unwrap();
    assert_eq!(correct(&mut ledger, id, &[("note", "Late")]), Err(Refusal::NoBuyer));
    assert_eq!(read_order(&ledger, id).details, None);
    assert_eq!(ledger.read(|reader| reader.answer_changes(id)).unwrap()[0].reason, "");
    ledger.audit();
}

#[test]
fn answer_to_a_removed_question_can_be_corrected_until_the_history_is_full() {
    let (mut ledger, id) = booked();
    let mut terms = ledger.read(|reader| reader.performance(PERFORMANCE)).unwrap().unwrap().terms;
    terms.rules = None;
    amend(&mut ledger, terms);
    for number in 0..MAX_ANSWER_CHANGES {
        correct(&mut ledger, id, &[("diet", number.to_string().as_str())]).unwrap();
    }
    assert_eq!(read_order(&ledger, id).answers()[0].label, "DIET");
    assert_eq!(correct(&mut ledger, id, &[("diet", "Fish")]), Err(Refusal::HistoryFull));
}
