//! A series that gains a date. The races between its sales and releases are in `mixed_features`.

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::command::{AreaRequest, BuyerChange, SeatOrArea, Secret, Selection};
use marquee_ledger::packages::{
    ActiveSubscription, AddedDateRequest, AddedDateStatus, PackageAction, PackageCommand, PackageKind,
    PackageRefusal, RENEWALS_PER_STEP, RenewalTerms,
};
use marquee_ledger::{AccountId, Command, OrderId, Outcome, Refusal, levels};

use super::{DEADLINE_MS, NEXT, SERIES, definition, renewal_request, request, request_for, terms};
use crate::checkout::baskets::{Shop, basket, performance, seat_request};
use crate::fixture::{self, HALL};
use crate::imports::imported_orders::go_live;

/// The performance that the first season gains, and its share of the price then.
pub(crate) const ADDED: usize = 3;
pub(crate) const ADDED_SHARE: i64 = 714;

impl Shop {
    /// Saves the first season with or without the added date.
    pub(crate) fn set_added_date(&mut self, is_added: bool) -> Result<Outcome, Refusal> {
        self.save_package(SERIES, definition(PackageKind::Fixed, 0..ADDED + usize::from(is_added), 5_000))
    }

    pub(crate) fn take_added_date(
        &mut self,
        subscription: OrderId,
        is_free: bool,
    ) -> Result<Outcome, Refusal> {
        let mut request = AddedDateRequest::new(subscription, performance(ADDED), Secret(11));
        request.comp_by = is_free.then_some(AccountId(5));
        self.change_package(SERIES, PackageAction::TakeAddedDate(request))
    }

    pub(crate) fn series_subscriptions(&self) -> Vec<ActiveSubscription> {
        let package = self.0.read(|reader| reader.package(SERIES)).unwrap().unwrap();
        let ids = self.0.read(|reader| reader.subscription_ids(&package)).unwrap();
        self.0.read(|reader| reader.subscriptions(&package, &ids, self.0.now_ms)).unwrap()
    }
}

/// Returns a shop with a subscription for seats 0 and 1, and its first order.
fn with_subscriber() -> (Shop, OrderId) {
    let mut shop = Shop::with_seasons();
    shop.0.level = levels::ADDED_DATES;
    let first = shop.buy_set(SERIES, request(&[0], &[0, 1])).first_order;
    (shop, first)
}

#[test]
fn an_impossible_date_changes_nothing() {
    let (mut shop, _first) = with_subscriber();
    let before = shop.0.read(|reader| reader.package(SERIES)).unwrap();
    let layout = fixture::parse_layout(".......... ,,,,,,,,,,");
    shop.apply(Command::DefineLayout { hall: HALL, version: 2, layout }).unwrap();
    (4..6).for_each(|index| shop.replace_terms(index, Terms { layout_version: 2, ..terms(index) }));
    shop.cancel_performance(ADDED);
    for (dates, refusal) in [(0..4, PackageRefusal::DateNotUpcoming), (4..6, PackageRefusal::SeatMapsDiffer)]
    {
        assert_eq!(
            shop.save_package(SERIES, definition(PackageKind::Fixed, dates, 5_000)),
            Err(refusal.into())
        );
    }
    assert_eq!(shop.0.read(|reader| reader.package(SERIES)).unwrap(), before);
    assert_eq!(shop.seat_letters(4), ".....");
}

#[test]
fn a_gift_has_the_seats_that_were_free_and_its_own_barcode() {
    let (mut shop, first) = with_subscriber();
    shop.hold(seat_request(ADDED, 1)).unwrap();
    shop.set_added_date(true).unwrap();
    let taken = AddedDateStatus::Kept(vec![SeatOrArea::Seat(1)]);
    assert_eq!(shop.series_subscriptions()[0].added_dates, [(performance(ADDED), taken)]);

    let Ok(Outcome::Ordered { order, .. }) = shop.take_added_date(first, true) else { panic!("not given") };
    let order = shop.order(order);
    assert_eq!((order.total, order.package_name(), order.buyer.name.as_str()), (0, Some("Season"), "ann"));
    assert_eq!(shop.0.read(|reader| reader.subscription_barcode(&order, 0)).unwrap(), None);
    assert_eq!(shop.seat_letters(ADDED), "bh...");
    assert_eq!(shop.take_added_date(first, true), Err(PackageRefusal::NoReservedSeats.into()));
}

