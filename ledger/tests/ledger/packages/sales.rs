//! Defining and buying packages, and what a subscriber can do afterward.

use std::sync::Arc;

use marquee_ledger::catalog::terms::{HallOccupancy, Rescheduling, Terms};
use marquee_ledger::checkout::basket::BasketRefusal;
use marquee_ledger::checkout::input::{HoldOptions, HoldResize, Repricing};
use marquee_ledger::command::{AreaRequest, BestAvailable, BuyerChange, Secret, Selection};
use marquee_ledger::door::Denial;
use marquee_ledger::exchanges::ExchangeRequest;
use marquee_ledger::packages::{PackageAction, PackageDefinition, PackageKind, PackageRefusal};
use marquee_ledger::pricing::promo_codes::PromoRefusal;
use marquee_ledger::pricing::{Donation, Reduction, SalesRules, Tier, TierEnd};
use marquee_ledger::{AccountId, Command, Refusal, levels};

use super::{CHOICE, DAY_MS, NEXT, SERIES, SHARES, definition, request, request_for, terms};
use crate::checkout::baskets::{Shop, basket, performance, seat_request};
use crate::fixture::{self, START_MS};

fn standing(quantity: u16) -> Selection {
    Selection::Areas(vec![AreaRequest { area: 0, concession: 0, quantity }])
}

#[test]
fn shares_survive_price_changes_and_a_late_joiner_pays_for_the_rest() {
    let mut shop = Shop::with_seasons();
    shop.replace_terms(0, Terms { prices: terms(2).prices, on_sale_from_ms: START_MS + DAY_MS, ..terms(0) });
    shop.save_package(SERIES, definition(PackageKind::Fixed, 0..3, 5_000)).unwrap();
    assert!(matches!(shop.hold(seat_request(0, 0)), Err(Refusal::NotOnSaleYet { .. })));
    let placed = shop.buy_set(SERIES, request(&[0], &[0]));
    assert_eq!(placed.orders.iter().map(|id| shop.order(*id).total).collect::<Vec<_>>(), SHARES);

    shop.wait(30 * DAY_MS);
    let offer =
        shop.0.read(|reader| reader.package_offer(reader.package(SERIES)?.unwrap(), shop.0.now_ms)).unwrap();
    assert_eq!(
        (offer.prices[0].amount, offer.prices[0].singles, offer.package.subscriptions),
        (4_167, 5_000, 1)
    );
    assert_eq!(shop.buy_set(SERIES, request(&[1], &[1])).total.amount, 4_167);
}

#[test]
fn the_discount_is_measured_against_the_early_bird_price() {
    // The first date costs 10.00, or 9.00 for early birds, and has a share of 8.33.
    for (level, discount) in [(levels::ADDED_DATES, 167), (levels::PACKAGE_SAVINGS, 67)] {
        let mut shop = Shop::with_seasons();
        shop.0.level = level;
        let tier = Tier {
            name: "Early".to_owned(),
            ends: TierEnd::BeforeStart(0),
            reduction: Reduction::Amount(100),
        };
        let rules = SalesRules { tiers: vec![tier], ..SalesRules::default() };
        shop.replace_terms(0, Terms { rules: Some(Arc::new(rules)), ..terms(0) });
        let placed = shop.buy_set(SERIES, request(&[0], &[0]));
        let order = shop.order(placed.orders[0]);
        assert_eq!((order.total, order.lines()[0].discount), (SHARES[0], discount));
    }
}

#[test]
fn invalid_definitions_and_edits_are_refused() {
    let mut shop = Shop::with_seasons();
    let mut refusal = |change: fn(&mut PackageDefinition)| {
        let mut series = definition(PackageKind::Fixed, 3..6, 5_000);
        change(&mut series);
        let result = shop.save_package(NEXT, series);
        let Err(Refusal::Package(refusal)) = result else { panic!("{result:?}") };
        refusal
    };
    assert_eq!(refusal(|series| series.name.push('\n')), PackageRefusal::InvalidName);
    assert_eq!(refusal(|series| series.performances.clear()), PackageRefusal::InvalidPerformances);
    assert_eq!(
        refusal(|series| series.performances.push(performance(99))),
        PackageRefusal::InvalidPerformances
    );
    assert_eq!(refusal(|series| series.prices[0].amount = -1), PackageRefusal::InvalidPrices);
    assert_eq!(refusal(|series| series.prices[1].category = "B".to_owned()), PackageRefusal::InvalidPrices);
    assert_eq!(
        refusal(|series| series.kind = PackageKind::Choice { min_events: 4 }),
        PackageRefusal::InvalidMinimum
    );

    shop.buy_set(SERIES, request(&[0], &[0]));
    let in_use = Err(Refusal::Package(PackageRefusal::InUse));
    assert_eq!(shop.save_package(SERIES, definition(PackageKind::Fixed, 0..4, 5_000)), in_use);
    assert_eq!(shop.change_package(SERIES, PackageAction::Delete), in_use);
    shop.change_package(CHOICE, PackageAction::Delete).unwrap();
}

