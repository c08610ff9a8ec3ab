//! Renewals. The races with payments and releases are in `mixed_features`.

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::command::{AreaRequest, BuyerChange, CancellingParty, SeatOrArea, Secret, Selection};
use marquee_ledger::packages::{
    PackageAction, PackageCommand, PackageRefusal, RENEWALS_PER_STEP, RenewalStatus, Subscriber,
};
use marquee_ledger::privacy::erasure::{Erasure, ErasureScope};
use marquee_ledger::{Command, Outcome, Refusal};

use super::{DAY_MS, DEADLINE_MS, NEXT, SERIES, renewal_request, request, request_for, terms};
use crate::checkout::baskets::{Shop, basket, performance, seat_request};
use crate::fixture::{self, HALL};
use crate::imports::imported_orders::go_live;
use crate::pricing::order_lines::sale::cancel;

fn import(shop: &mut Shop, people: &[(&str, u32)]) -> Result<Outcome, Refusal> {
    let subscribers = people.iter().map(|(name, seat)| {
        Subscriber::new(fixture::guest_buyer(name), vec![(SeatOrArea::Seat(*seat), "adult".to_owned())])
    });
    shop.change_package(NEXT, PackageAction::Import { subscribers: subscribers.collect(), seed: Secret(3) })
}

/// Returns a shop that keeps seats 0 and 1 for a subscriber.
fn with_renewal() -> Shop {
    let mut shop = Shop::with_seasons();
    shop.buy_set(SERIES, request(&[0], &[0, 1]));
    shop.renew_until(DEADLINE_MS);
    shop
}

#[test]
fn a_link_renews_only_its_own_seats_and_a_void_keeps_them_again() {
    let mut shop = with_renewal();
    let renewal = shop.renewals().remove(0);
    let mut guessed = renewal_request(&renewal, &[0]);
    guessed.renewal = Some((renewal.id, fixture::secret_for("ann")));
    assert_eq!(shop.hold_set(NEXT, guessed), Err(PackageRefusal::UnknownRenewal.into()));
    assert_eq!(
        shop.hold_set(NEXT, renewal_request(&renewal, &[0, 2])),
        Err(PackageRefusal::OtherSeats.into())
    );
    shop.hold_set(NEXT, renewal_request(&renewal, &[0])).unwrap();
    assert_eq!(shop.seat_letters(4), "hk...");
    let placed = shop.buy_set(NEXT, renewal_request(&renewal, &[1]));
    assert_eq!(shop.seat_letters(4), ".b...");

    for order in placed.orders {
        assert_eq!(shop.renewals()[0].status, RenewalStatus::Renewed(placed.first_order));
        cancel(&mut shop.0, order, &[], CancellingParty::Seller).unwrap();
    }
    assert_eq!([3, 4, 5].map(|index| shop.seat_letters(index)), ["kk..."; 3]);
}

#[test]
fn a_renewal_follows_a_late_subscription_its_buyer_and_its_cancellation() {
    let mut shop = Shop::with_seasons();
    shop.renew_until(DEADLINE_MS);
    let placed = shop.buy_set(SERIES, request(&[0], &[1]));
    let old = shop.renewals().remove(0);
    shop.change_package(NEXT, PackageAction::Notified { renewals: vec![old.id], notices: 1 }).unwrap();
    let change = BuyerChange {
        order: placed.first_order,
        buyer: fixture::guest_buyer("bob"),
        secret: Secret(8),
        reason: String::new(),
        by: None,
        kind: None,
    };
    shop.apply(Command::ChangeBuyer(change)).unwrap();
    let new = shop.renewals().remove(0);
    assert_eq!((new.buyer.name.as_str(), new.notices), ("bob", 0));
    assert_eq!(shop.hold_set(NEXT, renewal_request(&old, &[1])), Err(PackageRefusal::UnknownRenewal.into()));

    for order in placed.orders {
        assert_eq!(shop.seat_letters(3), ".k...");
        cancel(&mut shop.0, order, &[], CancellingParty::Seller).unwrap();
    }
    assert_eq!(shop.seat_letters(3), ".....");
    assert!(shop.renewals().is_empty());
}

#[test]
fn an_exchanged_ticket_keeps_the_renewal_until_its_replacement_is_canceled() {
    let mut shop = Shop::with_seasons();
    let orders = shop.buy_set(SERIES, request(&[0], &[1])).orders;
    let exchanged = shop.exchange(orders[0], seat_request(6, 2));
    let latest = shop.exchange(exchanged, seat_request(6, 3));
    shop.cancel(orders[1]);
    shop.cancel(orders[2]);
    shop.renew_until(DEADLINE_MS);
    assert_eq!(shop.seat_letters(3), ".k...");
    shop.cancel(latest);
    assert_eq!(shop.seat_letters(3), ".....");
    assert!(shop.renewals().is_empty());
}

