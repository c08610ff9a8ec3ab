//! Sequences of a till's baskets and series with every tender, gift cards and passes.
//!
//! The fixture checks each trade against its quote and the journal. In the end, everything is returned. The cards must
//! then be full again, and the till must hold only their price and the credit that it issued.

use std::collections::BTreeSet;

use marquee_ledger::box_office::till::Tender;
use marquee_ledger::box_office::till_basket::{BasketItem, BasketTransaction};
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::packages::{PackageAction, PackageKind, PackageRefusal};

use crate::box_office::basket_till::{
    BasketTill, CASH, SERIES, Slip, seat, series_definition, tickets, whole,
};
use crate::checkout::baskets::performance;
use crate::gift_cards::SELLER;
use crate::mixed_features::coverage::Seeds;
use crate::mixed_features::transactions::final_level;
use crate::mixed_features::{SEARCH_SEQUENCES_MAX, selected_seeds};
use crate::packages::CHOICE;

const SALES: u32 = 5;

#[test]
fn random_sequences_at_a_till_return_each_part_to_its_source() {
    let seeds = Seeds { selected: selected_seeds(), known: &[], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(
        &["Declined", "Returned", "Credit", "TwoSources", "OnlyCards", "ExchangeByCard"],
        |seed| {
            let mut rng = fastrand::Rng::with_seed(seed);
            let mut reached: BTreeSet<&str> = BTreeSet::new();
            let mut till = BasketTill::open();
            till.0.0.level = final_level(seed);
            let mut definition = series_definition();
            definition.kind = PackageKind::Choice { min_events: 2 };
            till.0.change_package(CHOICE, PackageAction::Save { seller: SELLER, definition }).unwrap();
            let mut kept = till.sell_cards(CASH).unwrap().amount;
            let mut terminal = 0;
            let mut sales = Vec::new();
            for number in 0..SALES {
                let sale = sell(&mut till, &mut rng, number);
                reached.extend((sale.by_cards > 0).then_some(if sale.amount > 0 {
                    "TwoSources"
                } else {
                    "OnlyCards"
                }));
                if rng.u8(..5) == 0 {
                    let void = till.void(&sale).unwrap();
                    assert_eq!((void.amount, void.by_cards), (-sale.amount, -sale.by_cards));
                    reached.insert("Declined");
                }
                terminal += till.approve_all().iter().sum::<i64>();
                sales.push(sale);
                let orders = &sales[rng.usize(..sales.len())].orders;
                let mut order = orders[rng.usize(..orders.len())];
                if till.0.order(order).status != OrderStatus::Booked {
                    continue;
                }
                let tender = if rng.bool() { CASH } else { Tender::Card };
                if rng.bool()
                    && let Ok(exchange) = till.exchange(order, 2, SALES, &["GIFT"], tender)
                {
                    terminal += till.approve_all().iter().sum::<i64>();
                    order = exchange.orders[0];
                    reached.insert("ExchangeByCard");
                }
                if rng.bool() {
                    till.take_back(order).unwrap();
                    reached.insert("Returned");
                } else {
                    let before = balances(&till);
                    let slip = till.till_transaction(BasketTransaction::Credit(whole(order)), CASH).unwrap();
                    let credit = -slip.by_cards - (balances(&till) - before);
                    reached.extend((credit > 0).then_some("Credit"));
                    kept += credit;
                }
            }
            for sale in &sales {
                if sale.orders.iter().any(|order| till.0.order(*order).status == OrderStatus::Booked) {
                    till.void(sale).unwrap();
                }
            }
            terminal += till.approve_all().iter().sum::<i64>();
            let session = till.session();
            assert_eq!(
                (session.cash + session.card, session.invoice, session.sold),
                (kept, 0, session.returned)
            );
            assert_eq!(
                (terminal, till.card("GIFT").available, till.card("PASS").available),
                (session.card, 2_500, 8_000)
            );
            reached
        },
    );
}

fn balances(till: &BasketTill) -> i64 {
    till.card("GIFT").available + till.card("PASS").available
}

fn sell(till: &mut BasketTill, rng: &mut fastrand::Rng, number: u32) -> Slip {
    let mut dates: Vec<usize> = vec![0, 1, 2, 3];
    rng.shuffle(&mut dates);
    dates.truncate(rng.usize(1..=4));
    let has_series = rng.u8(..3) == 0;
    dates.retain(|index| !has_series || [1, 3].contains(index));
    let mut items = tickets(&dates, number);
    if has_series {
        let mut partial = tickets(&dates, number);
        partial.push(BasketItem::Package(CHOICE, None, vec![(performance(0), seat(number))]));
        assert_eq!(till.sell(partial, &[], CASH), Err(PackageRefusal::Incomplete.into()));
    }
    items.extend(has_series.then(|| BasketItem::Package(SERIES, None, vec![(performance(0), seat(number))])));
    let is_free = !has_series && dates == [3];
    let mut cards = if has_series { vec!["GIFT"] } else { vec!["GIFT", "PASS"] };
    cards.retain(|code| !is_free && rng.u8(..3) == 0 && till.card(code).available > 0);
    let tender = match rng.u8(..if cards.is_empty() && !is_free { 5 } else { 2 }) {
        0 => CASH,
        1 => Tender::Card,
        2 => Tender::Split { card: rng.i64(1..1_000), given: None },
        3 => Tender::Invoice { to: "School".to_owned() },
        _ => Tender::Free { reason: "Press".to_owned() },
    };
    let sale = till.sell(items, &cards, tender).unwrap();
    assert_eq!(sale.orders.len(), dates.len() + 2 * usize::from(has_series));
    sale
}
