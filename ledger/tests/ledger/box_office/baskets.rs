//! Baskets, packages and cards at a till.

use marquee_ledger::box_office::OfficeRefusal;
use marquee_ledger::box_office::till::{Operation, RequestedSeats, Tender};
use marquee_ledger::box_office::till_basket::{BasketItem, BasketTransaction};
use marquee_ledger::checkout::basket::BasketRefusal;
use marquee_ledger::checkout::input::HoldOptions;
use marquee_ledger::command::{SeatOrArea, Secret};
use marquee_ledger::gift_cards::{CardRefusal, CardStatus};
use marquee_ledger::orders::eligibility::Prohibition;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::packages::{PackageAction, PackageKind, PackageRefusal, RenewalTerms, Subscriber};
use marquee_ledger::pricing::promo_codes::{PromoAction, PromoCode, PromoCommand, PromoRefusal};
use marquee_ledger::pricing::{Percent, Reduction};
use marquee_ledger::{Command, Refusal, VenueId};

use super::basket_till::{BasketTill, CASH, SERIES, seat, series_definition, tickets, till_id, whole};
use crate::checkout::baskets::{performance, terms};
use crate::fixture::{START_MS, VENUE, guest_buyer};
use crate::gift_cards::SELLER;

#[test]
fn a_basket_has_one_fee_and_one_rounding_and_its_dates_return_separately() {
    let mut till = BasketTill::open();
    let short = till.sell(tickets(&[0, 1, 2], 0), &[], Tender::Cash { given: Some(6_600) });
    assert_eq!(short, Err(Refusal::Office(OfficeRefusal::OtherAmount { due: 6_600 })));
    let sale = till.sell(tickets(&[0, 1, 2], 0), &[], CASH).unwrap();
    assert_eq!((sale.amount, till.session().rounding), (6_600, 15));

    // The second order has the fee, which ends with the last ticket.
    assert_eq!(till.take_back(sale.orders[1]).unwrap().amount, -2_000);
    assert_eq!(till.0.order(sale.orders[0]).status, OrderStatus::Booked);
    assert_eq!(till.void(&sale).unwrap().amount, -4_600);
    assert_eq!((till.session().cash, till.session().rounding), (0, 0));
    assert_eq!(till.void(&sale), Err(Refusal::NotBooked));
}

#[test]
fn a_rejected_basket_sells_nothing() {
    let mut till = BasketTill::open();
    till.sell(tickets(&[2], 0), &[], CASH).unwrap();
    let taken = till.sell(tickets(&[0, 2], 0), &[], CASH);
    assert!(matches!(taken, Err(Refusal::SeatsTaken { .. })), "{taken:?}");
    let twice = Refusal::Basket(BasketRefusal::SoldSeparately(performance(0)));
    assert_eq!(till.sell(tickets(&[0, 0], 0), &[], CASH), Err(twice));
    assert_eq!(till.sell(tickets(&[0], 0), &[], CASH).unwrap().receipt, 3);
}

#[test]
fn all_orders_wait_for_one_terminal_amount_and_a_late_approval_is_refunded() {
    let mut till = BasketTill::open();
    let split = Tender::Split { card: 1_500, given: None };
    let sale = till.sell(tickets(&[0, 1, 2], 0), &[], split.clone()).unwrap();
    for order in &sale.orders {
        assert_eq!(till.ring(Operation::HandOut(*order)), Err(Refusal::Office(OfficeRefusal::CardsOpen)));
        assert_eq!(till.take_back(*order), Err(Refusal::Office(OfficeRefusal::CardsOpen)));
    }
    assert_eq!(till.approve_all(), [1_500]);
    sale.orders.iter().for_each(|order| till.ring(Operation::HandOut(*order)).unwrap());

    let declined = till.sell(tickets(&[0, 1, 2], 1), &[], split).unwrap();
    till.void(&declined).unwrap();
    assert!(till.approve_all().is_empty());
    till.approve(declined.receipt, 1_500);
    assert_eq!(till.approve_all(), [-1_500]);
}

#[test]
fn a_basket_records_its_first_terminal_approval_from_level_21() {
    for (mut till, expected) in
        [(BasketTill::open(), None), (BasketTill::open_at_newest_level(), Some(START_MS + 1_000))]
    {
        let sale = till.sell_cards(Tender::Card).unwrap();
        for _approval in 0..2 {
            till.0.0.now_ms += 1_000;
            till.approve(sale.receipt, sale.amount);
        }
        let basket = till.0.0.read(|reader| reader.receipt_supplement(till_id(), sale.receipt));
        assert_eq!(basket.unwrap().unwrap().confirmed_at_ms, expected);
    }
}