#[test]
fn only_a_renewal_may_exceed_the_ticket_limit() {
    let mut shop = with_renewal();
    shop.replace_terms(4, Terms { ticket_limit: 1, ..terms(4) });
    assert!(shop.hold_set(NEXT, request(&[3], &[2, 3])).is_err());
    let renewal = shop.renewals().remove(0);
    shop.buy_set(NEXT, renewal_request(&renewal, &[0, 1]));
    assert_eq!(shop.seat_letters(4), "bb...");
}

#[test]
fn seats_are_found_by_name_in_a_new_seat_map() {
    let mut shop = Shop::with_seasons();
    let placed = shop.buy_set(SERIES, request(&[0], &[0, 2, 4]));
    for order in placed.orders {
        cancel(&mut shop.0, order, &[2], CancellingParty::Seller).unwrap();
    }
    let mut layout = fixture::parse_layout(".......... ,,,,,,,,,,");
    layout.rows[0].seats.remove(0);
    shop.apply(Command::DefineLayout { hall: HALL, version: 2, layout }).unwrap();
    (3..6).for_each(|index| shop.replace_terms(index, Terms { layout_version: 2, ..terms(index) }));
    shop.renew_until(DEADLINE_MS);
    assert_eq!(shop.seat_letters(3), ".k...");
    assert_eq!(shop.renewals()[0].missing_seats, 1);
}

#[test]
fn preparation_release_and_deletion_take_bounded_steps() {
    let mut shop = Shop::with_seasons();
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
    shop.renew_until(DEADLINE_MS);
    assert_eq!(shop.renewals().len(), RENEWALS_PER_STEP);
    assert!(matches!(shop.hold_set(NEXT, request(&[3], &[0])), Err(Refusal::NotOnSaleYet { .. })));
    assert!(!shop.advance_renewals());

    shop.0.now_ms = DEADLINE_MS;
    assert!(shop.advance_renewals());
    assert_eq!(shop.seat_letters(3), "k....");
    let too_late = renewal_request(&shop.renewals()[RENEWALS_PER_STEP], &[0]);
    assert_eq!(shop.hold_set(NEXT, too_late), Err(PackageRefusal::RenewalClosed.into()));
    assert!(!shop.advance_renewals());
    assert_eq!(shop.seat_letters(3), ".....");

    shop.0.now_ms += 20 * DAY_MS;
    assert_eq!([shop.advance_renewals(), shop.advance_renewals()], [true, false]);
    assert!(shop.renewals().is_empty());
}

#[test]
fn an_import_is_idempotent_and_lists_a_seat_that_two_people_claim() {
    let mut shop = with_renewal();
    assert_eq!(import(&mut shop, &[("bob", 2), ("cy", 20)]), Err(PackageRefusal::InvalidSubscriber.into()));
    for count in [2, 0] {
        assert_eq!(import(&mut shop, &[("bob", 2), ("cy", 2)]), Ok(Outcome::Treated { count }));
    }
    let second = shop.renewals().into_iter().find(|renewal| renewal.buyer.name == "cy").unwrap();
    assert_eq!(second.conflicts, [3, 4, 5].map(|index| (performance(index), 2)));
    let taken = Refusal::SeatsTaken { seats: vec![2] };
    assert_eq!(shop.hold_set(NEXT, renewal_request(&second, &[2])), Err(taken));
    shop.change_package(NEXT, PackageAction::Erase(second.id)).unwrap();
    assert_eq!(shop.seat_letters(5), "kkk..");
    assert_eq!(shop.renewals().len(), 2);
}

#[test]
fn a_requested_erasure_deletes_the_renewal_but_retention_does_not() {
    for (scope, seats, count) in
        [(ErasureScope::Expired, "kk...", 1), (ErasureScope::Buyer { changes: 0 }, ".....", 0)]
    {
        let mut shop = with_renewal();
        let orders = Vec::from_iter(shop.renewals()[0].previous_order);
        shop.apply(Command::Anonymise {
            orders,
            account: None,
            erasure: Some(Erasure { scope, invoices_before_ms: 0 }),
        })
        .unwrap();
        assert_eq!(shop.seat_letters(3), seats);
        assert_eq!(shop.renewals().len(), count);
    }
}

#[test]
fn going_live_keeps_only_imported_subscribers_and_undoes_their_test_renewals() {
    let mut shop = with_renewal();
    import(&mut shop, &[("bob", 2), ("cy", 3)]).unwrap();
    let named = |name: &str| shop.renewals().into_iter().find(|renewal| renewal.buyer.name == name).unwrap();
    let [bob, cy] = ["bob", "cy"].map(named);
    shop.buy_set(NEXT, renewal_request(&bob, &[2]));
    shop.hold_set(NEXT, renewal_request(&cy, &[3])).unwrap();
    go_live(&mut shop.0);
    assert_eq!([3, 4, 5].map(|index| shop.seat_letters(index)), ["..kk."; 3]);
    assert_eq!(shop.buy_set(NEXT, renewal_request(&bob, &[2])).total.amount, 5_000);
}
