//! Listing the cards that differ after a takeover or a restore.

use marquee_ledger::command::Secret;
use marquee_ledger::gift_cards::{BalanceCorrection, CardAction, CardEvent, CardPayout};
use marquee_ledger::ids::CardId;
use marquee_ledger::levels;
use marquee_ledger::recovery::unmerged::{CardVersion, RecordDifference};

use super::{Shop, worth};
use crate::recovery::two_histories::{Fork, PATHS};

/// A card's balance, and its changes since the histories diverged.
type Side = (i64, Vec<CardEvent>);
/// The lost version of a card, and the current one.
type Listed = (Side, Option<Side>);

fn sell_card(shop: &mut Shop) -> CardId {
    let hold = shop.hold_card(1_500);
    let sale = shop.order_holds(&[hold], &[]).unwrap();
    shop.capture(sale, 1_500);
    shop.funded_by(sale)[0]
}

/// Makes a change to a card of 15.00. A ticket costs 10.00.
fn change(shop: &mut Shop, card: CardId, what: &str, seat: u32) {
    let action = match what {
        "nothing" => return,
        "sell" => {
            sell_card(shop);
            return;
        }
        "spend" => return shop.buy(&[seat], &[card]).map(drop).unwrap(),
        "issue" => CardAction::Issue(worth(700), Secret(1)),
        "replace" => CardAction::Replace(card, Secret(2)),
        "block" => CardAction::SetBlocked(card, true),
        "correct" => CardAction::Correct(card, BalanceCorrection::new(1_500, 900)),
        "pay out" => CardAction::PayOut(card, CardPayout::new(1_500, 1_000)),
        _ => panic!("{what}"),
    };
    shop.staff(action).unwrap();
}

fn side(card: &CardVersion) -> Side {
    (card.balance.amount, card.changes.iter().map(|change| change.event).collect())
}

#[test]
fn a_card_is_listed_if_adopting_the_purchases_leaves_it_different() {
    use marquee_ledger::gift_cards::CardEvent::{Blocked, Corrected, Issued, PaidOut, Replaced, Spent};
    let unchanged = || Some((1_500, Vec::new()));
    let cases: [(&str, &str, Option<Listed>); 11] = [
        ("sell", "nothing", None),
        ("spend", "nothing", None),
        ("nothing", "block", None),
        ("issue", "nothing", Some(((700, vec![Issued]), None))),
        ("replace", "nothing", Some(((1_500, vec![Replaced]), unchanged()))),
        ("block", "nothing", Some(((1_500, vec![Blocked]), unchanged()))),
        ("correct", "nothing", Some(((900, vec![Corrected]), unchanged()))),
        ("pay out", "nothing", Some(((500, vec![PaidOut]), unchanged()))),
        ("pay out", "spend", Some(((500, vec![PaidOut]), Some((500, vec![Spent]))))),
        ("spend", "spend", Some(((500, vec![Spent]), Some((-500, vec![Spent, Spent]))))),
        ("spend", "replace", Some(((500, vec![Spent]), Some((500, vec![Replaced, Spent]))))),
    ];
    for path in PATHS {
        for (in_lost, in_current, expected) in &cases {
            let mut lost = Shop::new();
            lost.0.level = levels::SHARED_RECOVERY;
            lost.0.durability = redb::Durability::None;
            let card = sell_card(&mut lost);
            let (fork, current) = Fork::new(path, &mut lost.0);
            let mut current = Shop(current);
            change(&mut lost, card, in_lost, 0);
            change(&mut current, card, in_current, 1);
            fork.recover(&mut lost.0, &mut current.0).unwrap();

            let listed = fork.listed(&lost.0, &mut current.0).into_iter().map(|difference| {
                let RecordDifference::Card(other, own) = difference else { panic!("{difference:?}") };
                assert_eq!(other.suffix, lost.card(other.id).card.suffix());
                (side(&other), own.as_ref().map(side))
            });
            assert_eq!(listed.collect::<Vec<_>>(), expected.as_slice(), "{path:?}: {in_lost}, {in_current}");
        }
    }
}