#[test]
fn a_series_gets_only_seats_that_every_performance_can_sell() {
    let mut shop = Shop::with_seasons();
    for seat in 2..10 {
        shop.hold(seat_request(seat as usize % 3, seat)).unwrap();
    }
    let best = BestAvailable { concessions: vec![0, 1], section: None, category: None, accessible: false };
    let best = request_for(vec![(0, Selection::BestAvailable(best))]);
    assert_eq!(shop.buy_set(SERIES, best.clone()).total.amount, 6_200);
    assert_eq!(shop.seat_letters(2), "bbh..");

    shop.hold(fixture::hold_request("bob", standing(40))).unwrap();
    shop.replace_terms(2, Terms { ticket_limit: 2, ..terms(2) });
    let holds = shop.0.read(|reader| reader.counts()).unwrap().holds;
    for (asked, refusal) in [
        (best, Refusal::NoneSideBySide { quantity: 2, free: 0 }),
        (request(&[0], &[10]), Refusal::UnknownPrice),
        (request_for(vec![(1, standing(81))]), Refusal::AreaFull { area: 0, free: 80 }),
        (request_for(vec![(1, standing(67))]), Refusal::Basket(BasketRefusal::TooManyTickets)),
        (request_for(vec![(1, standing(3))]), Refusal::TicketLimit { limit: 2 }),
    ] {
        assert_eq!(shop.hold_set(SERIES, asked), Err(refusal));
    }
    assert_eq!(shop.0.read(|reader| reader.counts()).unwrap().holds, holds);
}

#[test]
fn a_choice_needs_different_events_and_the_same_ticket_types() {
    let mut shop = Shop::with_seasons();
    for incomplete in [
        request(&[2], &[0]),
        request(&[0, 6], &[0]),
        request(&[0, 1, 1], &[0]),
        request_for(vec![(0, standing(1)), (2, standing(2))]),
        request_for(vec![(0, Selection::Seats(vec![(0, 1)])), (2, standing(1))]),
    ] {
        assert_eq!(shop.hold_set(CHOICE, incomplete), Err(PackageRefusal::Incomplete.into()));
    }
    assert_eq!(shop.buy_set(CHOICE, request(&[0, 2], &[0])).total.amount, 2_501);
    assert_eq!(shop.buy_set(CHOICE, request(&[0, 2, 4], &[1])).total.amount, 3_752);
}

#[test]
fn a_choice_is_divided_by_single_prices_for_each_person() {
    let mut shop = Shop::with_seasons();
    let totals = |shop: &mut Shop, request| -> Vec<Vec<i64>> {
        let orders = shop.buy_set(CHOICE, request).orders;
        orders
            .iter()
            .map(|id| shop.order(*id).tickets.iter().map(|ticket| ticket.place.price).collect())
            .collect()
    };
    assert_eq!(totals(&mut shop, request(&[0, 2], &[0])), [[1_251], [1_250]]);
    shop.0.level = levels::WHOLE_PURCHASES;
    assert_eq!(totals(&mut shop, request(&[0, 2, 4], &[1])), [[625], [1_876], [1_251]]);
    let adult_first = Selection::Seats(vec![(2, 0), (3, 1)]);
    let child_first = Selection::Seats(vec![(2, 1), (3, 0)]);
    let family = request_for(vec![(0, adult_first), (2, child_first)]);
    assert_eq!(totals(&mut shop, family), [[625, 300], [900, 1_876]]);
}

#[test]
fn a_hold_takes_extras_but_keeps_its_tickets_and_price() {
    let mut shop = Shop::with_seasons();
    let donation = Some(Donation { name: "Roof".to_owned(), suggested: Vec::new() });
    shop.replace_terms(
        0,
        Terms { rules: Some(Arc::new(SalesRules { donation, ..SalesRules::default() })), ..terms(0) },
    );
    let holds = shop.hold_set(SERIES, request_for(vec![(0, standing(2))])).unwrap();
    let secret = fixture::secret_for("ann");
    for tickets in [vec![(0, 0)], vec![(0, 0); 3], vec![(0, 1); 2]] {
        let resize = HoldResize::new(holds[0], secret, tickets, HoldOptions::default());
        let result = shop.submit(&Command::ResizeHold(Box::new(resize)));
        assert!(matches!(result, Err(Refusal::Invalid(_))), "{result:?}");
    }
    let reprice = |options| {
        Command::Reprice(Box::new(Repricing { hold: holds[0], secret, concessions: None, options }))
    };
    let with_code = HoldOptions { promo_code: "HALF".to_owned(), ..HoldOptions::default() };
    assert_eq!(shop.apply(reprice(with_code)), Err(PromoRefusal::NotCovered.into()));
    shop.apply(reprice(HoldOptions { donation: 500, ..HoldOptions::default() })).unwrap();
    assert_eq!(shop.place(basket(&holds)).unwrap().total.amount, 10_500);
}