#[test]
fn a_reservation_does_not_outlast_its_subscribers_name() {
    let (mut shop, first) = with_subscriber();
    shop.set_added_date(true).unwrap();
    shop.take_added_date(first, false).unwrap();
    assert_eq!(shop.seat_letters(ADDED), "hh...");
    let buyer = fixture::guest_buyer("bob");
    let change =
        BuyerChange { order: first, buyer, secret: Secret(8), reason: String::new(), by: None, kind: None };
    shop.apply(Command::ChangeBuyer(change)).unwrap();
    assert_eq!(shop.seat_letters(ADDED), "kk...");
}

#[test]
fn going_live_frees_the_reserved_seats() {
    let (mut shop, _first) = with_subscriber();
    shop.set_added_date(true).unwrap();
    go_live(&mut shop.0);
    assert_eq!(shop.seat_letters(ADDED), ".....");
}

#[test]
fn an_open_renewal_keeps_the_added_date_and_hands_it_to_a_checkout_that_began_earlier() {
    let (mut shop, _first) = with_subscriber();
    let mut next = definition(PackageKind::Fixed, 4..6, 5_000);
    next.renewal = Some(RenewalTerms::new(Some(SERIES), DEADLINE_MS));
    shop.save_package(NEXT, next).unwrap();
    let renewal = shop.renewals().remove(0);
    let holds = shop.hold_set(NEXT, renewal_request(&renewal, &[0])).unwrap();
    shop.renew_until(DEADLINE_MS);
    assert_eq!(shop.seat_letters(3), "kk...");
    let placed = shop.place(basket(&holds)).unwrap();
    shop.capture(&placed);
    assert_eq!([3, 4].map(|index| shop.seat_letters(index)), ["k....", "b...."]);
}

#[test]
fn seats_are_kept_in_bounded_steps_while_the_series_is_off_sale() {
    let mut shop = Shop::with_seasons();
    shop.0.level = levels::ADDED_DATES;
    let standing = Selection::Areas(vec![AreaRequest { area: 0, concession: 0, quantity: 1 }]);
    let hold = PackageAction::Hold(request_for(vec![(0, standing)]));
    let hold = Command::Package(Box::new(PackageCommand::new(SERIES, hold)));
    // An audit after each of these commands would be slow.
    for _subscriber in 0..RENEWALS_PER_STEP {
        let Ok(Outcome::PackageHeld(held)) = shop.0.submit(None, &hold) else { panic!("not held") };
        let holds: Vec<_> = held.iter().map(|(_performance, held)| held.hold).collect();
        let order = Command::OrderHolds(Box::new(basket(&holds)));
        let Ok(Outcome::BasketOrdered(placed)) = shop.0.submit(None, &order) else { panic!("not ordered") };
        shop.0.apply_command(fixture::capture_command(placed.first_order, 5_000)).unwrap();
    }
    shop.buy_set(SERIES, request(&[0], &[0]));
    shop.set_added_date(true).unwrap();
    assert_eq!(shop.seat_letters(ADDED), ".....");
    let refused = shop.hold_set(SERIES, request(&[0], &[1]));
    assert!(matches!(refused, Err(Refusal::NotOnSaleYet { .. })), "{refused:?}");
    let advanced = shop.change_package(SERIES, PackageAction::Advance);
    assert_eq!(advanced, Ok(Outcome::Treated { count: 0 }));
    assert_eq!(shop.seat_letters(ADDED), "k....");
}
