//! Sequences in which staff correct answers. The oracle checks that a correction changes no money and no ticket.

use std::collections::BTreeMap;
use std::sync::Arc;

use marquee_ledger::orders::answers::AnswerCorrection;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::pricing::Question;
use marquee_ledger::privacy::erasure::{Erasure, ErasureScope};
use marquee_ledger::{Command, OrderId};

use super::online::ORGANIZER;
use crate::fixture::PERFORMANCE;
use crate::mixed_features::transactions::final_level;
use crate::mixed_features::world::World;
use crate::mixed_features::{Action, STEPS, selected_seeds, take_steps};

const ACTIONS: &[(u32, Action)] = &[
    (8, World::buy_online),
    (8, World::start_exchange),
    (6, World::check_out),
    (3, World::cancel_as_buyer),
    (3, World::cancel_as_seller),
    (3, World::sell_at_till),
    (2, World::order_by_transfer),
    (2, World::pay_transfer_in_parts),
    (2, World::issue_document),
    (1, World::open_dispute),
    (4, World::advance_gateway),
    (12, World::deliver_message),
    (1, World::move_venue_and_back),
];

/// Each order's answer and number of corrections.
type Expected = BTreeMap<OrderId, (&'static str, usize)>;

#[test]
fn random_sequences_keep_corrected_answers_until_their_erasure() {
    assert!(selected_seeds().map(run_sequence).sum::<usize>() > 0, "no answer was corrected");
}

#[test]
fn a_sequence_that_once_failed_passes() {
    run_sequence(629_944_261);
}

/// Returns the number of corrections.
fn run_sequence(seed: u64) -> usize {
    let mut world = World::new(seed, final_level(seed), true);
    let mut expected = Expected::new();
    world.seize_allotment();
    Arc::make_mut(world.terms.rules.as_mut().unwrap()).questions.push(Question {
        key: "diet".to_owned(),
        label: "Diet".to_owned(),
        choices: vec!["Fish".to_owned(), "Vegan".to_owned()],
        is_required: false,
        is_shown_at_door: true,
    });
    let terms = world.terms.clone();
    world.apply(Command::AmendPerformance { performance: PERFORMANCE, terms, keeps_kinds: true }).unwrap();
    for step in 0..STEPS {
        take_steps(&mut world, &[ACTIONS], step..step + 1);
        for purchase in &world.purchases {
            let inherited = purchase.replaces.as_ref().map_or("", |replaced| expected[&replaced.order].0);
            expected.entry(purchase.id).or_insert((inherited, 0));
        }
        if step.is_multiple_of(2) {
            world.correct_answer(&mut expected);
        }
    }
    world.deliver_everything();
    world.check_final_state();
    assert!(world.violations.is_empty(), "{:#?}", world.violations);
    for (id, (answer, corrections)) in &expected {
        world.check_answer(*id, answer, &vec!["By phone"; *corrections]);
    }
    let erasure = Some(Erasure { scope: ErasureScope::Expired, invoices_before_ms: 0 });
    let orders = expected.keys().copied().collect();
    world.ledger.apply_command(Command::Anonymise { orders, account: None, erasure }).unwrap();
    for (id, (_answer, corrections)) in &expected {
        assert!(world.ledger.submit(None, &correction(*id, "Fish")).is_err());
        world.check_answer(*id, "", &vec![""; *corrections]);
    }
    expected.values().map(|(_answer, corrections)| corrections).sum()
}

fn correction(order: OrderId, answer: &str) -> Command {
    let answers = vec![("diet".to_owned(), answer.to_owned())];
    let correction = AnswerCorrection::new(order, answers, "By phone".to_owned(), ORGANIZER);
    Command::CorrectAnswers(Box::new(correction))
}

impl World {
    fn correct_answer(&mut self, expected: &mut Expected) -> Option<()> {
        let index = self.pick_purchase(|purchase| purchase.order.is_some())?;
        let order = self.purchases[index].order.clone()?;
        let answer = ["", "Fish", "Vegan", "Meat"][self.rng.usize(..4)];
        let is_allowed = answer != "Meat"
            && (order.status == OrderStatus::Booked || order.awaits_transfer())
            && !(order.buyer.email.is_empty() && order.buyer.name.is_empty());
        assert_eq!(self.submit(correction(order.id, answer)).is_ok(), is_allowed);
        let known = expected.get_mut(&order.id)?;
        if is_allowed && known.0 != answer {
            *known = (answer, known.1 + 1);
        }
        self.check_answer(order.id, known.0, &vec!["By phone"; known.1]);
        Some(())
    }

    fn check_answer(&self, id: OrderId, answer: &str, reasons: &[&str]) {
        assert_eq!(self.ledger.read(|reader| reader.order(id)).unwrap().unwrap().answer("diet"), answer);
        let changes = self.ledger.read(|reader| reader.answer_changes(id)).unwrap();
        assert_eq!(changes.iter().map(|change| change.reason.as_str()).collect::<Vec<_>>(), reasons);
    }
}