#[test]
fn a_promo_code_must_apply_to_one_of_the_events() {
    let mut till = BasketTill::open();
    let half = PromoCode {
        reduction: Some(Reduction::Percent(Percent(500_000))),
        max_uses: Some(1),
        venue: Some(VenueId::from_parts(1, VENUE, 1)),
        is_active: true,
        ..PromoCode::default()
    };
    let action = PromoAction::Create(Box::new(half), vec!["HALF".to_owned()]);
    till.0
        .apply(Command::Promo(PromoCommand { partition: VENUE, event: terms(2).event, action }.into()))
        .unwrap();
    let with_code = |index| {
        let options = HoldOptions { promo_code: "half".to_owned(), ..HoldOptions::default() };
        BasketItem::Tickets(performance(index), RequestedSeats::Free(seat(0)), options.boxed())
    };
    let unknown = Refusal::Promo(PromoRefusal::Unknown);
    assert_eq!(till.sell(vec![with_code(0), with_code(1)], &[], CASH), Err(unknown));
    assert_eq!(till.sell(vec![with_code(0), with_code(2)], &[], CASH).unwrap().amount, 2_600);
}

#[test]
fn preprinted_cards_pay_once_they_are_paid_for_and_get_their_parts_back() {
    let mut till = BasketTill::open();
    let refused = |reason| Err(Refusal::Card { index: 0, reason });
    assert_eq!(till.sell_cards(Tender::Free { reason: String::new() }), refused(CardRefusal::NotApplicable));
    let cards = till.sell_cards(Tender::Card).unwrap();
    assert_eq!(till.sell_cards(CASH), refused(CardRefusal::CodeTaken));
    assert_eq!(
        till.sell(tickets(&[2], 0), &["GIFT"], CASH),
        refused(CardRefusal::Unusable(CardStatus::Pending))
    );
    assert_eq!((till.approve_all(), till.session().sold), (vec![10_500], 0));

    let visits = till.sell(tickets(&[0, 2], 0), &["GIFT", "PASS"], CASH).unwrap();
    assert_eq!((visits.amount, visits.by_cards, till.card("PASS").visits_left()), (0, 1_700, Some(8)));
    let mixed = till.sell(tickets(&[2], 1), &["GIFT"], CASH).unwrap();
    assert_eq!((mixed.amount, mixed.by_cards), (600, 2_400));
    assert_eq!(till.void(&cards), Err(Prohibition::TicketUsed.into()));

    let back = till.take_back(mixed.orders[0]).unwrap();
    assert_eq!((back.amount, back.by_cards), (-600, -2_400));
    till.void(&visits).unwrap();
    till.void(&cards).unwrap();
    assert_eq!((till.approve_all(), till.card("GIFT").status), (vec![-10_500], CardStatus::Canceled));
    till.sell_cards(CASH).unwrap();
    assert_eq!(till.card("GIFT").available, 2_500);
    let (by_rate, sold) = till.0.0.read(|reader| reader.receipts_takings(till_id(), 1, 99)).unwrap();
    assert_eq!((by_rate.iter().find(|total| total.rate.is_none()), sold), (None, 10_500));
}

#[test]
fn a_gift_card_pays_for_an_exchange_alone_or_with_any_tender() {
    let mut till = BasketTill::open();
    till.sell_cards(CASH).unwrap();
    let old = till.sell(tickets(&[0], 0), &[], CASH).unwrap().orders[0];
    let refused = Err(Refusal::Card { index: 0, reason: CardRefusal::NotApplicable });
    assert_eq!(till.exchange(old, 2, 0, &["PASS"], CASH), refused);
    assert_eq!(till.exchange(old, 3, 0, &["GIFT"], CASH), refused);
    let alone = till.exchange(old, 2, 0, &["GIFT"], CASH).unwrap();
    assert_eq!((alone.amount, alone.by_cards), (0, 2_000));

    for tender in [CASH, Tender::Card, Tender::Split { card: 700, given: None }] {
        let old = till.sell(tickets(&[0], 1), &[], CASH).unwrap().orders[0];
        let new = till.exchange(old, 2, 1, &["GIFT"], tender).unwrap();
        till.approve_all();
        assert_eq!((new.amount, new.by_cards, till.card("GIFT").available), (1_500, 500, 0));
        let back = till.take_back(new.orders[0]).unwrap();
        assert_eq!((back.amount, back.by_cards), (-2_600, -500));
    }
}