#[test]
fn an_exchange_stays_in_its_event_and_returns_no_money() {
    let mut shop = Shop::with_seasons();
    let first = shop.buy_set(SERIES, request(&[0], &[0])).first_order;
    for by in [None, Some(AccountId(9))] {
        let other_event = ExchangeRequest {
            order: first,
            tickets: Vec::new(),
            hold: seat_request(3, 0),
            pass: None,
            by,
            waives_difference: false,
        };
        assert!(matches!(shop.apply(Command::Exchange(Box::new(other_event))), Err(Refusal::Invalid(_))));
    }
    let later = shop.exchange(first, seat_request(6, 1));
    assert_eq!(shop.order(later).total, 833);
    // The original performance is over, but the deadline follows the ticket.
    shop.wait(31 * DAY_MS);
    let upgraded = shop.exchange(later, seat_request(6, 10));
    assert_eq!(shop.order(upgraded).amount_due(), 1_000);
    shop.apply(fixture::capture_command(upgraded, 1_000)).unwrap();
    let downgraded = shop.exchange(upgraded, seat_request(6, 2));
    assert_eq!(shop.cancel(downgraded), 0);
    assert_eq!([first, upgraded].map(|order| shop.returned(order)), [0, 0]);
}

#[test]
fn a_rescheduling_lets_the_buyer_return_that_performance_for_its_share() {
    let mut shop = Shop::with_seasons();
    let orders = shop.buy_set(SERIES, request(&[0], &[0])).orders;
    let moved = Some(Rescheduling { bought_before_ms: START_MS + 1, whole_until_ms: START_MS + DAY_MS });
    let starts_at_ms = START_MS + 50 * DAY_MS;
    let occupancy =
        Some(HallOccupancy { until_ms: starts_at_ms + 1, is_shared: true, ends_sale: false, moved });
    shop.replace_terms(1, Terms { starts_at_ms, occupancy, ..terms(1) });
    assert_eq!([orders[1], orders[2]].map(|order| shop.cancel(order)), [SHARES[1], 0]);
}

#[test]
fn a_barcode_stands_for_the_tickets_that_the_subscriber_still_has() {
    let mut shop = Shop::with_seasons();
    let orders = shop.buy_set(SERIES, request(&[0], &[0, 1])).orders;
    let barcode_of = |shop: &Shop, seat: u8| {
        shop.0.read(|reader| reader.subscription_barcode(&shop.order(orders[2]), seat)).unwrap().unwrap()
    };
    let denials = |shop: &Shop, barcode: &str| {
        [0, 1, 2].map(|index| {
            let found = shop
                .0
                .read(|reader| reader.ticket_by_subscription_barcode(performance(index), barcode))
                .unwrap();
            let Some(found) = found else { return Some(Denial::Forged) };
            assert_eq!(found.ticket, orders[index].ticket(1));
            shop.order(orders[index]).denial_reason(1, found.serial)
        })
    };
    let barcode = barcode_of(&shop, 1);
    assert_eq!(denials(&shop, &barcode), [None; 3]);
    let with_neighbors_proof = format!("{}{}", &barcode[..33], &barcode_of(&shop, 0)[33..]);
    assert_eq!(denials(&shop, &with_neighbors_proof), [Some(Denial::Forged); 3]);

    let ticket = orders[1].ticket(1);
    let bob = fixture::guest_buyer("bob");
    shop.exchange(orders[0], fixture::hold_seats("ann", &[4, 5]));
    shop.apply(Command::TransferTicket { ticket, to: bob.clone() }).unwrap();
    assert_eq!(denials(&shop, &barcode), [Some(Denial::Cancelled), Some(Denial::Transferred), None]);
    shop.apply(Command::CallBackTicket { ticket }).unwrap();
    assert_eq!(denials(&shop, &barcode)[1], None);
    shop.apply(Command::TransferTicket { ticket, to: bob.clone() }).unwrap();
    shop.apply(Command::AcceptTicket { ticket, serial: 3, holder: bob.clone(), secret: Secret(7) }).unwrap();
    assert_eq!(denials(&shop, &barcode)[1], Some(Denial::Transferred));

    let change = BuyerChange {
        order: orders[2],
        buyer: bob,
        secret: Secret(8),
        reason: String::new(),
        by: Some(AccountId(9)),
        kind: None,
    };
    shop.apply(Command::ChangeBuyer(change)).unwrap();
    assert_eq!(denials(&shop, &barcode)[2], Some(Denial::Forged));
    assert_eq!(denials(&shop, &barcode_of(&shop, 1))[2], None);
}
