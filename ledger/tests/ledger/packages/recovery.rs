//! Season tickets that a takeover or a restore lost.

use marquee_ledger::command::{SeatOrArea, Secret};
use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::customers::contact_records::{ContactCorrection, CustomerRecord};
use marquee_ledger::packages::{AddedDateStatus, PackageAction, RenewalStatus, Subscriber};
use marquee_ledger::recovery::unmerged::RecordDifference;
use marquee_ledger::{Command, OrderId, levels};

use super::added_dates::ADDED;
use super::remaining_dates::subscription;
use super::{DEADLINE_MS, NEXT, SERIES, renewal_request, request};
use crate::checkout::baskets::{Shop, basket};
use crate::fixture::{self, VENUE};
use crate::recovery::two_histories::{Fork, PATHS, Path};

fn fork(path: Path, lost: &mut Shop) -> (Fork, Shop) {
    let (fork, current) = Fork::new(path, &mut lost.0);
    (fork, Shop(current))
}

fn next_season(shop: &Shop) -> [String; 3] {
    [3, 4, 5].map(|index| shop.seat_letters(index))
}

fn correct_phone(shop: &mut Shop, record: CustomerRecord, name: &str) {
    let input = ContactInput::new(Some("555"), None, None);
    let correction = ContactCorrection::new(VENUE, vec![record], fixture::guest_buyer(name).email, input);
    shop.submit(&Command::CorrectContact(Box::new(correction))).unwrap();
}

#[test]
fn a_renewal_takes_its_own_reserved_seats_unless_it_is_being_paid_again() {
    for path in PATHS {
        // How far the subscriber has got with a second renewal in the surviving history.
        for (attempt, letters) in [("none", ".b..."), ("held", ".b..."), ("ordered", "hh...")] {
            let (mut lost, _orders) = subscription();
            lost.renew_until(DEADLINE_MS);
            let (fork, mut current) = fork(path, &mut lost);
            let renewal = lost.renewals().remove(0);
            let renewed = lost.buy_set(NEXT, renewal_request(&renewal, &[1])).first_order;
            if attempt != "none" {
                let holds = current.hold_set(NEXT, renewal_request(&renewal, &[0, 1])).unwrap();
                if attempt == "ordered" {
                    current.place(basket(&holds)).unwrap();
                }
            }

            let is_adopted = fork.recover(&mut lost.0, &mut current.0).is_ok();
            assert_eq!(is_adopted, attempt != "ordered", "{path:?} {attempt}");
            assert_eq!(next_season(&current), [letters; 3], "{path:?} {attempt}");
            let status = if is_adopted { RenewalStatus::Renewed(renewed) } else { RenewalStatus::Open };
            assert_eq!(current.renewals()[0].status, status, "{path:?} {attempt}");
        }
    }
}

#[test]
fn reserved_seats_clash_with_another_buyer_and_at_the_earlier_feature_level() {
    for path in PATHS {
        for (level, is_renewal) in [(levels::SHARED_RECOVERY, false), (levels::PACKAGES, true)] {
            let mut lost = Shop::with_seasons();
            lost.0.level = level;
            lost.buy_set(SERIES, request(&[0], &[1]));
            lost.renew_until(DEADLINE_MS);
            let (fork, mut current) = fork(path, &mut lost);
            let renewal = lost.renewals().remove(0);
            if is_renewal {
                lost.buy_set(NEXT, renewal_request(&renewal, &[1]));
            } else {
                lost.change_package(NEXT, PackageAction::Release(renewal.id)).unwrap();
                lost.buy_set(NEXT, request(&[3], &[1]));
            }
            fork.recover(&mut lost.0, &mut current.0).unwrap_err();
            assert_eq!(next_season(&current), [".k..."; 3], "{path:?} {level:?}");
        }
    }
}

#[test]
fn an_added_date_takes_its_own_kept_or_reserved_seats() {
    for path in PATHS {
        for is_reserved in [false, true] {
            let (mut lost, orders) = subscription();
            lost.set_added_date(true).unwrap();
            let (fork, mut current) = fork(path, &mut lost);
            lost.take_added_date(orders[0], true).unwrap();
            if is_reserved {
                current.take_added_date(orders[0], false).unwrap();
            }
            fork.recover(&mut lost.0, &mut current.0).unwrap();
            assert_eq!(current.seat_letters(ADDED), "bb...", "{path:?} {is_reserved}");
            let status = current.series_subscriptions().remove(0).added_dates.remove(0).1;
            assert!(matches!(status, AddedDateStatus::Booked(_)), "{path:?} {status:?}");
        }
    }
}

#[test]
fn an_open_renewal_follows_an_adopted_seat_move() {
    for path in PATHS {
        let (mut lost, orders) = subscription();
        lost.renew_until(DEADLINE_MS);
        let (fork, mut current) = fork(path, &mut lost);
        lost.move_subscriber(orders[0], &[1, 3]).unwrap();
        fork.recover(&mut lost.0, &mut current.0).unwrap();
        assert_eq!([0, 1, 2].map(|index| current.seat_letters(index)), [".b.b."; 3], "{path:?}");
        assert_eq!(next_season(&current), [".k.k."; 3], "{path:?}");
        assert_eq!(current.renewals()[0].seats, lost.renewals()[0].seats);
    }
}

#[test]
fn a_contact_correction_is_adopted_unless_the_buyer_was_erased() {
    for path in PATHS {
        for (is_erased, expected) in [(false, "555"), (true, "")] {
            let (mut lost, orders) = subscription();
            let (fork, mut current) = fork(path, &mut lost);
            correct_phone(&mut lost, CustomerRecord::Order(orders[0]), "ann");
            if is_erased {
                current
                    .apply(Command::Anonymise { orders: orders.clone(), account: None, erasure: None })
                    .unwrap();
            }
            fork.recover(&mut lost.0, &mut current.0).unwrap();
            let phone =
                |id: &OrderId| current.0.read(|reader| reader.order_supplement(*id)).unwrap().contact.phone;
            assert!(orders.iter().all(|id| phone(id).text == expected), "{path:?} {is_erased}");
        }
    }
}

#[test]
fn an_imported_subscribers_correction_is_listed_until_staff_repeat_it() {
    for path in PATHS {
        let (mut lost, _orders) = subscription();
        lost.renew_until(DEADLINE_MS);
        let bob =
            Subscriber::new(fixture::guest_buyer("bob"), vec![(SeatOrArea::Seat(4), "adult".to_owned())]);
        let record = CustomerRecord::Renewal(NEXT, bob.renewal_id(NEXT));
        lost.change_package(NEXT, PackageAction::Import { subscribers: vec![bob], seed: Secret(3) }).unwrap();
        let (fork, mut current) = fork(path, &mut lost);
        correct_phone(&mut lost, record, "bob");
        let expected = RecordDifference::Subscribers(NEXT, vec![("bob".to_owned(), lost.0.now_ms)]);
        assert_eq!(fork.listed(&lost.0, &mut current.0), [expected], "{path:?}");
        correct_phone(&mut current, record, "bob");
        assert_eq!(fork.listed(&lost.0, &mut current.0), [], "{path:?}");
    }
}