#[test]
fn an_exchange_is_voided_if_its_gift_card_is_spent_before_the_terminal_approves() {
    let mut till = BasketTill::open();
    till.sell_cards(CASH).unwrap();
    let old = till.sell(tickets(&[0], 0), &["GIFT"], CASH).unwrap().orders[0];
    let pending = till.exchange(old, 2, 0, &["GIFT"], Tender::Card).unwrap();
    till.sell(tickets(&[0], 1), &["GIFT"], CASH).unwrap();
    assert_eq!(till.approve_all(), [600]);
    let void = till.return_by(pending.orders[0], Tender::Card).unwrap();
    assert_eq!((void.by_cards, till.approve_all()), (-1_400, vec![-600]));
    assert_eq!((till.0.order(old).status, till.card("GIFT").available), (OrderStatus::Booked, 300));
}

#[test]
fn an_exchange_moves_a_visit_within_the_limit_and_pays_nothing_out() {
    let mut till = BasketTill::open();
    till.sell_cards(CASH).unwrap();
    let mut visit = |index, number| till.sell(tickets(&[index], number), &["PASS"], CASH).unwrap().orders[0];
    let full: Vec<_> = (0..5).map(|number| visit(2, number)).collect();
    let other = visit(0, 0);
    let limit = Refusal::TicketLimit { limit: 5 };
    assert_eq!(till.exchange(other, 2, 5, &[], CASH), Err(limit));
    let free = till.exchange(full[0], 3, 0, &[], CASH).unwrap();
    let dearer = till.exchange(other, 2, 5, &[], CASH).unwrap();
    assert_eq!((free.amount, dearer.amount, till.card("PASS").visits_left()), (0, 0, Some(4)));
    assert_eq!(
        (till.take_back(free.orders[0]).unwrap().amount, till.card("PASS").visits_left()),
        (0, Some(5))
    );
}

#[test]
fn credit_replaces_the_money_of_a_confirmed_payment() {
    let mut till = BasketTill::open();
    let sale = till.sell(tickets(&[0, 2], 0), &[], Tender::Card).unwrap();
    let credit = BasketTransaction::Credit(whole(sale.orders[1]));
    let open = Refusal::Office(OfficeRefusal::CardsOpen);
    assert_eq!(till.till_transaction(credit.clone(), CASH), Err(open));
    till.approve_all();
    let slip = till.till_transaction(credit, CASH).unwrap();
    let card = till.0.0.read(|reader| {
        let issued = reader.receipt_supplement(till_id(), slip.receipt).unwrap().unwrap().issued;
        reader.card(issued.unwrap(), START_MS).unwrap().unwrap()
    });
    assert_eq!((slip.amount, card.available), (0, 3_000));
    assert_eq!(till.void(&sale).unwrap().amount, -1_100);
}

#[test]
fn a_choice_sells_only_as_a_complete_set() {
    let mut till = BasketTill::open();
    let mut definition = series_definition();
    definition.kind = PackageKind::Choice { min_events: 2 };
    till.change_package(PackageAction::Save { seller: SELLER, definition });
    let set = |dates: &[usize]| {
        vec![BasketItem::Package(
            SERIES,
            None,
            dates.iter().map(|index| (performance(*index), seat(0))).collect(),
        )]
    };
    assert_eq!(till.sell(set(&[0]), &[], CASH), Err(Refusal::Package(PackageRefusal::Incomplete)));
    assert_eq!(till.sell(set(&[0, 2]), &[], CASH).unwrap().amount, 3_300);
}

#[test]
fn a_void_reopens_a_renewal_and_other_seats_release_the_kept_ones() {
    let mut till = BasketTill::open();
    let mut definition = series_definition();
    definition.renewal = Some(RenewalTerms::new(None, START_MS + 86_400_000));
    till.change_package(PackageAction::Save { seller: SELLER, definition });
    let subscriber = Subscriber::new(guest_buyer("ann"), vec![(SeatOrArea::Seat(4), "type-0".to_owned())]);
    let renewal = Some(subscriber.renewal_id(SERIES));
    till.change_package(PackageAction::Import { subscribers: vec![subscriber], seed: Secret(1) });
    let renew = |number| vec![BasketItem::Package(SERIES, renewal, vec![(performance(0), seat(number))])];

    let declined = till.sell(renew(4), &[], Tender::Card).unwrap();
    till.void(&declined).unwrap();
    till.sell(tickets(&[2], 4), &[], CASH).unwrap_err();
    let moved = till.sell(renew(5), &[], CASH).unwrap();
    assert_eq!(till.0.order(moved.orders[1]).buyer.email, guest_buyer("ann").email);
    till.sell(tickets(&[0, 2], 4), &[], CASH).unwrap();
    assert_eq!(till.sell(renew(6), &[], CASH), Err(Refusal::Package(PackageRefusal::RenewalClosed)));
}
