//! Customers that a takeover or a restore lost.

use marquee_ledger::Command;
use marquee_ledger::box_office::till::RequestedSeats;
use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::customers::{CustomerAction, CustomerChange};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::recovery::discarded::DiscardedCommand;
use marquee_ledger::recovery::unmerged::RecordDifference;

use super::{ann, buyer, new_shop, note, sale, with_pick};
use crate::box_office::basket_till::seat;
use crate::checkout::baskets::{Shop, performance};
use crate::fixture::TestLedger;
use crate::recovery::two_histories::{Fork, PATHS, Path};

#[test]
fn a_lost_sale_brings_its_customer_or_joins_the_same_person() {
    for path in PATHS {
        let mut lost = new_shop();
        let (fork, current) = Fork::new(path, &mut lost.0);
        let mut current = Shop(current);
        let regular = lost.sell_to(0, 0, buyer("Jo", ""), note("#jo#"));
        let anns = lost.sell_to(0, 1, ann(), note("#ann#"));
        let own = current.sell_to(1, 0, ann(), ContactInput::filled("555", "", ""));
        fork.recover(&mut lost.0, &mut current.0).unwrap();
        assert_eq!(current.customer_of(regular), lost.customer_of(regular), "{path:?}");
        assert_eq!(current.customer_of(anns).id, current.customer_of(own).id);
        assert_eq!(current.customer_of(anns).contact.texts(), ["555", "", "#ann#"]);
        assert_eq!(current.rows_with(["#jo#", "#ann#"]), [1, 1]);
    }
}

#[test]
fn a_lost_sale_does_not_undo_an_erasure() {
    for (path, is_recorded_first) in [(Path::Merge, false), (Path::Restore, false), (Path::Restore, true)] {
        let mut lost = new_shop();
        let first = lost.sell_to(0, 0, ann(), note("#ann#"));
        let customer = lost.customer_of(first);
        let (fork, current) = Fork::new(path, &mut lost.0);
        let mut current = Shop(current);
        let again = sale(1, RequestedSeats::Free(seat(0)), Buyer::default());
        lost.submit(&with_pick(again, customer.id)).unwrap();
        if is_recorded_first {
            let changes =
                lost.0.read(|last| current.0.read(|now| last.changes_missing_from(now, performance(1))));
            let record = DiscardedCommand::Record(Box::new(changes.unwrap().remove(0)));
            current.submit(&Command::Discarded(record)).unwrap();
            assert_eq!(current.rows_with(["#ann#"]), [2]);
        }
        current.erase_customer(&customer);
        assert_eq!(current.rows_with(["#ann#"]), [0]);
        fork.recover(&mut lost.0, &mut current.0).unwrap();
        assert_eq!(current.rows_with(["#ann#"]), [0], "{path:?}");
        let adopted = current.order(current.newest_order(1));
        let is_requested = current.0.read(|reader| reader.is_erasure_requested(&adopted)).unwrap();
        assert_eq!(
            (adopted.buyer == Buyer::default(), is_requested),
            (path == Path::Restore, path == Path::Merge)
        );
    }
}

#[test]
fn lost_changes_of_identity_are_listed_until_staff_repeat_them() {
    for path in PATHS {
        let mut lost = new_shop();
        let [first, second, third] = [0, 1, 2].map(|seat| {
            let order = lost.sell_to(0, seat, buyer("Jo", ""), note("Aisle"));
            lost.customer_of(order)
        });
        let (fork, current) = Fork::new(path, &mut lost.0);
        let mut current = Shop(current);
        let change_all = |shop: &mut Shop| {
            for action in [
                CustomerAction::Rename("Joe".to_owned()),
                CustomerAction::SetEmail { email: ann().email, language: String::new() },
                CustomerAction::Merge { other: second.id, takes: Vec::new() },
            ] {
                shop.change_customer(first.id, action).unwrap();
            }
            shop.erase_customer(&third);
        };
        change_all(&mut lost);
        let now_ms = lost.0.now_ms;
        let expected = [
            (first.id, vec![(CustomerChange::Name, now_ms), (CustomerChange::Email, now_ms)]),
            (second.id, vec![(CustomerChange::Merged(first.id), now_ms)]),
            (third.id, vec![(CustomerChange::Erased, now_ms)]),
        ];
        let expected = expected.map(|(id, changes)| RecordDifference::Customer(id, changes));
        assert_eq!(fork.listed(&lost.0, &mut current.0), expected, "{path:?}");
        change_all(&mut current);
        assert_eq!(fork.listed(&lost.0, &mut current.0), [], "{path:?}");
    }
}

#[test]
fn a_repeated_erasure_covers_a_lost_merge_and_changes_no_other_group() {
    let mut lost = new_shop();
    let [first, second] = [0, 1].map(|seat| {
        let order = lost.sell_to(0, seat, buyer("Jo", ""), note("#jo#"));
        lost.customer_of(order).id
    });
    let mut restored = Shop(Fork::new(Path::Restore, &mut lost.0).1);
    lost.change_customer(first, CustomerAction::Merge { other: second, takes: Vec::new() }).unwrap();
    let survivor = lost.all_customers().remove(0);
    restored.erase_customer(&survivor);
    assert_eq!(restored.rows_with(["#jo#"]), [0]);

    let mut other = Shop(TestLedger { level: lost.0.level, ..TestLedger::new() });
    other.erase_customer(&survivor);
    assert!(other.0.read(|reader| reader.venues_with_office_records()).unwrap().is_empty());
}
