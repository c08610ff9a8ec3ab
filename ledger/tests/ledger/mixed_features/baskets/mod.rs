//! Sequences in which baskets of tickets, series and cards compete for a few seats and balances, online and at a till.
//! Payments fail, come late or are disputed, staff correct and pay out cards, performances are canceled, and the
//! venue moves.
//!
//! The model predicts every seat, charge, refund and balance, and reads only ids and codes from the ledger. The audit
//! after each command also compares the balances with the liability account.

mod adjustments;
mod after_sales;
mod checkout;
mod model;
mod remaining_dates;

use std::collections::BTreeSet;

use marquee_ledger::Order;
use marquee_ledger::gift_cards::CardStatus;
use marquee_ledger::orders::order::RefundStatus;

use self::model::{Channel, Model};
use super::coverage::Seeds;
use super::{SEARCH_SEQUENCES_MAX, selected_seeds};
use crate::checkout::baskets::{PRICES, performance};
use crate::fixture::NEWEST_LEVEL;

const STEPS: usize = 60;

type Action = fn(&mut Model) -> Option<()>;

const ACTIONS: &[(usize, Action)] = &[
    (12, Model::fill),
    (18, Model::order),
    (11, Model::pay),
    (4, Model::sell_at_till),
    (3, Model::abandon_payment),
    (3, Model::expire),
    (3, Model::issue_card),
    (1, Model::toggle_block),
    (3, Model::correct_card),
    (4, Model::pay_out_card),
    (12, Model::cancel_line),
    (3, Model::refund_remaining),
    (4, Model::change_seat),
    (1, Model::cancel_performance),
    (2, Model::dispute),
    (2, Model::charge_back),
    (1, Model::move_venue),
];

#[test]
fn random_sequences_book_each_basket_completely_and_refund_each_part_to_its_source() {
    let goals = [
        "LineLost",
        "NothingDue",
        "Declined",
        "Withdrawn",
        "BookedLate",
        "SeatsGone",
        "BalanceGone",
        "TransferLate",
        "CanceledDuringPayment",
        "IncompleteSet",
        "SeriesByGiftCard",
        "SeriesCanceledByBuyer",
        "CardRefused",
        "SeveralCards",
        "CardsAtTill",
        "VisitReturned",
        "VisitMoved",
        "SplitRefund",
        "Credit",
        "RemainingAsCredit",
        "RemainingBesideCard",
        "Exchanged",
        "Disputed",
        "SpentCardChargedBack",
        "Moved",
        "CorrectedUp",
        "CorrectedDown",
        "ConcurrentCorrection",
        "PaidOut",
        "AdjustedCardKept",
        "ReleasedLevel",
    ];
    let actions: Vec<Action> =
        ACTIONS.iter().flat_map(|(weight, action)| std::iter::repeat_n(*action, *weight)).collect();
    // The audits make a sequence slow, so by default only as many run as the goals need.
    let selected = if std::env::var_os("MIXED_SEQUENCES").is_some() { selected_seeds() } else { 0..0 };
    let seeds = Seeds { selected, known: &[0, 19, 21, 23, 24, 31, 37], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&goals, |seed| {
        let mut model = Model::new(seed);
        for _step in 0..STEPS {
            let action = actions[model.rng.usize(..actions.len())];
            action(&mut model);
            check_seats(&model);
            check_purchases(&model);
            check_cards(&model);
            if model.rng.u8(..8) == 0 {
                model.shop().0.reopen();
            }
        }
        model.go_live();
        model.reach("ReleasedLevel", model.ledger().level < NEWEST_LEVEL);
        model.reached
    });
}

fn check_seats(model: &Model) {
    for index in 0..PRICES.len() {
        let count = |is_paid: bool| {
            let lines =
                model.baskets.iter().filter(|known| known.is_paid == is_paid).flat_map(|known| &known.lines);
            lines.filter(|line| line.is_live && line.performance == index).count() as u32
        };
        let seats =
            model.ledger().read(|reader| reader.performance(performance(index))).unwrap().unwrap().seats;
        assert_eq!(
            (seats.held, seats.booked),
            (count(false), count(true)),
            "performance {index}: {:?}",
            model.baskets
        );
    }
}

fn check_purchases(model: &Model) {
    for known in &model.baskets {
        let Some(payer) = known.payer else { continue };
        let orders = model.ledger().read(|reader| reader.purchase(payer)).unwrap().unwrap().orders;
        let valid = orders.iter().filter(|order| order.valid_tickets().next().is_some());
        let expected = known.lines.iter().filter(|line| known.is_paid && line.is_live);
        assert_eq!(
            valid.map(|order| order.id).collect::<BTreeSet<_>>(),
            expected.map(|line| line.order).collect::<BTreeSet<_>>(),
            "tickets of {known:?}"
        );
        let charged = if known.is_paid || known.channel == Channel::Transfer {
            known.worth() + known.retained
        } else {
            0
        };
        assert_eq!(orders.iter().map(Order::net_revenue).sum::<i64>(), charged, "revenue of {known:?}");
        let money = orders.iter().flat_map(|order| &order.refunds).filter(|refund| {
            refund.status != RefundStatus::PaidOtherwise
                && (refund.status.is_owed() || refund.status.is_refunded())
        });
        assert_eq!(money.map(|refund| refund.amount).sum::<i64>(), known.refunded, "refunds of {known:?}");
    }
}

fn check_cards(model: &Model) {
    for card in 0..model.cards.len() {
        let state = model.state(card);
        assert_eq!(
            (state.card.balance, state.available, state.status == CardStatus::Active),
            (model.balance(card).max(0), model.available(card), model.is_active(card)),
            "card {card}: {state:?} {:?}",
            model.baskets
        );
    }
}
